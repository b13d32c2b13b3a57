package origincache

import (
	"fmt"
	"sync/atomic"
	"time"

	"duva/cluster/origin"
)

// freshnessState is an originActor's state for the guarantees described in package origin.
type freshnessState struct {
	barriers origin.BarrierQueue

	// The following fields are shared with other actors.
	behind          atomic.Int64 // a time.Duration: see origin.Lag.Behind
	late            atomic.Bool
	verified, wrong atomic.Int64
	lastWrong       atomic.Pointer[wrongKey]
	invalidations   atomic.Pointer[origin.Invalidations]
	invalidatedAt   atomic.Int64     // Unix milliseconds of the last invalidation of all keys
	unordered       origin.Unordered // never changes after Start
}

// watchLag enforces the lag option. It reschedules itself until the origin is removed.
func (a *originActor) watchLag(lag *origin.Lag) {
	if a.removed.Load() {
		return
	}
	now := a.engine.sys.Elapsed()
	probe, purge := lag.Step(now, a.failingSince.Load() != 0)
	if probe {
		a.passBarrier(origin.Barriers.CatchUp, func(err error) { lag.Probed(a.engine.sys.Elapsed(), err) })
	}
	if purge {
		follower{a}.ChangedAll(origin.ReasonLate, func() { a.after(0, lag.Purged) })
	}
	behind, late := lag.Behind(now)
	a.fresh.behind.Store(int64(behind))
	a.fresh.late.Store(late)
	a.after(origin.Tick, func() { a.watchLag(lag) })
}

// lag returns how long a change in the origin takes to invalidate the cache. It is 0 without the lag option.
func (a *originActor) lag() time.Duration { return time.Duration(a.fresh.behind.Load()) }

// followError returns the reason why notices are not keeping the cache up to date, or "". Any actor may call it.
func (a *originActor) followError() string {
	if reason := a.unfollowed.Load(); reason != nil {
		return *reason
	}
	if a.fresh.late.Load() {
		return fmt.Sprintf("they come too late for lag %v, so all keys are loaded again at that interval", a.cfg.Lag)
	}
	return ""
}

// notifies reports whether the origin is an SQL database that reports its changes in time. Any actor may call it.
func (a *originActor) notifies() bool {
	return a.cfg.Follow && a.cfg.Counts() && a.unfollowed.Load() == nil && a.lag() <= a.cfg.Lag
}

// invalidated counts an invalidation of all keys of the origin. Any goroutine may call it.
func (a *originActor) invalidated(why origin.Reason) {
	a.fresh.invalidatedAt.Store(a.engine.now())
	for counts := &a.fresh.invalidations; ; {
		if old := counts.Load(); counts.CompareAndSwap(old, old.With(why, a.engine.sys.Elapsed())) {
			return
		}
	}
}
