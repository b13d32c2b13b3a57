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

// An originActor finds out in three ways whether its origin works, apart from the loads and stores of clients:
//
//   - A check is a cheap question to an origin that gets nothing else, so that its end is noticed before its keys have
//     expired.
//   - Before several failures in a row make an origin down, it is asked for a key that it has answered before.
//   - While it is down, probes load keys: see origin.Witnesses.

// endedProbe has the result of a probe or check. The value is not used.
type endedProbe struct {
	key   origin.Key
	found origin.Found
	err   error
	check bool
}

// probeAgain asks an originActor for the next probe or check.
type probeAgain struct{}

func (endedProbe) toOrigin() {}
func (probeAgain) toOrigin() {}

const (
	checkEvery = time.Second // while an origin gets nothing else
	mostChecks = 4           // in flight; no further one begins
)

// Web services often have quotas, so they get fewer checks if their values live long.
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

// scheduleProbe makes the actor probe or check its origin after some time, unless it will anyway or has no reason to.
func (a *originActor) scheduleProbe() {
	_, down := a.breaker.Down()
	_, checks := a.port.(origin.Checker)
	if !a.probing && (down || checks && a.cfg.Stale > 0) && !a.engine.sys.Stopped() && !a.removed.Load() {
		a.probing = true
		actor.After(a.engine.sys, origin.ProbeEvery, a.ref, originMessage(probeAgain{}))
	}
}

// probeAgain probes the origin while no client does, so that it works again before the first one needs it. If it works,
// it is checked.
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

// probe loads a key to find out whether the origin works. No client waits for that.
func (a *originActor) probe(key origin.Key) {
	a.port.Load(key, func(found origin.Found, err error) { a.certain(a.ref.Tell(endedProbe{key, found, err, false})) })
}

// check checks an origin with keys in the cache if it has been idle for a while, or if the last thing that it got has
// failed.
func (a *originActor) check(now time.Duration) {
	checker, ok := a.port.(origin.Checker)
	idle := a.breaker.Idle() && now-a.heard > a.checkGap()-origin.ProbeEvery
	if !ok || a.cfg.Stale == 0 || a.cachedUntil.Load() < a.engine.now() {
		return
	}
	if a.checks >= mostChecks || !idle && !a.suspect {
		return
	}
	key, ok := a.witnesses.Good()
	if !ok {
		key = *a.example.Load()
		a.witnesses.Answered(key)
	}
	if a.breaker.Begin(now) == origin.Now {
		a.checks, a.suspect = a.checks+1, a.failingSince.Load() != 0
		checker.Check(key, func(err error) { a.certain(a.ref.Tell(endedProbe{key: key, err: err, check: true})) })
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
		// Loads may fail all the same, for example on a locked table, so their failures still count.
		a.heard = now
		a.breaker.Unasked()
		return
	case m.err == nil:
		a.witnesses.Answered(m.key)
	}
	a.ended(m.err, now)
}

// keyEnded notes the end of a load or store for a client. If its failure would make the origin down, a probe takes its
// place.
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

// reconnected notes that the origin reports its changes again. It has probably restarted, and a read after the next
// ORIGIN SYNC must not fail only because no probe was due.
func (a *originActor) reconnected() {
	if a.breaker.Recover() {
		a.recovered(a.engine.sys.Elapsed())
	}
}

// recovered announces the end of an outage.
func (a *originActor) recovered(now time.Duration) {
	since, _ := a.breaker.Down()
	a.engine.logger.Info("an origin recovered",
		"pattern", a.cfg.Pattern, "url", a.cfg.Shown, "after", (now - since).Round(time.Millisecond))
	a.shown.Store(nil)
}

// noteFailing notes that the origin seems to be down. From now on, values of the origin that expire become stale
// copies.
func (a *originActor) noteFailing() { a.failingSince.CompareAndSwap(0, a.engine.now()) }

// staleUntil returns the end of the time in which expired values are used. It is 0 if the origin works. Any actor may
// call it.
func (a *originActor) staleUntil() cache.Millis {
	since := a.failingSince.Load()
	if since == 0 || a.cfg.KeepsLifetimes() {
		return 0
	}
	return since + a.cfg.Stale.Milliseconds()
}

// noteCached notes that the cache has a key of the origin until a deadline; 0: for ever. Any actor may call it.
func (a *originActor) noteCached(key []byte, deadline cache.Millis) {
	if a.example.Load() == nil {
		name := append([]byte{}, key...)
		stars, _ := origin.NewPattern(a.cfg.Pattern).Match(nil, name)
		a.example.Store(&origin.Key{Name: name, Stars: stars})
	}
	deadline = cmp.Or(deadline, math.MaxInt64)
	for until := a.cachedUntil.Load(); until < deadline && !a.cachedUntil.CompareAndSwap(until, deadline); {
		until = a.cachedUntil.Load()
	}
}

// usualDeadline returns when a value expires that gets the TTL of the origin now; 0: never.
func (a *originActor) usualDeadline() cache.Millis {
	return new(origin.Found).Deadline(a.cfg, a.engine.now(), 0)
}
