package view

import (
	"slices"

	"duva/cluster/topology"
)

// A replicated cluster that has been split into shards still looks like a single server as long as its nodes forward
// commands. Sentinel clients expect exactly one master, but each shard now has its own leader. Any node can serve them
// by forwarding, so the choice is arbitrary. To agree, the nodes report the leader of the shard with slot 0. A node
// that does not know that leader falls back to itself (see namedMaster).

// grown reports whether the cluster still presents itself as replicated, but has more than one shard.
func (v *View) grown() bool { return v.Replicated && len(v.present) > 1 }

// headShard returns the head shard, which holds slot 0. Its leader is reported to Sentinel clients as the master.
func (v *View) headShard() int {
	if !v.grown() {
		return 0
	}
	return v.present[0]
}

// exchangeHead returns the placements that make node i the master, or nil if i is not a voter of the head shard. In
// exchange, the old master takes over one of the shards that i leads, if possible, so that rebalancing does not undo
// the failover.
func (v *View) exchangeHead(i int) []topology.Place {
	head := v.headShard()
	places := v.preferring(head, i)
	for _, s := range v.present {
		if len(places) == 1 && v.master[s] == i {
			places = append(places, v.preferring(s, v.master[head])...)
		}
	}
	return places
}

// preferring returns the placement that makes node i the shard's preferred leader, or nil if i is not one of its
// voters.
func (v *View) preferring(shard, i int) []topology.Place {
	want := v.Topology.Shards[shard].Want
	at := slices.Index(want, topology.Want{Node: v.nodes[i].ID, Voter: true})
	if at < 0 {
		return nil
	}
	return []topology.Place{{Shard: shard, Want: slices.Concat(want[at:at+1], want[:at], want[at+1:])}}
}
