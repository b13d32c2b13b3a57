package actor

import (
	"sync"
	"sync/atomic"
)

// workers are goroutines without work. They keep their stacks: a new goroutine would begin with a small one, and copy it
// several times until the turns of an actor fit.
type workers struct {
	mu      sync.Mutex
	idle    []worker // the last one has worked most recently
	stopped bool

	started atomic.Uint64 // counts the calls of start
	busy    atomic.Int32  // workers that have an actor to run
}

// worker is the channel on which an idle goroutine waits for its next actor. It has room for one. Closing it ends the goroutine.
type worker chan *mailbox

// idleMax is the number of idle workers that a System keeps. Further ones end.
const idleMax = 16

// start makes a worker run the messages of b, whose token the caller passes on.
func (w *workers) start(b *mailbox) {
	w.started.Add(1)
	w.busy.Add(1)
	w.mu.Lock()
	n := len(w.idle)
	if n == 0 {
		w.mu.Unlock()
		go w.run(b)
		return
	}
	one := w.idle[n-1]
	w.idle = w.idle[:n-1]
	w.mu.Unlock()
	one <- b
}

func (w *workers) run(b *mailbox) {
	var one worker
	for b != nil {
		b.drain(true)
		w.busy.Add(-1)
		if one = w.rest(one); one == nil {
			return
		}
		b = <-one
	}
}

// rest adds a worker to the idle ones and returns it, or nil if there is no room. It creates the worker if one is nil.
func (w *workers) rest(one worker) worker {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.stopped || len(w.idle) == idleMax {
		return nil
	}
	if one == nil {
		one = make(worker, 1)
	}
	w.idle = append(w.idle, one)
	return one
}

// stop ends the idle workers.
func (w *workers) stop() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.stopped = true
	for _, one := range w.idle {
		close(one)
	}
	w.idle = nil
}
