package actor

import (
	"sync/atomic"
	"time"
)

// delay is work that waits for a later batch. Go's timers cannot replace it: an idle process rounds them up to 1 ms.
// The fields change under batches.mu.
type delay struct {
	crowded atomic.Bool
	due     atomic.Int64 // by Elapsed; 0: no work waits
	work    func()
}

// A simulation has no batches. It alternates between periods of this length with and without a crowd.
const simulatedCrowd = 100 * time.Millisecond

// Crowd reports whether the caller's batches have many senders, so that it pays to wait for further messages. It
// returns the time until the work of Delay is due, or 0 if there is none. The caller must begin a batch by then.
// So it calls Crowd(false) before it waits for input. Only one goroutine may call Crowd.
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

// Delay makes f run in the stage Decide of the first batch after a short wait. It returns false, and does nothing,
// unless batches are crowded and no other work is delayed. If their owner stalls, f is late, so the caller needs
// a timer as well.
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

// endDelay adds the delayed work to the batch that begins, if it is due. The caller holds mu.
func (b *batches) endDelay() {
	if d := &b.delay; d.work != nil && int64(b.began) >= d.due.Load() {
		b.waiting[Decide], d.work = append(b.waiting[Decide], d.work), nil
		d.due.Store(0)
	}
}
