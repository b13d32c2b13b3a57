package commit

import (
	"slices"
	"time"
)

// This file decides how many of a log's entries are in flight at once.
//
// On three nodes, an entry costs as much work as about twenty writes, plus an fsync on each disk. So if the nodes are
// close together, writes wait for the entry in flight, unless that entry is full. If network latency dominates, waiting
// would add up to one round trip, so up to UnderWay entries are sent at even intervals instead. The same goes for read
// indexes.
//
// Concurrent entries belong to different clients, so it is safe to lose any one of them. The times below only affect
// performance, never results.

const (
	nearIndexes   = 2                      // maximum read indexes in flight between nearby nodes
	minRemoteTrip = 500 * time.Microsecond // nodes with a shorter round trip count as nearby
	probeEvery    = 16                     // the value of unprobed at which a probe is sent; see probeDue
)

// inFlightTimes holds the measurements used to pace entries and read indexes. All times come from Env.Elapsed.
type inFlightTimes struct {
	trips    [16]time.Duration // round trips of the latest confirmations, which never wait for a disk
	oldest   int               // index of the oldest element in trips
	sum      time.Duration     // sum of trips
	trip     time.Duration     // estimated network round trip; 0 if the nodes are nearby or trips vary a lot
	unprobed int               // entries that delayed writes and took at least minRemoteTrip, since the last read index
	commit   time.Duration     // moving average of the time to commit an entry

	proposed, asked time.Duration // when the last entry and the last read index were sent

	due    bool // whether another entry may join those in flight, as of the last call to propose
	waking bool // a timer will call Advance for the next entry
}

// confirmed records how long a confirmation took, and updates the estimated round trip. Network latency is fairly
// constant, so if the times vary a lot, the confirmations were waiting for a CPU. More entries would then only add to
// the load, so the nodes are treated as nearby.
func (c *inFlightTimes) confirmed(took time.Duration) {
	c.sum += took - c.trips[c.oldest]
	c.trips[c.oldest], c.oldest = took, (c.oldest+1)%len(c.trips)
	c.trip = slices.Min(c.trips[:])
	if mean := c.sum / time.Duration(len(c.trips)); c.trip < max(minRemoteTrip, mean*2/3) {
		c.trip = 0
	}
}

// committed records how long an entry took, and whether any writes had to wait for it.
func (c *inFlightTimes) committed(took time.Duration, awaited bool) {
	c.commit += (took - c.commit) / 4
	if awaited && took >= minRemoteTrip {
		c.unprobed++
	}
}

// probeDue reports whether to send a confirmation just to measure the round trip. Reads under a lease provide no
// measurements, so probes are sent in quick succession until trips is full.
func (c *inFlightTimes) probeDue() bool {
	return c.unprobed >= probeEvery || c.unprobed > 0 && c.trips[c.oldest] == 0
}

// asksAgain reports whether another read index may be requested in addition to those in flight.
func (c *inFlightTimes) asksAgain(inFlight int, now time.Duration) bool {
	return inFlight < nearIndexes || inFlight < UnderWay && c.trip > 0 && now >= c.asked+c.trip/UnderWay
}

// entryDue reports whether it is time to send another entry in addition to those in flight. If it is too early,
// entryDue schedules a call to Advance. It is always false with a Hook, because a Hook admits calls on the assumption
// that all earlier entries will run, and the log may still reject them.
func (p *Pipeline) entryDue() bool {
	c := &p.inFlight
	if p.Hook != nil || p.writes.first == nil || !p.proposing() {
		return false
	}
	network := c.trip
	if !p.leads {
		network *= 2 // one round trip to the leader, and one from there to a quorum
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

// slot returns a free slot for another entry, or nil if the waiting writes must wait and share a later one. Because of
// raft.Options.TailBytes, it allows another entry only if those in flight amount to at most one full entry.
func (p *Pipeline) slot() *proposal {
	if p.awaitsLong() {
		return nil
	}
	var free, last *proposal
	inFlight, bytes, known := 0, 0, true
	for i := range p.entries {
		e := &p.entries[i]
		if e.parts.first == nil {
			free = e
			continue
		}
		last, inFlight, bytes, known = e, inFlight+1, bytes+e.bytes, known && !e.unknownGrowth
	}
	if inFlight == 0 || inFlight == 1 && last.full || p.inFlight.due && known && bytes <= p.most {
		return free
	}
	return nil
}
