package sim

import "time"

// timer calls f at a virtual time.
type timer struct {
	rank  uint64 // the position in the order of creation, which orders timers of the same instant; a later use has another rank
	index int    // the position in the heap; -1: no longer in it
	life  *life
	f     func()

	queue queue // of its step
	step  [1]event
}

// timers holds the timers that are not due yet.
type timers struct {
	heap timerHeap
	made uint64
	free []*timer // timers that have fired, for reuse
}

// due turns every timer whose time has come into a step.
func (t *timers) due(w *World) {
	for len(t.heap) > 0 && t.heap[0].at <= w.now {
		tm := t.heap.remove(0)
		q := &tm.queue
		q.name, q.hash, q.life, q.timer, q.events = "timer", 0, tm.life, tm, tm.step[:]
		if tm.life != nil {
			q.name, q.hash = tm.life.timerName, tm.life.timerHash
		}
		w.ready = append(w.ready, q)
	}
}

// fire calls f, unless the timer was stopped after it became due.
func (t *timer) fire() {
	if f := t.f; f != nil {
		t.f = nil
		f()
	}
}

// after starts a timer. It belongs to the given life, or to the world if of is nil.
func (w *World) after(of *life, d time.Duration, f func()) (stop func() bool) {
	if of != nil && of.over {
		return func() bool { return false }
	}
	w.timers.made++
	t := w.timers.unused()
	t.rank, t.life, t.f = w.timers.made, of, f
	w.timers.heap.push(w.now+max(d, 0), t)
	rank := t.rank
	return func() bool { return t.rank == rank && w.timers.stop(t) }
}

// unused returns a timer that has fired, or a new one.
func (t *timers) unused() *timer {
	last := len(t.free) - 1
	if last < 0 {
		return &timer{}
	}
	tm := t.free[last]
	t.free = t.free[:last]
	return tm
}

// stop keeps a timer from firing, and reports whether it was in time.
func (t *timers) stop(tm *timer) bool {
	armed := tm.f != nil
	tm.f = nil
	if tm.index >= 0 {
		t.heap.remove(tm.index)
	}
	return armed
}

// timerHeap is a binary heap. The earliest timer is first.
type timerHeap []waiting

// waiting is a timer in the heap. Its time and rank are here, because a comparison needs them.
type waiting struct {
	at   time.Duration
	rank uint64
	t    *timer
}

func (a *waiting) before(b *waiting) bool { return a.at < b.at || a.at == b.at && a.rank < b.rank }

func (h *timerHeap) push(at time.Duration, t *timer) {
	*h = append(*h, waiting{})
	h.up(len(*h)-1, waiting{at, t.rank, t})
}

// remove removes and returns the timer at position i.
func (h *timerHeap) remove(i int) *timer {
	t, last := (*h)[i].t, len(*h)-1
	x := (*h)[last]
	(*h)[last] = waiting{}
	*h = (*h)[:last]
	if i < last {
		h.settle(i, x)
	}
	t.index = -1
	return t
}

// settle puts x into the free position i, and moves it down or up until the heap is in order.
func (h timerHeap) settle(i int, x waiting) {
	for child := 2*i + 1; child < len(h); child = 2*i + 1 {
		if next := child + 1; next < len(h) && h[next].before(&h[child]) {
			child = next
		}
		if !h[child].before(&x) {
			break
		}
		h[i] = h[child]
		h[i].t.index = i
		i = child
	}
	h.up(i, x)
}

// up puts x into the free position i, or above it.
func (h timerHeap) up(i int, x waiting) {
	for i > 0 {
		parent := (i - 1) / 2
		if !x.before(&h[parent]) {
			break
		}
		h[i] = h[parent]
		h[i].t.index = i
		i = parent
	}
	h[i] = x
	x.t.index = i
}

// ends removes all timers of a life that has ended.
func (h *timerHeap) ends(l *life) {
	all := *h
	*h = all[:0]
	for i := range all {
		if x := all[i]; x.t.life == l {
			x.t.index, x.t.f = -1, nil
		} else {
			h.push(x.at, x.t)
		}
	}
	clear(all[len(*h):])
}
