package placement

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/topology"
	"duva/raft"
)

// TestADrainSurvivesTheDeathOfAnotherNode drains each node of clusters with a spare node. Another node dies for good, at any
// moment. The group always has a majority, and the drained node becomes free if three others are alive.
func TestADrainSurvivesTheDeathOfAnotherNode(t *testing.T) { // cluster:I11
	for nodes := 4; nodes <= 5; nodes++ {
		c := found(t, 5, 3)
		for n := 2; n <= nodes; n++ {
			c.join(n)
		}
		c.plan(Input{Even: true})
		for drained := 1; drained <= nodes; drained++ {
			for victim := 1; victim <= nodes; victim++ {
				for shard := range simtest.Rounds(len(c.Shards)) {
					for moment := 0; moment < 5 && victim != drained; moment++ {
						drainWithout(t, c.Topology, id(drained), id(victim), shard, moment)
					}
				}
			}
		}
	}
}

// drainWithout drains a node. Another one dies after some steps of a shard's group.
func drainWithout(t *testing.T, before *topology.Topology, drained, victim raft.NodeID, shard, moment int) {
	topo := *before
	topo.Members, topo.Shards = slices.Clone(topo.Members), slices.Clone(topo.Shards)
	topo.Members[drained[0]-1].Draining = true
	g := newGroup("", "", "")
	for _, w := range topo.Shards[shard].Want {
		g.highest++
		g.members = append(g.members, raft.MemberStatus{Member: raft.Member{Replica: g.highest, Node: w.Node, Voter: w.Voter}, Caught: true})
	}
	in := Input{Topology: &topo, Have: func(raft.Group) (have []raft.Member) {
		for _, m := range g.members {
			have = append(have, m.Member)
		}
		return have
	}}
	for i := range 20 {
		if i == moment {
			g.dead = string(victim[:1])
			in.Silent, in.Absent = []raft.NodeID{victim}, []raft.NodeID{victim}
		}
		for _, p := range Plan(&in) {
			topo.Shards[p.Shard].Want = p.Want
		}
		g.want = topo.Shards[shard].Want
		if i := slices.IndexFunc(g.members, func(m raft.MemberStatus) bool { return m.Replica == g.leader }); i < 0 || g.isDead(g.members[i].Node) {
			g.elect(0)
		}
		g.step(t)
		voters, live := g.voters()
		require.Greater(t, live, voters/2, "node %d is drained, %d dies after %d steps: %v", drained[0], victim[0], moment, g.members)
	}
	holds := slices.ContainsFunc(g.members, func(m raft.MemberStatus) bool { return m.Node == drained })
	require.False(t, holds && len(topo.Members) >= 5, "node %d is not free after the death of %d after %d steps: %v", drained[0], victim[0], moment, g.members)
}
