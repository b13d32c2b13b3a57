package sim

import (
	"slices"
	"time"
)

// stillness records which actors and nodes do nothing at present: an actor after World.Spend, or a node after
// Node.Pause.
type stillness struct {
	parked []*queue      // queues removed from World.ready because their next event is not due yet
	first  time.Duration // none of them can run before
	spent  time.Duration // the time that the present turn has spent
	yields int           // the number of steps that are interrupted at present
}

// Spend makes the present turn take d of virtual time, like a write to a disk. The actor does nothing else for that
// time, and messages that the turn sends from now on arrive after it. Outside of a turn, Spend does nothing.
func (w *World) Spend(d time.Duration) {
	if !w.inTurn() || d <= 0 {
		return
	}
	w.still.spent += d
	w.step.to.free = w.now + w.still.spent
}

// Pause stops the node for d, as SIGSTOP and SIGCONT do. Afterwards all steps that have become due can run at once. The
// clocks continue during the pause.
func (n *Node) Pause(d time.Duration) {
	n.life.until = max(n.life.until, n.w.now+d)
}

// Suspend is Pause for a computer that sleeps: its monotonic clock, System.Elapsed, stops too. Timers that would have fired
// meanwhile fire at the end, so they are early by that clock.
func (n *Node) Suspend(d time.Duration) {
	n.Pause(d)
	l := n.life
	wakes := max(l.wakes, n.w.now+d)
	l.slept += wakes - max(l.wakes, n.w.now)
	l.wakes = wakes
}

// Elapse advances only System.Elapsed of the node, at once. So a turn can seem to take time.
func (n *Node) Elapse(d time.Duration) { n.life.slept -= d }

// Delay holds back the messages from one actor of the node to another, until release is called or the node crashes. All
// other messages are still delivered.
func (n *Node) Delay(from, to string) (release func()) {
	l, r := n.life, delayedRoute{n.name + "/" + from, n.name + "/" + to}
	l.delayed = append(l.delayed, r)
	return func() {
		if i := slices.Index(l.delayed, r); i >= 0 {
			l.delayed = slices.Delete(l.delayed, i, i+1)
			n.w.still.first = 0
		}
	}
}

// delayedRoute has the names of a sender and a receiver, each with the name of its node.
type delayedRoute struct{ from, to string }

// Yield runs up to the given number of other steps of the same node during the present step, as other threads run
// between two instructions of a goroutine. The clock does not move. Outside of a node's steps, Yield does nothing.
func (w *World) Yield(steps int) {
	if w.step == nil || w.step.life == nil || w.still.yields == yieldsMax {
		return
	}
	step, sender, spent := w.step, w.sender, w.still.spent
	w.still.yields++
	defer func() {
		w.still.yields--
		w.step, w.sender, w.still.spent = step, sender, spent
	}()
	for range steps {
		i := w.another(step.life)
		if i < 0 {
			return
		}
		w.runAt(i)
	}
}

// yieldsMax bounds how many steps are interrupted at a time. Yield does nothing at the limit.
const yieldsMax = 4

// interrupt runs as many other steps as Node.Interrupt wants at this point.
func (l *life) interrupt() {
	if w := l.node.w; l.node.Interrupt != nil && w.step != nil && w.step.life == l {
		if steps := l.node.Interrupt(); steps > 0 {
			w.Yield(steps)
		}
	}
}

// another returns the position in ready of a random queue of the given life whose next event can happen now, or -1 if
// there is none.
func (w *World) another(l *life) int {
	if len(w.ready) == 0 {
		return -1
	}
	first := w.drawn.IntN(len(w.ready))
	for i := range w.ready {
		at := (first + i) % len(w.ready)
		if q := w.ready[at]; q.life == l && !q.running && q.open() && w.until(q) <= w.now {
			return at
		}
	}
	return -1
}

// until returns the earliest time for the oldest event of q.
func (w *World) until(q *queue) time.Duration {
	at := q.events[0].at
	if q.life != nil {
		at = max(at, q.life.until)
		if len(q.life.delayed) > 0 && slices.Contains(q.life.delayed, delayedRoute{q.by, q.name}) {
			return never
		}
	}
	if q.to != nil {
		at = max(at, q.to.free)
	}
	return at
}

// unpark moves parked queues whose time has come back to ready.
func (w *World) unpark() {
	if w.now < w.still.first {
		return
	}
	kept := w.still.parked[:0]
	w.still.first = never
	for _, q := range w.still.parked {
		if at := w.until(q); at <= w.now {
			w.ready = append(w.ready, q)
		} else {
			kept = append(kept, q)
			w.still.first = min(w.still.first, at)
		}
	}
	clear(w.still.parked[len(kept):])
	w.still.parked = kept
}

// nextTimer returns the time of the next timer or parked queue, or never.
func (w *World) nextTimer() time.Duration {
	at := never
	if len(w.timers.heap) > 0 {
		at = w.timers.heap[0].at
	}
	for _, q := range w.still.parked {
		at = min(at, w.until(q))
	}
	return max(at, w.now)
}
