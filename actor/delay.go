package actor

import (
	"sync/atomic"
	"time"
)

// delay holds work that is waiting for a later batch. We cannot use a Go timer, because an idle process rounds timers
// up to 1 ms. The fields are modified under batches.mu.
type delay struct {
	crowded atomic.Bool
	due     atomic.Int64 // on the System.Elapsed clock; 0 if no work is waiting
	work    func()
}

// A simulation has no batches, so it alternates between crowded and uncrowded periods of this length; see Crowd.
const simulatedCrowd = 100 * time.Millisecond

// Crowd tells the System whether the caller's batches are crowded, meaning that they have so many senders that it pays
// to wait for more messages. Only one goroutine may call Crowd.
//
// It returns the time until the work passed to Delay is due, or 0 if there is none. The caller must begin a batch by
// then. Before blocking on input, it should therefore call Crowd(false), which stops Delay from accepting new work.
func (s *System) Crowd(many bool) (left time.Duration) {
	d := &s.batches.delay
	if d.crowded.Load() != many {
		s.batches.mu.Lock()
		d.crowded.Store(many)
		s.batches.mu.Unlock()
	}
	due := time.Duration(d.due.Load())
	if due == 0 {
		return 0
	}
	return max(1, due-s.Elapsed())
}

// Delay schedules f to run in the Decide stage of the first batch that begins after the given time has elapsed. It does
// nothing and returns false if batches are not crowded, the batch has stalled, or other work is already delayed. If the
// goroutine that runs the batches stalls later, f runs late, so the caller needs a timer as a fallback.
func (s *System) Delay(wait time.Duration, f func()) bool {
	if s.sched != nil {
		if s.Elapsed()/simulatedCrowd%2 == 0 {
			return false
		}
		s.sched.After(wait, f)
		return true
	}
	b := &s.batches
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.delay.crowded.Load() || b.stalled || b.delay.work != nil {
		return false
	}
	b.delay.work = f
	b.delay.due.Store(max(1, int64(s.Elapsed()+wait)))
	return true
}

// endDelay adds the delayed work to the new batch if it is due. The caller must hold mu.
func (b *batches) endDelay() {
	if d := &b.delay; d.work != nil && int64(b.began) >= d.due.Load() {
		b.waiting[Decide], d.work = append(b.waiting[Decide], d.work), nil
		d.due.Store(0)
	}
}
