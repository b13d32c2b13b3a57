package origin

import "time"

// Breaker decides when an origin may be asked. After several failures in a row the origin is down: loads fail at once, and
// a probe from time to time finds out whether the origin works again. Then the number of loads grows step by step, so
// that a database which has just started does not receive all at once.
//
// Times are since the start of the node. The zero value is ready to use.
type Breaker struct {
	failures int // in a row
	running  int // loads under way
	allowed  int // at a time, while the origin recovers; 0: any number
	down     bool
	since    time.Duration // when the origin went down
	probe    time.Duration // when the next probe may begin while it is down
}

// ProbeEvery is the least time between two probes of an origin that is down.
const ProbeEvery = 250 * time.Millisecond

const (
	downAfter  = 5    // failures in a row
	mostProbes = 1000 // loads under way beyond which no probe begins, because an origin may never answer
	recovered  = 64   // loads at a time after which there is no limit
)

// Permission is the answer of a Breaker.
type Permission uint8

const (
	Now   Permission = iota // the load begins
	Later                   // the load waits until another one ends
	Never                   // the load fails
	Probe                   // the load begins, but its client should not wait for it because it will probably fail
)

// Begin decides whether a load may begin now.
func (b *Breaker) Begin(now time.Duration) Permission {
	switch {
	case b.down && (now < b.probe || b.running >= mostProbes):
		return Never
	case b.down:
		b.probe = now + ProbeEvery
		b.running++
		return Probe
	case b.allowed > 0 && b.running >= b.allowed:
		return Later
	}
	b.running++
	return Now
}

// End notes the end of a load that Begin has allowed. changed reports whether the origin has just failed or recovered.
func (b *Breaker) End(now time.Duration, failed bool) (changed bool) {
	b.running--
	switch {
	case !failed && b.down:
		return b.Recover()
	case !failed:
		b.failures = 0
		if b.allowed *= 2; b.allowed > recovered {
			b.allowed = 0
		}
	case !b.down:
		if b.failures++; b.failures >= downAfter {
			b.down, b.since, b.probe = true, now, now+ProbeEvery
			return true
		}
	}
	return false
}

// Recover lets loads begin again without a probe, one at first. changed reports whether the origin was down.
func (b *Breaker) Recover() (changed bool) {
	if changed = b.down; changed {
		b.down, b.failures, b.allowed = false, 0, 1
	}
	return changed
}

// Unasked notes the end of a load for which the origin was not asked.
func (b *Breaker) Unasked() { b.running-- }

// Idle reports whether no load is under way.
func (b *Breaker) Idle() bool { return b.running == 0 }

// Brink reports whether the origin is down after one more failure.
func (b *Breaker) Brink() bool { return !b.down && b.failures == downAfter-1 }

// Down reports whether the origin is down, and since when.
func (b *Breaker) Down() (since time.Duration, down bool) { return b.since, b.down }
