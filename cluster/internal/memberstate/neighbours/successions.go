package neighbours

import (
	"slices"
	"strings"

	"duva/cluster/internal/memberstate/groups"
	"duva/cluster/internal/sliceutil"
	"duva/cluster/topology"
	"duva/cluster/view"
	"duva/raft"
)

// Succession tells which nodes lead the shards of a member to which the connection has ended.
type Succession struct {
	Lost    *topology.Member
	Leaders string // such as "a:6379 leads 0-3, b:6379 leads 7"
}

// Successions returns each lost leader once, as soon as other nodes lead all its shards.
func (t *Table) Successions(f groups.Facts) (all []Succession) {
	t.lostLeaders = slices.DeleteFunc(t.lostLeaders, func(id raft.NodeID) bool {
		n, lost := t.known[id], f.Topology.Member(id)
		if n == nil || lost == nil {
			return true
		}
		leaders, decided := n.successors(f, id)
		if len(leaders) > 0 {
			all = append(all, Succession{lost, strings.Join(leaders, ", ")})
		}
		return decided
	})
	return all
}

// successors describes the nodes that lead the former shards of a node. decided is false while that is still open.
func (n *Neighbour) successors(f groups.Facts, id raft.NodeID) (texts []string, decided bool) {
	var leaders []raft.NodeID
	for _, g := range n.led {
		leader, known := f.Leader(g)
		if !known {
			return nil, false
		}
		if leader == id { // if the node is connected again, only the connection was interrupted
			return nil, n.Linked
		}
		leaders = sliceutil.AppendNew(leaders, leader)
	}
	for _, leader := range leaders {
		taken := func(shard int) bool {
			by, _ := f.Leader(groups.Of(shard))
			return by == leader && slices.Contains(n.led, groups.Of(shard))
		}
		if m := f.Topology.Member(leader); m != nil {
			texts = append(texts, m.Client+" leads "+view.List(len(f.Topology.Shards), taken))
		}
	}
	return texts, true
}
