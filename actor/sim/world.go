package sim

import (
	"fmt"
	"math/rand/v2"
	"time"

	"duva/actor"
)

// stepsMax limits the steps at one virtual instant: actors that send messages to each other without end would never
// let the clock advance. Step panics beyond the limit.
const stepsMax = 1_000_000

// epoch is the virtual time at which every world starts.
var epoch = time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC)

// World is a simulation: nodes with their actors, lanes, a clock and random numbers. Everything runs on the goroutine
// that calls its methods.
type World struct {
	// OnPanic is called after an actor has panicked. That actor never runs again. nil: Step panics with the text of p,
	// which ends the test.
	OnPanic func(p Panic)

	// Observe is called before each step, unless it is nil.
	Observe func(e Event)

	seed  uint64
	drawn *rand.Rand // chooses the steps
	given *rand.Rand // the source of Uint64
	now   time.Duration
	trace trace

	queues  map[route]*queue // the messages to actors
	lanes   map[string]*queue
	ready   []*queue // queues with events; the next step is drawn from them
	blocked []*queue // queues that were drawn while a Hold had the actor
	timers  timers
	still   stillness
	nodes   map[string]*Node

	step    *queue // the queue of the running event; nil between steps
	sender  sender // the sender of the messages that the running event sends
	instant int    // the number of steps since the clock last moved
}

// sender is an actor or a lane that sends messages. The zero value is the test.
type sender struct {
	actor actor.Token
	lane  *queue
}

// route is a pair of sender and receiver. Messages on a route keep their order.
type route struct {
	from sender
	to   actor.Token
}

// New returns an empty world. seed determines all its random choices.
func New(seed uint64) *World {
	return &World{
		seed:   seed,
		drawn:  rand.New(rand.NewPCG(seed, 0)),
		given:  rand.New(rand.NewPCG(seed, 1)),
		queues: map[route]*queue{},
		lanes:  map[string]*queue{},
		nodes:  map[string]*Node{},
	}
}

// Seed returns the number given to New.
func (w *World) Seed() uint64 { return w.seed }

// Now returns the virtual time. It advances only from timer to timer, and to the end of RunFor.
func (w *World) Now() time.Time { return epoch.Add(w.now) }

// Elapsed returns the virtual time since the world began.
func (w *World) Elapsed() time.Duration { return w.now }

// Uint64 returns a random number for the test. It does not influence the steps or the random numbers of nodes.
func (w *World) Uint64() uint64 { return w.given.Uint64() }

// Schedule adds f as a step to a lane. The functions of a lane run in order. A lane takes the place of a goroutine in
// the real system, such as that of a client's connection, and is the sender of all messages that f sends.
func (w *World) Schedule(lane string, f func()) { w.schedule(nil, lane, f) }

// After runs f as a step of its own after d. stop prevents that, and reports whether it was in time.
func (w *World) After(d time.Duration, f func()) (stop func() bool) { return w.after(nil, d, f) }

// Step runs one event, drawn from all that can happen now. If there is none, it first moves the clock to the next
// timer. It returns false if there is no timer either.
func (w *World) Step() bool {
	if w.step != nil {
		panic("sim: Step called inside a step of " + w.step.name)
	}
	for {
		w.timers.due(w)
		w.unpark()
		if len(w.ready) == 0 {
			at := w.nextTimer()
			if at == never {
				return false
			}
			w.clock(at)
			continue
		}
		i := w.drawn.IntN(len(w.ready))
		q := w.ready[i]
		if at := w.until(q); at > w.now {
			w.ready = remove(w.ready, i)
			w.still.parked = append(w.still.parked, q)
			w.still.first = min(w.still.first, at)
			continue
		}
		if !q.open() {
			w.ready = remove(w.ready, i)
			w.blocked = append(w.blocked, q)
			continue
		}
		w.runAt(i)
		return true
	}
}

// runAt runs the oldest event of the queue at position i of ready.
func (w *World) runAt(i int) {
	q := w.ready[i]
	e := q.pop()
	if len(q.events) == 0 {
		w.ready = remove(w.ready, i)
	}
	w.run(q, e)
}

// Run runs all steps at the present virtual time. It does not move the clock.
func (w *World) Run() { w.RunFor(0) }

// RunFor runs all steps within the next d of virtual time, and then moves the clock to the end of that time.
func (w *World) RunFor(d time.Duration) {
	end := w.now + d
	for w.next() <= end {
		w.Step()
	}
	w.clock(end)
}

// RunUntil runs steps until done returns true. It returns false if no step is left or if the next one is more than
// limit ahead of the virtual time at the start.
func (w *World) RunUntil(done func() bool, limit time.Duration) bool {
	end := w.now + limit
	for !done() {
		if w.next() > end || !w.Step() {
			return false
		}
	}
	return true
}

// never is later than all other times.
const never = time.Duration(1<<63 - 1)

// next returns the time of the next step.
func (w *World) next() time.Duration {
	at := never
	for _, q := range w.ready {
		if q.open() {
			at = min(at, w.until(q))
			if at <= w.now {
				return w.now
			}
		}
	}
	return min(at, w.nextTimer())
}

// clock moves the virtual time forward.
func (w *World) clock(to time.Duration) {
	if to > w.now {
		w.now, w.instant = to, 0
	}
}

// run runs one event of q.
func (w *World) run(q *queue, e event) {
	w.instant++
	if w.instant > stepsMax {
		panic(fmt.Sprintf("sim: seed %d: more than %d steps at %v, the next for %s", w.seed, stepsMax, w.now, q.name))
	}
	kind := laneKind
	if q.timer != nil {
		kind = fireKind
	} else if q.to != nil {
		kind = e.message.Kind().String()
	}
	w.trace.add(w.now, q.hash, kind)
	if w.Observe != nil {
		w.Observe(Event{At: w.now, Name: q.name, Kind: kind})
	}
	w.step, w.sender, q.running = q, q.sends(e), true
	defer w.leave(q, e.message.Kind())
	switch {
	case q.timer != nil:
		q.timer.fire()
	case q.to != nil:
		e.message.Run()
	default:
		e.f()
	}
}

// leave ends a step, even if it panicked.
func (w *World) leave(q *queue, kind actor.Kind) {
	q.running = false
	w.still.spent = 0
	w.step, w.sender = nil, sender{}
	if t := q.timer; t != nil {
		t.life, q.life, q.latest = nil, nil, nil // a dead node would keep its memory
		w.timers.free = append(w.timers.free, t)
	}
	if kind == actor.KindHold { // the Hold may have given tokens back
		w.ready = append(w.ready, w.blocked...)
		w.blocked = w.blocked[:0]
	}
}
