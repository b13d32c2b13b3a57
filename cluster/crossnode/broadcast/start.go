package broadcast

// A write's message arrives both in its sender's stream (the "stream copy") and from the log (the "log copy"). But a
// log also delivers messages from before the node started, which clients already received on earlier connections. This
// file distinguishes them from the messages that current subscribers need.
//
// No clock can tell the two kinds apart, because it may be wrong or have been set back. Instead, each shard's leader
// reports its last message, the shard's head, in its probes. The messages up to the first head that a node hears are
// old, and all later ones are new. A client that subscribes before that head arrives may have needed one of the old
// messages, and is then disconnected.
//
// Below level.Epochs, a leader may be a release that sends no heads, so the entry's time has to decide.

// Head is the last message that a shard's leader has applied.
type Head struct {
	Shard uint32
	Last  Place // zero if there is none; in the parent's log if there has been none since a split
}

// logStart is the part of a logOrder that separates old messages from new ones.
type logStart struct {
	replayed Place // the last message that was found to be historic
	bounded  bool  // a head has arrived, so all messages after replayed are new
	guessed  bool  // a message was skipped before then, although this node had subscribers

	leads bool  // this node leads the shard
	head  Place // see Head.Last; valid only if leads is set
}

// SetLeader records whether this node leads a shard. A leader's replica must have applied all entries of earlier
// leaders, and h.Last is then its last message.
func (g *Merger) SetLeader(h Head, leads bool) {
	l := g.log(h.Shard)
	if l.leads, l.head = leads, h.Last; leads {
		g.HeardHead(h)
	}
}

// Heads returns the heads of the shards that this node leads.
func (g *Merger) Heads() (heads []Head) {
	for _, l := range g.logs {
		if l.leads {
			heads = append(heads, Head{l.shard, l.head})
		}
	}
	return heads
}

// HeardHead makes a shard's first head the boundary between its old and new messages, and ignores later ones.
func (g *Merger) HeardHead(h Head) {
	if h.Last != (Place{}) {
		g.bound(g.log(h.Last.Shard), h.Last)
	}
	g.bound(g.log(h.Shard), Place{})
	g.advance()
}

// bound makes the message at last, which may be zero, the last old message in l, unless l is already bounded.
func (g *Merger) bound(l *logOrder, last Place) {
	if l.bounded {
		return
	}
	if last.Epoch > 0 {
		g.skipReplay(last)
	}
	if l.guessed && l.passed == (Place{}) { // otherwise skipGap has disconnected them
		g.subscribers.DropAll()
	}
	l.bounded, l.guessed = true, false
}

// Leave makes the Merger wait for new heads. Call it when this node leaves its cluster, because the logs will have more
// old messages if it joins again.
func (g *Merger) Leave() {
	for _, l := range g.logs {
		l.bounded = false
	}
}

// guesses reports whether the message at p counts as historic only because its shard's head has not arrived.
func (l *logOrder) guesses(p Place) bool { return p.Epoch > 0 && !l.bounded }

// historic reports whether a message is older than all subscribers, so that none of them can miss it. Once any message
// of its shard has passed (been pushed or given up on), it returns false, because subscribers would see the gap.
func (g *Merger) historic(p Place) bool {
	l := g.log(p.Shard)
	return l.passed == Place{} &&
		(g.reaches(l.replayed, p) || l.guesses(p) || p.Epoch == 0 && p.Time <= g.subscribers.Began())
}

// skipReplay reports whether nobody needs the log copy of the message at p. If so, the message stays historic, whatever
// happens to the clocks.
func (g *Merger) skipReplay(p Place) bool {
	l := g.log(p.Shard)
	skips := l.passed == Place{} && (g.subscribers.Alone() || g.historic(p))
	if skips && !g.reaches(l.replayed, p) {
		l.replayed = p
		l.guessed = l.guessed || l.guesses(p) && !g.subscribers.None() && !l.settled.covers(p)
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
