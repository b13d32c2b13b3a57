package origins

import (
	"fmt"
	"strings"
	"time"

	"duva/cluster/internal/origins/freshness"
)

// invalidated counts an invalidation of all keys of the line. Any goroutine may call it.
func (a *originActor) invalidated(why freshness.Reason) {
	a.fresh.invalidatedAt.Store(a.node.now())
	for tally := &a.fresh.tally; ; {
		if old := tally.Load(); tally.CompareAndSwap(old, old.With(why, a.node.sys.Elapsed())) {
			return
		}
	}
}

// repeatedInvalidations returns the text for findings.Origin.Invalidated.
func (a *originActor) repeatedInvalidations(now time.Duration) string {
	return strings.Join(a.fresh.tally.Load().Repeated(now), ", and because ")
}

// tallyFields returns the counts for the line's field in INFO.
func (a *originActor) tallyFields() string {
	var fields strings.Builder
	for why, n := range a.fresh.tally.Load().Counts {
		fmt.Fprintf(&fields, ",invalidated_%v=%d", freshness.Reason(why), n)
	}
	return fields.String()
}

var invalidationsMetric = metric{name: "origin_invalidations_total", kind: counter,
	help: "Invalidations of all keys of an origin, by reason"}

// writeTallies writes the counts for Prometheus.
func (n *Engine) writeTallies(b *strings.Builder) {
	for i, o := range n.presentOrigins() {
		if i == 0 {
			invalidationsMetric.head(b, "duva_")
		}
		for why, count := range o.fresh.tally.Load().Counts {
			labels := "pattern=" + quoted(o.line.Pattern) + ",reason=" + quoted(freshness.Reason(why).String())
			invalidationsMetric.sample(b, "duva_", labels, float64(count))
		}
	}
}
