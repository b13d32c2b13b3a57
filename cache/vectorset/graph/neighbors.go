package graph

import (
	"math"
	"math/rand/v2"
	"slices"
)

// With these parameters, Redis's recall on 500,000 sentence embeddings is a little higher than with its own graph.
const (
	maxGroup   = 512 // a larger group is divided
	perLeader  = 50  // a group has one leader for this many nodes
	maxLeaders = 1000

	parentPicks = 2  // see finder.parents
	nearPicks   = 30 // see finder.near
	picks       = parentPicks + nearPicks
	offers      = 72 // a node takes about this many neighbors from all its groups together
)

// fanouts has the number of groups that a node joins in the first division, the second, and all later ones.
var fanouts = [...]int{8, 3, 1}

// neighbor is a node and its distance from another one. The distance is in the high half, so the nearer of two
// neighbors is the smaller number.
type neighbor uint64

const nobody = neighbor(math.MaxInt64)

func neighborAt(node uint32, distance int32) neighbor { return neighbor(distance)<<32 | neighbor(node) }
func (n neighbor) node() uint32                       { return uint32(n) }
func (n neighbor) distance() int32                    { return int32(n >> 32) }

// nearest is a list of fixed length, with the nearest neighbor first. Its unused end is filled with nobody.
type nearest []neighbor

func (l nearest) reset() {
	for i := range l {
		l[i] = nobody
	}
}

// limit returns the distance below which the list accepts a neighbor.
func (l nearest) limit() int32 { return l[len(l)-1].distance() }

// offer inserts a neighbor that is below the limit, unless the list has it, and returns the new limit.
func (l nearest) offer(n neighbor) int32 {
	i := len(l) - 1
	for i > 0 && l[i-1] > n {
		i--
	}
	if i == 0 || l[i-1] != n {
		copy(l[i+1:], l[i:])
		l[i] = n
	}
	return l.limit()
}

// suggest is like offer for any neighbor.
func (l nearest) suggest(n neighbor) {
	if n.distance() < l.limit() {
		l.offer(n)
	}
}

// finder picks the nodes that each node should be linked to.
type finder struct {
	all    *sketches
	pause  func(work int)
	picked [][picks]neighbor // for each node, its parents and then its near neighbors

	random    *rand.PCG
	group     sketches // scratch, like the following fields
	distances []int32
	limits    []int32
	local     []neighbor
	sampled   []uint32
}

func pickNeighbors(all *sketches, pause func(work int)) [][picks]neighbor {
	n := len(all.norms)
	f := &finder{all: all, pause: pause, picked: make([][picks]neighbor, n), random: rand.NewPCG(2, 2)}
	f.distances = make([]int32, min(n, max(maxGroup, maxLeaders)))
	nodes := make([]uint32, n)
	for i := range nodes {
		nodes[i] = uint32(i)
		nearest(f.picked[i][:]).reset()
		pause(2)
	}
	f.search(nodes, 0, 1)
	return f.picked
}

func (f *finder) near(node uint32) nearest { return f.picked[node][parentPicks:] }

// parents returns a node's nearest neighbors among those that are also on the next level, where a search arrives from.
// Without them, it could not enter a cluster of almost equal vectors, which are each other's only near neighbors.
func (f *finder) parents(node uint32) nearest { return f.picked[node][:parentPicks] }

// search finds neighbors within a group that results from depth divisions. Each of its nodes is in about memberships
// such groups.
func (f *finder) search(nodes []uint32, depth, memberships int) {
	if len(nodes) <= maxGroup {
		f.searchSmall(nodes, memberships)
		return
	}
	leaders := min(len(nodes)/perLeader, maxLeaders)
	fanout := min(fanouts[min(depth, len(fanouts)-1)], 1+leaders/5)
	for _, group := range f.divide(nodes, leaders, fanout) {
		if len(group) <= len(nodes)/4*3 {
			f.search(group, depth+1, memberships*fanout)
			continue
		}
		// The leaders can't tell these nodes apart, probably because they are equal.
		for part := range slices.Chunk(group, maxGroup) {
			f.searchSmall(part, memberships*fanout)
		}
	}
}

func (f *finder) searchSmall(nodes []uint32, memberships int) {
	f.findNear(nodes, min(offers/memberships, nearPicks))
	f.findParents(nodes)
}

// divide samples n leaders, and returns a group for each. A node joins the groups of its nearest leaders.
func (f *finder) divide(nodes []uint32, n, fanout int) [][]uint32 {
	leaders := make([]uint32, n)
	step := len(nodes) / len(leaders)
	for i := range leaders {
		leaders[i] = nodes[i*step+int(f.random.Uint64()%uint64(step))]
	}
	f.group.gather(f.all, leaders)
	groups, distances := make([][]uint32, len(leaders)), f.distances[:len(leaders)]
	joined := make(nearest, fanout)
	for _, node := range nodes {
		f.group.distances(distances, f.all.row(node), f.all.norms[node])
		joined.reset()
		limit := joined.limit()
		for leader, d := range distances {
			if d < limit {
				limit = joined.offer(neighborAt(uint32(leader), d))
			}
		}
		for _, leader := range joined {
			groups[leader.node()] = append(groups[leader.node()], node)
		}
		f.pause(gatherWork + f.all.work(len(leaders)))
	}
	return groups
}

// gatherWork is the cost of reading a sketch that is not in the CPU's cache.
const gatherWork = 3

// findNear suggests each node of a group and its k nearest ones there to each other. Taking only a few from each group
// gives a node links in many directions.
func (f *finder) findNear(nodes []uint32, k int) {
	f.group.gather(f.all, nodes)
	f.local, f.limits = slices.Grow(f.local[:0], k*len(nodes)), f.limits[:0]
	local := func(i int) nearest { return f.local[i*k : i*k+k] }
	f.pause(gatherWork * len(nodes))
	for i, node := range nodes {
		own, distances, limits := local(i), f.distances[:i], f.limits[:i]
		own.reset()
		limit := own.limit()
		f.group.distances(distances, f.group.row(uint32(i)), f.group.norms[i])
		for j, d := range distances {
			if d < limit {
				limit = own.offer(neighborAt(nodes[j], d))
			}
			if d < limits[j] {
				limits[j] = local(j).offer(neighborAt(node, d))
			}
		}
		f.limits = append(f.limits, limit)
		f.pause(gatherWork + f.all.work(i))
	}
	for i, node := range nodes {
		for _, other := range local(i) {
			if other != nobody {
				f.near(node).suggest(other)
				f.near(other.node()).suggest(neighborAt(node, other.distance()))
			}
		}
		f.pause(k * gatherWork)
	}
}

func (f *finder) findParents(nodes []uint32) {
	f.sampled = f.sampled[:0]
	for _, node := range nodes {
		if node%spacing == 0 {
			f.sampled = append(f.sampled, node)
		}
	}
	f.group.gather(f.all, f.sampled)
	distances := f.distances[:len(f.sampled)]
	for _, node := range nodes {
		f.group.distances(distances, f.all.row(node), f.all.norms[node])
		for j, d := range distances {
			if f.sampled[j] != node {
				f.parents(node).suggest(neighborAt(f.sampled[j], d))
			}
		}
		f.pause(f.all.work(len(distances)))
	}
}
