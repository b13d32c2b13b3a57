package origins

import "strings"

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
	{metric{name: "origin_set_aside", kind: gauge, help: "Writes that the origin has refused and that wait for ORIGIN RETRY or DROP"}, func(o *originActor) float64 { return float64(o.aside.Load()) }},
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
			m.sample(b, "duva_", "pattern="+quoted(o.line.Pattern), m.value(o))
		}
	}
	n.writeTallies(b)
}
