package broadcast

// A write's message arrives both in its sender's stream (the "stream copy") and from the log (the "log copy"). But a
// log also delivers messages from before the node started, which clients already received on earlier connections. This
// file distinguishes them from the messages that current subscribers need.

// historic reports whether a message is older than all subscribers, so that none of them can miss it. Once any message
// of its shard has passed (been pushed or given up on), it returns false, because subscribers would see the gap. The
// entry's time is used only as a last resort: a node that wasn't running has no other way to tell when a dead node
// published the message.
func (g *Merger) historic(p Place) bool {
	l := g.log(p.Shard)
	return l.passed == Place{} && (g.reaches(l.replayed, p) || p.Time <= g.subscribers.Began())
}

// skipReplay reports whether nobody needs the log copy of the message at p. If so, the message stays historic, whatever
// happens to the clocks.
func (g *Merger) skipReplay(p Place) bool {
	l := g.log(p.Shard)
	skips := l.passed == Place{} && (g.subscribers.Alone() || g.historic(p))
	if skips && !g.reaches(l.replayed, p) {
		l.replayed = p
	}
	return skips
}

// discardReplay reports whether the Merger can discard a log copy.
func (g *Merger) discardReplay(m *Message) bool {
	if !g.skipReplay(m.Place) {
		return false
	}
	l := g.log(m.Place.Shard)
	if g.subscribers.None() && m.hasPast() && !g.isSettled(m) && g.ready(m) {
		l.settled = m.Place // it precedes every subscription, so a late stream copy does not indicate a gap
	}
	return !g.unsent(m) && !g.awaitsSender(m.Place) // after an unsent message, subscribers need all later ones
}

// unsent reports whether a historic message can still arrive in its stream, because its write was committed or applied
// late. Had it been sent before this node started, the stream's first probe would have marked it as no longer needed.
//
// The log copy must not be published in its place, because the message may be arbitrarily old: a node never sends the
// messages of writes that it received in a snapshot.
func (g *Merger) unsent(m *Message) bool {
	return m.hasPast() && !g.isSettled(m) && g.historic(m.Place) && g.subscribers.Hears(m.Stream)
}

// awaitsSender reports whether the Merger is waiting for an unsent message at or before p. After keptTime, it discards
// that message like any other historic one.
func (g *Merger) awaitsSender(p Place) bool {
	l := g.log(p.Shard)
	if len(l.expected) == 0 {
		return false
	}
	e := l.expected[0]
	return p.covers(e.Place) && g.unsent(&e.Message) && !g.overdue(e, keptTicks)
}
