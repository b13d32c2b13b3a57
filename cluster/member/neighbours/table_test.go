package neighbours

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/level"
	"duva/cluster/member/groups/groupstest"
	"duva/cluster/peer"
	"duva/cluster/topology"
	"duva/raft"
)

func TestARemovedNodeStaysConnectedUntilNoGroupNamesIt(t *testing.T) {
	n, table := groupstest.NewNode(1), new(Table)
	table.Refresh(n.Facts())
	n.Topology.Members = n.Topology.Members[:2]
	n.Now += time.Hour
	wanted, _ := table.Refresh(n.Facts())
	assert.Len(t, wanted, 2)

	n.Reports[0].Config.Members, n.Reports[1].Config.Members = nil, nil
	n.Now += lingerTime
	wanted, dropped := table.Refresh(n.Facts())
	assert.Equal(t, []peer.Address{{Node: groupstest.B, Peer: "b:2"}}, wanted)
	assert.Equal(t, []raft.NodeID{groupstest.C}, dropped)
}

func TestOnlyALaterProcessOverridesTheAddressInTheTopology(t *testing.T) {
	for life, want := range map[uint64]string{1: "b:2", 2: "new:2"} {
		n, table := groupstest.NewNode(1), new(Table)
		table.Greet(n.Topology, &peer.Identity{Node: groupstest.B, Life: life, Peer: "new:2"}, n.Now)
		table.Refresh(n.Facts())
		assert.Equal(t, want, table.Address(n.Topology.Member(groupstest.B)))
	}
}

func TestInALargeClusterOnlyPartnersGetAPulseAtEachBeat(t *testing.T) {
	n, table, far := groupstest.NewNode(2), new(Table), raft.NodeID{largeCluster}
	n.Topology.Level = level.Newest
	for id := byte(4); id <= largeCluster; id++ {
		n.Topology.Members = append(n.Topology.Members, topology.Member{ID: raft.NodeID{id}})
	}
	table.Refresh(n.Facts())
	pulses := map[raft.NodeID]int{}
	for beat := range 20 {
		sharers, _ := table.BeginRound(n.Facts(), time.Minute, beat)
		require.Equal(t, []raft.NodeID{groupstest.B, groupstest.C}, sharers)
		for _, to := range []raft.NodeID{groupstest.B, far} {
			if p, due := table.PulseFor(n.Facts(), to); due {
				pulses[to]++
				assert.Equal(t, to == far, p.Slow)
			}
		}
		n.Now += 50 * time.Millisecond
	}
	assert.Equal(t, map[raft.NodeID]int{groupstest.B: 20, far: 2}, pulses)
}

func TestAnIsolatedNodeAsksAllSourcesAndWarnsOnce(t *testing.T) {
	n, table := groupstest.NewNode(1), new(Table)
	for i := range 20 {
		missing, _ := table.CheckLinks(n.Facts())
		require.Equal(t, []string{"b:2", "c:2"}, missing)
		sources := []string{"x", "y"}
		source, warn := table.Search(sources, n.Now)
		assert.Equal(t, sources[i%2], source)
		assert.Equal(t, i == int(isolationTime/searchPeriod), warn)
		n.Now += searchPeriod
	}
}
