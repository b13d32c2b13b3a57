package placement

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/topology"
	"duva/raft"
)

func (c cluster) bytesOn(node raft.NodeID, sizes []int64) (bytes int64) {
	for s := range c.Shards {
		if c.Shards[s].Wants(node) {
			bytes += sizes[s]
		}
	}
	return bytes
}

func TestNoPlanOverfillsANode(t *testing.T) {
	for seed := range simtest.Rounds(300) {
		r, c := rand.New(rand.NewPCG(uint64(seed), 0)), found(t, 12, 3)
		in := Input{Topology: c.Topology, Limits: map[raft.NodeID]int64{}}
		for range c.Shards {
			in.Sizes = append(in.Sizes, r.Int64N(100))
		}
		for n := 2; n <= 8; n++ {
			c.join(n)
			in.Limits[id(n)], in.Even, in.Dead = r.Int64N(600), r.IntN(2) == 0, []raft.NodeID{id(r.IntN(12))}
			for places, runs := Plan(&in), 0; len(places) > 0; places, runs = Plan(&in), runs+1 {
				require.Less(t, runs, 20, "seed %d: the replicas never come to rest", seed)
				c.apply(topology.Entry{Kind: topology.PlaceEntry, Base: c.Version, Places: places})
				for node, limit := range in.Limits {
					require.LessOrEqual(t, c.bytesOn(node, in.Sizes), limit+limit/tolerance, "seed %d", seed)
				}
			}
		}
	}
}

func TestAReplicaGoesToTheNodeThatHasRoom(t *testing.T) {
	c := found(t, 2, 1)
	c.join(2)
	c.join(3)
	in := Input{Topology: c.Topology, Sizes: []int64{100, 100}, Limits: map[raft.NodeID]int64{id(2): 50, id(3): 150}}
	assert.Equal(t, []int{1}, Stranded(in, id(1)))
	in.Limits[id(3)] = 200
	assert.Empty(t, Stranded(in, id(1)))
	in.Dead = []raft.NodeID{id(1)}
	assert.Equal(t, []raft.NodeID{id(3), id(3)}, c.plan(in))
}
