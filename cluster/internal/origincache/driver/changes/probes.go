package changes

import (
	"slices"
	"time"
)

// Probes has the result of the last test whether an address leads to the followed server, and the barriers that wait
// for a later one. The callers bound their number. In the zero value, no probe has ended yet.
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

// Await calls done with the result of a probe that began at a time or later.
func (p *Probes) Await(since time.Time, done func(error)) {
	p.waiters = append(p.waiters, probeWaiter{since, done})
	p.release()
}

// Wanted reports whether a barrier waits for a further probe.
func (p *Probes) Wanted() bool { return len(p.waiters) > 0 }

// Note records the result of a probe.
func (p *Probes) Note(began time.Time, result error) {
	if !p.ended {
		p.began, p.result = began, result
		p.release()
	}
}

// End makes an error the result for all present and future waiters.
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
