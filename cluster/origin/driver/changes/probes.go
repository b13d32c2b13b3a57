package changes

import (
	"slices"
	"time"
)

// Probes holds the result of the latest probe, which checks that an address leads to the followed server, and the
// barriers (see Waiter) that are waiting for a newer probe. The callers bound the number of barriers. The zero value
// has no result yet.
type Probes struct {
	began   time.Time
	result  error
	ended   bool
	waiters []probeWaiter
}

type probeWaiter struct {
	since time.Time
	done  func(error)
}

// Await calls done with the result of a probe that began no earlier than since.
func (p *Probes) Await(since time.Time, done func(error)) {
	p.waiters = append(p.waiters, probeWaiter{since, done})
	p.release()
}

// Wanted reports whether a barrier is waiting for another probe.
func (p *Probes) Wanted() bool { return len(p.waiters) > 0 }

// Note records the result of a probe.
func (p *Probes) Note(began time.Time, result error) {
	if !p.ended {
		p.began, p.result = began, result
		p.release()
	}
}

// End fails all current and future waiters with err.
func (p *Probes) End(err error) {
	p.ended, p.result = true, err
	p.release()
}

func (p *Probes) release() {
	p.waiters = slices.DeleteFunc(p.waiters, func(w probeWaiter) bool {
		if !p.ended && p.began.Before(w.since) {
			return false
		}
		w.done(p.result)
		return true
	})
}
