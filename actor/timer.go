package actor

import (
	"sync"
	"time"
)

// After sends m to r after d. stop prevents that, unless m is already in the mailbox. The timer's goroutine runs an idle
// actor itself, because waking a worker would take longer than most turns.
//
// A full mailbox accepts the message too. Otherwise an actor that arms its next timer when the last one fires could
// stop for ever. The number of armed timers bounds these messages.
func After[M any](s *System, d time.Duration, r Ref[M], m M) (stop func()) {
	fire := func() { r.a.send(m, true, here) }
	if s.sched != nil {
		cancel := s.sched.After(d, fire)
		return func() { cancel() }
	}
	t := time.AfterFunc(d, func() { growStack(0); s.rescueBatch(); fire() })
	return func() { t.Stop() }
}

// AtMultiple is After for the next time at which System.Elapsed is a multiple of period. All messages for one instant
// share a timer and its goroutine, so they wake one thread instead of one for each actor. That goroutine runs no other
// message, because a long one would delay the remaining actors.
func AtMultiple[M any](s *System, period time.Duration, r Ref[M], m M) {
	now := s.Elapsed()
	wait := period - now%period
	if s.sched != nil {
		After(s, wait, r, m)
		return
	}
	if at := now + wait; s.instants.add(at, func() { r.a.send(m, true, hereOnly) }) {
		time.AfterFunc(wait, func() {
			growStack(0)
			s.rescueBatch()
			for _, send := range s.instants.take(at) {
				send()
			}
		})
	}
}

// instants has the messages of AtMultiple, by the time at which they are due.
type instants struct {
	mu  sync.Mutex
	due map[time.Duration][]func()
}

// add adds a message, and reports whether it is the first of its instant.
func (i *instants) add(at time.Duration, send func()) (first bool) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.due == nil {
		i.due = map[time.Duration][]func(){}
	}
	i.due[at] = append(i.due[at], send)
	return len(i.due[at]) == 1
}

func (i *instants) take(at time.Duration) []func() {
	i.mu.Lock()
	defer i.mu.Unlock()
	defer delete(i.due, at)
	return i.due[at]
}

// growStack gives a new goroutine a stack on which most turns fit. Otherwise the stack grows in several steps during the
// turn, and each step copies it and adjusts all its frames.
//
//go:noinline
func growStack(i int) byte {
	var room [12 << 10]byte
	return room[i]
}
