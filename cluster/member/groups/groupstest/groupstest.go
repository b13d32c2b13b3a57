// Package groupstest fakes a node's view of its groups, for tests that don't need a real cluster.
package groupstest

import (
	"slices"
	"time"

	"duva/cluster/level"
	"duva/cluster/member/groups"
	"duva/cluster/replica"
	"duva/cluster/topology"
	"duva/raft"
)

// A, B and C are the members. In every group, their replica IDs are 1, 2 and 3. A's client address is a:1 and its peer
// address is a:2, and likewise for B and C.
var A, B, C = raft.NodeID{1}, raft.NodeID{2}, raft.NodeID{3}

// Node is member A. A test modifies its fields, and then calls Facts.
type Node struct {
	Now      time.Duration
	Topology *topology.Topology
	Reports  []replica.Report // by group
	Table    groups.Table
}

// NewNode returns a node that leads all groups of a healthy cluster of A, B and C.
func NewNode(shards int) *Node {
	t := topology.New(shards)
	t.Version, t.Level, t.Factor = 1, level.Splits, 3
	var members []raft.Member
	for i, id := range []raft.NodeID{A, B, C} {
		host := "abc"[i : i+1]
		t.Members = append(t.Members, topology.Member{ID: id, Life: 1, Client: host + ":1", Peer: host + ":2"})
		members = append(members, raft.Member{Replica: raft.ReplicaID(i + 1), Node: id, Voter: true})
		for s := range t.Shards {
			t.Shards[s].Want = append(t.Shards[s].Want, topology.Want{Node: id, Voter: true})
		}
	}
	n := &Node{Now: time.Hour, Topology: t, Table: groups.NewTable(shards)}
	for _, g := range t.Groups() {
		n.Reports = append(n.Reports, replica.Report{
			Group:  g,
			View:   raft.View{Self: 1, Leader: 1, Node: A, Term: 1, Role: raft.Leader, Settled: true},
			Config: raft.Configuration{Highest: 3, Members: slices.Clone(members)},
		})
	}
	return n
}

// Follow makes B the leader of a group in the next term, and returns the report of this node's replica.
func (n *Node) Follow(g raft.Group) *replica.Report {
	r := &n.Reports[g]
	r.View = raft.View{Self: 1, Leader: 2, Node: B, Term: r.View.Term + 1, Role: raft.Follower}
	return r
}

// Facts passes the topology and the reports to the table, and returns its facts.
func (n *Node) Facts() groups.Facts {
	serving := make([]groups.Serving, len(n.Reports)-1)
	for shard := range serving {
		serving[shard].Note(&n.Reports[groups.Of(shard)].View, true)
	}
	n.Table.Show(n.Topology)
	n.Table.Note(n.Reports, serving, A, n.Now)
	return n.Table.Facts(A, n.Topology, n.Now)
}
