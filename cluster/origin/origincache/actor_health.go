package origincache

import (
	"cmp"
	"math"
	"strings"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/origin"
)

// Besides watching the results of client loads and stores, an originActor tests its origin's health in three ways:
//
//   - It sends an idle origin a cheap health check, so that an outage is noticed before the origin's keys expire.
//   - Before declaring the origin down after several consecutive failures, it loads a key that has worked before.
//   - While the origin is down, it probes it by loading keys. See origin.Witnesses.

// endedProbe carries the result of a probe or health check. The loaded value is discarded.
type endedProbe struct {
	key   origin.Key
	found origin.Found
	err   error
	check bool
}

// probeAgain tells an originActor that the next probe or health check is due.
type probeAgain struct{}

func (endedProbe) toOrigin() {}
func (probeAgain) toOrigin() {}

const (
	checkEvery = time.Second // interval between health checks of an idle origin
	maxChecks  = 4           // health checks in flight; further ones are skipped
)

// Web services often have quotas, so they are checked less often if their values have long TTLs.
const (
	checksPerTTL    = 60
	longestCheckGap = 5 * time.Minute
)

// checkGap returns the time between two checks of an idle origin.
func (a *originActor) checkGap() time.Duration {
	if !strings.HasPrefix(strings.ToLower(a.cfg.URL), "http") {
		return checkEvery
	}
	ttl := min(cmp.Or(a.cfg.TTL, math.MaxInt64), cmp.Or(a.briefest, math.MaxInt64))
	return min(max(ttl/checksPerTTL, checkEvery), longestCheckGap)
}

// scheduleProbe schedules the next probe or health check, unless one is already scheduled or none is needed.
func (a *originActor) scheduleProbe() {
	_, down := a.breaker.Down()
	_, checks := a.port.(origin.Checker)
	if !a.probing && (down || checks && !a.cfg.Unchecked) && !a.engine.sys.Stopped() && !a.removed.Load() {
		a.probing = true
		actor.After(a.engine.sys, origin.ProbeEvery, a.ref, originMessage(probeAgain{}))
	}
}

// probeAgain probes an origin that is down, so that its recovery is noticed before a client needs it. An origin that is
// up gets a health check instead.
func (a *originActor) probeAgain(now time.Duration) {
	a.probing = false
	if a.removed.Load() {
		return
	}
	if _, down := a.breaker.Down(); !down {
		a.check(now)
	} else if a.breaker.Begin(now) == origin.Probe {
		a.probeNext()
	}
	a.scheduleProbe()
}

// probeNext begins a probe that the breaker has allowed.
func (a *originActor) probeNext() {
	if key, ok := a.witnesses.Next(); ok {
		a.probe(key)
	} else {
		a.breaker.Unasked()
	}
}

// probe loads a key to test whether the origin works. No client waits for the result.
func (a *originActor) probe(key origin.Key) {
	a.port.Load(key, func(found origin.Found, err error) { a.mustSend(a.ref.Tell(endedProbe{key, found, err, false})) })
}

// check sends a health check if the origin has keys in the cache, and either has been idle for a while or may be
// failing. It does nothing if the driver has no health check, or if the configuration turns checks off.
func (a *originActor) check(now time.Duration) {
	checker, ok := a.port.(origin.Checker)
	idle := a.breaker.Idle() && now-a.lastEnded > a.checkGap()-origin.ProbeEvery
	if !ok || a.cfg.Unchecked || a.cachedUntil.Load() < a.engine.now() {
		return
	}
	if a.checks >= maxChecks || !idle && !a.suspect {
		return
	}
	key, ok := a.witnesses.Good()
	if !ok {
		key = *a.example.Load()
		a.witnesses.Answered(key)
	}
	if a.breaker.Begin(now) == origin.Now {
		a.checks, a.suspect = a.checks+1, a.failingSince.Load() != 0
		checker.Check(key, func(err error) { a.mustSend(a.ref.Tell(endedProbe{key: key, err: err, check: true})) })
	}
}

// probeEnded handles the result of a probe or check.
func (a *originActor) probeEnded(m *endedProbe, now time.Duration) {
	if m.check {
		a.checks--
	} else {
		a.verifying = false
	}
	switch {
	case m.found.Unasked || a.removed.Load():
		a.breaker.Unasked()
		return
	case origin.IsOutage(m.err):
		a.witnesses.Doubt(m.key)
		a.noteFailing()
	case m.check && a.failingSince.Load() == 0:
		// Loads can fail even though checks pass, for example on a locked table, so don't reset the failure count.
		a.lastEnded = now
		a.breaker.Unasked()
		return
	case m.err == nil:
		a.witnesses.Answered(m.key)
	}
	a.ended(m.err, now)
}

// keyEnded records the result of a client's load or store. If a failure would open the circuit breaker, it probes a key
// that has worked before and counts that result instead.
func (a *originActor) keyEnded(key origin.Key, err error, now time.Duration) {
	if err == nil {
		a.witnesses.Answered(key)
	}
	if !origin.IsOutage(err) {
		a.ended(err, now)
		return
	}
	a.witnesses.Failed(key)
	switch good, ok := a.witnesses.Good(); {
	case !ok || !a.breaker.Brink():
		a.ended(err, now)
	case a.verifying:
		a.breaker.Unasked()
	default:
		a.verifying = true
		a.probe(good)
	}
}

// reconnected closes the circuit breaker when the origin resumes reporting changes. The origin has probably restarted,
// and a read after the next ORIGIN SYNC must not fail just because no probe has run yet.
func (a *originActor) reconnected() {
	if a.breaker.Recover() {
		a.recovered(a.engine.sys.Elapsed())
	}
}

// recovered logs the end of an outage and clears it.
func (a *originActor) recovered(now time.Duration) {
	since, _ := a.breaker.Down()
	a.engine.logger.Info("an origin recovered",
		"pattern", a.cfg.Pattern, "url", a.cfg.Shown, "after", (now - since).Round(time.Millisecond))
	a.down.Store(nil)
}

// noteFailing records that the origin appears to be down. From then on, its expired values are kept as stale copies, to
// be served during the outage.
func (a *originActor) noteFailing() { a.failingSince.CompareAndSwap(0, a.engine.now()) }

// staleUntil returns the time until which expired values may be served, or 0 if they may not, as when the origin is
// healthy. Any actor may call it.
func (a *originActor) staleUntil() cache.Millis {
	since := a.failingSince.Load()
	if since == 0 || a.cfg.KeepsLifetimes() {
		return 0
	}
	return since + a.cfg.Stale.Milliseconds()
}

// noteCached records that one of the origin's keys is cached until deadline, or forever if deadline is 0. Any actor may
// call it.
func (a *originActor) noteCached(key []byte, deadline cache.Millis) {
	if a.example.Load() == nil {
		name := append([]byte{}, key...)
		wildcards, _ := origin.NewPattern(a.cfg.Pattern).Match(nil, name)
		a.example.Store(&origin.Key{Name: name, Stars: wildcards})
	}
	deadline = cmp.Or(deadline, math.MaxInt64)
	for until := a.cachedUntil.Load(); until < deadline && !a.cachedUntil.CompareAndSwap(until, deadline); {
		until = a.cachedUntil.Load()
	}
}

// usualDeadline returns the expiration time of a value that is cached now with the origin's TTL, or 0 for never.
func (a *originActor) usualDeadline() cache.Millis {
	return new(origin.Found).Deadline(a.cfg, a.engine.now(), 0)
}
