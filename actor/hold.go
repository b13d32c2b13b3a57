package actor

import (
	"runtime"
	"time"
)

// Token identifies an actor that a Hold may take. Tokens are comparable.
type Token struct{ b *mailbox }

// Hold runs a function while it owns the run tokens of several actors. None of them runs a message meanwhile, so the
// function may use the state of all.
//
// The zero value is ready. The sender owns the Hold, and may start it again as soon as its function has been called.
// The function usually ends with Join.Done.
//
// A Hold takes the tokens one after the other. If an actor is busy, the Hold waits in its mailbox like a message, and
// the goroutine that reaches it there continues it. So no goroutine waits while it owns a token. Tokens are taken in
// ascending order, so two Holds never wait for each other.
type Hold struct {
	node
	on   []Token  // owned by the caller
	at   int      // the Hold owns on[:at] and is taking on[at]
	held *mailbox // the last token taken; mailbox.link leads to the others
	run  func()
}

// Start takes the tokens in on, and calls run once when it owns all of them. If all actors are idle, this happens
// before Start returns. Otherwise run may be called later and on another goroutine. on must be in the order in
// which the actors were spawned, without duplicates, and must not change until run has been called.
//
// Start must not be called inside a turn. It does not allocate. run counts as a turn: it must not block or call Post or
// Start. If run panics, none of the actors ever runs again.
func (h *Hold) Start(run func(), on ...Token) { h.start(foreignMax, run, on) }

// start is Start with the number of other messages that the caller may run.
func (h *Hold) start(budget int, run func(), on []Token) {
	if len(on) == 0 {
		panic("actor: Hold without an actor")
	}
	if h.run != nil {
		panic("actor: Hold started again before its function was called")
	}
	for i := 1; i < len(on); i++ {
		if on[i-1].b.id >= on[i].b.id {
			panic("actor: Hold takes " + on[i-1].b.name + " before " + on[i].b.name + ", which is not in ascending order")
		}
	}
	h.task = h
	h.run = run
	h.on = on
	h.at = 0
	if sys := on[0].b.sys; sys.mode.Load() != modeDirect {
		sys.hand(Delivery{on[0].b, &h.node, KindHold})
		return
	}
	r := runner{budget: budget}
	defer r.guard()
	r.advance(h)
	r.drain(on[0].b.sys)
	r.ended = true
}

// StartAfter calls Start after d. It may be called inside a turn, because run is never called before StartAfter
// returns.
func (h *Hold) StartAfter(s *System, d time.Duration, run func(), on ...Token) {
	s.After(d, func() { h.Start(run, on...) })
}

// After calls f after d, outside of any turn, unless the system has stopped. It may be called inside a turn.
// f must not block.
func (s *System) After(d time.Duration, f func()) {
	fire := func() {
		if !s.Stopped() {
			f()
		}
	}
	if s.sched != nil {
		s.sched.After(d, fire)
		return
	}
	time.AfterFunc(d, func() { growStack(0); fire() })
}

// StartPatiently calls Start after all other goroutines that can run have done so, those with readable sockets included: see
// System.Yield. It may be called inside a turn. So run finds the messages of all clients that send at the same time.
func (h *Hold) StartPatiently(s *System, run func(), on ...Token) {
	if s.sched != nil {
		h.StartAfter(s, 0, run, on...)
		return
	}
	go func() {
		growStack(0)
		s.Yield()
		if !s.Stopped() {
			h.Start(run, on...)
		}
	}()
}

// StartInBackground is StartPatiently after d, for a slice of long work. Such slices together leave one core to the
// requests, unless there is only one. So they wait for each other, and no request runs on their goroutines.
func (h *Hold) StartInBackground(s *System, d time.Duration, run func(), on ...Token) {
	if s.sched != nil {
		h.StartAfter(s, d, run, on...)
		return
	}
	slice := func() {
		s.background <- struct{}{}
		defer func() { <-s.background }()
		if s.Yield(); s.Stopped() {
			return
		}
		began := time.Now()
		h.start(0, run, on)
		if s.backgroundTime.Add(int64(time.Since(began))) >= int64(backgroundStretch) {
			s.backgroundTime.Store(0)
			releaseCore()
		}
	}
	if d == 0 {
		go slice()
	} else {
		time.AfterFunc(d, slice)
	}
}

// backgroundStretch is how long background slices run before they release their core for a moment. The kernel tends to
// wake a local client on the core that sent its reply, where the client would otherwise wait for several milliseconds.
const backgroundStretch = time.Millisecond

// backgroundSlices returns the number of slices that may run at once. GOMAXPROCS may exceed the cores.
func backgroundSlices() int { return max(1, min(runtime.NumCPU(), runtime.GOMAXPROCS(0))-1) }

// TryHold calls run under the token if the actor has nothing to do, and reports whether it did. It may be called inside
// a turn, because it neither waits nor runs a message. Under a Scheduler, which orders all turns, it always fails.
func (t Token) TryHold(run func()) (ran bool) {
	b := t.b
	if b.sys.mode.Load() != modeDirect || !b.word.CompareAndSwap(nil, &runningNode) {
		return false
	}
	if ran = b.booked.Load() == nil && b.agenda == nil; ran {
		run()
	}
	if !b.idle() {
		b.sys.workers.start(b)
	}
	return ran
}

// granted records that h now owns the token of b.
func (h *Hold) granted(b *mailbox) {
	b.link, h.held = h.held, b
	h.at++
}

// deliver is never called, because a runner recognises a Hold.
func (h *Hold) deliver() { panic("actor: a Hold is not a message") }

// advance takes the remaining tokens of h. If an actor is busy, h stays in its mailbox and belongs to the owner of that
// token. Otherwise advance runs h's function.
func (r *runner) advance(h *Hold) {
	for h.at < len(h.on) {
		b := h.on[h.at].b
		if !b.enter(&h.node) {
			return
		}
		h.granted(b)
	}
	r.runHeld(h)
}

// runHeld calls the function of h and gives the tokens back. Mailboxes with waiting messages become work of r. The sender
// may reuse h before the function returns, so runHeld first copies the fields that are needed later.
func (r *runner) runHeld(h *Hold) {
	r.holding = h.held
	run := h.run
	h.held = nil
	h.run = nil
	h.on = nil
	r.holding.catchUpHeld()
	run()
	for b := r.holding; b != nil; {
		next := b.link
		b.link = nil
		b.count()
		if !b.idle() {
			r.add(b)
		}
		b = next
	}
	r.holding = nil
}

// heldNames returns the names of the held actors, for OnPanic.
func heldNames(b *mailbox) string {
	names := b.name
	for b = b.link; b != nil; b = b.link {
		names = b.name + ", " + names
	}
	return "hold of " + names
}
