package splits

import (
	"cmp"
	"slices"
	"time"

	"duva/cluster/internal/sliceutil"
	"duva/cluster/member/groups"
	"duva/cluster/member/moves"
	"duva/cluster/member/placement"
	"duva/cluster/topology"
)

const (
	// sealGrace is how long slow nodes have to reach the seal (the parent's last entry) after a child shard has a
	// leader. After that, they need snapshots.
	sealGrace = 250 * time.Millisecond

	// autoSplitPeriod is the interval between surveys of the members (see moves.Survey) while shards should split but
	// are not allowed to.
	autoSplitPeriod = 2 * time.Second
)

// Coordinator tracks splits on the meta group's leader. The zero value is ready to use.
type Coordinator struct {
	nextSurvey time.Duration   // the earliest time for the next survey
	moved      time.Duration   // when a split last began or ended
	ledAt      []time.Duration // by shard: since when a child has been known to have a leader
}

// BeginSurvey reports whether shards are too large for the number of nodes, and a survey for Choose is due.
func (c *Coordinator) BeginSurvey(f moves.Facts) bool {
	if f.Now < c.nextSurvey || len(placement.Outgrown(f.Input())) == 0 {
		return false
	}
	c.nextSurvey = f.Now + autoSplitPeriod
	return true
}

// Choose sorts the oversized shards into those that may split, and those where a split would break clients. allowed is
// false if any member hasn't answered or has turned auto-split off.
func Choose(in *placement.Input, s *moves.Survey) (free, pinned []int, allowed bool) {
	if s.Missing(in.Topology.Members) != "" || s.Fixed {
		return nil, nil, false
	}
	for _, shard := range placement.Outgrown(in) {
		if len(s.Hazards[shard]) > 0 {
			pinned = append(pinned, shard)
		} else {
			free = append(free, shard)
		}
	}
	return free, pinned, true
}

// Mark returns the entry that starts splitting the given shards.
func Mark(shards ...int) *topology.Entry { return entry(topology.SplitEntry, shards) }

// Finish returns the entry that ends the splits whose children have had a leader for sealGrace, or nil.
func (c *Coordinator) Finish(f groups.Facts) *topology.Entry {
	c.ledAt = sliceutil.Padded(c.ledAt, len(f.Topology.Shards))
	var done []int
	for _, shard := range f.Topology.Present() {
		if !f.HasLedChild(shard) {
			continue
		}
		c.ledAt[shard] = cmp.Or(c.ledAt[shard], f.Now)
		if f.Now >= c.ledAt[shard]+sealGrace {
			done = append(done, shard)
		}
	}
	if len(done) == 0 {
		return nil
	}
	return entry(topology.SplitDoneEntry, done)
}

func entry(kind topology.Kind, shards []int) *topology.Entry {
	place := func(shard int) topology.Place { return topology.Place{Shard: shard} }
	return &topology.Entry{Kind: kind, Places: sliceutil.Map(shards, place)}
}

// Applied records that an entry from Mark or Finish has taken effect.
func (c *Coordinator) Applied(now time.Duration) { c.nextSurvey, c.moved = 0, now }

// Proceeds reports whether splits are making progress: a shard is splitting, and some split has begun or ended within
// moves.CalmTime.
func (c *Coordinator) Proceeds(f groups.Facts) bool {
	marked := func(shard topology.Shard) bool { return shard.Splitting }
	return f.Now-c.moved < moves.CalmTime && slices.ContainsFunc(f.Topology.Shards, marked)
}
