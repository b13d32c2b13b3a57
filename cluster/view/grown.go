package view

import (
	"slices"

	"duva/cluster/topology"
)

// A replicated cluster that has become sharded still looks like one server while its nodes forward commands. Clients of
// Sentinel need a master. Any node would do, so all name the leader of slot 0.

// grown reports whether this is a node of such a cluster.
func (v *View) grown() bool { return v.Replicated && len(v.present) > 1 }

// headShard returns the shard whose leader is the master for clients of Sentinel.
func (v *View) headShard() int {
	if !v.grown() {
		return 0
	}
	return v.present[0]
}

// exchangeHead returns the places that make node i the master, or nil if it does not vote in the headShard. The old
// master leads one of its shards instead, so that no move for even shares takes the failover back.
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

// preferring returns the place that makes node i the preferred leader of a shard, or none if it does not vote there.
func (v *View) preferring(shard, i int) []topology.Place {
	want := v.Topology.Shards[shard].Want
	at := slices.Index(want, topology.Want{Node: v.nodes[i].ID, Voter: true})
	if at < 0 {
		return nil
	}
	return []topology.Place{{Shard: shard, Want: slices.Concat(want[at:at+1], want[:at], want[at+1:])}}
}
