package placement

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/topology"
	"duva/raft"
)

// grown returns the input for 1,536 shards on some nodes, when the others up to 255 have just joined.
func grown(from, zones int) *Input {
	t := topology.New(1536)
	t.Factor = 3
	in := &Input{Topology: t, Even: true, Limits: map[raft.NodeID]int64{}}
	for n := 1; n <= raft.MaxMembers; n++ {
		m := node(n)
		if zones > 0 {
			m.Zone = fmt.Sprint(n % zones)
		}
		t.Members, in.Limits[m.ID] = append(t.Members, m), 1<<30
	}
	for s := range t.Shards {
		in.Sizes = append(in.Sizes, 1<<10)
		for i := range t.Factor {
			t.Shards[s].Want = append(t.Shards[s].Want, topology.Want{Node: id(1 + (s+i)%from), Voter: true})
		}
	}
	return in
}

func settled(in *Input) *Input {
	for _, p := range Plan(in) {
		in.Topology.Shards[p.Shard].Want = p.Want
	}
	return in
}

func TestTheLargestClusterGetsEqualShares(t *testing.T) {
	for _, zones := range []int{0, 3} {
		in := settled(grown(126, zones))
		assert.Empty(t, Plan(in))
		replicas, leads := cluster{t, in.Topology}.shares()
		assert.Equal(t, []int{18, 19}, slices.Compact(slices.Sorted(maps.Values(replicas))))
		assert.Equal(t, []int{6, 7}, slices.Compact(slices.Sorted(maps.Values(leads))))
		for s := range in.Topology.Shards {
			assert.Empty(t, in.Topology.NeededZone(s))
		}
	}
}

// An earlier release could not decode a configuration with both the forgotten node and its successor.
func TestAGroupExceeds32MembersOnlyIfMoreAreWanted(t *testing.T) {
	for wanted, adds := range map[int]bool{32: false, 33: true} {
		g := &Group{Members: make([]Member, 32)}
		for i := range g.Members {
			g.Members[i].Node, g.Members[i].Caught = id(i+1), true
		}
		for i := range wanted {
			g.Want = append(g.Want, topology.Want{Node: id(i + 2)})
		}
		_, found := missing(g)
		assert.Equal(t, adds, found, "%d are wanted", wanted)
	}
}

func TestALargeGroupGetsItsVotersBeforeAllLearners(t *testing.T) {
	g := &Group{Self: 1, Members: make([]Member, 3)}
	for i := range g.Members {
		m := &g.Members[i]
		m.Member = raft.Member{Replica: raft.ReplicaID(i + 1), Node: id(i + 1), Voter: i == 0}
		m.Caught, m.Well, m.Calm = true, 1, 1
	}
	for i := range 100 {
		g.Want = append(g.Want, topology.Want{Node: id(i + 1), Voter: i < 5})
	}
	assert.Equal(t, Promote, NextStep(g).Kind)
}

func BenchmarkPlanFor255Nodes(b *testing.B) {
	for _, zones := range []int{0, 3} {
		run := func(name string, in *Input) {
			b.Run(fmt.Sprintf("zones=%d/%s", zones, name), func(b *testing.B) {
				for b.Loop() {
					Plan(in)
				}
			})
		}
		for _, from := range []int{3, 126, 254} {
			run(fmt.Sprint("from=", from), grown(from, zones))
		}
		idle := settled(grown(255, zones))
		idle.Limits = nil // they are surveyed only for a plan that copies
		run("idle", idle)
	}
}
