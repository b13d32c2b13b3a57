package health

import (
	"slices"
	"time"

	"duva/cluster/member/view"
	"duva/cluster/topology"
)

// Emptied remembers which shards have lost their keys because they lost their quorum. Clients get no error that reveals
// this loss, only cache misses. An Emptied is immutable, so any goroutine may read it. A nil *Emptied has no shards.
type Emptied struct {
	until []time.Duration // by shard: when to stop reporting the loss
}

// emptiedTTL is how long HEALTH FINDINGS reports an emptied shard.
const emptiedTTL = 10 * time.Minute

// EmptiedBetween returns the shards that lose their keys between the known topology and the next one.
func EmptiedBetween(known, next *topology.Topology) (shards []int) {
	closings := func(t *topology.Topology, s int) uint32 { return (t.Shards[s].Branch + 1) / 2 }
	for _, s := range next.Present() {
		before := known.Layout().Shard(next.Layout().FirstSlot(s))
		if known.Version != 0 && closings(next, s) > closings(known, before) {
			shards = append(shards, s)
		}
	}
	return shards
}

// With returns a copy of e that also includes the given shards, which have just lost their keys. There must be at least
// one.
func (e *Emptied) With(known *topology.Topology, shards []int, now time.Duration) *Emptied {
	until := make([]time.Duration, max(len(known.Shards), slices.Max(shards)+1))
	if e != nil {
		copy(until, e.until)
	}
	for _, s := range shards {
		until[s] = now + emptiedTTL
	}
	return &Emptied{until}
}

// Lately returns the shards that have lost their keys within emptiedTTL, formatted like "0-3,7".
func (e *Emptied) Lately(now time.Duration) string {
	if e == nil {
		return ""
	}
	return view.List(len(e.until), func(s int) bool { return now < e.until[s] })
}
