package replica

import (
	"slices"
	"sync"
	"time"

	"duva/actor"
	"duva/raft"
)

// Entries take much longer to replay than their keys take to load. So a group takes a snapshot when it learns that a
// replay is about to come, and the snapshot is the cheaper way: before its node stops, and before it fills a new replica.

// leastSaving is the time of entries that is not worth a snapshot.
const leastSaving = 50 * time.Millisecond

// fillWeight is the cost of entries for a new replica, in replays: they are also sent, and written to its log.
const fillWeight = 3

// savesTime reports whether a snapshot would probably take less time than the entries since the last one, times a
// weight.
func (g *group) savesTime(weight time.Duration) bool {
	cost := &g.replayCost
	return weight*cost.entries > cost.snapshot+leastSaving && g.maySnapshot()
}

// maySnapshot reports whether a snapshot may replace the entries now. Their replay may repair an odd state, and a state
// that still loads has not reached the index of its snapshot.
func (g *group) maySnapshot() bool { return !g.view.Taking && !g.view.Odd && !g.view.Loading }

// preparation is a call of Host.PrepareRestart.
type preparation struct {
	limit  time.Duration
	done   func()
	groups []*group // whose snapshots have not ended
}

// preparationLate says that the limit of a preparation has passed.
type preparationLate struct{ of *preparation }

func (*preparation) toDriver()    {}
func (preparationLate) toDriver() {}

// PrepareRestart takes the snapshots that make a restart shorter, and that will probably end within a limit. It calls done
// in a turn of an actor when they have ended, and after the limit at the latest. The replicas keep working.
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
		// A new snapshot would make a peer that is being filled begin again.
		helps := g.view.Taking || (g.savesTime(1) || unlogged && g.maySnapshot()) && !g.m.Fills()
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

// endPreparations ends those whose snapshots have ended. Host.End still writes the records of these snapshots.
func (d *driver) endPreparations() {
	d.preparations = slices.DeleteFunc(d.preparations, func(c *preparation) bool {
		c.groups = slices.DeleteFunc(c.groups, func(g *group) bool { return !g.view.Taking && !d.cuts.has(g) })
		if len(c.groups) == 0 {
			c.done()
		}
		return len(c.groups) == 0
	})
}

// stepCall steps a change of members or a transfer. If that adds a replica, a snapshot may begin, for which the
// machine makes the new replica wait.
func (g *group) stepCall(in *raft.Input) {
	version, d := g.view.Version, g.driver
	g.step(in)
	added := in.Kind == raft.InChange && in.Change.Kind == raft.AddLearner && g.view.Version != version
	// Without an earlier snapshot, the replica gets the whole log in any case.
	if !added || g.view.Floor == 0 || !g.savesTime(fillWeight) {
		return
	}
	beginsNow := len(d.cuts.waiting) == 0 && d.cuts.hasRoom(g.replayCost.bytes) && !g.m.Fills()
	if beginsNow && !d.room.full {
		g.requestSnapshot()
		d.beginCuts()
	}
}
