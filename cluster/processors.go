package cluster

import (
	"time"

	"duva/cluster/member/processors"
)

// Processors are the processors on which Go may run this process at the same time. With several of them, each goroutine
// that becomes ready wakes a thread, which looks for more work and mostly finds none. A member took a quarter of its processor
// time for that. So it uses one processor as long as that is enough.
type Processors struct {
	Most int                  // their number; 0 or 1: it never changes
	Set  func(int)            // sets the number to use, and returns at once
	Used func() time.Duration // the processor time that the process has taken so far
}

// adjust changes the number of processors if the load has changed. strained reports whether a large value is in flight.
func (p *Processors) adjust(g *processors.Governor, now time.Duration, strained bool) {
	if p.Most <= 1 {
		return
	}
	switch one, changed := g.Update(now, p.Used(), strained); {
	case !changed:
	case one:
		p.Set(1)
	default:
		p.Set(p.Most)
	}
}
