package actor

import (
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

// Stage orders the postponed work in a batch. A stage runs only when no earlier stage has work pending.
type Stage uint8

// The stages are named after what a node uses them for.
const (
	Collect Stage = iota // merge the requests of many senders
	Decide               // process everything that was collected
	Emit                 // send the results to other machines
	stages
)

// batches holds the work that is postponed until the end of the open batches.
type batches struct {
	open atomic.Int32 // number of open batches; modified under mu

	mu      sync.Mutex
	began   time.Duration // time of the last call to BeginBatch
	stalled bool          // the batch has run too long, so nothing is postponed until the next one begins
	waiting [stages][]func()
	delay   delay
}

const (
	// stalledBatch is the age at which a batch is considered stalled, because the goroutine that began it is busy with
	// something slow. The next timer that fires then runs the postponed work; see rescueBatch.
	stalledBatch = 5 * time.Millisecond

	// batchSteps limits the number of stages that one call to RunBatch runs, in case work keeps postponing more work.
	// Once no batch is open, Postpone fails, so such work has to continue on the workers.
	batchSteps = 32
)

// BeginBatch announces that the caller is about to send many messages, for example one for each socket with input.
// Until EndBatch, actors may postpone work that is cheaper to do in bulk, and TellNext does not wake a worker. Batches
// on different goroutines may overlap.
//
//	sys.BeginBatch()
//	for each input { ref.Post(...) }
//	sys.RunBatch()
//	write the answers that are complete
//	sys.EndBatch()
//
// None of these three methods may be called inside a turn, that is, while an actor handles a message.
func (s *System) BeginBatch() {
	b, now := &s.batches, s.Elapsed()
	b.mu.Lock()
	b.began, b.stalled = now, false
	b.endDelay()
	b.open.Add(1)
	b.mu.Unlock()
}

// Batching reports whether a batch is open. The result may already be out of date.
func (s *System) Batching() bool { return s.batches.open.Load() > 0 }

// Postpone schedules f to run in the given stage of an open batch, outside any turn. It does nothing and returns false
// if no batch is open or the batch has stalled. The queue is bounded because each caller waits for its previous
// function to run. Postpone may be called inside a turn.
//
// A simulation has no batches. In a simulation, Postpone succeeds at random, and f runs at an arbitrary later step of
// the same instant.
func (s *System) Postpone(stage Stage, f func()) bool {
	if s.sched != nil {
		if s.sched.Uint64()%2 == 0 {
			return false
		}
		s.sched.After(0, f)
		return true
	}
	if !s.Batching() {
		return false
	}
	b := &s.batches
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.stalled || !s.Batching() {
		return false
	}
	b.waiting[stage] = append(b.waiting[stage], f)
	return true
}

// RunBatch runs the postponed work, stage by stage. Before Emit, it yields to any workers that the earlier stages have
// woken, so that their results can be emitted in the same batch.
func (s *System) RunBatch() {
	started := s.workers.started.Load()
	for range batchSteps {
		if s.runStage(Emit - 1) {
			continue
		}
		if now := s.workers.started.Load(); now != started {
			started = now
			runtime.Gosched()
		} else if !s.runStage(Emit) {
			return
		}
	}
}

// EndBatch ends a batch, and runs the work that has been postponed.
func (s *System) EndBatch() {
	s.RunBatch()
	s.batches.mu.Lock()
	s.batches.open.Add(-1)
	s.batches.mu.Unlock()
	for range stages {
		s.runStage(Emit)
	}
}

// runStage runs the actors that TellNext has made ready, and then the earliest stage that has work, ignoring any stages
// after the given one. It reports whether it ran a stage.
func (s *System) runStage(last Stage) bool {
	s.runReady()
	var room [16]func()
	work := s.batches.take(last, room[:0])
	for _, f := range work {
		f()
		s.runReady()
	}
	return len(work) > 0
}

// runReady runs the actors that TellNext has made ready.
func (s *System) runReady() {
	if b := s.takeReady(); b != nil {
		b.drain(false)
	}
}

// take removes the functions from the earliest stage that has any, and appends them to work. It ignores any stages
// after the given one.
func (b *batches) take(last Stage, work []func()) []func() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for stage, waiting := range b.waiting[:last+1] {
		if len(waiting) > 0 {
			work = append(work, waiting...)
			clear(waiting)
			b.waiting[stage] = waiting[:0]
			break
		}
	}
	return work
}

// rescueBatch runs the postponed work if the open batch has stalled. Every timer calls it, so an actor with timers
// always makes progress.
func (s *System) rescueBatch() {
	if !s.Batching() {
		return
	}
	b, now := &s.batches, s.Elapsed()
	b.mu.Lock()
	stalled := now-b.began >= stalledBatch
	b.stalled = stalled
	b.mu.Unlock()
	for stalled && s.runStage(Emit) {
	}
}

// Working returns a snapshot of the number of workers that are running an actor. Such an actor may be waiting for the
// disk, and it can resume only if the Go scheduler gets a chance to run.
func (s *System) Working() int { return int(s.workers.busy.Load()) }
