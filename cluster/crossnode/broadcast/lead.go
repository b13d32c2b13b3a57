package broadcast

import "time"

// A write's message arrives both in its sender's stream and from the log (the "log copy"). This file guesses the order
// of log copies whose entries don't list the messages that precede them (their "past"; see past.go). That is the case
// for entries below level.Pasts, and when the proposer sends plain messages between the messages of one entry.

// Lead summarizes the messages that a subscriber has received from a log ahead of their streams. A log doesn't record
// which client made a write, so any message that was in flight at the time could be an earlier message from the same
// client. The zero value describes no messages.
type Lead struct {
	applied time.Duration // the latest Message.Sent among the messages
	place   Place         // the place with the latest time
}

// Note adds a message passed to Subscribers.PushLogged. It ignores a message that has a past, because its order is not
// a guess.
func (l *Lead) Note(m *Message) {
	if m.hasPast() {
		return
	}
	l.applied = max(l.applied, m.Sent)
	if m.Place.Time >= l.place.Time {
		l.place = m.Place
	}
}

// Overtook reports whether m's client may have published m before one of the messages in l.
func (l *Lead) Overtook(m *Message) bool {
	switch {
	case m.placed() && m.Place.Shard == l.place.Shard: // the Merger preserves the order within one log
		return false
	case m.logged: // m is from another shard's log; tolerate a small lag, as one stall can delay both
		return m.Place.Time+grace.Milliseconds() < l.place.Time
	}
	return l.sentBefore(m)
}

// sentBefore reports whether m may have been in flight when the last message in l was applied. It allows one tick for
// remoteClock's error.
func (l *Lead) sentBefore(m *Message) bool {
	return l.applied > 0 && m.Sent > 0 && m.Sent < l.applied+TickPeriod
}

// dropAhead disconnects m's subscribers if a log may have given them a later message from the same client.
func (g *Merger) dropAhead(m *Message) {
	if g.lead.sentBefore(m) && !g.isSettled(m) {
		g.subscribers.DropAhead(*m)
	}
}

// dropAheadOfStalled is called after a log copy without a past has had its turn. If a stream has timed out waiting for
// a cause, that copy may have been the cause, but it may also have been a later message. The stream's waiting messages
// are therefore treated as if they had arrived after it.
func (g *Merger) dropAheadOfStalled() {
	for _, s := range g.streams {
		if _, waits := g.awaitedCause(&s.waiting[0].Message); !waits || !g.timedOut(s.waiting[0]) {
			continue
		}
		for _, w := range s.waiting {
			g.dropAhead(&w.Message)
		}
	}
}

// roundTrip measures the round-trip time of the current connection to a peer. A remoteClock cannot detect a delay that
// is common to all frames, but every round trip includes that delay.
type roundTrip struct {
	asked   time.Duration // when the first probe was sent; 0 if none was
	fastest time.Duration // 0 until a receipt arrives
}

// note records a frame's send time and the arrival time of its receipt.
func (r *roundTrip) note(sent, now time.Duration) {
	if took := max(1, now-sent); r.fastest == 0 || took < r.fastest {
		r.fastest = took
	}
}

// clockError returns how late a remoteClock may be, beyond the one tick that Lead allows for.
func (r *roundTrip) clockError(now time.Duration) time.Duration {
	delay := r.fastest
	if delay == 0 && r.asked > 0 {
		delay = now - r.asked
	}
	return max(0, delay-TickPeriod)
}

// remoteClock converts another process's times to local times, using the offset of its fastest recent frame. Older
// frames are ignored, because clocks drift, and stop when their machine is suspended.
type remoteClock struct {
	ends             time.Duration // end of the current period; 0 until a frame arrives
	present, earlier time.Duration // minimum clock offset in the current and the previous period
}

// note records a frame's timestamp and its arrival time.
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

// local returns the local time at which a frame would have arrived with no delay. The result is always positive.
func (c *remoteClock) local(sent time.Duration) time.Duration {
	return max(1, sent+min(c.present, c.earlier))
}

// lacksCause reports whether a stream's first message is still waiting for a cause that has not arrived.
func (g *Merger) lacksCause(s *stream) bool {
	w := s.waiting[0]
	c, waits := g.awaitedCause(&w.Message)
	return waits && g.lacks(c) && !g.timedOut(w)
}
