package node

import (
	"slices"

	"duva/actor"
	"duva/cache"
	"duva/cluster/node/internal/watchqueue"
)

// This file drives the watchqueue.Table of a shard actor in a cluster. There all watched keys of a client have the same
// owner.

func (w watch) contestKey() watchqueue.Key { return watchqueue.Key{DB: int(w.db), Hash: w.Hash()} }

// awaitTurn reports whether a WATCH has to wait for other clients. If so, then is called when the wait ends. The caller
// and then hold the owner of the keys.
func (c *Client) awaitTurn(call *cache.Call, then func()) bool {
	n := c.node
	a := n.shards[n.layout.Owner(int(call.Keys[0].Shard))]
	holds := func(w watch) bool { return a.contests.Holds(w.contestKey(), c.ID()) }
	if a.contests.Len() == 0 || slices.ContainsFunc(c.watches, holds) {
		return false
	}
	now := n.sys.Elapsed()
	for _, k := range call.Keys {
		if key := (watchqueue.Key{DB: call.DB, Hash: k.Hash}); a.contests.Has(key, now) {
			resume := func() { new(actor.Hold).StartAfter(n.sys, 0, then, n.shardRefs[a.owner].Token()) }
			return a.contests.Wait(key, watchqueue.Client{ID: c.ID(), Remote: c.sess.Relays(), Resume: resume}, now)
		}
	}
	return false
}

// beginContests notes the changed keys that make the transaction of a remote client fail.
func (a *shardActor) beginContests(watches []watch, now cache.Millis) {
	if a.contests.Len() == 0 {
		a.tickContestsLater()
	}
	for _, w := range watches {
		if w.Touched(now) {
			a.contests.Begin(w.contestKey(), a.Elapsed())
		}
	}
}

// endTurn lets the next client watch a key, if the client that no longer watches it had the turn.
func (a *shardActor) endTurn(w watch, client int64) {
	if a.contests.Len() > 0 {
		a.contests.Leave(w.contestKey(), client, w.Touched(a.Now()), a.Elapsed())
	}
}

func (a *shardActor) tickContestsLater() {
	actor.After(a.node.sys, watchqueue.TickPeriod, a.node.shardRefs[a.owner], shardMessage(task(func() {
		a.contests.Tick(a.Elapsed())
		if a.contests.Len() > 0 {
			a.tickContestsLater()
		}
	})))
}
