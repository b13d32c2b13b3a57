package broadcast

import (
	"bytes"
	"cmp"
	"slices"
	"sort"
	"time"
)

// Subscribers is a Merger's interface to this node's subscribers. Its methods must not call back into the Merger.
type Subscribers interface {
	// Push delivers a message to its subscribers, and returns how many there are. Count only counts them.
	Push(m Message) int
	Count(m Message) int

	// PushLogged is like Push for a log copy (see Merger), and also adds the message to each subscriber's Lead.
	// DropAhead disconnects those subscribers of m whose Lead has overtaken m.
	PushLogged(m Message)
	DropAhead(m Message)

	// Drop disconnects the subscribers of a message that cannot be delivered in order. DropAll disconnects all
	// subscribers, and is used when that message's channel is unknown.
	Drop(m Message)
	DropAll()

	// ReadLocally reports whether clients may read this node's replica of a shard even when it lags.
	ReadLocally(shard uint32) bool

	// Replicates reports whether this node has a replica of a shard, however far behind.
	Replicates(shard uint32) bool

	// These five methods call the Hub methods of the same names.
	Ask() time.Duration
	Drained(asked time.Duration) bool
	Lives(stream uint64) bool
	Hears(stream uint64) bool
	Received(stream uint64) uint64

	// None reports whether this node has no subscribers. Alone also requires that it has no link to relay messages
	// over.
	None() bool
	Alone() bool

	// Now returns the cluster time in Unix milliseconds. Began returns the cluster time of startup or of the last
	// Reset. It is computed backward from the current time, because a node learns the cluster time only after startup.
	// Neither decides whether a message with an epoch is old or new.
	Now() int64
	Began() int64
}

// Merger puts the messages from all nodes into a single order for this node's subscribers.
//
// Each node sends its messages in a numbered stream. A write's message travels in the stream of the node that proposed
// the write (the "stream copy"), so it stays in order with its client's plain PUBLISH messages. But the writes to one
// shard come from several nodes, whose streams can overtake each other. Such a message therefore carries its own place
// in the log and its predecessor's, and waits until the predecessor has passed, that is, has been pushed or given up
// on. Every message also waits for its causes, the messages in other streams that it depends on.
//
// A stream can stall, or end when its node dies, so the log delivers each write's message a second time. After a short
// grace period, this "log copy" is published as soon as its entry's causal past has passed. See giveup.go for all
// timeouts and for terms such as "historic".
type Merger struct {
	subscribers Subscribers
	streams     []*stream // only the streams that have waiting messages
	logs        []*logOrder
	callers     []caller
	arrivals    uint64 // number of messages that have had to wait
	ticks       int    // number of calls to Tick; unlike a clock, it stops while the process is paused
	bytes       int    // memory used by waiting and expected messages

	// overtaken maps a stream to the number of its last cause that was given up on. It is cleared at maxSources
	// entries.
	overtaken map[uint64]uint64
	gaveUp    int64 // when a wait for a cause last timed out, in Unix milliseconds
	lead      Lead  // the combined Lead of all subscribers
}

// stream holds one process's waiting messages, in order.
type stream struct {
	id      uint64
	waiting []*waiting
}

// waiting is a message that arrived too early, or the log copy of an expected message.
type waiting struct {
	Message
	text    string // replaces Text in a log copy, to avoid copying the string passed to Expect
	arrival uint64
	since   int           // Merger.ticks when the wait began
	asked   time.Duration // see Merger.isGone; 0 until the peers have been asked
}

// caller is a pending Await call. WaitTimeout limits how long it waits.
type caller struct {
	*waiting
	done func()
}

// logOrder tracks the order of one shard's messages.
type logOrder struct {
	shard    uint32
	passed   Place      // the last message that was pushed or given up on; zero if none
	settled  Place      // stream copies of this and earlier messages are no longer needed
	applied  Place      // the last message that this node's replica has applied
	rewound  Place      // the last message before the log's clock was set back; see Merger.reaches
	former   Place      // the last message that passed before the log restarted from scratch
	waiting  []*waiting // stream copies, sorted by place
	expected []*waiting // log copies of messages that have not passed, sorted by place
	logStart
}

const (
	// grace is the delay allowed for a healthy stream. It is how long a log copy normally waits for its stream copy,
	// and how long a blocked stream holds up unrelated messages in other streams.
	grace      = 200 * time.Millisecond
	graceTicks = int(grace / TickPeriod)

	// maxWaitingBytes limits a Merger's memory. Above it, all waits time out.
	maxWaitingBytes = 64 << 20
	waitingOverhead = 192 // bytes of memory per waiting message, excluding its channel and text
)

// NewMerger returns an empty Merger.
func NewMerger(subscribers Subscribers) *Merger { return &Merger{subscribers: subscribers} }

// Add accepts the next message of a stream, and returns its number of subscribers. It does not retain m's buffers.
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

// Await calls done once all causes have passed, or after WaitTimeout. done may be called synchronously.
func (g *Merger) Await(causes []Cause, done func()) {
	m := Message{Causes: causes}
	if _, waits := g.awaitedCause(&m); !waits {
		done()
		return
	}
	g.callers = append(g.callers, caller{g.keep(m), done})
}

// Applied records that this node's replica has applied the write of the message at p. Call Expect first; otherwise the
// message is treated as one that a snapshot skipped.
func (g *Merger) Applied(p Place) {
	g.skipReplay(p)
	l := g.log(p.Shard)
	l.noteRewind(l.applied, p)
	l.applied, l.head = p, p
	// If p has already passed, drop the log copies that have lower indexes. The log has not restarted, so they only
	// look newer than p because its clock was set back. See passExpected.
	for l.passed.covers(p) && len(l.expected) > 0 && l.expected[0].Place.Index < p.Index {
		g.popExpected(l)
	}
	g.advance()
}

// Expect accepts the log copy of a message that another node is due to send. It does not retain m's buffers.
func (g *Merger) Expect(m Message, text string) {
	l := g.log(m.Place.Shard)
	switch {
	case g.discardReplay(&m): // a replay of an old message, which clients got on earlier connections
	// This is a replay too, although a clock that was set back makes it look newer.
	case m.Place.Epoch == 0 && m.Place.Index < l.passed.Index && m.Place.Time <= g.subscribers.Began():
	case g.reaches(l.passed, m.Place), g.isSettled(&m), l.former.covers(m.Place): // the stream copy arrived first
	case l.expects(m.Place): // a duplicate, since other nodes relay their log copies too
	default:
		m.Text, m.logged = nil, true
		w := g.keep(m)
		w.text, g.bytes = text, g.bytes+len(text)
		l.expected = slices.Insert(l.expected, positionFor(l.expected, m.Place), w)
		g.advance()
	}
}

// Passed reports whether the message at p and all earlier ones in its shard have passed, so no subscriber awaits them.
func (g *Merger) Passed(p Place) bool { return g.reaches(g.log(p.Shard).passed, p) }

// Coming reports whether the message at p has not passed yet, but will do so even without its stream copy.
func (g *Merger) Coming(p Place) bool {
	return !g.Passed(p) && (g.log(p.Shard).expects(p) || g.willApply(p))
}

func (l *logOrder) expects(p Place) bool {
	at := positionFor(l.expected, p)
	return at > 0 && l.expected[at-1].Place == p
}

// Reset forgets all messages. Call it after all subscribers have been disconnected. missed holds the last places that a
// stream skipped, whose log copies must not be delivered after that stream's later messages.
func (g *Merger) Reset(missed ...Place) {
	callers := g.callers
	g.streams, g.callers, g.bytes = nil, nil, 0
	for _, l := range g.logs {
		if n := len(l.waiting); n > 0 { // the waiting messages are discarded, so they count as missed too
			missed = append(slices.Clip(missed), l.waiting[n-1].Place)
		}
		l.passed, l.settled, l.waiting, l.expected = Place{}, cmp.Or(l.passed, l.settled), nil, nil
		if l.settled.before(l.applied) { // these writes precede any future subscription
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

// Tick ends the waits that have timed out. Call it every TickPeriod while the Merger is Busy.
func (g *Merger) Tick() {
	g.ticks++
	g.advance()
}

// advance passes every message that no longer needs to wait, and completes the Await calls for them.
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

// step passes one message or gives up on one cause, and reports whether it did either.
func (g *Merger) step() bool {
	var next *stream
	var circular bool
	if len(g.streams) > 0 {
		// Messages pass in arrival order, because an application may publish on one node and then on another.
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
	case due == nil && (g.timedOut(next.waiting[0]) || circular && g.overdue(next.waiting[0], patientTicks)):
		g.giveUpBefore(&next.waiting[0].Message)
		g.passFirst(next)
	case other >= 0 && (due != nil || g.overdue(next.waiting[0], graceTicks)):
		// Another stream is ready. A stalled node must not block it, and a log copy must not overtake it, because both
		// messages may come from the same client.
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

// passFirst dequeues and passes a stream's first message.
func (g *Merger) passFirst(s *stream) {
	w := s.waiting[0]
	g.remove(s)
	g.pass(&w.Message)
}

// dueLog returns the log whose first expected message has waited long enough for its stream copy, or nil.
func (g *Merger) dueLog() (due *logOrder) {
	for i := 0; i < len(g.logs); i++ { // the list may grow during the loop
		l := g.logs[i]
		if len(l.expected) == 0 {
			continue
		}
		e := l.expected[0]
		switch _, waits := g.awaitedCause(&e.Message); {
		case waits, g.awaitsSender(e.Place):
		case len(l.waiting) > 0 && e.Place.covers(l.waiting[0].Place): // a stream has this or an earlier message
		// a stream may still deliver what a snapshot skipped
		case g.lacksPredecessor(&e.Message) && !g.timedOut(e):
		// prefer the older entry, because one client may have written to both shards
		case due == nil || e.Place.Time < due.expected[0].Place.Time:
			due = l
		}
	}
	if due == nil || !g.overdue(due.expected[0], graceTicks) {
		return nil
	}
	if !due.expected[0].hasPast() && slices.ContainsFunc(g.streams, g.lacksCause) {
		return nil // a stream that awaits a cause may hold an earlier message from the same client
	}
	return due
}

// nextStream returns the stream with the oldest message or, if that message is blocked, the stream that it is waiting
// for. circular reports whether streams are waiting for each other.
func (g *Merger) nextStream() (s *stream, circular bool) {
	s = g.streams[0]
	for _, other := range g.streams[1:] {
		if other.waiting[0].arrival < s.waiting[0].arrival {
			s = other
		}
	}
	before := s
	for range g.streams { // without a cycle, the last iteration stays on the same stream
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
			first = parent.waiting[0] // the same log, except after a split
		}
		s = g.streamOf(first.Stream)
	}
	return s, s != before
}

// awaitedCause returns a cause of m that has not passed. m need not wait for the arrival of a cause that predates this
// process, because no local subscriber can miss it.
func (g *Merger) awaitedCause(m *Message) (_ Cause, waits bool) {
	for _, c := range g.causesOf(m) {
		if (g.streamWith(c) != nil || c.Noted >= 0 && g.lacks(c)) && !g.precedesStream(m, c.Stream) {
			return c, true
		}
	}
	return Cause{}, false
}

// causesOf returns m's causes. A stream copy lists all the causes that its node had when it sent the copy, which may be
// long after the write. So if a log copy with a past has arrived, causesOf returns that copy's causes instead.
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

// precedesStream reports whether m comes before the first waiting message of the given stream in the same log. If so,
// that stream's remaining messages were sent after m's write, so m can list one as a cause only because of its sender's
// other clients. Waiting for that cause would deadlock the two streams.
func (g *Merger) precedesStream(m *Message, id uint64) bool {
	return m.placed() && slices.ContainsFunc(g.streams, func(s *stream) bool {
		first := s.waiting[0]
		return s.id == id && first.placed() && first.Place.Shard == m.Place.Shard && m.Place.before(first.Place)
	})
}

// streamWith returns c's stream if c or an earlier message is waiting in it, and c has not been given up on. Otherwise
// it returns nil.
func (g *Merger) streamWith(c Cause) *stream {
	for _, s := range g.streams {
		if s.id == c.Stream && s.waiting[0].Number <= c.Number && g.overtaken[c.Stream] < c.Number {
			return s
		}
	}
	return nil
}

// lacks reports whether a cause has neither arrived nor been given up on.
func (g *Merger) lacks(c Cause) bool {
	return g.subscribers.Received(c.Stream) < c.Number && g.overtaken[c.Stream] < c.Number
}

// ready reports whether a message need not wait for its causes or its log.
func (g *Merger) ready(m *Message) bool {
	if _, waits := g.awaitedCause(m); waits {
		return false // its client may have published the cause through another node
	}
	if !m.placed() {
		return true // a plain message is ordered only by its stream
	}
	l := g.log(m.Place.Shard)
	precedes := func(list []*waiting) bool { return len(list) > 0 && list[0].Place.before(m.Place) }
	if g.reaches(l.passed, m.Place) || g.reaches(l.settled, m.Place) {
		return true // it won't be pushed, so waiting would only delay its stream
	}
	// l.expected and l.waiting reveal earlier messages even if the sender didn't know the predecessor.
	return !g.lacksPredecessor(m) && !precedes(l.expected) && !precedes(l.waiting) && g.readable(m)
}

func (g *Merger) lacksPredecessor(m *Message) bool {
	if m.After == (Place{}) {
		return false
	}
	l := g.log(m.After.Shard)
	return !g.reaches(l.passed, m.After) && !g.reaches(l.settled, m.After)
}

// readable reports whether this node's clients can already read the write that published m.
func (g *Merger) readable(m *Message) bool {
	return g.log(m.Place.Shard).applied.covers(m.Place) || !g.subscribers.ReadLocally(m.Place.Shard)
}

// isSettled reports whether a stream copy of m is no longer needed, because a log has delivered m or no current
// subscriber can miss it.
func (g *Merger) isSettled(m *Message) bool {
	return m.placed() && g.reaches(g.log(m.Place.Shard).settled, m.Place)
}

// pass handles a message whose turn has come, and returns its number of subscribers.
func (g *Merger) pass(m *Message) int {
	if g.overtake(m); !m.placed() {
		return g.push(m)
	}
	l := g.log(m.Place.Shard)
	switch {
	case g.reaches(l.settled, m.Place): // a push would duplicate it, but its publisher still needs the count
		return g.subscribers.Count(*m)
	// subscribers would mistake it for newer than a later write they have seen
	case g.reaches(l.passed, m.Place), l.former.covers(m.Place):
		g.subscribers.Drop(*m)
		return 0
	}
	for len(l.expected) > 0 && m.Place.covers(l.expected[0].Place) {
		g.popExpected(l)
	}
	l.notePassed(m)
	return g.push(m)
}

// push delivers m to its subscribers. If m was overtaken or they cannot read its write, it disconnects them instead.
func (g *Merger) push(m *Message) int {
	if last, ok := g.overtaken[m.Stream]; ok && m.Number <= last || m.placed() && !g.readable(m) {
		g.subscribers.Drop(*m)
		return 0
	}
	return g.subscribers.Push(*m)
}

// passExpected removes a shard's first expected message, and publishes that log copy. It discards the copy if nobody
// needs it, and disconnects the subscribers instead if it may be a duplicate or out of order.
func (g *Merger) passExpected(l *logOrder) {
	w := g.popExpected(l)
	m := &w.Message
	if g.reaches(l.passed, m.Place) { // it is in a gap that was skipped
		return
	}
	if g.skipReplay(m.Place) { // it is historic after all, for example because the cluster time is now known
		return
	}
	// A higher index has already passed, but this message has a later time. Either the log has restarted, or its clock
	// was set back after this message, in which case a push would duplicate it.
	if m.Place.Index < l.passed.Index {
		g.subscribers.Drop(*m)
		return
	}
	g.skipGap(m)
	l.notePassed(m)
	l.settled = m.Place
	g.overtake(m)
	// It may be a cause that was given up on, and has since been overtaken by a later message from its client.
	if m.Number < g.overtaken[m.Stream] || !m.hasPast() && m.Place.Time <= g.gaveUp {
		g.subscribers.Drop(*m)
		return
	}
	g.subscribers.DropAhead(*m)
	m.Text = []byte(w.text)
	g.lead.Note(m)
	g.subscribers.PushLogged(*m)
}

// keep returns a copy of m, and adds its size to the Merger's memory use.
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

// positionFor returns the index at which p belongs in a sorted list, which is after any element with the same place.
func positionFor(list []*waiting, p Place) int {
	return sort.Search(len(list), func(i int) bool { return p.before(list[i].Place) })
}

// withoutAt removes an element. It is fast near the beginning of the list.
func withoutAt(list []*waiting, at int) []*waiting {
	copy(list[1:], list[:at])
	list[0] = nil
	return list[1:]
}

// streamOf returns the stream with the given ID, creating it if needed. The caller must add a message to a new stream.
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
