package origincache

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/node/handler"
	"duva/cluster/origin"
	"duva/resp"
)

// originSync implements ORIGIN SYNC milliseconds [key].
func originSync(e *Engine, c Caller, call *cache.Call) {
	if len(call.Args) > 4 {
		call.Reply.Error(cache.ErrSyntax)
		return
	}
	limit, ok := handler.ParseTimeout(call, call.Args[2])
	if !ok {
		return
	}
	w := &syncWait{engine: e, origins: e.followedOrigins()}
	if len(call.Args) == 4 {
		w.key = append([]byte{}, call.Args[3]...)
		own := e.originOf(w.key)
		w.origins = slices.DeleteFunc(w.origins, func(o *originActor) bool { return o != own })
	}
	switch routes := c.Routes(); {
	case len(w.origins) == 0 && w.key != nil:
		call.Reply.Error(fmt.Sprintf("ORIGIN the key %.100q has no origin with the option follow", w.key))
		return
	case len(w.origins) == 0:
		call.Reply.Error("ORIGIN no origin has the option follow")
		return
	case !e.clustered:
	case w.key != nil:
		w.shards = []int{routes.Layout.Shard(e.layout.Slot(w.key))}
	default:
		w.shards = slices.DeleteFunc(slices.Clone(routes.Layout.Present()), func(shard int) bool {
			return !routes.Keeps(shard) && !e.server.Replicated()
		})
	}
	c.SetSynced(!c.Session().Relays())
	w.done = e.laterSynced(c, call)
	w.start(cmp.Or(limit, handler.LongestWait))
}

// laterSynced is like Caller.LaterOr, but on ErrSyncMoved it makes the session route the command again. The error
// becomes the reply instead if the command covers only this node's shards (a retry would skip the shard that moved), or
// if it was forwarded or is part of a larger command (its sender retries it).
func (e *Engine) laterSynced(c Caller, call *cache.Call) (done func(error)) {
	reply, began := c.Later(), e.sys.Elapsed()
	followsLead := len(call.Args) > call.Cmd.FirstKey || c.Session().SyncsAllShards()
	repeats := followsLead && !c.Session().Relays() && !c.Session().Divided()
	return func(err error) {
		if err != ErrSyncMoved || !repeats {
			reply(handler.ErrorOr("", err, (*resp.Reply).OK))
			return
		}
		reply(func(*resp.Reply) {
			c.Repeat(err.Error())
			ShortenSync(call, e.sys.Elapsed()-began)
		})
	}
}

// ShortenSync subtracts the time spent on an attempt from the timeout of an ORIGIN SYNC that is about to be retried.
func ShortenSync(call *cache.Call, spent time.Duration) {
	if millis, ok := cache.ParseInt(call.Args[2]); ok && millis > 0 {
		call.Args[2] = strconv.AppendInt(nil, max(1, millis-spent.Milliseconds()), 10)
	}
}

// syncWait waits until all changes that were committed to the origins before it started have been invalidated in the
// cache. An origin's change notices are asynchronous, so the cache may still hold the old row after a commit. ORIGIN
// SYNC uses this wait to let an application read its own writes to the database.
//
// First, each origin passes a barrier: a point by which the notices for all earlier changes have been handled. Then
// each shard actor confirms that it leads its shards, because a deposed leader could not have deleted the keys, and
// waits for the deletions that it has postponed. Only leadership at the end matters, because a new leader invalidates
// the keys whose notices it may have missed (see cleanup).
type syncWait struct {
	engine  *Engine
	origins []*originActor
	shards  []int  // only in a cluster
	key     []byte // the only key to wait for, or nil for all keys
	done    func(error)

	stopTimer func()
	ended     atomic.Bool
}

// syncPeriod is the interval for polling a shard that is not ready.
const syncPeriod = 2 * time.Millisecond

var errSyncTimeout = errors.New("ORIGIN the changes have not left the cache within the timeout: see ORIGIN LIST")

// ErrSyncMoved is the reply to ORIGIN SYNC if this node no longer leads one of the shards that it is waiting for. A
// node that forwarded the command retries it when it gets this error.
var ErrSyncMoved = errors.New("TRYAGAIN the leader of a shard has changed: send ORIGIN SYNC again")

// start begins the wait. Any goroutine may call it, and done may run on any goroutine.
func (w *syncWait) start(limit time.Duration) {
	e, barriers := w.engine, new(actor.Join)
	w.stopTimer = w.origins[0].after(limit, func() { w.report(errSyncTimeout) })
	barriers.Add(len(w.origins))
	for _, o := range w.origins {
		o.awaitBarrier(origin.BarrierWaiter{Until: e.sys.Elapsed() + limit, Done: func(err error) {
			if err != nil {
				w.end(fmt.Errorf("ORIGIN %s may have old values: %w", o.cfg.Pattern, err))
				return
			}
			barriers.Done()
		}})
	}
	barriers.OnZero(w.settleAll)
}

// end ends the wait before its timeout.
func (w *syncWait) end(err error) {
	w.stopTimer()
	w.report(err)
}

// report calls done, at most once.
func (w *syncWait) report(err error) {
	if w.ended.CompareAndSwap(false, true) {
		w.done(err)
	}
}

// settleAll runs after the barriers. It ends the wait once every log has deleted the keys of all earlier notices.
func (w *syncWait) settleAll() {
	e, settled := w.engine, new(actor.Join)
	settle := func(s *Shard, log int) {
		settled.Add(1)
		s.port.Hold(func() {
			w.confirm(s, log, func() {
				if writes := w.postponed(s, log); len(writes) > 0 {
					w.awaitWrites(s, writes, func() { w.confirm(s, log, settled.Done) })
				} else {
					settled.Done()
				}
			})
		})
	}
	for _, shard := range w.shards {
		settle(e.shards[e.layout.Owner(shard)], shard)
	}
	if e.shared.Logged() {
		for _, s := range e.shards {
			settle(s, Whole)
		}
	}
	settled.OnZero(func() { w.end(nil) })
}

// again retries step after a delay, unless the wait has ended.
func (w *syncWait) again(s *Shard, step func()) {
	if !w.ended.Load() {
		s.port.After(syncPeriod, step)
	}
}

// postponed returns the keys whose deletion was postponed because of an unsent write, and has not finished yet. Each
// key maps to its newest unsent write, or to nil if none is left. See loader.postpone.
func (w *syncWait) postponed(s *Shard, log int) map[string]*origin.Owed {
	writes := map[string]*origin.Owed{}
	keys := slices.AppendSeq(slices.Collect(maps.Keys(s.loader.postponed)), maps.Keys(s.loader.following.unloading))
	for _, key := range keys {
		if (w.key == nil || key == string(w.key)) && w.covers(log, w.engine.layout.Slot([]byte(key))) {
			writes[key] = w.engine.backlogOf([]byte(key)).Newest([]byte(key))
		}
	}
	return writes
}

// covers reports whether a slot belongs to a log, or did before the log's shard was split.
func (w *syncWait) covers(log, slot int) bool {
	return log == Whole || w.engine.layout.FirstSlot(log) <= slot && slot < w.engine.layout.EndSlot(log)
}

// awaitWrites waits until each write has either reached the origin and had its key deleted, or been superseded by a
// newer write. It then runs the callback.
func (w *syncWait) awaitWrites(s *Shard, writes map[string]*origin.Owed, then func()) {
	maps.DeleteFunc(writes, func(key string, write *origin.Owed) bool {
		if newest := w.engine.backlogOf([]byte(key)).Newest([]byte(key)); newest != nil {
			return write == nil || newest.Number != write.Number
		}
		return !s.loader.postponed[key] && s.loader.following.unloading[key] == 0
	})
	if len(writes) == 0 {
		then()
		return
	}
	w.again(s, func() { w.awaitWrites(s, writes, then) })
}

// confirm waits until this node has confirmed that it leads the log (or its children, after a split) and has finished
// cleaning up the log's keys. It then runs the callback.
func (w *syncWait) confirm(s *Shard, log int, then func()) {
	retry := func() { w.again(s, func() { w.confirm(s, log, then) }) }
	if log == Whole {
		if s.loader.following.cleanups[Whole] != nil {
			retry()
		} else {
			then()
		}
		return
	}
	logs, ready := w.ledShards(s, log)
	if !ready {
		retry()
		return
	}
	s.port.Confirm(logs, func(error) { retry() }, func() {
		if _, ready := w.ledShards(s, log); ready {
			then()
		} else {
			retry()
		}
	})
}

// ledShards returns the logs that currently make up a shard. ready is true if this node leads all of them and has
// finished their cleanups. It ends the wait if this node does not expect to lead one of them.
func (w *syncWait) ledShards(s *Shard, shard int) (logs []*Log, ready bool) {
	e, routes := w.engine, w.engine.shared.Routes()
	if e.server.Log(shard) == nil { // the routes include a split that this node has not applied yet
		return nil, false
	}
	logs = e.server.Log(shard).descendants()
	for _, l := range logs {
		routed := l.Number < len(routes.Shards) && routes.Shards[l.Number].Led
		if !l.Leads() && !l.port.AwaitsLead() && !routed {
			w.end(ErrSyncMoved)
		}
		if !l.Leads() || s.loader.following.cleanups[l.Number] != nil {
			return nil, false
		}
	}
	return logs, len(logs) > 0
}

// awaitBarrier queues c for the origin's next barrier. Any goroutine may call it.
func (a *originActor) awaitBarrier(c origin.BarrierWaiter) {
	a.after(0, func() {
		if a.fresh.barriers.Add(c, a.engine.sys.Elapsed()) {
			a.serveCallers()
		}
	})
}

// serveCallers runs barriers back to back for as long as callers are waiting.
func (a *originActor) serveCallers() {
	a.passBarrier(origin.Barriers.Sync, func(err error) {
		served, begin := a.fresh.barriers.End()
		if begin {
			a.serveCallers()
		}
		for _, c := range served {
			c.Done(err)
		}
	})
}

// passBarrier calls barrier, a method of origin.Barriers, and passes its result to done in a later turn of the
// actor.
func (a *originActor) passBarrier(barrier func(origin.Barriers, func(error)), done func(error)) {
	ended := func(err error) {
		if reason := a.unfollowed.Load(); reason != nil {
			err = fmt.Errorf("%w: %s", origin.ErrUnfollowed, *reason)
		}
		a.after(0, func() { done(err) })
	}
	if port, ok := a.port.(origin.Barriers); ok {
		barrier(port, ended)
	} else {
		ended(origin.ErrNoBarriers)
	}
}
