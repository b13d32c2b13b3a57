package actor

import (
	"log/slog"
	"math/rand/v2"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// Options of a System. The zero value is usable.
type Options struct {
	Logger *slog.Logger // nil: slog.Default()

	// OnPanic is called after a panic in a turn of the named actor, on the goroutine that ran the turn. The actor never
	// runs again. nil: the System logs the panic and exits with status 2, because the actor's state can no longer be
	// trusted.
	OnPanic func(actor string, value any, stack []byte)

	// Exit ends the process after a panic if OnPanic is nil. It must not return. nil: os.Exit.
	Exit func(status int)

	// Clock returns the time of the wall clock, for tests that stop it. nil: the machine's. Elapsed does not depend on it.
	Clock func() time.Time
}

// System is the environment of a node's actors: clock, random numbers, timers and the handling of panics.
type System struct {
	sched   Scheduler     // nil: goroutines and the machine's clock
	began   time.Time     // the last full second before the start of the System; not with a Scheduler
	start   time.Duration // the start of the System by the Scheduler's Elapsed
	mode    atomic.Uint32
	ready   atomic.Pointer[mailbox] // mailboxes with messages of TellNext, linked by mailbox.link, with their tokens
	done    chan struct{}           // closed by Stop
	logger  *slog.Logger
	onPanic func(actor string, value any, stack []byte)
	exit    func(status int)
	clock   func() time.Time // nil: time.Now

	workers  workers
	batches  batches
	ledger   ledger
	instants instants

	background chan struct{} // has a value for each running slice of Hold.StartInBackground

	backgroundTime atomic.Int64 // nanoseconds that background slices have run since they last released their core

	makeYielder sync.Once
	yielder     *yielder

	mu     sync.Mutex // guards actors; sending a message does not need it
	actors []*mailbox // in order of creation
}

// A mode determines how messages are delivered.
const (
	modeDirect  = iota // through mailboxes and goroutines
	modeSched          // through a Scheduler
	modeStopped        // not at all
)

// New returns a System that uses goroutines and the machine's clock.
func New(o Options) *System { return NewOn(nil, o) }

// NewOn returns a System that runs on the given Scheduler, in a simulation.
func NewOn(sched Scheduler, o Options) *System {
	s := &System{sched: sched, done: make(chan struct{}), logger: o.Logger, onPanic: o.OnPanic, exit: o.Exit, clock: o.Clock}
	s.background = make(chan struct{}, backgroundSlices())
	now := time.Now()
	s.began = now.Add(-time.Duration(now.UnixNano() % int64(time.Second)))
	if sched != nil {
		s.start = sched.Elapsed()
		s.mode.Store(modeSched)
	}
	if s.logger == nil {
		s.logger = slog.Default()
	}
	if s.exit == nil {
		s.exit = os.Exit
	}
	if s.onPanic == nil {
		s.onPanic = s.panicked
	}
	return s
}

// panicked is the default OnPanic.
func (s *System) panicked(actor string, value any, stack []byte) {
	s.logger.Error("actor panicked", "actor", actor, "value", value, "stack", string(stack))
	s.exit(2)
}

// register initialises the mailbox of a new actor.
func (s *System) register(b *mailbox, name string, limit int) {
	b.sys, b.name, b.limit = s, name, int64(limit)
	s.mu.Lock()
	defer s.mu.Unlock()
	b.id = uint64(len(s.actors))
	s.actors = append(s.actors, b)
}

// Now returns the present time by the wall clock. That clock may be changed, so use Elapsed to measure a duration.
func (s *System) Now() time.Time {
	if s.sched != nil {
		return s.sched.Now()
	}
	if s.clock != nil {
		return s.clock()
	}
	return time.Now()
}

// Elapsed returns the time since the System started, on a monotonic clock. It is cheaper than Now. In a simulation it
// does not advance during a turn.
//
// Outside of a simulation it begins with the fraction of the second at which the System started. So work that nodes do at
// multiples of some time happens on all of them at once: they wake each other less often.
func (s *System) Elapsed() time.Duration {
	if s.sched != nil {
		return s.sched.Elapsed() - s.start
	}
	return time.Since(s.began)
}

// Clocks returns Now and Elapsed for the same instant. It costs little more than Now.
func (s *System) Clocks() (now time.Time, elapsed time.Duration) {
	if s.sched != nil {
		return s.sched.Now(), s.Elapsed()
	}
	now = time.Now()
	elapsed = now.Sub(s.began)
	if s.clock != nil {
		now = s.clock()
	}
	return now, elapsed
}

// Yield lets other goroutines run, including those whose input has just arrived. The Go scheduler looks for such input
// only every 10 ms while another goroutine can run. Call Yield in long work, between slices of about 0.2 ms. It takes
// some microseconds. A turn may call it if nobody waits for that actor. In a simulation it does nothing.
func (s *System) Yield() {
	if s.sched != nil {
		return
	}
	s.makeYielder.Do(func() { s.yielder = newYielder() })
	s.yielder.yield()
}

// NowMillis returns the present time in milliseconds since the Unix epoch.
func (s *System) NowMillis() int64 { return s.Now().UnixMilli() }

// Uint64 returns a random number.
func (s *System) Uint64() uint64 {
	if s.sched != nil {
		return s.sched.Uint64()
	}
	return rand.Uint64()
}

// Stop ends the System. No further message is delivered, no timer fires, Tell returns false, and so does Wait of a
// bound Join. Stop does not wait for turns that are running, so a turn may call it. Further calls have no effect.
func (s *System) Stop() {
	if s.mode.Swap(modeStopped) != modeStopped {
		close(s.done)
		s.workers.stop()
		s.makeYielder.Do(func() { s.yielder = new(yielder) }) // so that a late Yield opens no descriptor
		s.yielder.close()
	}
}

// Stopped reports whether Stop has been called.
func (s *System) Stopped() bool { return s.mode.Load() == modeStopped }

// hand passes a message to the Scheduler. Without a Scheduler the System has stopped, and the message is dropped.
func (s *System) hand(d Delivery) {
	if s.sched != nil {
		s.sched.Ready(d)
	}
}
