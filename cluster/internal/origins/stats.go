package origins

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"duva/cluster/findings"
	"duva/cluster/internal/origins/freshness"
)

// originMetrics lists the figures of each origin for Prometheus. They are those of INFO's section Origin.
var originMetrics = []struct {
	metric
	value func(o *originActor) float64
}{
	{metric{name: "origin_up", kind: gauge, help: "Whether an origin works"}, func(o *originActor) float64 { return float64(flag(o.shown.Load() == nil)) }},
	{metric{name: "origin_found_total", kind: counter, help: "Loads that found the key"}, func(o *originActor) float64 { return float64(o.found.Load()) }},
	{metric{name: "origin_absent_total", kind: counter, help: "Loads of keys that do not exist"}, func(o *originActor) float64 { return float64(o.absent.Load()) }},
	{metric{name: "origin_failed_total", kind: counter, help: "Loads that failed"}, func(o *originActor) float64 { return float64(o.failed.Load()) }},
	{metric{name: "origin_load_seconds_total", kind: counter, help: "Time of all loads"}, func(o *originActor) float64 { return float64(o.took.Load()) / 1e6 }},
	{metric{name: "origin_notices_total", kind: counter, help: "Keys that others have changed in an origin with the option follow"}, func(o *originActor) float64 { return float64(o.notices.Load()) }},
	{metric{name: "origin_joined_total", kind: counter, help: "Clients that waited for a load which another client had begun"}, func(o *originActor) float64 { return float64(o.joined.Load()) }},
	{metric{name: "origin_written_total", kind: counter, help: "Writes that the origin has accepted"}, func(o *originActor) float64 { return float64(o.written.Load()) }},
	{metric{name: "origin_refused_total", kind: counter, help: "Writes that the origin has refused"}, func(o *originActor) float64 { return float64(o.refused.Load()) }},
	{metric{name: "origin_unsent", kind: gauge, help: "Writes that the origin does not have yet"}, func(o *originActor) float64 { return float64(o.unsent.Load()) }},
	{metric{name: "origin_unsent_bytes", kind: gauge, help: "Memory of the writes that the origin does not have yet (write behind)"}, func(o *originActor) float64 { return float64(o.unsentBytes.Load()) }},
	{metric{name: "origin_unsent_seconds", kind: gauge, help: "Age of the oldest write that the origin does not have yet (write behind)"}, func(o *originActor) float64 { return float64(o.age.Load()) / 1000 }},
	{metric{name: "origin_set_aside", kind: gauge, help: "Writes that the origin has refused and that wait for ORIGIN RETRY or DROP"}, func(o *originActor) float64 { return float64(o.setAside.Load()) }},
	{metric{name: "origin_stale_total", kind: counter, help: "Values that were kept longer because their origin was down"}, func(o *originActor) float64 { return float64(o.stale.Load()) }},
	{metric{name: "origin_lag_seconds", kind: gauge, help: "Time that a change needs to leave the cache (lag)"},
		func(o *originActor) float64 { return o.lag().Seconds() }},
	{metric{name: "origin_verified_total", kind: counter, help: "Values that were compared with the origin (verify)"},
		func(o *originActor) float64 { return float64(o.fresh.verified.Load()) }},
	{metric{name: "origin_wrong_total", kind: counter, help: "Values that differed from the origin, and were deleted"},
		func(o *originActor) float64 { return float64(o.fresh.wrong.Load()) }},
}

func (n *Engine) writeOrigins(b *strings.Builder) {
	for _, m := range originMetrics {
		for i, o := range n.presentOrigins() {
			if i == 0 {
				m.head(b, "duva_")
			}
			m.sample(b, "duva_", "pattern="+quoted(o.cfg.Pattern), m.value(o))
		}
	}
	n.writeTallies(b)
}

// repeatedInvalidations returns the text for findings.Origin.Invalidated.
func (a *originActor) repeatedInvalidations(now time.Duration) string {
	return strings.Join(a.fresh.invalidations.Load().Repeated(now), ", and because ")
}

// invalidationFields returns the counts for the line's field in INFO.
func (a *originActor) invalidationFields() string {
	var fields strings.Builder
	for why, n := range a.fresh.invalidations.Load().Counts {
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
		for why, count := range o.fresh.invalidations.Load().Counts {
			labels := "pattern=" + quoted(o.cfg.Pattern) + ",reason=" + quoted(freshness.Reason(why).String())
			invalidationsMetric.sample(b, "duva_", labels, float64(count))
		}
	}
}

// originFacts describes the origins for the findings.
func (n *Engine) originFacts(now time.Duration) (all []findings.Origin) {
	for _, a := range n.presentOrigins() {
		f := findings.Origin{Pattern: a.cfg.Pattern, Unstored: a.storeFault(now), Refused: a.setAside.Load()}
		if o := a.shown.Load(); o != nil {
			f.Down = o.err
		} else if reason := a.unreadable.Load(); reason != nil {
			f.Down = *reason
		} else {
			f.Unfollowed = a.followFault()
		}
		f.Differs, f.Invalidated = a.differs(now), a.repeatedInvalidations(now)
		_, f.Depends = freshness.Dependencies(a.port)
		all = append(all, f)
	}
	return all
}

// infoOrigin has a line for each origin.
func (n *Engine) Info(add func(name string, value any), between func()) {
	origins := n.presentOrigins()
	add("origins", len(origins))
	between()
	for i, o := range origins {
		loads := o.found.Load() + o.absent.Load() + o.failed.Load()
		add("origin"+strconv.Itoa(i), fmt.Sprintf("pattern=%s,url=%s,up=%d,loads=%d,found=%d,absent=%d,failed=%d,joined=%d,stale=%d,usec_per_load=%d,written=%d,refused=%d,unsent=%d,unsent_bytes=%d,unsent_msec=%d,set_aside=%d",
			o.cfg.Pattern, o.cfg.Shown, flag(o.shown.Load() == nil), loads, o.found.Load(), o.absent.Load(), o.failed.Load(), o.joined.Load(), o.stale.Load(), o.took.Load()/max(1, loads), o.written.Load(), o.refused.Load(), o.unsent.Load(), o.unsentBytes.Load(), o.age.Load(), o.setAside.Load())+
			o.freshnessFields()+o.invalidationFields())
	}
}

// freshnessFields returns a part of the line's field in INFO.
func (a *originActor) freshnessFields() string {
	if !a.cfg.Follow {
		return ""
	}
	return fmt.Sprintf(",following=%d,lag_usec=%d,verified=%d,wrong=%d",
		flag(a.followFault() == ""), a.lag().Microseconds(), a.fresh.verified.Load(), a.fresh.wrong.Load())
}
