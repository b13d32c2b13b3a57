package processors

import "time"

// Governor has the state of the decision. The zero value uses all processors.
type Governor struct {
	one  bool
	now  time.Duration // of the last Update
	used time.Duration // processor time at that moment
	calm time.Duration // since when one processor would have been enough; 0: it would not
	rest time.Duration // how long that must last. It doubles each time that one processor was not enough after all
}

const (
	// busyLoad is a part of one processor. The same work takes more on several, so a member that changes to one stays
	// there.
	busyLoad = 0.7

	leastCalm = time.Second
	mostCalm  = time.Minute
)

// Update reports whether the member should use only one processor from now on, and whether that is a change. used is
// the processor time that the process has taken so far. strained reports whether a large value is in flight, which the
// processor time does not show on a busy machine.
func (g *Governor) Update(now, used time.Duration, strained bool) (one, changed bool) {
	before := g.one
	busy := strained || float64(used-g.used) >= busyLoad*float64(now-g.now)
	g.now, g.used = now, used
	switch {
	case g.one && busy:
		g.one = false
		g.rest = min(2*g.rest, mostCalm)
	case g.one:
	case busy:
		g.calm = 0
	case g.calm == 0:
		g.calm = now
	case now-g.calm >= max(g.rest, leastCalm):
		g.one, g.calm = true, 0
		g.rest = max(g.rest, leastCalm)
	}
	return g.one, g.one != before
}
