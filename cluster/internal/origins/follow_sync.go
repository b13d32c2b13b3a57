package origins

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/internal/origins/freshness"
	"duva/cluster/origin"
)

// syncWait waits until all changes that were committed before it have left the cache. Each line passes a barrier. Then
// each shard actor confirms that it leads its shards, and waits for the deletions that it has put off.
//
// Only the lead at the end matters, because a cleanup makes up for the notices before it.
type syncWait struct {
	engine  *Engine
	origins []*originActor
	shards  []int  // only in a cluster
	key     []byte // the only one that matters; nil: all
	done    func(error)

	stopTimer func()
	ended     atomic.Bool
}

// syncPeriod is the time between two looks at a shard that is not ready.
const syncPeriod = 2 * time.Millisecond

var (
	errSyncTimeout = errors.New("ORIGIN the changes have not left the cache within the timeout: see ORIGIN LIST")
	errSyncMoved   = errors.New("TRYAGAIN the leader of a shard has changed: send ORIGIN SYNC again")
)

// start begins the wait. Any goroutine may call it, and any may run done.
func (w *syncWait) start(limit time.Duration) {
	n, barriers := w.engine, new(actor.Join)
	w.stopTimer = w.origins[0].after(limit, func() { w.report(errSyncTimeout) })
	barriers.Add(len(w.origins))
	for _, o := range w.origins {
		o.awaitBarrier(freshness.Caller{Until: n.sys.Elapsed() + limit, Done: func(err error) {
			if err != nil {
				w.end(fmt.Errorf("ORIGIN %s may have old values: %w", o.cfg.Pattern, err))
				return
			}
			barriers.Done()
		}})
	}
	barriers.OnZero(w.settleAll)
}

func (w *syncWait) end(err error) {
	w.stopTimer()
	w.report(err)
}

func (w *syncWait) report(err error) {
	if w.ended.CompareAndSwap(false, true) {
		w.done(err)
	}
}

func (w *syncWait) settleAll() {
	n, settled := w.engine, new(actor.Join)
	settle := func(a *Shard, log int) {
		settled.Add(1)
		a.inTurn(func() {
			w.confirm(a, log, func() {
				if writes := w.postponed(a, log); len(writes) > 0 {
					w.awaitWrites(a, writes, func() { w.confirm(a, log, settled.Done) })
				} else {
					settled.Done()
				}
			})
		})
	}
	for _, shard := range w.shards {
		settle(n.shards[n.layout.Owner(shard)], shard)
	}
	if n.journaled() {
		for _, a := range n.shards {
			settle(a, Whole)
		}
	}
	settled.OnZero(func() { w.end(nil) })
}

// again repeats a step after a pause, unless the wait has ended.
func (w *syncWait) again(a *Shard, step task) {
	if !w.ended.Load() {
		a.after(syncPeriod, step)
	}
}

// postponed returns the keys whose notices wait for a write behind, each with this write: see fetches.postpone.
func (w *syncWait) postponed(a *Shard, log int) map[string]*origin.Owed {
	writes := map[string]*origin.Owed{}
	keys := slices.AppendSeq(slices.Collect(maps.Keys(a.loader.postponed)), maps.Keys(a.loader.following.unloading))
	for _, key := range keys {
		if (w.key == nil || key == string(w.key)) && w.covers(log, cache.Slot([]byte(key))) {
			writes[key] = w.engine.backlogOf([]byte(key)).Newest([]byte(key))
		}
	}
	return writes
}

// covers reports whether a log has a slot, or had it before its split.
func (w *syncWait) covers(log, slot int) bool {
	return log == Whole || w.engine.layout.FirstSlot(log) <= slot && slot < w.engine.layout.EndSlot(log)
}

// awaitWrites calls then when each of these writes has arrived and its key is deleted, or has given way to a newer one.
func (w *syncWait) awaitWrites(a *Shard, writes map[string]*origin.Owed, then func()) {
	maps.DeleteFunc(writes, func(key string, write *origin.Owed) bool {
		if newest := w.engine.backlogOf([]byte(key)).Newest([]byte(key)); newest != nil {
			return write == nil || newest.Number != write.Number
		}
		return !a.loader.postponed[key] && a.loader.following.unloading[key] == 0
	})
	if len(writes) == 0 {
		then()
		return
	}
	w.again(a, func() { w.awaitWrites(a, writes, then) })
}

// confirm calls then if this node leads a log, or its children after a split, and has cleaned up their keys.
func (w *syncWait) confirm(a *Shard, log int, then func()) {
	retry := func() { w.again(a, func() { w.confirm(a, log, then) }) }
	if log == Whole {
		if a.loader.following.cleanups[Whole] != nil {
			retry()
		} else {
			then()
		}
		return
	}
	reads, ready := w.ledShards(a, log)
	if !ready {
		retry()
		return
	}
	a.port.Confirm(reads, func(error) { retry() }, func() {
		if _, ready := w.ledShards(a, log); ready {
			then()
		} else {
			retry()
		}
	})
}

// ledShards returns the present parts of a shard, and reports whether all are ready. It ends the wait if this node does
// not expect to lead one of them.
func (w *syncWait) ledShards(a *Shard, shard int) (reads []int, ready bool) {
	n, routes := w.engine, w.engine.shared.Routes()
	if n.logOf(shard) == nil { // the routes are ahead of a split
		return nil, false
	}
	for _, s := range n.descendants(n.logOf(shard)) {
		routed := s.Number < len(routes.Shards) && routes.Shards[s.Number].Led
		if !s.Leads() && !s.port.AwaitsLead() && !routed {
			w.end(errSyncMoved)
		}
		if !s.Leads() || a.loader.following.cleanups[s.Number] != nil {
			return nil, false
		}
		reads = append(reads, s.Number)
	}
	return reads, reads != nil
}

// awaitBarrier makes a caller wait for the next barrier of the line. Any goroutine may call it.
func (a *originActor) awaitBarrier(c freshness.Caller) {
	a.after(0, func() {
		if a.fresh.barriers.Add(c, a.engine.sys.Elapsed()) {
			a.serveCallers()
		}
	})
}

func (a *originActor) serveCallers() {
	a.passBarrier(freshness.Barriers.Sync, func(err error) {
		served, begin := a.fresh.barriers.End()
		if begin {
			a.serveCallers()
		}
		for _, c := range served {
			c.Done(err)
		}
	})
}

// passBarrier calls a method of freshness.Barriers, and then done in a later turn of the actor.
func (a *originActor) passBarrier(barrier func(freshness.Barriers, func(error)), done func(error)) {
	ended := func(err error) {
		if reason := a.unfollowed.Load(); reason != nil {
			err = fmt.Errorf("%w: %s", freshness.ErrUnfollowed, *reason)
		}
		a.after(0, func() { done(err) })
	}
	if port, ok := a.port.(freshness.Barriers); ok {
		barrier(port, ended)
	} else {
		ended(freshness.ErrNoBarriers)
	}
}
