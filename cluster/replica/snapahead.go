package replica

import (
	"slices"
	"sync"
	"time"

	"duva/actor"
	"duva/raft"
)

// Replaying entries takes much longer than loading the resulting keys. So when a group knows that a replay is coming,
// it takes a snapshot first if that is cheaper. This happens before its node stops, and before it brings a new replica
// up to date.

// minSaving is the time that a snapshot must save to be worth taking.
const minSaving = 50 * time.Millisecond

// newReplicaWeight is the cost of bringing a new replica up to date with entries, relative to replaying them locally.
// It is higher because the entries must also be sent, and written to the new replica's log.
const newReplicaWeight = 3

// savesTime reports whether a snapshot would probably be faster than replaying the entries since the last one. The
// replay time is multiplied by weight.
func (g *group) savesTime(weight time.Duration) bool {
	cost := &g.replayCost
	return weight*cost.entries > cost.snapshot+minSaving && g.maySnapshot()
}

// maySnapshot reports whether a new snapshot may start now. It may not while one is being taken, while the replica is
// outvoted (a replay might repair its state), or while the state is still loading.
func (g *group) maySnapshot() bool { return !g.view.Taking && !g.view.Odd && !g.view.Loading }

// preparation is a call of Host.PrepareRestart.
type preparation struct {
	limit  time.Duration
	done   func()
	groups []*group // the groups whose snapshots have not finished
}

// preparationLate is sent when a preparation times out.
type preparationLate struct{ of *preparation }

func (*preparation) toDriver()    {}
func (preparationLate) toDriver() {}

// PrepareRestart takes the snapshots that will speed up a restart (or that Ports.Unlogged asks for) and are likely to
// finish within limit. It calls done from an actor when they have finished, or after limit at the latest. The replicas
// keep working in the meantime.
func (h *Host) PrepareRestart(limit time.Duration, done func()) {
	c := &preparation{limit: limit, done: sync.OnceFunc(done)}
	actor.After(h.sys, 0, h.driver.ref, message(c))
	actor.After(h.sys, limit, h.driver.ref, message(preparationLate{c}))
}

func (d *driver) prepareRestart(c *preparation) {
	if d.host.volatile != nil || d.host.over() || d.room.full {
		c.done()
		return
	}
	left, unlogged := c.limit, d.host.opt.Ports.Unlogged != nil && d.host.opt.Ports.Unlogged()
	for _, g := range d.groups {
		// A new snapshot would force a peer that is catching up to start over.
		helps := g.view.Taking || (g.savesTime(1) || unlogged && g.maySnapshot()) && !g.m.IsCatchingUpPeer()
		if !helps || g.replayCost.snapshot > left {
			continue
		}
		left -= g.replayCost.snapshot
		if !g.view.Taking {
			g.requestSnapshot()
		}
		c.groups = append(c.groups, g)
	}
	d.preparations = append(d.preparations, c)
}

// endPreparations completes the preparations whose snapshots have finished. The snapshots' log records may still be
// pending, but Host.End writes them.
func (d *driver) endPreparations() {
	d.preparations = slices.DeleteFunc(d.preparations, func(c *preparation) bool {
		c.groups = slices.DeleteFunc(c.groups, func(g *group) bool { return !g.view.Taking && !d.cuts.has(g) })
		if len(c.groups) == 0 {
			c.done()
		}
		return len(c.groups) == 0
	})
}

// stepCall passes a call, such as a membership change, to the Raft machine. If the call adds a replica, stepCall may
// start a snapshot, and the Raft machine then makes the new replica wait for it.
func (g *group) stepCall(in *raft.Input) {
	version, d := g.view.Version, g.driver
	g.step(in)
	added := in.Kind == raft.InChange && in.Change.Kind == raft.AddLearner && g.view.Version != version
	// Without an earlier snapshot, the new replica receives the whole log anyway.
	if !added || g.view.Floor == 0 || !g.savesTime(newReplicaWeight) {
		return
	}
	beginsNow := len(d.cuts.waiting) == 0 && d.cuts.hasRoom(g.replayCost.bytes) && !g.m.IsCatchingUpPeer()
	if beginsNow && !d.room.full {
		g.requestSnapshot()
		d.beginCuts()
	}
}
