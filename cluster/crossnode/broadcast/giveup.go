package broadcast

import (
	"slices"
	"time"
)

// A Merger waits for a message for as long as it can still arrive. A timeout never reorders messages: the Merger
// records what it has given up on, and disconnects the subscribers that would receive it late or might miss it.
//
// A message's causes are the messages in other streams that it depends on, and its predecessor is the previous message
// in its shard's log. See type Merger for the terms "stream copy" and "log copy".
//
// The first matching row applies. All waits also end when the Merger exceeds maxWaitingBytes.
//
//	a message waits for                               timeout      who is disconnected on timeout
//
//	a cause that is queued in its own stream, or that logTime      the cause's subscribers, when its turn comes
//	    follows a log copy with such a cause
//	a cause whose sender has an earlier entry that    logTime      the cause's subscribers, if it arrives later
//	    is not yet next in the same log
//	a cause whose sender is dead, or has delivered    WaitTimeout  the cause's subscribers, if it arrives later
//	    nothing since the last wait for it
//	any other cause                                   keptTime     same as above
//	its write, which the local replica will apply     logTime      its own subscribers
//	a historic predecessor that is not unsent         grace        the predecessor's subscribers, if it arrives later
//	a predecessor that a log will deliver             logTime      all subscribers, unless it is historic or expected
//	a predecessor that no live peer has sent          WaitTimeout  same as above
//	any other predecessor                             keptTime     same as above
//	its write, in any other case                      keptTime     its own subscribers
//
// A message waits for its write only with "reads local", and the row with the grace timeout does not apply while it
// does. Streams that wait for each other time out after WaitTimeout. A log copy also waits for the stream copy, for
// grace, or for keptTime if the message is unsent.
//
// These terms describe a message that has a place:
//
//	applied   this node's replica has applied its write
//	expected  its log copy is waiting in the Merger
//	passed    it was pushed or given up on, so a later copy disconnects its subscribers unless it is settled
//	settled   later copies are ignored, because a log has delivered it or no current subscriber can miss it
//	historic  it is older than all subscribers; see start.go
//	replayed  it was found to be historic, and stays historic whatever happens to the clocks
//	unsent    it is historic, but its sender is alive and has not sent it yet

const (
	// logTime limits the wait for a replica, because a log that has restarted from scratch never delivers its old
	// messages. A Redis replica gives up on its link after the same time.
	logTime = time.Minute

	logTicks     = int(logTime / TickPeriod)
	keptTicks    = int(keptTime / TickPeriod)
	patientTicks = int(WaitTimeout / TickPeriod)
)

// timedOut reports whether a message has waited long enough for the messages before it.
func (g *Merger) timedOut(w *waiting) bool { return g.overdue(w, g.timeoutTicks(w)) }

// timeoutTicks returns how many ticks a message may wait.
func (g *Merger) timeoutTicks(w *waiting) int {
	m := &w.Message
	c, waits := g.awaitedCause(m)
	switch {
	case waits && g.followsStream(c): // that stream's wait has its own timeout
		return logTicks
	case waits && g.followsEntry(m, c): // the log's wait has its own timeout
		return logTicks
	case waits && (!g.subscribers.Lives(c.Stream) || g.overtaken[c.Stream] > g.subscribers.Received(c.Stream)):
		return patientTicks // the sender is dead, or has delivered nothing since the last wait for it timed out
	case waits:
		return keptTicks
	case !g.readable(m) && g.willApply(m.Place):
		return logTicks
	case g.lacksPredecessor(m) && g.historic(m.After) && g.readable(m) && !g.awaitsSender(m.After):
		return graceTicks // the predecessor can still arrive only if its stream is slow
	case g.lacksPredecessor(m) && g.Coming(m.After):
		return logTicks
	// After WaitTimeout, the replicas have had time to relay the predecessor, so only a stream could still have it.
	case g.lacksPredecessor(m) && g.overdue(w, patientTicks) && g.isGone(w):
		return patientTicks
	}
	return keptTicks
}

// followsStream reports whether cause c is blocked by a message that is waiting in a stream, so that c can neither pass
// nor be given up on before that message.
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

// followsEntry reports whether the sender of cause c has an earlier entry in m's log that is waiting behind another
// node's entry. Giving up on the cause first would disconnect the subscribers of that earlier entry.
func (g *Merger) followsEntry(m *Message, c Cause) bool {
	if !m.placed() {
		return false
	}
	expected := g.log(m.Place.Shard).expected
	earlier := expected[:positionFor(expected, m.Place)]
	return slices.IndexFunc(earlier, func(e *waiting) bool { return e.Stream == c.Stream && e.Number < c.Number }) > 0
}

// isGone reports whether the peers have confirmed that no stream has w's predecessor. The first call asks them.
func (g *Merger) isGone(w *waiting) bool {
	if w.asked == 0 {
		w.asked = g.subscribers.Ask()
	}
	return g.subscribers.Drained(w.asked)
}

// giveUpCause takes one step toward ending a timed-out wait for a cause. It returns false if there is no such wait.
func (g *Merger) giveUpCause() bool {
	for _, s := range g.streams {
		if g.giveUpCauseOf(s.waiting[0]) {
			return true
		}
	}
	for i := 0; i < len(g.logs); i++ { // the list may grow during the loop
		if l := g.logs[i]; len(l.expected) > 0 && g.giveUpCauseOf(l.expected[0]) {
			return true
		}
	}
	return false
}

func (g *Merger) giveUpCauseOf(w *waiting) bool {
	c, waits := g.awaitedCause(&w.Message)
	if !waits || g.streamWith(c) != nil || !g.timedOut(w) {
		return false
	}
	g.gaveUp = g.subscribers.Now()
	if l := g.proposedBefore(c); l != nil { // l's next message may be the cause, so pass it while still in order
		g.passExpected(l)
	} else { // don't disconnect anyone yet: if the cause arrives later, only its subscribers are affected
		g.overtake(&Message{Causes: []Cause{c}})
	}
	return true
}

// proposedBefore considers the logs whose next message has no missing predecessor, and was proposed by c's sender
// before it sent c. It returns the log with the earliest such message, or nil.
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

// willApply reports whether this node has a replica that has yet to reach p.
func (g *Merger) willApply(p Place) bool {
	return g.log(p.Shard).applied.before(p) && g.subscribers.Replicates(p.Shard)
}

func (g *Merger) overdue(w *waiting, ticks int) bool {
	return g.ticks-w.since >= ticks || g.bytes > maxWaitingBytes
}

// overtake gives up on m's causes that have not passed. If one arrives later, its subscribers are disconnected.
func (g *Merger) overtake(m *Message) {
	for _, c := range g.causesOf(m) {
		if g.streamWith(c) == nil && !g.lacks(c) || g.precedesStream(m, c.Stream) {
			continue
		}
		if g.overtaken == nil || len(g.overtaken) == maxSources {
			g.overtaken = map[uint64]uint64{}
		}
		g.overtaken[c.Stream] = c.Number
	}
}

// giveUpBefore prepares to pass m after its wait has timed out. It passes the log copies that precede m, and gives up
// on m's predecessor. Merger.pass then gives up on m's causes.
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

// skipGap gives up on m's predecessor, unless it has already passed.
func (g *Merger) skipGap(m *Message) {
	if !g.lacksPredecessor(m) {
		return
	}
	l := g.log(m.After.Shard)
	if !g.historic(m.After) || l.guesses(m.After) { // its channel is unknown, so any subscriber may have missed it
		g.subscribers.DropAll()
		l.settled = m.After
	}
	l.passed = m.After
}
