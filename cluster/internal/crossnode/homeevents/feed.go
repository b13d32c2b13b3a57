package homeevents

import (
	"slices"
	"time"
)

// NodeID names a member of the cluster.
type NodeID = [20]byte

// Cluster is what a member provides for the Feed of its node. Any goroutine may call it.
type Cluster interface {
	// Send sends a frame to the Feed of another member. It may be lost.
	Send(to NodeID, frame []byte)
	// Leader returns the last known leader of the home.
	Leader() NodeID
	// Knows reports whether a member knows this protocol.
	Knows(id NodeID) bool
	// Origin returns the origin of the branch to which a term belongs.
	Origin(term uint64) Position
}

// Ports carry out the decisions of a Feed. They must not call it.
type Ports interface {
	// Send and Leader are those of Cluster.
	Send(to NodeID, frame []byte)
	Leader() NodeID
	// Peers returns the other members that know this protocol, and that this node hears.
	Peers() []NodeID
	// Publish passes an event to the listeners of this node.
	Publish(e Event)
	// Missed reports that some events may never be published here. It precedes all later ones. None of them has
	// happened within the time quiet, so a listener that has subscribed since then lacks nothing.
	Missed(quiet time.Duration)
	// Elapsed returns the age of the process.
	Elapsed() time.Duration
}

// Feed decides which events of the home a node publishes, and where it gets them.
type Feed struct {
	ports    Ports
	position Position // the events up to here are published or given up

	own      history // it outlasts its replica, because the next replica may lack the events
	applying bool    // the replica continues own
	attached bool    // the replica continues position too, so the Feed needs no peer

	unanswered bool     // the leader has not answered since the last Tick
	resume     Position // the latest end of a history that begins after position; 0: no gap is known
	lacking    []NodeID // the peers that cannot continue position

	waiting []question // each peer has one at most, until the second Tick
}

// question is that of a peer which waits for the next event.
type question struct {
	from  NodeID
	asked Position
	aged  bool // a Tick has passed
}

// New returns a Feed without a position.
func New(ports Ports) *Feed { return &Feed{ports: ports} }

// Begin reports that the replica will note all events after a position. blank says that there has been none before.
func (f *Feed) Begin(p Position, blank bool) {
	f.own = history{floor: p, through: p, blank: blank, changed: f.ports.Elapsed()}
	f.applying, f.attached = true, false
	f.attach()
}

// Continue is Begin for a node whose listeners lack no earlier event.
func (f *Feed) Continue(p Position, blank bool) {
	f.advance(max(f.position, p))
	f.Begin(p, blank)
	f.answerWaiting()
}

// End reports that the replica was removed, or skips entries.
func (f *Feed) End() { f.applying, f.attached = false, false }

// Applying reports whether the Feed is between Begin and End.
func (f *Feed) Applying() bool { return f.applying }

// Bytes returns the memory of the events that the Feed keeps for its peers.
func (f *Feed) Bytes() int { return f.own.bytes }

// Add takes the next event of the replica.
func (f *Feed) Add(e Event) {
	f.own.add(e, f.ports.Elapsed())
	if f.attached && e.At > f.position {
		f.ports.Publish(e)
	}
}

// Applied reports that the replica has added all events up to a position.
func (f *Feed) Applied(p Position) {
	f.own.through = p
	if f.attached {
		f.position = max(f.position, p)
	}
	f.answerWaiting()
}

// Lead reports that the replica leads, so the entries after a position are no replay.
func (f *Feed) Lead(p Position) {
	switch {
	case !f.applying || f.position != 0:
	case f.own.through == p:
		f.skip(p, f.own.quiet(f.ports.Elapsed()))
	default:
		f.skip(p, 0)
	}
}

// Tick repeats the question of a Feed that needs its peers. Call it regularly.
func (f *Feed) Tick() {
	f.waiting = slices.DeleteFunc(f.waiting, func(q question) bool { return q.aged })
	for i := range f.waiting {
		f.waiting[i].aged = true
	}
	f.Ask()
	f.unanswered = !f.attached
}

// Ask asks for the next events, unless the replica brings them. Call it when the leader or the replica has changed.
func (f *Feed) Ask() {
	f.skipIfGone()
	if f.attached {
		return
	}
	peers, leader := f.ports.Peers(), f.ports.Leader()
	if f.resume == 0 && !f.unanswered && slices.Contains(peers, leader) {
		peers = []NodeID{leader}
	}
	for _, id := range peers {
		f.ports.Send(id, frame{kind: poll, asked: f.position, searching: f.resume != 0}.encode())
	}
}

// Receive handles a frame of another Feed. It ignores one that it cannot read.
func (f *Feed) Receive(from NodeID, body []byte) {
	switch m, ok := parse(body); {
	case !ok:
	case m.kind == poll || m.kind == wait:
		f.receiveQuestion(from, m)
	case !f.attached && m.asked == f.position: // otherwise another answer was faster
		f.receiveAnswer(from, m)
	}
}

func (f *Feed) receiveQuestion(from NodeID, m frame) {
	f.waiting = slices.DeleteFunc(f.waiting, func(q question) bool { return q.from == from })
	a, news := f.answer(m.asked)
	if news || m.kind == poll {
		a.searching = m.searching
		f.ports.Send(from, a.encode())
	}
	if !news {
		f.waiting = append(f.waiting, question{from: from, asked: m.asked})
	}
}

// answer returns the answer for a peer at a position, and reports whether it ends a wait.
func (f *Feed) answer(asked Position) (a frame, news bool) {
	if asked == 0 && (!f.attached || f.own.through < f.position) { // the peer would begin with old events
		return frame{kind: answer}, false
	}
	a = f.own.answer(asked)
	if asked == 0 {
		a.quiet = f.own.quiet(f.ports.Elapsed())
	}
	return a, len(a.events) > 0 || asked < a.floor
}

func (f *Feed) answerWaiting() {
	f.waiting = slices.DeleteFunc(f.waiting, func(q question) bool {
		a, news := f.answer(q.asked)
		if news {
			f.ports.Send(q.from, a.encode())
		}
		return news
	})
}

func (f *Feed) receiveAnswer(from NodeID, m frame) {
	if from == f.ports.Leader() && m.through != 0 {
		f.unanswered = false
	}
	switch {
	case f.position == 0 && m.through == 0:
		return
	case f.position == 0:
		f.skip(m.through, m.quiet)
	case m.floor > f.position || m.through <= f.position:
		f.noteLacking(from, m)
		return
	default:
		for _, e := range m.events {
			f.ports.Publish(e)
		}
		f.advance(m.through)
		f.attach()
	}
	f.askAgain(from)
}

// askAgain follows an answer that has advanced the position.
func (f *Feed) askAgain(from NodeID) {
	if f.attached || f.resume != 0 {
		f.Ask()
		return
	}
	next := frame{kind: wait, asked: f.position}.encode()
	f.ports.Send(from, next)
	if leader := f.ports.Leader(); leader != from && slices.Contains(f.ports.Peers(), leader) {
		f.ports.Send(leader, next) // the other peer may have lost its replica
	}
}

// noteLacking notes that a peer has no entry to continue the position.
func (f *Feed) noteLacking(from NodeID, m frame) {
	known := f.resume != 0
	if m.floor > f.position {
		f.resume = max(f.resume, m.floor, m.through)
	}
	if f.resume == 0 { // there is no gap, and the peer may still get the next entry
		return
	}
	// An answer to a question from before the gap may be older than the entries that are missing.
	if m.searching && !slices.Contains(f.lacking, from) {
		f.lacking = append(f.lacking, from)
	}
	if f.skipIfGone() || !known {
		f.Ask()
	}
}

// skipIfGone gives up the events of a gap if all peers lack them, and reports whether it has.
func (f *Feed) skipIfGone() bool {
	mayHave := func(id NodeID) bool { return !slices.Contains(f.lacking, id) }
	if f.resume == 0 || slices.ContainsFunc(f.ports.Peers(), mayHave) {
		return false
	}
	f.skip(max(f.resume, f.own.through), 0) // no listener remains for the events that are still kept
	return true
}

// skip continues after a later position. For quiet see Ports.Missed.
func (f *Feed) skip(p Position, quiet time.Duration) {
	f.ports.Missed(quiet)
	f.advance(p)
	f.attach()
	f.answerWaiting()
}

func (f *Feed) advance(p Position) { f.position, f.resume, f.lacking = p, 0, nil }

// attach changes over to the events of the replica, if these continue the position.
func (f *Feed) attach() {
	if !f.applying || f.position == 0 {
		return
	}
	if f.own.floor > f.position {
		f.resume = max(f.resume, f.own.floor)
		return
	}
	for _, e := range after(f.own.events, f.position) {
		f.ports.Publish(e)
	}
	f.advance(max(f.position, f.own.through))
	f.attached = true
}
