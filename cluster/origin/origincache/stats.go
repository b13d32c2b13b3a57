package origincache

import (
	"fmt"
	"strings"
	"time"

	"duva/cache"
	"duva/cluster/findings"
	"duva/cluster/node/handler"
	"duva/cluster/origin"
	"duva/config"
)

// Monitoring must work even while a shard actor is busy, so the origins' statistics are atomic, and any goroutine may
// call Info, Metrics and Facts.

// Info returns the value of each origin's INFO field.
func (e *Engine) Info() (fields []string) {
	for _, o := range e.presentOrigins() {
		fields = append(fields, o.loadFields()+o.writeFields()+o.freshnessFields()+o.invalidationFields())
	}
	return fields
}

// loadFields returns the first part of the origin's INFO field: its identity and load statistics.
func (a *originActor) loadFields() string {
	loads := a.loads()
	return fmt.Sprintf("pattern=%s,url=%s,up=%d,loads=%d,found=%d,absent=%d,failed=%d,joined=%d,stale=%d,"+
		"usec_per_load=%d", a.cfg.Pattern, a.cfg.Shown, handler.Flag(a.down.Load() == nil), loads, a.found.Load(),
		a.absent.Load(), a.failed.Load(), a.joined.Load(), a.stale.Load(), a.took.Load()/max(1, loads))
}

// loads returns the number of loads that have ended.
func (a *originActor) loads() int64 { return a.found.Load() + a.absent.Load() + a.failed.Load() }

// writeFields returns the write statistics for the origin's INFO field.
func (a *originActor) writeFields() string {
	return fmt.Sprintf(",written=%d,refused=%d,unsent=%d,unsent_bytes=%d,unsent_msec=%d,set_aside=%d",
		a.written.Load(), a.refused.Load(), a.unsent.Load(), a.unsentBytes.Load(), a.age.Load(), a.setAside.Load())
}

// freshnessFields returns the follow option's statistics for the origin's INFO field.
func (a *originActor) freshnessFields() string {
	if !a.cfg.Follow {
		return ""
	}
	return fmt.Sprintf(",following=%d,lag_usec=%d,verified=%d,wrong=%d",
		handler.Flag(a.followError() == ""), a.lag().Microseconds(),
		a.fresh.verified.Load(), a.fresh.wrong.Load())
}

// invalidationFields returns the number of full invalidations, by reason, for the origin's INFO field.
func (a *originActor) invalidationFields() string {
	var fields strings.Builder
	for why, n := range a.fresh.invalidations.Load().Counts {
		fmt.Fprintf(&fields, ",invalidated_%v=%d", origin.Reason(why), n)
	}
	return fields.String()
}

// Metric is a Prometheus metric about the origins.
type Metric struct {
	Name    string // without the server's prefix
	Help    string
	Counter bool // true for a counter, false for a gauge
	Samples []Sample
}

// Sample is a value of a Metric with its labels.
type Sample struct {
	Pattern string // the origin's pattern
	Reason  string // empty if the Metric has no such label
	Value   float64
}

// Metrics returns the current metrics, each with at least one sample. It returns nil if there are no origins.
func (e *Engine) Metrics() (all []Metric) {
	origins := e.presentOrigins()
	if len(origins) == 0 {
		return nil
	}
	for _, row := range metrics {
		m := Metric{Name: row.name, Help: row.help, Counter: row.counts}
		for _, o := range origins {
			m.Samples = append(m.Samples, Sample{Pattern: o.cfg.Pattern, Value: row.value(o)})
		}
		all = append(all, m)
	}
	m := Metric{
		Name: "origin_invalidations_total", Help: "Invalidations of all keys of an origin, by reason", Counter: true,
	}
	for _, o := range origins {
		for why, count := range o.fresh.invalidations.Load().Counts {
			m.Samples = append(m.Samples, Sample{o.cfg.Pattern, origin.Reason(why).String(), float64(count)})
		}
	}
	return append(all, m)
}

// gauge and counter are the values of Metric.Counter.
const gauge, counter = false, true

// metrics lists the metrics that have one sample per origin. Most correspond to a field in the Origin section of INFO.
var metrics = []struct {
	name   string
	counts bool
	help   string
	value  func(o *originActor) float64
}{
	{"origin_up", gauge, "Whether an origin works",
		func(o *originActor) float64 { return float64(handler.Flag(o.down.Load() == nil)) }},
	{"origin_found_total", counter, "Loads that found the key",
		func(o *originActor) float64 { return float64(o.found.Load()) }},
	{"origin_absent_total", counter, "Loads of keys that do not exist",
		func(o *originActor) float64 { return float64(o.absent.Load()) }},
	{"origin_failed_total", counter, "Loads that failed",
		func(o *originActor) float64 { return float64(o.failed.Load()) }},
	{"origin_load_seconds_total", counter, "Time of all loads",
		func(o *originActor) float64 { return float64(o.took.Load()) / 1e6 }},
	{"origin_notices_total", counter, "Keys that others have changed in an origin with the option follow",
		func(o *originActor) float64 { return float64(o.notices.Load()) }},
	{"origin_joined_total", counter, "Clients that waited for a load which another client had begun",
		func(o *originActor) float64 { return float64(o.joined.Load()) }},
	{"origin_written_total", counter, "Writes that the origin has accepted",
		func(o *originActor) float64 { return float64(o.written.Load()) }},
	{"origin_refused_total", counter, "Writes that the origin has refused",
		func(o *originActor) float64 { return float64(o.refused.Load()) }},
	{"origin_unsent", gauge, "Writes that the origin does not have yet",
		func(o *originActor) float64 { return float64(o.unsent.Load()) }},
	{"origin_unsent_bytes", gauge, "Memory of the writes that the origin does not have yet (write behind)",
		func(o *originActor) float64 { return float64(o.unsentBytes.Load()) }},
	{"origin_unsent_seconds", gauge, "Age of the oldest write that the origin does not have yet (write behind)",
		func(o *originActor) float64 { return float64(o.age.Load()) / 1000 }},
	{"origin_set_aside", gauge, "Writes that the origin has refused and that wait for ORIGIN RETRY or DROP",
		func(o *originActor) float64 { return float64(o.setAside.Load()) }},
	{"origin_stale_total", counter, "Values that were kept longer because their origin was down",
		func(o *originActor) float64 { return float64(o.stale.Load()) }},
	{"origin_lag_seconds", gauge, "Time that a change needs to leave the cache (lag)",
		func(o *originActor) float64 { return o.lag().Seconds() }},
	{"origin_verified_total", counter, "Values that were compared with the origin (verify)",
		func(o *originActor) float64 { return float64(o.fresh.verified.Load()) }},
	{"origin_wrong_total", counter, "Values that differed from the origin, and were deleted",
		func(o *originActor) float64 { return float64(o.fresh.wrong.Load()) }},
}

// Facts describes the origins for package findings, which reports problems to the operator. The argument now is the
// actor system's elapsed time.
func (e *Engine) Facts(now time.Duration) (all []findings.Origin) {
	for _, a := range e.presentOrigins() {
		f := findings.Origin{Pattern: a.cfg.Pattern, Unstored: a.storeError(now), Refused: a.setAside.Load()}
		if o := a.down.Load(); o != nil {
			f.Down = o.err
		} else if reason := a.unreadable.Load(); reason != nil {
			f.Down = *reason
		} else {
			f.Unfollowed = a.followError()
		}
		f.Differs, f.Invalidated = a.recentWrongKey(now), a.repeatedInvalidations(now)
		_, f.Depends = origin.Dependencies(a.port)
		all = append(all, f)
	}
	return all
}

// repeatedInvalidations explains why all of the origin's keys keep being invalidated, for findings.Origin.Invalidated.
func (a *originActor) repeatedInvalidations(now time.Duration) string {
	var causes []string
	for _, why := range a.fresh.invalidations.Load().Repeated(now) {
		switch tables := a.wholeTables(); {
		case why != origin.ReasonConnect && !strings.Contains(a.cfg.Pattern, "*"):
			// The origin has a single key, so no change could invalidate fewer.
		case why == origin.ReasonUnkeyed && tables != nil:
			causes = append(causes, "every change to the table "+strings.Join(tables, " or ")+" invalidates them all")
		default:
			causes = append(causes, why.Cause())
		}
	}
	return strings.Join(causes, ", and because ")
}

// wholeTables returns the dependency tables that have no key columns, so that any change invalidates all keys.
func (a *originActor) wholeTables() (tables []string) {
	depends := a.cfg.Depends
	if port, ok := a.port.(interface{ Depends() []config.Dependency }); ok { // includes `depends auto`
		depends = port.Depends()
	}
	for _, d := range depends {
		if len(d.Columns) == 0 {
			tables = append(tables, d.Table)
		}
	}
	return tables
}

// BacklogSum summarizes a write-behind origin's unsent writes. They are spread over the logs of several shard actors,
// which monitoring must not hold, so each actor reports its own sums and the node adds them up.
type BacklogSum struct {
	writes, bytes int64
	oldest        cache.Millis // time of the oldest write, or 0 if there is none
}

// Add adds the writes of other logs.
func (s *BacklogSum) Add(o BacklogSum) {
	s.writes, s.bytes = s.writes+o.writes, s.bytes+o.bytes
	if o.oldest != 0 && (s.oldest == 0 || o.oldest < s.oldest) {
		s.oldest = o.oldest
	}
}

// SumBacklogs adds up the backlogs of the logs that the actor leads, by origin ID. The first actor reports the
// journal's backlogs. The result is nil if no origin has `write behind`.
func (s *Shard) SumBacklogs() []BacklogSum {
	e := s.engine
	if !e.behind {
		return nil
	}
	sums := make([]BacklogSum, len(e.origins))
	for _, l := range e.server.Logs() {
		if l.owners[0] != s.owner || !l.port.Ours() {
			continue
		}
		for _, b := range l.backlogs.all {
			for id, o := range e.origins {
				if b.pattern == o.cfg.Pattern {
					sums[id].Add(BacklogSum{int64(b.Len()), b.Bytes(), b.Oldest()})
				}
			}
		}
	}
	return sums
}

// PublishBacklogs stores the totals over all shard actors, for Info and Metrics to report. sums must have one element
// per origin ID. The caller holds the node actor.
func (e *Engine) PublishBacklogs(sums []BacklogSum) {
	for id, o := range e.origins {
		if sum := sums[id]; o.cfg.Behind {
			age := int64(0)
			if sum.oldest != 0 {
				age = max(0, e.now()-sum.oldest)
			}
			o.unsent.Store(sum.writes)
			o.unsentBytes.Store(sum.bytes)
			o.age.Store(age)
		}
	}
}
