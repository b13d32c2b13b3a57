package processors

import "time"

// Governor decides how many processors to use. The zero value uses all of them.
type Governor struct {
	one        bool
	now        time.Duration // the time of the last Update
	used       time.Duration // CPU time used as of the last Update
	calm       time.Duration // since when one processor would have been enough; 0 while busy
	calmNeeded time.Duration // how long the calm must last; doubles each time one processor proves too little
}

const (
	// busyLoad is the fraction of one processor at which a member counts as busy. The same work takes more CPU time on
	// several processors, so a member that switches to one doesn't switch straight back.
	busyLoad = 0.7

	minCalm = time.Second
	maxCalm = time.Minute
)

// Update reports whether the member should use only one processor from now on, and whether that is a change. The
// argument used is the process's total CPU time so far, and strained says whether a large value is in flight. That
// always counts as busy, because on a loaded machine, CPU time doesn't reveal it.
func (g *Governor) Update(now, used time.Duration, strained bool) (one, changed bool) {
	before := g.one
	busy := strained || float64(used-g.used) >= busyLoad*float64(now-g.now)
	g.now, g.used = now, used
	switch {
	case g.one && busy:
		g.one = false
		g.calmNeeded = min(2*g.calmNeeded, maxCalm)
	case g.one:
	case busy:
		g.calm = 0
	case g.calm == 0:
		g.calm = now
	case now-g.calm >= max(g.calmNeeded, minCalm):
		g.one, g.calm = true, 0
		g.calmNeeded = max(g.calmNeeded, minCalm)
	}
	return g.one, g.one != before
}
