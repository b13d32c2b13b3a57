package clusterjoin

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"duva/cluster/topology"
	"duva/raft"
)

// banTime is the time for which a forgotten node cannot join again by itself.
const banTime = time.Minute

// Bans measures on the monotonic clock how long a member has known that nodes are forgotten. The topology only compares
// the wall clocks of two leaders, and would end a ban at once if one of them is wrong.
type Bans struct {
	since map[topology.Tombstone]time.Duration // has the tombstones of the topology, which limits their number
}

// Learn notes the tombstones of a new topology.
func (b *Bans) Learn(t *topology.Topology, now time.Duration) {
	if b.since == nil {
		b.since = map[topology.Tombstone]time.Duration{}
	}
	maps.DeleteFunc(b.since, func(s topology.Tombstone, _ time.Duration) bool { return !slices.Contains(t.Tombstones, s) })
	for _, s := range t.Tombstones {
		if _, known := b.since[s]; !known {
			b.since[s] = now
		}
	}
}

// Refusal returns why a node must wait before it joins without CLUSTER MEET, or "".
func (b *Bans) Refusal(id raft.NodeID, now time.Duration) string {
	for s, since := range b.since {
		if s.ID == id && now-since < banTime {
			return fmt.Sprintf("node %x was forgotten less than %.0f s ago, or the leader has just started: "+
				"use CLUSTER MEET, or wait", id, banTime.Seconds())
		}
	}
	return ""
}
