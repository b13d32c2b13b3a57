package commit

import (
	"slices"
	"time"
)

// This file decides how many entries of a log are in flight at once.
//
// An entry costs three nodes as much work as some twenty writes, and each of their disks a sync. So where the nodes are
// near each other, writes wait for the entry in flight, unless that is full. Where the network takes most of the time,
// that wait would add up to a round trip. There UnderWay entries leave at even intervals, and so do read indexes.
//
// These entries belong to different clients, so any of them may be lost. The times below decide no result.

const (
	nearIndexes = 2                      // read indexes in flight between near nodes
	leastTrip   = 500 * time.Microsecond // nodes with a shorter round trip are near each other
	probeEvery  = 16                     // after so many entries without a read, a confirmation measures the round trip
)

// inFlightTimes has the times by which entries and read indexes follow each other. They are values of Env.Elapsed.
type inFlightTimes struct {
	trips    [16]time.Duration // of the latest confirmations, which wait for no disk
	oldest   int               // place in trips
	sum      time.Duration     // of trips
	trip     time.Duration     // that the network takes; 0: the nodes are near each other
	unprobed int               // entries that writes have waited for since the last confirmation
	commit   time.Duration     // that an entry usually takes

	proposed, asked time.Duration // when the last entry and the last read index left

	due    bool // an entry may follow those in flight, as of the last call of propose
	waking bool // Advance will be called for the next entry
}

// confirmed notes the time that a confirmation has taken. A network takes about the same time for each. If they differ
// much, they have waited for a processor, which more entries would only burden.
func (c *inFlightTimes) confirmed(took time.Duration) {
	c.sum += took - c.trips[c.oldest]
	c.trips[c.oldest], c.oldest = took, (c.oldest+1)%len(c.trips)
	c.trip = slices.Min(c.trips[:])
	if mean := c.sum / time.Duration(len(c.trips)); c.trip < max(leastTrip, mean*2/3) {
		c.trip = 0
	}
}

// committed notes the time that an entry has taken, and whether writes have waited for it.
func (c *inFlightTimes) committed(took time.Duration, awaited bool) {
	c.commit += (took - c.commit) / 4
	if awaited && took >= leastTrip {
		c.unprobed++
	}
}

// probeDue reports whether a confirmation should measure the round trip. Reads under a lease measure nothing, so the
// first probes follow each other closely.
func (c *inFlightTimes) probeDue() bool {
	return c.unprobed >= probeEvery || c.unprobed > 0 && c.trips[c.oldest] == 0
}

// asksAgain reports whether another read index may follow those in flight.
func (c *inFlightTimes) asksAgain(underWay int, now time.Duration) bool {
	return underWay < nearIndexes || underWay < UnderWay && c.trip > 0 && now >= c.asked+c.trip/UnderWay
}

// entryDue reports whether it is time for an entry to follow those in flight. If it will be, Advance is called then.
// A Hook admits calls as if all earlier entries ran, which the log may refuse. So with one, no entry is due by time.
func (p *Pipeline) entryDue() bool {
	c := &p.inFlight
	if p.Hook != nil || p.writes.first == nil || !p.proposing() {
		return false
	}
	network := c.trip
	if !p.leads {
		network *= 2 // to the leader, and from there to a majority
	}
	if 2*network <= c.commit || network == 0 {
		return false
	}
	wait := c.proposed + c.commit/UnderWay - p.Env.Elapsed()
	if wait > 0 && !c.waking {
		c.waking = true
		p.Cluster.After(wait, p.wake)
	}
	return wait <= 0
}

func (p *Pipeline) wake() {
	p.inFlight.waking = false
	p.Advance()
}

// slot returns the place for another entry, or nil if the waiting writes must stay together. The entries in flight
// never have more bytes than two full ones, for the sake of raft.Options.TailBytes.
func (p *Pipeline) slot() *proposal {
	if p.awaitsLong() {
		return nil
	}
	var free, last *proposal
	underWay, bytes, known := 0, 0, true
	for i := range p.entries {
		e := &p.entries[i]
		if e.parts.first == nil {
			free = e
			continue
		}
		last, underWay, bytes, known = e, underWay+1, bytes+e.bytes, known && !e.vague
	}
	if underWay == 0 || underWay == 1 && last.full || p.inFlight.due && known && bytes <= p.most {
		return free
	}
	return nil
}
