package view

import (
	"duva/cluster/findings"
	"duva/cluster/topology"
)

// Facts returns the facts for the findings. There are hardly any unless this node is a member. Findings about the clock do not come from
// the view.
func (v *View) Facts() *findings.Cluster {
	f := &findings.Cluster{Removed: v.Removed}
	if !v.member || v.Removed != "" {
		f.Waiting = v.Waiting
		return f
	}
	for i := range v.nodes {
		switch n := &v.nodes[i]; {
		case n.Health == Dead:
			f.Dead = append(f.Dead, n.described())
		case !n.Linked:
			f.Apart = append(f.Apart, n.described())
		}
	}
	f.Leaderless = List(len(v.Shards), v.unled)
	f.Incomplete = List(len(v.Shards), func(s int) bool {
		live, _, known := v.voters(s)
		return known && live < v.Topology.Factor
	})
	f.Shrunk = len(v.Topology.Tombstones) > 0 && len(v.Topology.Members) < v.Topology.Factor
	f.Members = len(v.Topology.Members)
	f.Zones = v.zoneFacts()
	f.WaitingSplit, f.Pinned = v.waitingSplit(), v.Pinned
	f.CatchUp, f.Behind = v.CatchUp, int64(v.CatchUp.Entries)
	f.Shards, f.Spare = len(v.present), len(v.nodes)
	for s := range v.Shards {
		if live, all, known := v.voters(s); known {
			f.Spare = min(f.Spare, max(0, live-(all/2+1)))
		}
		if v.Shards[s].Led && v.master[s] == v.self {
			f.Leads++
		}
		if v.unled(s) {
			f.Unled++
		}
		if r, here := v.Replicas[s]; here {
			f.Behind = max(f.Behind, int64(r.Commit)-int64(r.Applied))
		}
	}
	return f
}

// described returns the node as a finding refers to it: by its address, or by its ID if the address is hidden.
func (n *node) described() findings.Node {
	if n.Client == topology.NoAddress {
		return findings.Node{Address: n.id, Fault: "this server does not contact it, because its own dir may be a copy"}
	}
	return findings.Node{Address: n.Client, Fault: n.Fault}
}

// voters returns how many nodes vote in a shard's group, and how many of them answer. known is false while no leader has reported
// the members of the group.
func (v *View) voters(shard int) (live, all int, known bool) {
	for _, m := range v.Have[shard] {
		if !m.Voter {
			continue
		}
		all++
		if i := v.find(m.Node); i >= 0 && v.nodes[i].Health != Dead {
			live++
		}
	}
	return live, all, all > 0
}
