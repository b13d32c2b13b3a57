package origin

import "time"

const (
	// Tick is the interval between calls to Lag.Step.
	Tick = 250 * time.Millisecond

	probePeriod = time.Second
)

// Lag enforces the lag option. If an origin's notifications were late or missing, the cache would serve stale values
// until they expired. So Lag measures how far behind the notifications are, and requests a purge before any value can
// be out of date by more than the limit.
//
// A probe is a call to Barriers.CatchUp, and a purge marks all of the origin's keys as stale. At most one of each is in
// flight.
type Lag struct {
	limit time.Duration

	current      time.Duration // all changes before this time have been reported
	probed       time.Duration // when the last probe began
	pendingSince time.Duration // when the first probe since the last successful one began; valid if pending is set
	took         time.Duration // duration of the last successful probe
	purged       time.Duration // when the last purge began

	probing, pending, purging bool
	purgedDown                bool // a purge has begun during the current outage
}

// NewLag returns a Lag for an origin that has no cached keys yet.
func NewLag(limit, now time.Duration) *Lag {
	return &Lag{limit: limit, current: now, probed: now, purged: now}
}

// Step reports whether to start a probe or a purge now. down means that loads are failing. One purge per outage is
// enough, because no new values enter the cache, and the stale option governs the old ones.
func (l *Lag) Step(now time.Duration, down bool) (probe, purge bool) {
	probe = !l.probing && (l.pending || now-l.probed >= probePeriod)
	if probe {
		l.probing, l.probed = true, now
		if !l.pending {
			l.pending, l.pendingSince = true, now
		}
	}
	l.purgedDown = l.purgedDown && down && l.purged > l.current
	purge = !l.purging && l.expires(max(l.current, l.purged), now) && !l.purgedDown
	if purge {
		l.purging, l.purged, l.purgedDown = true, now, down
	}
	return probe, purge
}

// expires reports whether a value that was current at validAt would reach the limit by the next Step.
func (l *Lag) expires(validAt, now time.Duration) bool { return now+Tick-validAt >= l.limit }

// Probed records that a probe has finished.
func (l *Lag) Probed(now time.Duration, err error) {
	l.probing = false
	if err == nil {
		l.current, l.took, l.pending = l.probed, now-l.probed, false
	}
}

// Purged records that a purge has finished.
func (l *Lag) Purged() { l.purging = false }

// Behind returns how long it takes for a change to invalidate its key, and whether that is late enough to cause purges.
func (l *Lag) Behind(now time.Duration) (by time.Duration, late bool) {
	by = l.took
	if l.pending {
		by = max(by, now-l.pendingSince)
	}
	// Slow probes run back to back, so a change can take two probes to be confirmed.
	return by, l.expires(l.current, now) || l.expires(0, 2*l.took)
}
