package sim

import (
	"time"

	"duva/actor"
)

// event is a future step: a message, or a function of a lane or timer.
type event struct {
	message actor.Delivery
	f       func()
	at      time.Duration // the earliest time; see World.Spend
}

// queue holds events that happen in order: the messages from one sender to one actor, the functions of a lane, or a
// single timer. It has no limit of its own: mailboxes limit the messages, and the test limits the functions that it
// schedules.
type queue struct {
	name  string    // node/actor, lane, or node/timer
	hash  uint64    // the hash of name
	life  *life     // the life whose end deletes the queue; nil: none
	lane  string    // as given to Schedule, if the queue belongs to a lane
	from  sender    // of messages
	by    string    // the name of from if it is an actor
	to    *receiver // of messages; nil: the queue belongs to a lane or a timer
	timer *timer    // the timer, if the queue belongs to one

	running bool   // its last event is under way
	latest  *queue // the queue to which its events last sent a message; saves a lookup

	events []event
	first  []event // the start of the array behind events, for reuse
}

// receiver is an actor that has received messages.
type receiver struct {
	token actor.Token
	free  time.Duration // when its present turn ends; see World.Spend
}

// push appends e, and reports whether the queue was empty.
func (q *queue) push(e event) (only bool) {
	q.events = append(q.events, e)
	if len(q.events) == 1 {
		q.first = q.events[:0]
		return true
	}
	return false
}

// pop removes and returns the oldest event.
func (q *queue) pop() event {
	e := q.events[0]
	q.events[0] = event{}
	q.events = q.events[1:]
	if len(q.events) == 0 {
		q.events = q.first
	}
	return e
}

// open reports whether the actor is free to run the oldest event. It is always true for a function.
func (q *queue) open() bool { return q.to == nil || q.events[0].message.Ready() }

// sends returns the sender of the messages that e sends. For a Hold this is the sender that started it, so that the
// Hold stays behind that sender's earlier messages to the next actors.
func (q *queue) sends(e event) sender {
	switch {
	case q.timer != nil:
		return sender{}
	case q.to == nil:
		return sender{lane: q}
	case e.message.Kind() == actor.KindHold:
		return q.from
	}
	return sender{actor: q.to.token}
}

// remove deletes the element at position i. It does not keep the order of the others.
func remove(s []*queue, i int) []*queue {
	last := len(s) - 1
	s[i], s[last] = s[last], nil
	return s[:last]
}

// schedule appends f to a lane. The lane belongs to the given life, or to the world if of is nil.
func (w *World) schedule(of *life, lane string, f func()) {
	lanes := w.lanes
	if of != nil {
		if of.over {
			return
		}
		lanes = of.lanes
	}
	q := w.step // often the lane that runs
	if q == nil || q.life != of || q.lane != lane || lane == "" {
		q = lanes[lane]
	}
	if q == nil {
		name := lane
		if of != nil {
			name = of.node.name + "/" + lane
		}
		q = &queue{name: name, hash: hashName(name), life: of, lane: lane}
		lanes[lane] = q
	}
	if q.push(event{f: f}) {
		w.ready = append(w.ready, q)
	}
}

// send queues a message from the present step or the test.
func (w *World) send(of *life, d actor.Delivery) {
	if of.over {
		return
	}
	runs := d.Kind() == actor.KindPost || d.Kind() == actor.KindHold || d.Kind() == actor.KindTellHere // on the sender's stack
	if runs && w.inTurn() && d.Sent() {
		panic("sim: " + d.Kind().String() + " to " + d.Actor() + " inside a turn; use Tell, or a lane (Schedule)")
	}
	to := d.To()
	if s := w.step; s != nil && s.latest != nil && s.latest.from == w.sender && s.latest.to.token == to { // usually
		w.add(s.latest, d)
		return
	}
	r := route{w.sender, to}
	q := w.queues[r]
	if q == nil {
		name := of.node.name + "/" + d.Actor()
		q = &queue{name: name, hash: hashName(name), life: of, from: w.sender, to: of.receiver(to)}
		if w.inTurn() {
			q.by = w.step.name
		}
		w.queues[r] = q
	}
	if w.step != nil {
		w.step.latest = q
	}
	w.add(q, d)
}

// add appends a message to its queue.
func (w *World) add(q *queue, d actor.Delivery) {
	e := event{message: d}
	if w.still.spent > 0 {
		e.at = w.now + w.still.spent
	}
	if q.push(e) {
		w.ready = append(w.ready, q)
	}
}

// inTurn reports whether a turn of an actor or of a Hold is running.
func (w *World) inTurn() bool { return w.step != nil && w.step.to != nil }
