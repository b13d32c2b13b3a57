package health

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/cluster/member/view"
	"duva/cluster/topology"
	"duva/raft"
)

func TestChangesOfTheClusterAreEvents(t *testing.T) {
	a, b, d := raft.NodeID{1}, raft.NodeID{2}, raft.NodeID{3}
	onA := topology.Shard{Want: []topology.Want{{Node: a, Voter: true}}}
	topo := topology.Topology{Version: 1, Factor: 2, Level: 1,
		Members: []topology.Member{{ID: a, Client: "a:1"}, {ID: b, Client: "b:1"}},
		Shards:  []topology.Shard{onA, onA}}
	byA, byB := view.Shard{Leader: a, Led: true}, view.Shard{Leader: b, Led: true}
	var c Chronicle
	var got []string
	look := func(second int, t topology.Topology, shards ...view.Shard) []string {
		got = nil
		c.Compare(&view.View{Topology: &t, Shards: shards}, time.Duration(second)*time.Second,
			func(kind, text string) { got = append(got, kind+": "+text) })
		return got
	}
	assert.Empty(t, look(1, topo, view.Shard{}, byA), "the first view of a member")
	assert.Empty(t, look(2, topo, byB, byA))
	assert.Empty(t, look(3, topo, view.Shard{Leader: b}, view.Shard{Leader: a}))
	assert.Empty(t, look(5, topo, byA, view.Shard{Leader: a}), "the other shard may follow soon")
	assert.Equal(t, []string{"election: a:1 now leads shards 0-1, after 3000 ms without a leader."},
		look(6, topo, byA, byA))
	assert.Equal(t, int64(2), c.Failovers())
	assert.Empty(t, look(7, topo, byA, byB))
	assert.Equal(t, []string{"election: b:1 now leads shard 1."}, look(8, topo, byA, byB))

	next := topo
	next.Version, next.Factor = 2, 3
	next.Members = []topology.Member{{ID: a, Client: "a:2", Draining: true}, {ID: d, Client: "d:1"}}
	next.Shards = []topology.Shard{{Want: []topology.Want{{Node: d, Voter: true}}}, onA}
	assert.Equal(t, []string{"member: a:1 changed its address to a:2.", "member: d:1 joined the cluster.",
		"member: b:1 was removed from the cluster.",
		"setting: The replication factor changed from 2 to 3.", "move: d:1 is getting a replica of shard 0."},
		look(9, next, byA, byB))
	next.Users = topology.Texts{Version: 3, List: []topology.Text{{Name: "app", Body: "on"}}}
	assert.Equal(t, []string{"user: The cluster's ACL users changed."}, look(10, next, byA, byB))
}
