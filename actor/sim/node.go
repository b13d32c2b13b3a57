package sim

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"duva/actor"
)

// Node is a simulated process. Restart replaces its System after a crash.
type Node struct {
	// Timers, if set, returns the time that a timer for d really takes. Real timers are late, and fire early if the
	// clock runs too fast.
	Timers func(d time.Duration) time.Duration

	// Ahead is the difference between the node's wall clock and the world's time. A test changes it to set that clock,
	// which affects neither timers nor System.Elapsed.
	Ahead time.Duration

	// Interrupt, if set, is called whenever a step of the node reads a clock, draws a random number, sends a message or
	// schedules a function. It returns the number of other steps of the node to run at that point. See World.Yield.
	Interrupt func() (steps int)

	w     *World
	name  string
	lives uint64
	life  *life
}

// life is one run of a node, from its start to its crash. It implements the Scheduler of that run's System.
type life struct {
	node    *Node
	over    bool
	until   time.Duration // the end of the node's pause
	wakes   time.Duration // the end of its last suspension
	slept   time.Duration // the length of all suspensions
	delayed []delayedRoute
	sys     *actor.System
	drawn   *rand.Rand

	lanes     map[string]*queue
	receivers map[actor.Token]*receiver

	timerName string // the name of its timers' steps
	timerHash uint64
}

// Node returns the node with the given name. It creates and starts the node if there is none.
func (w *World) Node(name string) *Node {
	n := w.nodes[name]
	if n == nil {
		n = &Node{w: w, name: name}
		w.nodes[name] = n
		n.start()
	}
	return n
}

func (n *Node) start() {
	n.lives++
	l := &life{node: n, timerName: n.name + "/timer", lanes: map[string]*queue{}, receivers: map[actor.Token]*receiver{}}
	l.timerHash = hashName(l.timerName)
	l.drawn = rand.New(rand.NewPCG(n.w.seed^hashName(n.name), 1+n.lives))
	l.sys = actor.NewOn(l, actor.Options{OnPanic: l.panicked})
	n.life = l
}

// receiver returns the record of an actor.
func (l *life) receiver(of actor.Token) *receiver {
	r := l.receivers[of]
	if r == nil {
		r = &receiver{token: of}
		l.receivers[of] = r
	}
	return r
}

// System returns the System of the present life, or of the last one after a crash.
func (n *Node) System() *actor.System { return n.life.sys }

// Up reports whether the node has not crashed.
func (n *Node) Up() bool { return !n.life.over }

// Schedule is like World.Schedule, for a lane that a crash of this node deletes.
func (n *Node) Schedule(lane string, f func()) {
	l := n.life
	n.w.schedule(l, lane, f)
	l.interrupt()
}

// After is like World.After, for a timer that a crash of this node deletes.
func (n *Node) After(d time.Duration, f func()) (stop func() bool) {
	return n.w.after(n.life, d, f)
}

// Crash ends the node at once and deletes its actors, mailboxes, timers and lanes. Messages that it has already sent to
// other nodes still arrive. If a step of the node itself calls Crash, the step runs to its end, but its further
// messages within the node are lost.
func (n *Node) Crash() {
	l := n.life
	if l.over {
		return
	}
	l.over = true
	l.sys.Stop()
	w := n.w
	ended := func(q *queue) bool { return q.life == l }
	w.ready = slices.DeleteFunc(w.ready, ended)
	w.blocked = slices.DeleteFunc(w.blocked, ended)
	w.still.parked = slices.DeleteFunc(w.still.parked, ended)
	maps.DeleteFunc(w.queues, func(r route, q *queue) bool { return ended(q) })
	clear(l.lanes)
	w.timers.heap.ends(l)
}

// Restart starts a new life and returns its System, which has no actors yet. If the node is still up, it crashes first.
func (n *Node) Restart() *actor.System {
	n.Crash()
	n.start()
	return n.life.sys
}

// These methods implement actor.Scheduler.

func (l *life) Now() time.Time {
	l.interrupt()
	return l.node.w.Now().Add(l.node.Ahead)
}

func (l *life) Elapsed() time.Duration {
	l.interrupt()
	return max(l.node.w.now, l.wakes) - l.slept
}

func (l *life) Uint64() uint64 {
	l.interrupt()
	return l.drawn.Uint64()
}

func (l *life) Ready(d actor.Delivery) {
	l.node.w.send(l, d)
	l.interrupt()
}

func (l *life) After(d time.Duration, f func()) (stop func() bool) {
	if of := l.node.Timers; of != nil {
		d = of(d)
	}
	return l.node.w.after(l, d, f)
}

// Wait runs the world until done returns true; see the package comment.
func (l *life) Wait(done func() bool) bool {
	w := l.node.w
	if w.step != nil {
		panic("sim: Join.Wait called inside a step of " + w.step.name + "; use OnZero")
	}
	for !done() {
		if l.sys.Stopped() {
			return false
		}
		if !w.Step() {
			panic(fmt.Sprintf("sim: seed %d: Join.Wait can never return, because no event is left", w.seed))
		}
	}
	return true
}

// Panic describes the panic of an actor.
type Panic struct {
	Seed  uint64
	At    time.Duration // virtual time since the start of the world
	Node  string
	Actor string
	Value any
	Stack []byte
}

func (p Panic) String() string {
	return fmt.Sprintf("sim: seed %d, at %v: %s/%s panicked: %v\n%s", p.Seed, p.At, p.Node, p.Actor, p.Value, p.Stack)
}

// panicked is the OnPanic function of the System.
func (l *life) panicked(name string, value any, stack []byte) {
	w := l.node.w
	p := Panic{w.seed, w.now, l.node.name, name, value, stack}
	if w.OnPanic == nil {
		panic(p.String())
	}
	w.OnPanic(p)
}
