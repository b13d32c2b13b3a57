package homeevents

import (
	"slices"
	"time"
)

// NodeID identifies a cluster member.
type NodeID = [20]byte

// Cluster is the part of a cluster member that the node's Feed needs. It is safe for concurrent use.
type Cluster interface {
	// Send sends a frame to another member's Feed. The frame may be lost.
	Send(to NodeID, frame []byte)
	// Leader returns the last known leader of the home shard.
	Leader() NodeID
	// Origin returns the starting position of the log branch that a Raft term belongs to.
	Origin(term uint64) Position
}

// Ports carries out a Feed's decisions. Its methods must not call back into the Feed.
type Ports interface {
	// Send and Leader are the same as in Cluster.
	Send(to NodeID, frame []byte)
	Leader() NodeID
	// Peers returns the other members that support this protocol and that this node has heard from recently.
	Peers() []NodeID
	// Publish delivers an event to this node's listeners.
	Publish(e Event)
	// Missed reports that some events may never be published on this node. It is called before any later event is
	// published. The quiet argument is a lower bound on the age of the missed events, so a listener that subscribed
	// more recently has missed nothing.
	Missed(quiet time.Duration)
	// Elapsed returns the age of the process.
	Elapsed() time.Duration
}

// Feed decides which keyspace events a node publishes to its listeners (subscribed clients), and whether it gets them
// from its own replica or from a peer. The events come from the home shard, which holds all keys not matched by
// spread-keys.
type Feed struct {
	ports    Ports
	position Position // all events up to here have been published or skipped

	own      history // the local replica's events; they outlive it, because its successor may not have them
	applying bool    // the replica is appending to that history
	attached bool    // that history has every event after position, so no peer is needed

	unanswered bool     // the leader has not answered since the last Tick
	resume     Position // where to skip to if no peer has the next events; 0 if no gap is known
	lacking    []NodeID // the peers that don't have the events after position

	waiting []question // at most one per peer; each expires at its second Tick
}

// question is a pending request from a peer that is waiting for the next event.
type question struct {
	from  NodeID
	asked Position
	aged  bool // a Tick has passed
}

// New returns a Feed without a position.
func New(ports Ports) *Feed { return &Feed{ports: ports} }

// Begin reports that the replica will add every event after p. If blank is true, there were no earlier events.
func (f *Feed) Begin(p Position, blank bool) {
	f.own = history{floor: p, through: p, blank: blank, changed: f.ports.Elapsed()}
	f.applying, f.attached = true, false
	f.attach()
}

// Continue is like Begin, for a node whose listeners have not missed any earlier event.
func (f *Feed) Continue(p Position, blank bool) {
	f.advance(max(f.position, p))
	f.Begin(p, blank)
	f.answerWaiting()
}

// End reports that the replica was removed or is skipping entries.
func (f *Feed) End() { f.applying, f.attached = false, false }

// Applying reports whether the Feed is between Begin and End.
func (f *Feed) Applying() bool { return f.applying }

// Bytes returns the memory used by the events that the Feed keeps for its peers.
func (f *Feed) Bytes() int { return f.own.bytes }

// Add records the replica's next event. If the local replica is the Feed's source, Add also publishes the event, unless
// it is at or before the Feed's position.
func (f *Feed) Add(e Event) {
	f.own.add(e, f.ports.Elapsed())
	if f.attached && e.At > f.position {
		f.ports.Publish(e)
	}
}

// Applied reports that the replica has added all events up to p.
func (f *Feed) Applied(p Position) {
	f.own.through = p
	if f.attached {
		f.position = max(f.position, p)
	}
	f.answerWaiting()
}

// Lead reports that the replica is the leader, so the entries after p are new rather than replayed. A Feed without a
// position then starts at p.
func (f *Feed) Lead(p Position) {
	switch {
	case !f.applying || f.position != 0:
	case f.own.through == p:
		f.skip(p, f.own.quiet(f.ports.Elapsed()))
	default:
		f.skip(p, 0)
	}
}

// Tick expires pending requests, and retries this Feed's request if it depends on its peers. Call it periodically.
func (f *Feed) Tick() {
	f.waiting = slices.DeleteFunc(f.waiting, func(q question) bool { return q.aged })
	for i := range f.waiting {
		f.waiting[i].aged = true
	}
	f.Ask()
	f.unanswered = !f.attached
}

// Ask requests the next events, unless the local replica supplies them. Call it when the leader or the replica changes.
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

// Receive handles a frame from another Feed. It ignores malformed frames.
func (f *Feed) Receive(from NodeID, body []byte) {
	switch m, ok := parse(body); {
	case !ok:
	case m.kind == poll || m.kind == wait:
		f.receiveQuestion(from, m)
	case !f.attached && m.asked == f.position: // otherwise another answer arrived first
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

// answer builds the answer for a peer at the given position. The second result is true if the answer ends the peer's
// wait, because it has events or reveals a gap.
func (f *Feed) answer(asked Position) (a frame, news bool) {
	// A peer without a position adopts the end of our history, so offer that only if it is up to date.
	if asked == 0 && (!f.attached || f.own.through < f.position) {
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

// askAgain sends the next request after an answer has advanced the position.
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

// noteLacking records that a peer does not have the entry that follows our position.
func (f *Feed) noteLacking(from NodeID, m frame) {
	known := f.resume != 0
	if m.floor > f.position {
		f.resume = max(f.resume, m.floor, m.through)
	}
	if f.resume == 0 { // there is no gap, and the peer may still receive the next entry
		return
	}
	// If the request was sent before we knew of the gap, its answer may predate the missing entries.
	if m.searching && !slices.Contains(f.lacking, from) {
		f.lacking = append(f.lacking, from)
	}
	if f.skipIfGone() || !known {
		f.Ask()
	}
}

// skipIfGone skips a gap if no peer has its events, and reports whether it did.
func (f *Feed) skipIfGone() bool {
	mayHave := func(id NodeID) bool { return !slices.Contains(f.lacking, id) }
	if f.resume == 0 || slices.ContainsFunc(f.ports.Peers(), mayHave) {
		return false
	}
	// Skipping disconnects the listeners anyway, so there is no point in publishing the events that follow the gap.
	f.skip(max(f.resume, f.own.through), 0)
	return true
}

// skip jumps ahead to p. It passes the quiet argument on to Ports.Missed.
func (f *Feed) skip(p Position, quiet time.Duration) {
	f.ports.Missed(quiet)
	f.advance(p)
	f.attach()
	f.answerWaiting()
}

func (f *Feed) advance(p Position) { f.position, f.resume, f.lacking = p, 0, nil }

// attach switches to the local replica's events if they continue from the position.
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
