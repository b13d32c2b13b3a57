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

// syncing waits until all changes that were committed before it have left the cache. Each line passes a barrier. Then
// each shard actor confirms that it leads its shards, and waits for the deletions that it has put off.
//
// Only the lead at the end matters, because a cleanup makes up for the notices before it.
type syncing struct {
	node   *Engine
	lines  []*originActor
	shards []int  // only in a cluster
	key    []byte // the only one that matters; nil: all
	done   func(error)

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
func (w *syncing) start(limit time.Duration) {
	n, barriers := w.node, new(actor.Join)
	w.stopTimer = w.lines[0].after(limit, func() { w.report(errSyncTimeout) })
	barriers.Add(len(w.lines))
	for _, o := range w.lines {
		o.awaitBarrier(freshness.Caller{Until: n.sys.Elapsed() + limit, Done: func(err error) {
			if err != nil {
				w.end(fmt.Errorf("ORIGIN %s may have old values: %w", o.line.Pattern, err))
				return
			}
			barriers.Done()
		}})
	}
	barriers.OnZero(w.settleAll)
}

func (w *syncing) end(err error) {
	w.stopTimer()
	w.report(err)
}

func (w *syncing) report(err error) {
	if w.ended.CompareAndSwap(false, true) {
		w.done(err)
	}
}

func (w *syncing) settleAll() {
	n, settled := w.node, new(actor.Join)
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
func (w *syncing) again(a *Shard, step task) {
	if !w.ended.Load() {
		a.after(syncPeriod, step)
	}
}

// postponed returns the keys whose notices wait for a write behind, each with this write: see fetches.postpone.
func (w *syncing) postponed(a *Shard, log int) map[string]*origin.Owed {
	writes := map[string]*origin.Owed{}
	keys := slices.AppendSeq(slices.Collect(maps.Keys(a.fetches.postponed)), maps.Keys(a.fetches.following.unloading))
	for _, key := range keys {
		if (w.key == nil || key == string(w.key)) && w.covers(log, cache.Slot([]byte(key))) {
			writes[key] = w.node.backlogOf([]byte(key)).Newest([]byte(key))
		}
	}
	return writes
}

// covers reports whether a log has a slot, or had it before its split.
func (w *syncing) covers(log, slot int) bool {
	return log == Whole || w.node.layout.FirstSlot(log) <= slot && slot < w.node.layout.EndSlot(log)
}

// awaitWrites calls then when each of these writes has arrived and its key is deleted, or has given way to a newer one.
func (w *syncing) awaitWrites(a *Shard, writes map[string]*origin.Owed, then func()) {
	maps.DeleteFunc(writes, func(key string, write *origin.Owed) bool {
		if newest := w.node.backlogOf([]byte(key)).Newest([]byte(key)); newest != nil {
			return write == nil || newest.Number != write.Number
		}
		return !a.fetches.postponed[key] && a.fetches.following.unloading[key] == 0
	})
	if len(writes) == 0 {
		then()
		return
	}
	w.again(a, func() { w.awaitWrites(a, writes, then) })
}

// confirm calls then if this node leads a log, or its children after a split, and has cleaned up their keys.
func (w *syncing) confirm(a *Shard, log int, then func()) {
	retry := func() { w.again(a, func() { w.confirm(a, log, then) }) }
	if log == Whole {
		if a.fetches.following.cleanups[Whole] != nil {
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
func (w *syncing) ledShards(a *Shard, shard int) (reads []int, ready bool) {
	n, routes := w.node, w.node.shared.Routes()
	if n.logOf(shard) == nil { // the routes are ahead of a split
		return nil, false
	}
	for _, s := range n.heirs(n.logOf(shard)) {
		routed := s.Number < len(routes.Shards) && routes.Shards[s.Number].Led
		if !s.Leads() && !s.port.AwaitsLead() && !routed {
			w.end(errSyncMoved)
		}
		if !s.Leads() || a.fetches.following.cleanups[s.Number] != nil {
			return nil, false
		}
		reads = append(reads, s.Number)
	}
	return reads, reads != nil
}

// awaitBarrier makes a caller wait for the next barrier of the line. Any goroutine may call it.
func (a *originActor) awaitBarrier(c freshness.Caller) {
	a.after(0, func() {
		if a.fresh.turns.Add(c, a.node.sys.Elapsed()) {
			a.serveCallers()
		}
	})
}

func (a *originActor) serveCallers() {
	a.pass(freshness.Barriers.Sync, func(err error) {
		served, begin := a.fresh.turns.End()
		if begin {
			a.serveCallers()
		}
		for _, c := range served {
			c.Done(err)
		}
	})
}

// pass calls a method of freshness.Barriers, and then done in a later turn of the actor.
func (a *originActor) pass(barrier func(freshness.Barriers, func(error)), done func(error)) {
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
