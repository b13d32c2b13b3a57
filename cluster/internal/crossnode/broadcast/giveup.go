package broadcast

import (
	"slices"
	"time"
)

// A Merger waits for a message as long as that can still come. The end of a wait never changes an order: the Merger
// notes what it has given up, and disconnects the subscribers that would get it late, or may lack it.
//
// The first row that applies decides. All waits also end beyond mostWaitingBytes.
//
//	a message awaits                                  at most   who is disconnected then
//
//	a cause that waits in its own stream, or that     logTime   the subscribers of the cause, at its turn
//	    follows a log's copy with such a cause
//	a cause whose sender has an earlier entry that    logTime   the subscribers of the cause, if it still comes
//	    is not yet the next one of the same log
//	a cause whose sender is dead, or has brought      Patience  the subscribers of the cause, if it still comes
//	    nothing since the last wait for it
//	any other cause                                   keptTime  likewise
//	its write, which the local replica will apply     logTime   its own subscribers
//	a historic predecessor that is not unsent         grace     the subscribers of the predecessor, if it still comes
//	a predecessor that a log will bring               logTime   all subscribers, unless that is historic or expected
//	a predecessor that no living peer has sent        Patience  likewise
//	any other predecessor                             keptTime  likewise
//	its write, in any other case                      keptTime  its own subscribers
//
// Only with reads local does a message await its write. Streams that await each other do so for Patience. The log's
// copy of a message also awaits the copy in the stream for grace, or for keptTime if that is unsent.
//
// These words describe a message with a place:
//
//	applied   this node's replica has run its write
//	expected  its copy from a log waits here
//	passed    it was pushed or given up, so a later copy costs its subscribers, unless it is settled
//	settled   a later copy is ignored: a log has brought it, or no present subscriber can miss it
//	historic  it is older than all subscribers: see start.go
//	replayed  it was found to be historic, and stays so whatever happens to the clocks
//	unsent    it is historic, but its living sender has yet to send it

const (
	// logTime limits the wait for a replica, because a log that has begun anew never brings its old messages. After the
	// same time, a replica of Redis gives up its link.
	logTime = time.Minute

	logTicks     = int(logTime / TickPeriod)
	keptTicks    = int(keptTime / TickPeriod)
	patientTicks = int(Patience / TickPeriod)
)

// outOfPatience reports whether a message has waited long enough for those before it.
func (g *Merger) outOfPatience(w *waiting) bool { return g.overdue(w, g.patience(w)) }

// patience returns the number of ticks for which a message waits.
func (g *Merger) patience(w *waiting) int {
	m := &w.Message
	c, waits := g.awaitedCause(m)
	switch {
	case waits && g.followsStream(c): // the wait of that stream has its own end
		return logTicks
	case waits && g.followsEntry(m, c): // and so has that of the log
		return logTicks
	case waits && (!g.subscribers.Lives(c.Stream) || g.overtaken[c.Stream] > g.subscribers.Received(c.Stream)):
		return patientTicks // its sender has died, or has brought nothing since the last wait for it has ended
	case waits:
		return keptTicks
	case !g.readable(m) && g.willApply(m.Place):
		return logTicks
	case g.lacksPredecessor(m) && g.historic(m.After) && g.readable(m) && !g.awaitsSender(m.After):
		return graceTicks // the predecessor can only still arrive if clocks differ
	case g.lacksPredecessor(m) && g.Coming(m.After):
		return logTicks
	case g.lacksPredecessor(m) && g.overdue(w, patientTicks) && g.isGone(w): // the replicas have had time to relay it
		return patientTicks
	}
	return keptTicks
}

// followsStream reports whether a cause cannot pass, or be given up, before a message that waits in a stream.
func (g *Merger) followsStream(c Cause) bool {
	if g.streamWith(c) != nil {
		return true
	}
	l := g.proposedBefore(c)
	if l == nil {
		return false
	}
	m := &l.expected[0].Message
	return slices.ContainsFunc(m.Causes, func(c Cause) bool {
		return g.streamWith(c) != nil && !g.precedesStream(m, c.Stream)
	})
}

// followsEntry reports whether the sender of a message's cause has an earlier entry in the log of that message, which
// waits behind the entry of another node. To give up the cause first would cost the subscribers of that earlier entry.
func (g *Merger) followsEntry(m *Message, c Cause) bool {
	if !m.placed() {
		return false
	}
	expected := g.log(m.Place.Shard).expected
	earlier := expected[:positionFor(expected, m.Place)]
	return slices.IndexFunc(earlier, func(e *waiting) bool { return e.Stream == c.Stream && e.Number < c.Number }) > 0
}

// isGone reports whether the peers have confirmed that no stream has the predecessor of a message. It asks them once.
func (g *Merger) isGone(w *waiting) bool {
	if w.asked == 0 {
		w.asked = g.subscribers.Ask()
	}
	return g.subscribers.Drained(w.asked)
}

// giveUpCause makes one step towards the end of a wait for a cause that has taken too long, if there is such a wait.
func (g *Merger) giveUpCause() bool {
	for _, s := range g.streams {
		if g.giveUpCauseOf(s.waiting[0]) {
			return true
		}
	}
	for i := 0; i < len(g.logs); i++ { // the list may grow meanwhile
		if l := g.logs[i]; len(l.expected) > 0 && g.giveUpCauseOf(l.expected[0]) {
			return true
		}
	}
	return false
}

func (g *Merger) giveUpCauseOf(w *waiting) bool {
	c, waits := g.awaitedCause(&w.Message)
	if !waits || g.streamWith(c) != nil || !g.outOfPatience(w) {
		return false
	}
	g.gaveUp = g.subscribers.Now()
	if l := g.proposedBefore(c); l != nil { // it may be the cause, and would cost its subscribers afterwards
		g.passExpected(l)
	} else { // the cause shows its channel if it still comes, so nobody is disconnected yet
		g.overtake(&Message{Causes: []Cause{c}})
	}
	return true
}

// proposedBefore returns the log whose next message has the earliest entry among those that the sender of a cause has
// proposed before it, or nil.
func (g *Merger) proposedBefore(c Cause) (first *logOrder) {
	for i := 0; i < len(g.logs); i++ {
		l := g.logs[i]
		if len(l.expected) == 0 {
			continue
		}
		if e := l.expected[0]; e.Stream == c.Stream && e.Number < c.Number && !g.lacksPredecessor(&e.Message) {
			first, c.Number = l, e.Number
		}
	}
	return first
}

// willApply reports whether this node's replica has yet to reach a place.
func (g *Merger) willApply(p Place) bool {
	return g.log(p.Shard).applied.before(p) && g.subscribers.Replicates(p.Shard)
}

func (g *Merger) overdue(w *waiting, ticks int) bool {
	return g.ticks-w.since >= ticks || g.bytes > mostWaitingBytes
}

// overtake gives up the causes of a message that have not passed. If one comes later, its subscribers are disconnected.
func (g *Merger) overtake(m *Message) {
	for _, c := range g.causesOf(m) {
		if g.streamWith(c) == nil && !g.lacks(c) || g.precedesStream(m, c.Stream) {
			continue
		}
		if g.overtaken == nil || len(g.overtaken) == mostSources {
			g.overtaken = map[uint64]uint64{}
		}
		g.overtaken[c.Stream] = c.Number
	}
}

// giveUpBefore publishes the log's copies that precede a message, and gives up all else that it waits for.
func (g *Merger) giveUpBefore(m *Message) {
	if _, waits := g.awaitedCause(m); waits {
		g.gaveUp = g.subscribers.Now()
	}
	if !m.placed() {
		return
	}
	parent, l := g.log(m.After.Shard), g.log(m.Place.Shard)
	for m.After != (Place{}) && len(parent.expected) > 0 && m.After.covers(parent.expected[0].Place) {
		g.passExpected(parent)
	}
	for len(l.expected) > 0 && l.expected[0].Place.before(m.Place) {
		g.passExpected(l)
	}
	g.skipGap(m)
}

// skipGap gives up the predecessor of a message, if that has not passed.
func (g *Merger) skipGap(m *Message) {
	if !g.lacksPredecessor(m) {
		return
	}
	l := g.log(m.After.Shard)
	if !g.historic(m.After) { // no copy has shown its channel, so any subscriber may lack it
		g.subscribers.DropAll()
		l.settled = m.After
	}
	l.passed = m.After
}
