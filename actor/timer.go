package actor

import "time"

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

// growStack gives a new goroutine a stack on which most turns fit. Otherwise the stack grows in several steps during the
// turn, and each step copies it and adjusts all its frames.
//
//go:noinline
func growStack(i int) byte {
	var room [12 << 10]byte
	return room[i]
}
