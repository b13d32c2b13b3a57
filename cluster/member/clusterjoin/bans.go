package clusterjoin

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"duva/cluster/topology"
	"duva/raft"
)

// banTime is how long a forgotten node is prevented from rejoining automatically.
const banTime = time.Minute

// Bans keeps a node out for banTime after CLUSTER FORGET, measured on this member's monotonic clock. The ban in the
// topology is not enough: it compares two leaders' wall clocks, and would end immediately if one of them were wrong.
type Bans struct {
	since map[topology.Tombstone]time.Duration // bounded by the topology's limit on tombstones
}

// Learn records the tombstones in a new topology.
func (b *Bans) Learn(t *topology.Topology, now time.Duration) {
	if b.since == nil {
		b.since = map[topology.Tombstone]time.Duration{}
	}
	maps.DeleteFunc(b.since, func(s topology.Tombstone, _ time.Duration) bool {
		return !slices.Contains(t.Tombstones, s)
	})
	for _, s := range t.Tombstones {
		if _, known := b.since[s]; !known {
			b.since[s] = now
		}
	}
}

// Refusal returns the reason why a node must wait before joining without CLUSTER MEET, or "".
func (b *Bans) Refusal(id raft.NodeID, now time.Duration) string {
	for s, since := range b.since {
		if s.ID == id && now-since < banTime {
			return fmt.Sprintf("node %x was forgotten less than %.0f s ago, or the leader has just started: "+
				"use CLUSTER MEET, or wait", id, banTime.Seconds())
		}
	}
	return ""
}
