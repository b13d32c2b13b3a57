package placement

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/topology"
	"duva/raft"
)

func id(n int) raft.NodeID { return raft.NodeID{byte(n)} }

// cluster is a topology that changes by entries, as the meta group changes it.
type cluster struct {
	t *testing.T
	*topology.Topology
}

func found(t *testing.T, shards, factor int) cluster {
	c := cluster{t, topology.New(shards)}
	c.apply(topology.Entry{Kind: topology.CreateEntry, Node: node(1), Number: factor})
	return c
}

func node(n int) topology.Member {
	return topology.Member{ID: id(n), Client: fmt.Sprintf("h:%d", n), Peer: fmt.Sprintf("h:%d", 10000+n)}
}

func (c cluster) apply(e topology.Entry) {
	c.t.Helper()
	require.Empty(c.t, c.Apply(c.Version+1, &e), "%+v", e)
}

func (c cluster) join(n int) {
	c.apply(topology.Entry{Kind: topology.JoinEntry, Node: node(n), Meet: true})
}
func (c cluster) forget(n int) {
	c.apply(topology.Entry{Kind: topology.ForgetEntry, Node: node(n)})
}

// plan carries out a plan. It returns the nodes that have got replicas: one element for each.
func (c cluster) plan(in Input) (moved []raft.NodeID) {
	c.t.Helper()
	in.Topology = c.Topology
	places := Plan(&in)
	for _, p := range places {
		for _, w := range p.Want {
			if !slices.ContainsFunc(c.Shards[p.Shard].Want, func(o topology.Want) bool { return o.Node == w.Node }) {
				moved = append(moved, w.Node)
			}
		}
	}
	c.apply(topology.Entry{Kind: topology.PlaceEntry, Base: c.Version, Places: places})
	require.Empty(c.t, Plan(&in), "a second run changes something")
	return moved
}

// shares returns the number of replicas, and of shards that it should lead, for each member.
func (c cluster) shares() (replicas, leads map[raft.NodeID]int) {
	replicas, leads = map[raft.NodeID]int{}, map[raft.NodeID]int{}
	for _, m := range c.Members {
		replicas[m.ID], leads[m.ID] = 0, 0
	}
	for _, s := range c.Shards {
		leads[s.Preferred()]++
		for _, w := range s.Want {
			replicas[w.Node]++
		}
	}
	return replicas, leads
}

func difference(m map[raft.NodeID]int) int {
	least, most := 1<<30, 0
	for _, n := range m {
		least, most = min(least, n), max(most, n)
	}
	return most - least
}

// checkEven checks the state after a plan with Even on live nodes.
func (c cluster) checkEven(label string) {
	c.t.Helper()
	replicas, leads := c.shares()
	assert.LessOrEqual(c.t, difference(replicas), 1, "%s: replicas %v", label, replicas)
	if len(c.Members) > 2 || c.Factor == 1 {
		assert.LessOrEqual(c.t, difference(leads), 1, "%s: leaders %v", label, leads)
	}
	for s, shard := range c.Shards {
		assert.Len(c.t, shard.Want, min(c.Factor, len(c.Members)), "%s: shard %d", label, s)
	}
}

// TestPlansMoveNoMoreThanNecessary lets clusters grow node by node, and removes each node from each of them.
func TestPlansMoveNoMoreThanNecessary(t *testing.T) { // cluster:N9
	for shards := 1; shards <= 8; shards++ {
		for factor := 1; factor <= 3; factor++ {
			c := found(t, shards, factor)
			for n := 2; n <= 6; n++ {
				label := fmt.Sprintf("%d shards, factor %d, %d nodes", shards, factor, n)
				c.join(n)
				moved := c.plan(Input{Even: true})
				assert.Len(t, moved, min(shards, shards*factor/n), label)
				assert.False(t, slices.ContainsFunc(moved, func(to raft.NodeID) bool { return to != id(n) }), "%s: moved to %v", label, moved)
				c.checkEven(label)

				for gone := 1; gone <= n; gone++ {
					without := *c.Topology
					less := cluster{t, &without}
					replicas, _ := c.shares()
					less.apply(topology.Entry{Kind: topology.PlaceEntry, Base: c.Version}) // no change
					label := fmt.Sprintf("%s without node %d", label, gone)
					if factor == 1 { // the last replica cannot be forgotten
						less.apply(topology.Entry{Kind: topology.DrainEntry, Node: topology.Member{ID: id(gone), Draining: true}})
						assert.Len(t, less.plan(Input{}), replicas[id(gone)], label)
						less.forget(gone)
					} else {
						less.forget(gone)
						want := 0
						if n > factor {
							want = replicas[id(gone)]
						}
						assert.Len(t, less.plan(Input{}), want, label)
					}
					assert.Empty(t, less.plan(Input{Even: true}), label)
					less.checkEven(label)
				}
			}
		}
	}
}

// TestRandomPlansKeepTheRules changes clusters at random, and checks each plan.
func TestRandomPlansKeepTheRules(t *testing.T) {
	for seed := range simtest.Rounds(uint64(70)) {
		r := rand.New(rand.NewPCG(seed, 0))
		c := found(t, 1+r.IntN(40), 1+r.IntN(5))
		for range 15 {
			var in Input
			n := 1 + r.IntN(12)
			m := c.Member(id(n))
			switch {
			case m == nil:
				c.join(n)
			case r.IntN(3) == 0:
				c.apply(topology.Entry{Kind: topology.FactorEntry, Number: 1 + r.IntN(5)})
			case r.IntN(3) == 0:
				e := topology.Entry{Kind: topology.DrainEntry, Node: topology.Member{ID: id(n), Draining: !m.Draining}}
				c.Apply(c.Version+1, &e) // refused if too few nodes remain
			case r.IntN(3) == 0:
				e := topology.Entry{Kind: topology.ForgetEntry, Node: node(n)}
				c.Apply(c.Version+1, &e)
			default:
				in.Silent = []raft.NodeID{id(n)}
				if r.IntN(2) == 0 {
					in.Dead = in.Silent
				}
			}
			in.Even = r.IntN(2) == 0
			moved := c.plan(in)
			for _, gone := range in.Silent {
				assert.NotContains(t, moved, gone, "seed %d: a replica moves to a silent node", seed)
			}

			stay := 0
			for _, m := range c.Members {
				if !m.Draining {
					stay++
				}
			}
			for s, shard := range c.Shards {
				assert.LessOrEqual(t, len(shard.Want), max(1, min(c.Factor, stay)), "seed %d shard %d", seed, s)
				if len(in.Silent) == 0 {
					assert.Len(t, shard.Want, max(1, min(c.Factor, stay)), "seed %d shard %d", seed, s)
				}
			}
			if in.Even && len(in.Silent) == 0 && stay == len(c.Members) {
				c.checkEven(fmt.Sprintf("seed %d", seed))
			}
		}
	}
}

func TestPlansReplaceOnlyDeadNodes(t *testing.T) {
	c := found(t, 12, 3)
	for n := 2; n <= 3; n++ {
		c.join(n)
	}
	c.plan(Input{Even: true})
	silent := []raft.NodeID{id(3)}
	assert.Empty(t, c.plan(Input{Silent: silent, Dead: silent, Even: true}), "nobody can take its place") // cluster:R14
	c.join(4)
	version := c.Version
	assert.Len(t, c.plan(Input{Silent: silent, Dead: silent}), 12)
	replicas, _ := c.shares()
	assert.Equal(t, map[raft.NodeID]int{id(1): 12, id(2): 12, id(3): 0, id(4): 12}, replicas)
	assert.Greater(t, c.Version, version)

	version = c.Version
	assert.Empty(t, c.plan(Input{Silent: []raft.NodeID{id(1)}}), "a node is silent") // cluster:K4
	assert.Equal(t, version, c.Version)
}

func TestPlansRemoveSilentReplicasFirst(t *testing.T) {
	c := found(t, 12, 3)
	for n := 2; n <= 3; n++ {
		c.join(n)
	}
	c.plan(Input{Even: true})
	c.apply(topology.Entry{Kind: topology.FactorEntry, Number: 1})
	c.plan(Input{Silent: []raft.NodeID{id(1)}})
	replicas, _ := c.shares()
	assert.Zero(t, replicas[id(1)])
}

// TestVotersAreOdd checks who votes when the number of nodes or replicas is even.
func TestVotersAreOdd(t *testing.T) { // cluster:K5
	voters := func(c cluster) (n int) {
		for _, w := range c.Shards[0].Want {
			if w.Voter {
				n++
			}
		}
		return n
	}
	c := found(t, 4, 5)
	for n, want := range []int{1, 1, 3, 3, 5, 5} {
		if n > 0 {
			c.join(n + 1)
		}
		c.plan(Input{Even: true})
		assert.Equal(t, want, voters(c), "%d nodes", n+1)
	}
	c = found(t, 4, 3)
	c.join(2)
	c.join(3)
	c.plan(Input{Even: true})
	c.forget(3)
	c.plan(Input{Even: true})
	assert.Equal(t, 2, voters(c), "no voter becomes a learner when a node leaves")
}

// BenchmarkPlan plans 256 shards for 32 nodes, when the 32nd joins and when 31 join a single one.
func BenchmarkPlan(b *testing.B) { // cluster:G-P
	t := &testing.T{}
	c := found(t, 256, 3)
	all := found(t, 256, 3)
	for n := 2; n <= 32; n++ {
		c.plan(Input{Even: true})
		c.join(n)
		all.join(n)
	}
	for name, c := range map[string]cluster{"one joins": c, "all join": all} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				Plan(&Input{Topology: c.Topology, Even: true})
			}
		})
	}
}
