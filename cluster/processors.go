package cluster

import "time"

// Processors are the processors on which Go may run this process at the same time. With several of them, each goroutine
// that becomes ready wakes a thread, which looks for more work and mostly finds none. A member took a quarter of its processor
// time for that. So it uses one processor as long as that is enough.
type Processors struct {
	Most int                  // their number; 0 or 1: it never changes
	Set  func(int)            // sets the number to use, and returns at once
	Used func() time.Duration // the processor time that the process has taken so far
}

// employ changes the number of processors if the load has changed.
func (a *memberActor) employ() {
	p := &a.m.ports.Processors
	if p.Most <= 1 {
		return
	}
	before := a.crew.one
	a.crew.strained = a.m.handlesLargeValue()
	switch one := a.crew.choose(a.now(), p.Used()); {
	case one == before:
	case one:
		p.Set(1)
	default:
		p.Set(p.Most)
	}
}

// crew decides whether a member uses one processor or all.
type crew struct {
	strained bool // a large value is in flight. On a busy machine, the processor time does not show that

	one  bool
	now  time.Duration // of the last call of choose
	used time.Duration // processor time at that moment
	calm time.Duration // since when one processor would have been enough; 0: it would not
	rest time.Duration // how long that must last. It doubles each time that one processor was not enough after all
}

const (
	busyLoad  = 0.7 // of one processor. The same work takes more on several, so a member that changes to one stays there
	leastCalm = time.Second
	mostCalm  = time.Minute
)

// choose reports whether the member should use only one processor from now on. used is the processor time that the process
// has taken so far.
func (c *crew) choose(now, used time.Duration) (one bool) {
	busy := c.strained || float64(used-c.used) >= busyLoad*float64(now-c.now)
	c.now, c.used = now, used
	switch {
	case c.one && busy:
		c.one = false
		c.rest = min(2*c.rest, mostCalm)
	case c.one:
	case busy:
		c.calm = 0
	case c.calm == 0:
		c.calm = now
	case now-c.calm >= max(c.rest, leastCalm):
		c.one, c.calm = true, 0
		c.rest = max(c.rest, leastCalm)
	}
	return c.one
}
