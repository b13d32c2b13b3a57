package broadcast

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
)

// Place is the position of a message in the log of a shard. It is equal on all replicas. The zero value is no place.
type Place struct {
	Shard  uint32
	Number uint32 // among the messages of its entry
	Index  uint64 // of its entry
	Time   int64  // of its entry, in Unix milliseconds
}

// before reports whether a place precedes another one of its shard. A log that begins anew uses its indexes again, but
// at a later time.
func (p Place) before(other Place) bool {
	return p.Time <= other.Time && (p.Index < other.Index || p.Index == other.Index && p.Number < other.Number)
}

// covers reports whether another place of the same shard is this one, or precedes it.
func (p Place) covers(other Place) bool { return p == other || other.before(p) }

// Next returns the place of the message that follows this one in an entry.
func (p Place) Next(shard uint32, index uint64, time int64) Place {
	next := Place{Shard: shard, Index: index, Time: time}
	if p.Shard == shard && p.Index == index {
		next.Number = p.Number + 1
	}
	return next
}

// String returns the form of a place in a snapshot.
func (p Place) String() string { return fmt.Sprint(p.Shard, p.Index, p.Number, p.Time) }

// ParsePlace reverses Place.String.
func ParsePlace(text string) (p Place, err error) {
	if _, err = fmt.Sscan(text, &p.Shard, &p.Index, &p.Number, &p.Time); err != nil {
		return Place{}, fmt.Errorf("read the place of a message from %.80q: %w", text, err)
	}
	return p, nil
}

// Subscribers are those of this node, for a Merger. Their methods must not call the Merger.
type Subscribers interface {
	// Push passes a message to its subscribers, and returns their number. Count only returns the number.
	Push(m Message) int
	Count(m Message) int

	// Drop disconnects the subscribers of a message that they cannot get in its order. DropAll disconnects all
	// subscribers, because the channel of such a message is not known.
	Drop(m Message)
	DropAll()

	// ReadLocally reports whether clients may read this node's replica of a shard even if it is behind.
	ReadLocally(shard uint32) bool

	// Received is Hub.Received.
	Received(stream uint64) uint64
}

// Merger puts the messages of all nodes into one order for the subscribers of this node.
//
// The message of a write travels in the stream of the node that has proposed the write, so it keeps its order with the
// plain messages of its client. But the writes of one shard come from several nodes, whose streams overtake each other.
// So such a message names its place in the log and that of its predecessor, and waits until the predecessor has passed.
// Any message also waits for its causes. All later messages wait behind it, except for those that it waits for.
//
// A message may never arrive, because its node has died. The next one shows the gap, and so does this node's replica of
// the shard. After Patience the subscribers that lack it are disconnected.
type Merger struct {
	subscribers Subscribers
	streams     []*stream // that have waiting messages
	logs        []*logOrder
	began       int64  // in Unix milliseconds. The messages of earlier entries are probably not on their way any more
	arrivals    uint64 // number of messages that have had to wait
	ticks       int    // calls of Tick. Unlike a clock they stand still while the process does
	bytes       int    // memory of the waiting and the expected messages

	// overtaken has the number of the last cause in each stream that was given up. It is emptied at mostSources.
	overtaken map[uint64]uint64
}

// stream has the waiting messages of one process, in their order.
type stream struct {
	id      uint64
	waiting []*waiting
}

// waiting is a message that has arrived too early, or one that is expected and has no text.
type waiting struct {
	Message
	arrival uint64
	since   int    // Merger.ticks
	done    func() // is set for a call of Await, which is no message
}

// logOrder is the state of the messages of one shard.
type logOrder struct {
	shard    uint32
	passed   Place      // the last message that was pushed or given up; zero: none yet
	lost     Place      // the last message that was given up
	applied  Place      // the last message that this node's replica has applied
	waiting  []*waiting // by place
	expected []*waiting // that this node's replica has applied, and that have not passed; by place
}

const (
	patientTicks = int(Patience / TickPeriod)

	// firstTicks is the wait for a predecessor that is older than the Merger. It may still arrive if clocks differ.
	firstTicks = 4

	// mostWaitingBytes limits the memory of a Merger. Beyond it nothing waits for Patience.
	mostWaitingBytes = 64 << 20
	waitingOverhead  = 192 // bytes of memory for a waiting message, beside its channel and text
)

// NewMerger returns an empty Merger. now is the time in Unix milliseconds.
func NewMerger(subscribers Subscribers, now int64) *Merger {
	return &Merger{subscribers: subscribers, began: now}
}

// Add takes the next message of a stream, and returns the number of its subscribers. It keeps no memory of m.
func (g *Merger) Add(m Message) int {
	if len(g.streams) == 0 && g.ready(&m) {
		return g.pass(&m)
	}
	w := g.keep(m)
	s := g.streamOf(m.Stream)
	s.waiting = append(s.waiting, w)
	if m.placed() {
		l := g.log(m.Place.Shard)
		at := len(l.waiting)
		for at > 0 && m.Place.before(l.waiting[at-1].Place) {
			at--
		}
		l.waiting = slices.Insert(l.waiting, at, w)
	}
	n := g.subscribers.Count(m)
	g.advance()
	return n
}

// Await calls done when some messages have passed, or have been given up. It may do so at once.
func (g *Merger) Await(causes []Cause, done func()) {
	m := Message{Causes: causes}
	if _, waits := g.awaitedCause(&m); !waits {
		g.overtake(&m)
		done()
		return
	}
	w, s := g.keep(m), g.streamOf(m.Stream)
	w.done, s.waiting = done, append(s.waiting, w)
}

// Applied notes that this node's replica has applied the write of a message. With foreign, another node sends it. A
// replica also applies old entries, when it starts or catches up, and nobody sends their messages again.
func (g *Merger) Applied(m Message, foreign bool) {
	l := g.log(m.Place.Shard)
	l.applied = m.Place
	if foreign && m.Place.Time > g.began && !l.passed.covers(m.Place) {
		m.Text = nil
		l.expected = append(l.expected, g.keep(m))
	}
	g.advance()
}

// Reset forgets all messages. Call it when all subscribers have been disconnected.
func (g *Merger) Reset(now int64) {
	streams := g.streams
	g.streams, g.bytes, g.began = nil, 0, now
	for _, l := range g.logs {
		*l = logOrder{shard: l.shard, applied: l.applied}
	}
	for _, s := range streams {
		for _, w := range s.waiting {
			if w.done != nil {
				g.overtake(&w.Message)
				w.done()
			}
		}
	}
}

// Busy reports whether the Merger needs another Tick.
func (g *Merger) Busy() bool { return g.bytes > 0 }

// Tick gives up the messages that have not arrived in time. Call it every TickPeriod while the Merger is Busy.
func (g *Merger) Tick() {
	g.ticks++
	g.advance()
}

// advance passes all messages that need not wait any longer.
func (g *Merger) advance() {
	for len(g.streams) > 0 {
		s := g.nextStream()
		w := s.waiting[0]
		if !g.ready(&w.Message) {
			if !g.overdue(w, g.patienceFor(w)) {
				break
			}
			g.giveUpBefore(&w.Message)
		}
		if g.remove(s); w.done == nil {
			g.pass(&w.Message)
		} else {
			g.overtake(&w.Message)
			w.done()
		}
	}
	for i := 0; i < len(g.logs) && g.bytes > 0; i++ { // the list may grow meanwhile
		for l := g.logs[i]; len(l.expected) > 0 && g.overdue(l.expected[0], patientTicks); {
			if e := l.expected[0]; len(l.waiting) > 0 && e.Place.covers(l.waiting[0].Place) {
				break // it waits behind a message that may still get its predecessor
			}
			g.giveUpExpected(l)
		}
	}
}

// nextStream returns the stream with the oldest message, or else the one with the message that this one waits for.
func (g *Merger) nextStream() *stream {
	s := g.streams[0]
	for _, other := range g.streams[1:] {
		if other.waiting[0].arrival < s.waiting[0].arrival {
			s = other
		}
	}
	for range g.streams { // streams may wait for each other
		w := s.waiting[0]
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
	return s
}

// awaitedCause returns a cause of a message that has not passed. A message need not wait for one from before this
// process, because no subscriber here can miss that.
func (g *Merger) awaitedCause(m *Message) (_ Cause, waits bool) {
	for _, c := range m.Causes {
		if g.streamWith(c) != nil || c.Noted >= 0 && g.lacks(c) {
			return c, true
		}
	}
	return Cause{}, false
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

// overtake gives up the causes of a message that have not passed. If one comes later, its subscribers are disconnected.
func (g *Merger) overtake(m *Message) {
	for _, c := range m.Causes {
		if g.streamWith(c) == nil && !g.lacks(c) {
			continue
		}
		if g.overtaken == nil || len(g.overtaken) == mostSources {
			g.overtaken = map[uint64]uint64{}
		}
		g.overtaken[c.Stream] = c.Number
	}
}

// ready reports whether a message need not wait for its causes or its log.
func (g *Merger) ready(m *Message) bool {
	if _, waits := g.awaitedCause(m); waits {
		return false
	}
	if !m.placed() {
		return true
	}
	l := g.log(m.Place.Shard)
	precedes := func(list []*waiting) bool { return len(list) > 0 && list[0].Place.before(m.Place) }
	if l.passed.covers(m.Place) {
		return true // it is too late
	}
	return !g.lacksPredecessor(m) && !precedes(l.expected) && !precedes(l.waiting) && g.readable(m)
}

func (g *Merger) lacksPredecessor(m *Message) bool {
	return m.After != Place{} && !g.log(m.After.Shard).passed.covers(m.After)
}

// readable reports whether the clients of this node can read the write of a message.
func (g *Merger) readable(m *Message) bool {
	return g.log(m.Place.Shard).applied.covers(m.Place) || !g.subscribers.ReadLocally(m.Place.Shard)
}

// patienceFor returns the number of ticks for which a message waits.
func (g *Merger) patienceFor(w *waiting) int {
	_, waits := g.awaitedCause(&w.Message)
	if !waits && g.lacksPredecessor(&w.Message) && g.historic(w.After) && g.readable(&w.Message) {
		return firstTicks
	}
	return patientTicks
}

// historic reports whether no subscriber can miss a message, because it is older than all that the Merger has seen of
// its shard, and than the Merger itself.
func (g *Merger) historic(p Place) bool { return p.Time <= g.began && g.log(p.Shard).passed == Place{} }

func (g *Merger) overdue(w *waiting, ticks int) bool {
	return g.ticks-w.since >= ticks || g.bytes > mostWaitingBytes
}

// pass pushes a message whose turn it is, and returns the number of its subscribers.
func (g *Merger) pass(m *Message) int {
	if g.overtake(m); !m.placed() {
		return g.push(m)
	}
	l := g.log(m.Place.Shard)
	switch {
	case l.lost.covers(m.Place): // its subscribers have been disconnected
		return 0
	case l.passed.covers(m.Place):
		g.subscribers.Drop(*m)
		return 0
	}
	for len(l.expected) > 0 && m.Place.covers(l.expected[0].Place) {
		g.popExpected(l)
	}
	l.passed = m.Place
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

// giveUpBefore gives up all messages that precede one.
func (g *Merger) giveUpBefore(m *Message) {
	if _, waits := g.awaitedCause(m); waits {
		g.subscribers.DropAll()
	}
	if !m.placed() {
		return
	}
	parent, l := g.log(m.After.Shard), g.log(m.Place.Shard)
	for m.After != (Place{}) && len(parent.expected) > 0 && m.After.covers(parent.expected[0].Place) {
		g.giveUpExpected(parent)
	}
	for len(l.expected) > 0 && l.expected[0].Place.before(m.Place) {
		g.giveUpExpected(l)
	}
	g.skipGap(m)
}

// giveUpExpected gives up the first expected message of a shard.
func (g *Merger) giveUpExpected(l *logOrder) {
	m := g.popExpected(l)
	if l.passed.covers(m.Place) {
		return
	}
	g.skipGap(m)
	g.subscribers.Drop(*m)
	l.passed, l.lost = m.Place, m.Place
}

// skipGap gives up the predecessor of a message, if that has not passed.
func (g *Merger) skipGap(m *Message) {
	if !g.lacksPredecessor(m) {
		return
	}
	l := g.log(m.After.Shard)
	if !g.historic(m.After) {
		g.subscribers.DropAll()
		l.lost = m.After
	}
	l.passed = m.After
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
	return waitingOverhead + len(w.Channel) + len(w.Text) + causeBytes*len(w.Causes)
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

func (g *Merger) popExpected(l *logOrder) *Message {
	w := l.expected[0]
	g.bytes -= w.bytes()
	l.expected = withoutAt(l.expected, 0)
	return &w.Message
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
