package actor

import (
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

// Stage is the place of postponed work in a batch. Work of a stage runs only when no work of an earlier stage waits.
type Stage uint8

// The stages are named after the work for which a node uses them.
const (
	Collect Stage = iota // join the requests of many senders
	Decide               // handle all that was collected
	Emit                 // pass the results on to other machines
	stages
)

// batches has the work that waits for the end of the open batches.
type batches struct {
	open atomic.Int32 // changes under mu

	mu      sync.Mutex
	began   time.Duration // the last call of BeginBatch
	stalled bool          // a timer has found the batches too old: nothing is postponed until the next one begins
	waiting [stages][]func()
	delay   delay
}

const (
	// stalledBatch is the age of a batch from which on a timer runs its work, because the owner is busy with something long.
	stalledBatch = 5 * time.Millisecond

	// batchSteps bounds the repetitions of stages in one RunBatch. Work that keeps postponing further work continues on workers after EndBatch.
	batchSteps = 32
)

// BeginBatch announces that the caller is about to send many messages, for example one for each socket with input. Until EndBatch, actors
// may postpone work that is cheaper for all of them together, and TellNext wakes no worker. Batches of several goroutines may overlap.
//
//	sys.BeginBatch()
//	for each input { ref.Post(...) }
//	sys.RunBatch()
//	write the answers that are complete
//	sys.EndBatch()
//
// None of the three may be called inside a turn.
func (s *System) BeginBatch() {
	b, now := &s.batches, s.Elapsed()
	b.mu.Lock()
	b.began, b.stalled = now, false
	b.endDelay()
	b.open.Add(1)
	b.mu.Unlock()
}

// Batching reports whether a batch was open a moment ago.
func (s *System) Batching() bool { return s.batches.open.Load() > 0 }

// Postpone makes f run in a stage of an open batch, outside of any turn. It returns false, and does nothing, if there is no such batch. The
// number of postponed functions is bounded by their callers, each of which waits for its last one. Postpone may be called inside a turn.
//
// A simulation has no batches. There Postpone succeeds at random, and f runs at any later step of the same instant.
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

// RunBatch runs the postponed work, stage by stage. Before Emit it lets the workers run that this work has woken, because their results may
// join the stage.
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

// runStage runs the actors that TellNext has made ready, and then the work of the first stage up to last that has some. It reports whether there
// was such a stage.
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

// take moves the work of the first stage up to last that has some to the end of work.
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

// rescueBatch runs the postponed work if the owner of a batch has stalled. Each timer calls it, so an actor with timers never stands still.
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

// Working returns the number of workers that were running an actor a moment ago. Such an actor may be waiting for a disk, and continues only
// if the Go scheduler gets to run.
func (s *System) Working() int { return int(s.workers.busy.Load()) }
