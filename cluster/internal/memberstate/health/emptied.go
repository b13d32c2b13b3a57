package health

import (
	"slices"
	"time"

	"duva/cluster/topology"
	"duva/cluster/view"
)

// Emptied remembers which shards have lost their keys together with their majority. Clients get no error that shows
// this loss: they only miss the keys. A value never changes, so any goroutine may read it. nil has no shards.
type Emptied struct {
	until []time.Duration // by shard: the end of its finding
}

// emptiedTerm is the time for which a finding tells of an emptied shard.
const emptiedTerm = 10 * time.Minute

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

// With returns a copy with one or more further shards, which lose their keys now.
func (e *Emptied) With(known *topology.Topology, shards []int, now time.Duration) *Emptied {
	until := make([]time.Duration, max(len(known.Shards), slices.Max(shards)+1))
	if e != nil {
		copy(until, e.until)
	}
	for _, s := range shards {
		until[s] = now + emptiedTerm
	}
	return &Emptied{until}
}

// Lately returns the shards that have lost their keys within emptiedTerm, such as "0-3,7".
func (e *Emptied) Lately(now time.Duration) string {
	if e == nil {
		return ""
	}
	return view.List(len(e.until), func(s int) bool { return now < e.until[s] })
}
