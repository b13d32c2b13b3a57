package actor

import (
	"errors"
	"runtime"
	"runtime/debug"
)

// foreignMax is the number of messages of other senders that a goroutine runs before it passes its tokens to new
// goroutines. Otherwise a connection that found an actor idle could serve the requests of all others for a long time.
const foreignMax = 64

// errGoexit is reported as the panic value of a turn that called runtime.Goexit.
var errGoexit = errors.New("runtime.Goexit in a turn")

// runner is the state of a goroutine that owns run tokens. It lives on the stack.
type runner struct {
	work   *mailbox // mailboxes with waiting messages whose tokens the runner owns, linked by mailbox.link
	budget int      // the number of other senders' messages that it may still run
	alone  bool     // the goroutine was started for this work, so its budget can be renewed

	turn    *mailbox // the actor whose turn is running; nil between turns
	holding *mailbox // the actors held by the Hold whose function is running, linked by mailbox.link
	ended   bool     // false in guard: a turn has panicked
}

// drain runs the messages that wait in b on the caller's stack. The caller owns the token. alone is true for a worker.
func (b *mailbox) drain(alone bool) { b.run(runner{budget: foreignMax, alone: alone}) }

// run is drain with the budget of a runner.
func (b *mailbox) run(r runner) {
	defer r.guard()
	r.turns(b)
	r.drain(b.sys)
	r.ended = true
}

// add adds b to the list of work. The runner owns its token.
func (r *runner) add(b *mailbox) { b.link, r.work = r.work, b }

// drain runs the messages of all mailboxes in the list of work, and then of one that TellNext has made ready. It is a loop
// instead of a recursion, because a Hold adds the mailboxes that it releases to the list.
func (r *runner) drain(s *System) {
	for {
		for r.work != nil {
			b := r.work
			r.work, b.link = b.link, nil
			r.turns(b)
		}
		b := s.takeReady()
		if b == nil {
			return
		}
		r.add(b)
	}
}

// follow makes a mailbox ready to run on a goroutine that has just run a turn. The caller passes its token on.
func (s *System) follow(b *mailbox) {
	for {
		b.link = s.ready.Load()
		if s.ready.CompareAndSwap(b.link, b) {
			return
		}
	}
}

// takeReady returns the first mailbox that TellNext has made ready, with its token, or nil if there is none. If there are
// several, workers run the others at the same time. During a batch they stay ready instead.
func (s *System) takeReady() *mailbox {
	if s.ready.Load() == nil {
		return nil
	}
	b := s.ready.Swap(nil)
	for b != nil && b.link != nil {
		other := b
		b, other.link = other.link, nil
		if s.Batching() {
			s.follow(other)
		} else {
			s.workers.start(other)
		}
	}
	return b
}

// handOverReady passes the mailboxes that TellNext has made ready to workers.
func (s *System) handOverReady() {
	for b := s.takeReady(); b != nil; b = s.takeReady() {
		s.workers.start(b)
	}
}

// turns runs the messages in b, whose token the runner owns. It ends when b is empty or the token has passed to a Hold
// or to another goroutine. After Stop it runs nothing and keeps the token.
func (r *runner) turns(b *mailbox) {
	for !b.sys.Stopped() {
		if b.detach {
			b.detach, r.budget = false, 0
		}
		if r.budget == 0 && !r.renew(b.sys) {
			b.release()
			return
		}
		n := b.next()
		if n == nil {
			return
		}
		r.budget--
		if h, ok := n.task.(*Hold); ok {
			h.granted(b)
			r.advance(h)
			return
		}
		r.turn = b
		b.catchUp()
		n.task.deliver()
		r.turn = nil
		b.count()
	}
}

// renew starts a new budget. It first passes the other mailboxes to workers, because the present one may never
// become empty. It returns false if the goroutine belongs to a caller of Post, which must not be kept any longer.
func (r *runner) renew(s *System) bool {
	if !r.alone {
		return false
	}
	r.handOver()
	s.handOverReady()
	runtime.Gosched()
	r.budget = foreignMax
	return true
}

// handOver passes each mailbox in the list of work to a worker.
func (r *runner) handOver() {
	for r.work != nil {
		b := r.work
		r.work, b.link = b.link, nil
		b.sys.workers.start(b)
	}
}

// guard is deferred by every function that runs turns. If a turn has panicked, guard reports the panic and passes the
// other tokens of this goroutine on. The actor's own token stays taken, so the actor never runs again. The goroutine
// continues as if the turn had ended.
func (r *runner) guard() {
	if r.ended {
		return
	}
	value := recover()
	r.handOver()
	switch {
	case r.turn != nil:
		r.turn.lost(value)
	case r.holding != nil:
		r.holding.sys.lost(heldNames(r.holding), value)
	default:
		panic(value) // no turn was running, so the fault is in this package or its use
	}
}

// lost reports a panic in a turn of b.
func (b *mailbox) lost(value any) { b.sys.lost(b.name, value) }

// lost calls OnPanic. Its caller is a deferred function, so the stack still shows the panic.
func (s *System) lost(actor string, value any) {
	if value == nil {
		value = errGoexit
	}
	s.onPanic(actor, value, debug.Stack())
	s.handOverReady() // the turn may have called TellNext
}
