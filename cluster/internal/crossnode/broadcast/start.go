package broadcast

// A log also brings the messages from before the start of its node, which clients have got on earlier connections.
// This file tells these from the ones that the present subscribers need.

// historic reports whether no subscriber can miss a message, because it is older than they are. Once a message of its
// shard has passed, they would see the gap. Only if no fact is known does the time of its entry decide: a node that was
// not running has no other way to tell when a dead one has published.
func (g *Merger) historic(p Place) bool {
	l := g.log(p.Shard)
	return l.passed == Place{} && (g.reaches(l.replayed, p) || p.Time <= g.subscribers.Began())
}

// skipReplay reports whether nobody needs the log's copy of a message. That message then stays historic, whatever
// happens to the clocks.
func (g *Merger) skipReplay(p Place) bool {
	l := g.log(p.Shard)
	skips := l.passed == Place{} && (g.subscribers.Alone() || g.historic(p))
	if skips && !g.reaches(l.replayed, p) {
		l.replayed = p
	}
	return skips
}

// discardReplay reports whether the Merger need not keep the log's copy of a message.
func (g *Merger) discardReplay(m *Message) bool {
	if !g.skipReplay(m.Place) {
		return false
	}
	l := g.log(m.Place.Shard)
	if g.subscribers.None() && m.hasPast() && !g.isSettled(m) && g.ready(m) {
		l.settled = m.Place // its turn precedes each subscription, so a late copy in its stream reveals no gap
	}
	return !g.unsent(m) && !g.awaitsSender(m.Place) // after an unsent message, subscribers need all further ones
}

// unsent reports whether a historic message can still come in its stream, because its write was committed or applied
// late. Otherwise the first probe of that stream would have settled it. The log's copy must not replace it: a sender
// omits the writes that it has got in a snapshot, and these may be of any age.
func (g *Merger) unsent(m *Message) bool {
	return m.hasPast() && !g.isSettled(m) && g.historic(m.Place) && g.subscribers.Hears(m.Stream)
}

// awaitsSender reports whether the Merger waits for an unsent message at a place or before it. After keptTime, it
// discards that message like any historic one.
func (g *Merger) awaitsSender(p Place) bool {
	l := g.log(p.Shard)
	if len(l.expected) == 0 {
		return false
	}
	e := l.expected[0]
	return p.covers(e.Place) && g.unsent(&e.Message) && !g.overdue(e, keptTicks)
}
