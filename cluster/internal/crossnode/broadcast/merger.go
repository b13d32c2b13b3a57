package broadcast

import (
	"bytes"
	"cmp"
	"slices"
	"sort"
	"time"
)

// Subscribers are those of this node, for a Merger. Their methods must not call the Merger.
type Subscribers interface {
	// Push passes a message to its subscribers, and returns their number. Count only returns the number.
	Push(m Message) int
	Count(m Message) int

	// PushLogged is Push for a message from a log, and adds it to the Lead of its subscribers. DropAhead disconnects the
	// subscribers of a message whose Lead has overtaken it.
	PushLogged(m Message)
	DropAhead(m Message)

	// Drop disconnects the subscribers of a message that they cannot get in its order. DropAll disconnects all
	// subscribers, because the channel of such a message is not known.
	Drop(m Message)
	DropAll()

	// ReadLocally reports whether clients may read this node's replica of a shard even if it is behind.
	ReadLocally(shard uint32) bool

	// Replicates reports whether this node has a replica of a shard, however far that is behind.
	Replicates(shard uint32) bool

	// These five methods are those of the Hub.
	Ask() time.Duration
	Drained(asked time.Duration) bool
	Lives(stream uint64) bool
	Hears(stream uint64) bool
	Received(stream uint64) uint64

	// None reports whether this node has no subscriber. Alone also requires that it has no link for relaying a message.
	None() bool
	Alone() bool

	// Now returns the time of the cluster, in Unix milliseconds. Began returns that of the start or the last Reset. It
	// counts back from the present, because a node learns the time of the cluster only after its start.
	Now() int64
	Began() int64
}

// Merger puts the messages of all nodes into one order for the subscribers of this node.
//
// The message of a write travels in the stream of the node that has proposed the write, so it keeps its order with the
// plain messages of its client. But the writes of one shard come from several nodes, whose streams overtake each other.
// So such a message names its place in the log and that of its predecessor, and waits until the predecessor has passed.
// Any message also waits for its causes.
//
// A stream may stall, or end with its node. So a log brings each such message a second time, and after a short grace
// that copy is published as soon as the past of its entry has passed. For the end of all waits see giveup.go.
type Merger struct {
	subscribers Subscribers
	streams     []*stream // that have waiting messages
	logs        []*logOrder
	callers     []caller
	arrivals    uint64 // number of messages that have had to wait
	ticks       int    // calls of Tick. Unlike a clock they stand still while the process does
	bytes       int    // memory of the waiting and the expected messages

	// overtaken has the number of the last cause in each stream that was given up. It is emptied at mostSources.
	overtaken map[uint64]uint64
	gaveUp    int64 // when a wait for a cause last ended without it, in Unix milliseconds
	lead      Lead  // of all subscribers together
}

// stream has the waiting messages of one process, in their order.
type stream struct {
	id      uint64
	waiting []*waiting
}

// waiting is a message that has arrived too early, or the log's copy of one that is expected.
type waiting struct {
	Message
	text    string // replaces Text in the log's copy, which shares it with its event
	arrival uint64
	since   int           // Merger.ticks
	asked   time.Duration // see Merger.isGone; 0: the peers have not been asked
}

// caller is a call of Await. Each client has one at most.
type caller struct {
	*waiting
	done func()
}

// logOrder is the state of the messages of one shard.
type logOrder struct {
	shard    uint32
	passed   Place      // the last message that was pushed or given up; zero: none yet
	settled  Place      // streams need not bring this message or earlier ones any more
	applied  Place      // the last message that this node's replica has applied
	replayed Place      // the last message that was found to be historic
	rewound  Place      // the last message before the clock of the log was set back
	waiting  []*waiting // by place
	expected []*waiting // the log's copies of the messages that have not passed; by place
}

const (
	// grace is the time that a healthy stream may need. After it, neither the log's copy of a message nor other streams
	// wait for that stream.
	grace      = 200 * time.Millisecond
	graceTicks = int(grace / TickPeriod)

	// mostWaitingBytes limits the memory of a Merger. Beyond it all waits end.
	mostWaitingBytes = 64 << 20
	waitingOverhead  = 192 // bytes of memory for a waiting message, beside its channel and text
)

// NewMerger returns an empty Merger.
func NewMerger(subscribers Subscribers) *Merger { return &Merger{subscribers: subscribers} }

// Add takes the next message of a stream, and returns the number of its subscribers. It keeps no memory of m.
func (g *Merger) Add(m Message) int {
	g.dropAhead(&m)
	if len(g.streams) == 0 && len(g.callers) == 0 && g.ready(&m) {
		return g.pass(&m)
	}
	w := g.keep(m)
	s := g.streamOf(m.Stream)
	s.waiting = append(s.waiting, w)
	if m.placed() {
		l := g.log(m.Place.Shard)
		l.waiting = slices.Insert(l.waiting, positionFor(l.waiting, m.Place), w)
	}
	n := g.subscribers.Count(m)
	g.advance()
	return n
}

// Await calls done when some messages have passed, or after Patience. It may do so at once.
func (g *Merger) Await(causes []Cause, done func()) {
	m := Message{Causes: causes}
	if _, waits := g.awaitedCause(&m); !waits {
		done()
		return
	}
	g.callers = append(g.callers, caller{g.keep(m), done})
}

// Applied notes that this node's replica has applied the write of a message. It follows Expect, or else the message
// counts as one that a snapshot has skipped.
func (g *Merger) Applied(p Place) {
	g.skipReplay(p)
	l := g.log(p.Shard)
	l.noteRewind(l.applied, p)
	l.applied = p
	// The log has not begun anew, so these only seem to be later because its clock was set back: see passExpected.
	for l.passed.covers(p) && len(l.expected) > 0 && l.expected[0].Place.Index < p.Index {
		g.popExpected(l)
	}
	g.advance()
}

// Expect takes the log's copy of a message that another node has to send. It keeps no memory of m.
func (g *Merger) Expect(m Message, text string) {
	l := g.log(m.Place.Shard)
	switch {
	case g.discardReplay(&m): // a replay would repeat messages that clients got on earlier connections
	case m.Place.Index < l.passed.Index && m.Place.Time <= g.subscribers.Began(): // likewise, after a clock was set back
	case g.reaches(l.passed, m.Place), g.isSettled(&m): // its stream was faster
	case l.expects(m.Place): // both the replica and the leader have brought it
	default:
		m.Text, m.logged = nil, true
		w := g.keep(m)
		w.text, g.bytes = text, g.bytes+len(text)
		l.expected = slices.Insert(l.expected, positionFor(l.expected, m.Place), w)
		g.advance()
	}
}

// Passed reports whether no subscriber waits for the message at a place, or for an earlier one of its shard.
func (g *Merger) Passed(p Place) bool { return g.reaches(g.log(p.Shard).passed, p) }

// Coming reports whether the message at a place has not passed yet, but will even without its stream.
func (g *Merger) Coming(p Place) bool {
	return !g.Passed(p) && (g.log(p.Shard).expects(p) || g.willApply(p))
}

func (l *logOrder) expects(p Place) bool {
	at := positionFor(l.expected, p)
	return at > 0 && l.expected[at-1].Place == p
}

// Reset forgets all messages. Call it when all subscribers have been disconnected. missed has the last places that a
// stream has skipped: their copies in a log must not follow the later messages of that stream.
func (g *Merger) Reset(missed ...Place) {
	callers := g.callers
	g.streams, g.callers, g.bytes = nil, nil, 0
	for _, l := range g.logs {
		if n := len(l.waiting); n > 0 { // their streams skip these, too
			missed = append(slices.Clip(missed), l.waiting[n-1].Place)
		}
		*l = logOrder{shard: l.shard, applied: l.applied, rewound: l.rewound, settled: cmp.Or(l.passed, l.settled)}
		if l.settled.before(l.applied) { // these writes precede each further subscription
			l.settled = l.applied
		}
	}
	for _, p := range missed {
		if l := g.log(p.Shard); !l.settled.covers(p) {
			l.settled = p
		}
	}
	for _, c := range callers {
		c.done()
	}
}

// Busy reports whether the Merger needs another Tick.
func (g *Merger) Busy() bool { return g.bytes > 0 }

// Tick ends the waits that have taken too long. Call it every TickPeriod while the Merger is Busy.
func (g *Merger) Tick() {
	g.ticks++
	g.advance()
}

// advance passes all messages that need not wait any longer, and ends the calls of Await for them.
func (g *Merger) advance() {
	for g.Busy() && g.step() {
	}
	for len(g.callers) > 0 && (g.ready(&g.callers[0].Message) || g.overdue(g.callers[0].waiting, patientTicks)) {
		c := g.callers[0]
		g.callers[0] = caller{}
		g.callers, g.bytes = g.callers[1:], g.bytes-c.bytes()
		c.done()
	}
}

// step passes one message, and reports whether it could.
func (g *Merger) step() bool {
	var next *stream
	var circular bool
	if len(g.streams) > 0 {
		// Messages pass in the order of their arrival, because an application may publish at one node after another.
		if next, circular = g.nextStream(); g.firstIsReady(next) {
			g.passFirst(next)
			return true
		}
	}
	due, other := g.dueLog(), slices.IndexFunc(g.streams, g.firstIsReady)
	switch {
	case due == nil && g.giveUpCause():
	case due == nil && next == nil:
		return false
	case due == nil && (g.outOfPatience(next.waiting[0]) || circular && g.overdue(next.waiting[0], patientTicks)):
		g.giveUpBefore(&next.waiting[0].Message)
		g.passFirst(next)
	case other >= 0 && (due != nil || g.overdue(next.waiting[0], graceTicks)):
		// A sick node must not hold back this stream. Nor may the log's copy overtake it, as they may share a client.
		g.passFirst(g.streams[other])
	case due != nil:
		guessed := !due.expected[0].hasPast()
		if g.passExpected(due); guessed {
			g.dropAheadOfStalled()
		}
	default:
		return false
	}
	return true
}

func (g *Merger) firstIsReady(s *stream) bool { return g.ready(&s.waiting[0].Message) }

// passFirst ends the wait of the first message of a stream.
func (g *Merger) passFirst(s *stream) {
	w := s.waiting[0]
	g.remove(s)
	g.pass(&w.Message)
}

// dueLog returns the log whose first expected message has waited long enough for its stream, or nil.
func (g *Merger) dueLog() (due *logOrder) {
	for i := 0; i < len(g.logs); i++ { // the list may grow meanwhile
		l := g.logs[i]
		if len(l.expected) == 0 {
			continue
		}
		e := l.expected[0]
		switch _, waits := g.awaitedCause(&e.Message); {
		case waits, g.awaitsSender(e.Place):
		case len(l.waiting) > 0 && e.Place.covers(l.waiting[0].Place): // a stream has brought it, or an earlier one
		case g.lacksPredecessor(&e.Message) && !g.outOfPatience(e): // a stream may still bring what a snapshot skipped
		case due == nil || e.Place.Time < due.expected[0].Place.Time: // one client may have written to both shards
			due = l
		}
	}
	if due == nil || !g.overdue(due.expected[0], graceTicks) {
		return nil
	}
	if !due.expected[0].hasPast() && slices.ContainsFunc(g.streams, g.lacksCause) {
		return nil // an earlier message of the same client may be in that stream
	}
	return due
}

// nextStream returns the stream with the oldest message, or else the one with the message that this one waits for.
// circular reports that streams wait for each other.
func (g *Merger) nextStream() (s *stream, circular bool) {
	s = g.streams[0]
	for _, other := range g.streams[1:] {
		if other.waiting[0].arrival < s.waiting[0].arrival {
			s = other
		}
	}
	before := s
	for range g.streams { // without a circle, the last step stays at its stream
		w := s.waiting[0]
		before = s
		if g.ready(&w.Message) {
			break
		}
		if c, waits := g.awaitedCause(&w.Message); waits {
			s = cmp.Or(g.streamWith(c), s)
			continue
		}
		first := g.log(w.Place.Shard).waiting[0]
		if parent := g.log(w.After.Shard); g.lacksPredecessor(&w.Message) && len(parent.waiting) > 0 {
			first = parent.waiting[0] // the same, except after a split
		}
		s = g.streamOf(first.Stream)
	}
	return s, s != before
}

// awaitedCause returns a cause of a message that has not passed. A message need not wait for one from before this
// process, because no subscriber here can miss that.
func (g *Merger) awaitedCause(m *Message) (_ Cause, waits bool) {
	for _, c := range g.causesOf(m) {
		if (g.streamWith(c) != nil || c.Noted >= 0 && g.lacks(c)) && !g.precedesStream(m, c.Stream) {
			return c, true
		}
	}
	return Cause{}, false
}

// causesOf returns the causes of a message. A stream names all that its node had followed when it sent the message,
// which may be long after the write. So the past of the entry replaces these, if the log's copy is here.
func (g *Merger) causesOf(m *Message) []Cause {
	if len(m.Causes) == 0 || !m.placed() || m.logged {
		return m.Causes
	}
	l := g.log(m.Place.Shard)
	if at := positionFor(l.expected, m.Place); l.expects(m.Place) && l.expected[at-1].hasPast() {
		return l.expected[at-1].Causes
	}
	return m.Causes
}

// precedesStream reports whether a log has a message before the first one that waits in a stream. Then the rest of that
// stream was sent after the write of the message. Its sender has only followed that rest for other clients, before it
// got to send the message, and both streams would wait for each other.
func (g *Merger) precedesStream(m *Message, id uint64) bool {
	return m.placed() && slices.ContainsFunc(g.streams, func(s *stream) bool {
		first := s.waiting[0]
		return s.id == id && first.placed() && first.Place.Shard == m.Place.Shard && m.Place.before(first.Place)
	})
}

// streamWith returns the stream in which a cause or an earlier message waits, or nil.
func (g *Merger) streamWith(c Cause) *stream {
	for _, s := range g.streams {
		if s.id == c.Stream && s.waiting[0].Number <= c.Number && g.overtaken[c.Stream] < c.Number {
			return s
		}
	}
	return nil
}

// lacks reports whether a cause has neither arrived nor been given up.
func (g *Merger) lacks(c Cause) bool {
	return g.subscribers.Received(c.Stream) < c.Number && g.overtaken[c.Stream] < c.Number
}

// ready reports whether a message need not wait for its causes or its log.
func (g *Merger) ready(m *Message) bool {
	if _, waits := g.awaitedCause(m); waits {
		return false // its client may have published the cause through another node
	}
	if !m.placed() {
		return true // it has no write, so only its stream gives it an order
	}
	l := g.log(m.Place.Shard)
	precedes := func(list []*waiting) bool { return len(list) > 0 && list[0].Place.before(m.Place) }
	if g.reaches(l.passed, m.Place) || g.reaches(l.settled, m.Place) {
		return true // it will not be pushed, so a wait would only delay its stream
	}
	// The lists show earlier messages even if the sender has not known its predecessor.
	return !g.lacksPredecessor(m) && !precedes(l.expected) && !precedes(l.waiting) && g.readable(m)
}

func (g *Merger) lacksPredecessor(m *Message) bool {
	if m.After == (Place{}) {
		return false
	}
	l := g.log(m.After.Shard)
	return !g.reaches(l.passed, m.After) && !g.reaches(l.settled, m.After)
}

// readable reports whether the clients of this node can read the write of a message.
func (g *Merger) readable(m *Message) bool {
	return g.log(m.Place.Shard).applied.covers(m.Place) || !g.subscribers.ReadLocally(m.Place.Shard)
}

// isSettled reports whether a message has been published from its log, or its subscribers have been disconnected.
func (g *Merger) isSettled(m *Message) bool {
	return m.placed() && g.reaches(g.log(m.Place.Shard).settled, m.Place)
}

// pass pushes a message whose turn it is, and returns the number of its subscribers.
func (g *Merger) pass(m *Message) int {
	if g.overtake(m); !m.placed() {
		return g.push(m)
	}
	l := g.log(m.Place.Shard)
	switch {
	case g.reaches(l.settled, m.Place): // a push would double it, but its publisher still wants the number
		return g.subscribers.Count(*m)
	case g.reaches(l.passed, m.Place): // subscribers would take it for newer than the later write that they know
		g.subscribers.Drop(*m)
		return 0
	}
	for len(l.expected) > 0 && m.Place.covers(l.expected[0].Place) {
		g.popExpected(l)
	}
	l.notePassed(m)
	return g.push(m)
}

// push passes a message to its subscribers, unless it has been overtaken or they could not read its write.
func (g *Merger) push(m *Message) int {
	if last, ok := g.overtaken[m.Stream]; ok && m.Number <= last || m.placed() && !g.readable(m) {
		g.subscribers.Drop(*m)
		return 0
	}
	return g.subscribers.Push(*m)
}

// passExpected publishes the log's copy of the first expected message of a shard.
func (g *Merger) passExpected(l *logOrder) {
	w := g.popExpected(l)
	m := &w.Message
	if g.reaches(l.passed, m.Place) { // it lies in a gap that was given up
		return
	}
	if g.skipReplay(m.Place) { // this node has learned the time of the cluster meanwhile
		return
	}
	// Its index has passed, but its time is later. The log may have begun anew, or its clock was set back after this
	// message, which a push would then double.
	if m.Place.Index < l.passed.Index {
		g.subscribers.Drop(*m)
		return
	}
	g.skipGap(m)
	l.notePassed(m)
	l.settled = m.Place
	g.overtake(m)
	// It may be a cause that was given up, and that a later message of its client has overtaken.
	if m.Number < g.overtaken[m.Stream] || !m.hasPast() && m.Place.Time <= g.gaveUp {
		g.subscribers.Drop(*m)
		return
	}
	g.subscribers.DropAhead(*m)
	m.Text = []byte(w.text)
	g.lead.Note(m)
	g.subscribers.PushLogged(*m)
}

// keep returns a copy of a message, and counts its memory.
func (g *Merger) keep(m Message) *waiting {
	m.Channel, m.Text = bytes.Clone(m.Channel), bytes.Clone(m.Text)
	g.arrivals++
	w := &waiting{Message: m, arrival: g.arrivals, since: g.ticks}
	g.bytes += w.bytes()
	return w
}

func (w *waiting) bytes() int {
	return waitingOverhead + len(w.Channel) + len(w.Text) + len(w.text) + causeBytes*len(w.Causes)
}

// remove removes the first message of a stream.
func (g *Merger) remove(s *stream) {
	w := s.waiting[0]
	g.bytes -= w.bytes()
	if s.waiting = withoutAt(s.waiting, 0); len(s.waiting) == 0 {
		g.streams = slices.DeleteFunc(g.streams, func(other *stream) bool { return other == s })
	}
	if w.placed() {
		l := g.log(w.Place.Shard)
		l.waiting = withoutAt(l.waiting, slices.Index(l.waiting, w))
	}
}

func (g *Merger) popExpected(l *logOrder) *waiting {
	w := l.expected[0]
	g.bytes -= w.bytes()
	l.expected = withoutAt(l.expected, 0)
	return w
}

// positionFor returns the index at which a place belongs in a sorted list.
func positionFor(list []*waiting, p Place) int {
	return sort.Search(len(list), func(i int) bool { return p.before(list[i].Place) })
}

// withoutAt removes an element. It is fast near the beginning of the list.
func withoutAt(list []*waiting, at int) []*waiting {
	copy(list[1:], list[:at])
	list[0] = nil
	return list[1:]
}

// streamOf returns the stream with an id. If it has no waiting messages, the caller must add one.
func (g *Merger) streamOf(id uint64) *stream {
	at := slices.IndexFunc(g.streams, func(s *stream) bool { return s.id == id })
	if at < 0 {
		at, g.streams = len(g.streams), append(g.streams, &stream{id: id})
	}
	return g.streams[at]
}

// log returns the state of a shard.
func (g *Merger) log(shard uint32) *logOrder {
	byShard := func(l *logOrder, shard uint32) int { return cmp.Compare(l.shard, shard) }
	at, found := slices.BinarySearchFunc(g.logs, shard, byShard)
	if !found {
		g.logs = slices.Insert(g.logs, at, &logOrder{shard: shard})
	}
	return g.logs[at]
}
