package origins

import (
	"strconv"

	"duva/cache"
	"duva/cluster/internal/commit"
	"duva/cluster/internal/level"
)

// Only a new leader knows which keys its cleanup has yet to reach. So from the first entry of its term, followers doubt
// their copies of all keys with the option lag, and treat reads of them as misses. A record in the log ends the doubt.

// trust says whether the log has the cleanup of its newest leader. The zero value doubts that.
type trust struct {
	term    uint64 // of the newest entry that has reached the shard actor
	cleaned uint64 // the term of the last `backlog cleaned`
}

func (t trust) holds() bool { return t.cleaned != 0 && t.cleaned == t.term }

// announceCleanups writes the records that end the doubt. Each sweep calls it, so a lost record is repeated. An unused
// log gets none: it has no keys, and its node could no longer join another cluster.
func (a *Shard) announceCleanups() {
	n, f := a.node, &a.fetches.following
	if !f.hasLag || !n.Clustered() || n.level() < level.Cleanups {
		return
	}
	for _, s := range a.port.Logs() {
		if !s.Leads() || s.cleanup() != nil || s.backlogs.trust.holds() || !s.port.Used() || s.flights.announcing {
			continue
		}
		s.flights.announcing = true
		record := n.newReport(s, new(backlog), nil, "cleaned", strconv.FormatUint(s.backlogs.trust.term, 10), "0")
		n.sendReport(s, record, func(bool) { s.flights.announcing = false })
	}
}

// doubts reports whether a client's batch may read a value that the last leader of a shard has failed to delete.
func (n *Engine) doubts(r Request) bool {
	if r.FromClient == false || n.origins == nil || !n.Clustered() {
		return false
	}
	s, b := n.logOf(r.Shard), r.Batch
	switch {
	case !s.shard.fetches.following.hasLag, s.backlogs.trust.holds():
		return false
	case b.First == nil, b.First.Answered(), b.Slices() > 0: // the call has begun here
		return false
	case s.Leads(): // the batch may have arrived before the election
		return n.awaitsCleanup(s, b)
	}
	return n.namesLagKey(b)
}

// namesLagKey reports whether a batch has a key whose line has the option lag.
func (n *Engine) namesLagKey(b *cache.Batch) bool {
	for c := b.First; c != nil; c = c.Next {
		for i := range c.Keys {
			if line := n.lineOf(&c.Keys[i]); line != nil && line.Lag > 0 && c.InZero(i) {
				return true
			}
		}
	}
	return false
}

// Withhold makes the session send a doubted read to the leader.
func (f *flights) Withhold(turn *commit.Request) bool {
	r := requestOf(turn)
	*r.Elsewhere = f.node.doubts(r)
	return *r.Elsewhere
}
