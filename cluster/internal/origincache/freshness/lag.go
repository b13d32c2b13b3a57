package freshness

import "time"

const (
	// Tick is the time between two calls of Lag.Step.
	Tick = 250 * time.Millisecond

	probePeriod = time.Second
)

// Lag enforces the option lag. If the notices of an origin come late or not at all, the cache would serve old values
// until they expire. So Lag measures how far the notices are behind, and demands a purge before any value exceeds the
// limit.
//
// A probe is a call of Barriers.CatchUp, and a purge makes all keys of the origin stale. One of each is in flight at a
// time.
type Lag struct {
	limit time.Duration

	current time.Duration // all earlier changes have been noticed
	probed  time.Duration // when the last probe began
	owed    time.Duration // when the first probe after current began; it counts if owes is set
	took    time.Duration // by the last probe that has succeeded
	purged  time.Duration // when the last purge began

	probing, owes, purging bool
}

// NewLag returns the Lag of an origin that has no keys yet.
func NewLag(limit, now time.Duration) *Lag {
	return &Lag{limit: limit, current: now, probed: now, purged: now}
}

// Step reports what has to begin now. down means that loads fail. One purge is enough then, because no new value enters
// the cache, and the option stale decides about the old ones.
func (l *Lag) Step(now time.Duration, down bool) (probe, purge bool) {
	probe = !l.probing && (l.owes || now-l.probed >= probePeriod)
	if probe {
		l.probing, l.probed = true, now
		if !l.owes {
			l.owes, l.owed = true, now
		}
	}
	purge = !l.purging && l.expires(max(l.current, l.purged), now) && !(down && l.purged > l.current)
	if purge {
		l.purging, l.purged = true, now
	}
	return probe, purge
}

// expires reports whether a value that was right at some time would reach the limit by the next Step.
func (l *Lag) expires(validAt, now time.Duration) bool { return now+Tick-validAt >= l.limit }

// Probed notes the end of a probe.
func (l *Lag) Probed(now time.Duration, err error) {
	l.probing = false
	if err == nil {
		l.current, l.took, l.owes = l.probed, now-l.probed, false
	}
}

// Purged notes the end of a purge.
func (l *Lag) Purged() { l.purging = false }

// Behind returns the time that a change needs to leave the cache, and reports whether that causes purges.
func (l *Lag) Behind(now time.Duration) (by time.Duration, late bool) {
	by = l.took
	if l.owes {
		by = max(by, now-l.owed)
	}
	return by, l.expires(l.current, now) || l.expires(0, 2*l.took) // slow probes follow each other
}
