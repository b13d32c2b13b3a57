package broadcast

import "time"

// This file guesses the order of a log's copy whose entry has no past: see past.go. It serves clusters below
// level.Pasts, and entries between whose messages their proposer sends plain ones.

// Lead describes the messages that a subscriber has got from a log, ahead of their streams. A log does not name the
// client of a write, so any message that was under way at that time may be an earlier one of the same client. The
// zero value describes no message.
type Lead struct {
	applied time.Duration // Message.Sent of the last one
	place   Place         // of the latest one
}

// Note adds a message of Subscribers.PushLogged, unless that has waited for its past.
func (l *Lead) Note(m *Message) {
	if m.hasPast() {
		return
	}
	l.applied = max(l.applied, m.Sent)
	if m.Place.Time >= l.place.Time {
		l.place = m.Place
	}
}

// Overtook reports whether the client of a message may have published it before one of these.
func (l *Lead) Overtook(m *Message) bool {
	switch {
	case m.placed() && m.Place.Shard == l.place.Shard: // the Merger keeps the order of one log
		return false
	case m.logged: // its replica is behind the other one. The writes that one stall has caught lie closer together
		return m.Place.Time+grace.Milliseconds() < l.place.Time
	}
	return l.sentBefore(m)
}

// sentBefore reports whether a message of another node was under way when the last of these was applied. One tick
// allows for the error of a remoteClock.
func (l *Lead) sentBefore(m *Message) bool {
	return l.applied > 0 && m.Sent > 0 && m.Sent < l.applied+TickPeriod
}

// dropAhead disconnects the subscribers of a message to which a log may have brought a later one of its client.
func (g *Merger) dropAhead(m *Message) {
	if g.lead.sentBefore(m) && !g.isSettled(m) {
		g.subscribers.DropAhead(*m)
	}
}

// dropAheadOfStalled follows the push of a log's copy. If a stream has waited in vain for a cause, that copy may have
// been the cause, but also a later message. So the waiting messages count as if they had arrived after it.
func (g *Merger) dropAheadOfStalled() {
	for _, s := range g.streams {
		if _, waits := g.awaitedCause(&s.waiting[0].Message); !waits || !g.outOfPatience(s.waiting[0]) {
			continue
		}
		for _, w := range s.waiting {
			g.dropAhead(&w.Message)
		}
	}
}

// roundTrip measures the present connection to a peer. A remoteClock cannot see a delay that all frames have, but that
// delay is part of each round trip.
type roundTrip struct {
	asked   time.Duration // the time of the first probe; 0: there was none
	fastest time.Duration // 0: no receipt has arrived
}

// note takes the time of a frame, and that of the arrival of its receipt.
func (r *roundTrip) note(sent, now time.Duration) {
	if took := max(1, now-sent); r.fastest == 0 || took < r.fastest {
		r.fastest = took
	}
}

// clockError returns by how much a remoteClock may be late, beyond the tick that a Lead allows for.
func (r *roundTrip) clockError(now time.Duration) time.Duration {
	delay := r.fastest
	if delay == 0 && r.asked > 0 {
		delay = now - r.asked
	}
	return max(0, delay-TickPeriod)
}

// remoteClock converts the times of another process to those of this one, by the fastest of its recent frames. Older
// frames do not count, because clocks drift, and one may stand still with its computer.
type remoteClock struct {
	ends             time.Duration // of the present period; 0: no frame has arrived
	present, earlier time.Duration // least difference between the clocks, in this period and in the one before
}

// note takes the time in a frame, and that of its arrival.
func (c *remoteClock) note(sent, now time.Duration) {
	switch difference := now - sent; {
	case c.ends == 0:
		*c = remoteClock{ends: now + keptTime, present: difference, earlier: difference}
	case now >= c.ends:
		*c = remoteClock{ends: now + keptTime, present: difference, earlier: c.present}
	default:
		c.present = min(c.present, difference)
	}
}

// local returns the time at which a frame would have arrived without a delay. It is positive.
func (c *remoteClock) local(sent time.Duration) time.Duration {
	return max(1, sent+min(c.present, c.earlier))
}

// lacksCause reports whether the first message of a stream still waits for a cause that has not arrived.
func (g *Merger) lacksCause(s *stream) bool {
	w := s.waiting[0]
	c, waits := g.awaitedCause(&w.Message)
	return waits && g.lacks(c) && !g.outOfPatience(w)
}
