package graph

import "slices"

// Graph has the links of nodes that are numbered from 0. Every link has a link back on the same level.
type Graph struct {
	levels []level // level l has the nodes whose number is a multiple of spacing^l
}

// level has the links of every step-th node.
type level struct {
	step   int
	starts []int // the links of node i*step are links[starts[i]:starts[i+1]]
	links  []uint32
}

const (
	spacing  = 16
	maxLinks = 128 // in level.links for one node, apart from those that connect components
)

// Build returns a graph for n vectors of unit length. load fills dst with vector i, and is called once for each, in
// order. Build reports its work to pause, in units of about 50 ns.
func Build(n, dim int, load func(i int, dst []float32), pause func(work int)) *Graph {
	g, all := new(Graph), newSketches(n, dim, load, pause)
	for step := 1; ; step *= spacing {
		g.levels = append(g.levels, link(pickNeighbors(all, pause), step, pause))
		if n = len(all.norms); n <= 2*spacing {
			return g
		}
		for i := 0; i*spacing < n; i++ {
			copy(all.row(uint32(i)), all.row(uint32(i*spacing)))
			all.norms[i] = all.norms[i*spacing]
			pause(gatherWork)
		}
		all.norms = all.norms[:(n+spacing-1)/spacing]
	}
}

// BuildBytes estimates the peak memory of Build. Each node has a sketch, its picks, two links for each pick, and a few
// counters. The groups are smaller than the links, and are garbage by then.
func BuildBytes(n, dim int) int { return n * (sketchWidth(dim) + picks*8 + picks*2*4 + 24) }

// Level returns the highest level that a node is on.
func (g *Graph) Level(node int) int {
	l := 0
	for l+1 < len(g.levels) && node%g.levels[l+1].step == 0 {
		l++
	}
	return l
}

// Links returns a node's neighbors on one of its levels, in buffer's memory. They include those on higher levels, which
// lead out of dense clusters: only on the lowest level does Redis search more than greedily.
func (g *Graph) Links(buffer []uint32, node, level int) []uint32 {
	links := buffer[:0]
	for _, l := range g.levels[level : g.Level(node)+1] {
		links = append(links, l.links[l.starts[node/l.step]:l.starts[node/l.step+1]]...)
	}
	slices.Sort(links)
	return slices.Compact(links)
}

// link turns the picks into links. All first picks come before all second ones, and so on, so that a node whose picks
// are popular still gets its nearest ones.
func link(picked [][picks]neighbor, step int, pause func(work int)) level {
	n := len(picked)
	counts, components := make([]int32, n), newComponents(n)
	for rank := range picks {
		for node := range uint32(n) {
			pause(gatherWork)
			pick := &picked[node][rank]
			if *pick == nobody {
				continue
			}
			other := pick.node()
			theirs := picked[other][:rank] // the picks that have become links so far
			if other < node {
				theirs = theirs[:rank+1]
			}
			if max(counts[node], counts[other]) >= maxLinks || slices.Contains(picked[node][:rank], *pick) ||
				slices.Contains(theirs, neighborAt(node, pick.distance())) {
				*pick = nobody
				continue
			}
			counts[node]++
			counts[other]++
			components.join(node, other)
		}
	}
	bridged := make([]bool, n) // the node is also linked to the previous one
	for node := uint32(1); int(node) < n; node++ {
		if bridged[node] = components.join(node, node-1); bridged[node] {
			counts[node]++
			counts[node-1]++
		}
		pause(1)
	}

	l := level{step: step, starts: make([]int, n+1)}
	for node, count := range counts {
		l.starts[node+1] = l.starts[node] + int(count)
	}
	l.links = make([]uint32, l.starts[n])
	add := func(a, b uint32) {
		counts[a]--
		counts[b]--
		l.links[l.starts[a]+int(counts[a])] = b * uint32(step)
		l.links[l.starts[b]+int(counts[b])] = a * uint32(step)
	}
	for node := range uint32(n) {
		for _, pick := range &picked[node] {
			if pick != nobody {
				add(node, pick.node())
			}
		}
		if bridged[node] {
			add(node, node-1)
		}
		pause(picks)
	}
	return l
}

// components is a disjoint-set forest, which has each node's parent.
type components []uint32

func newComponents(n int) components {
	c := make(components, n)
	for i := range c {
		c[i] = uint32(i)
	}
	return c
}

func (c components) root(node uint32) uint32 {
	for c[node] != node {
		c[node] = c[c[node]]
		node = c[node]
	}
	return node
}

// join merges the components of two nodes, and reports whether they were separate.
func (c components) join(a, b uint32) bool {
	a, b = c.root(a), c.root(b)
	c[max(a, b)] = min(a, b)
	return a != b
}
