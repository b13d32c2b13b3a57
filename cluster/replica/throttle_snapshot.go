package replica

import (
	"slices"
	"time"

	"duva/actor"
	"duva/raft"
)

// A bulk load can make the log too long before the snapshot that shortens it is complete. That snapshot takes the
// longer the more data there is, so clients would time out if all writes stopped for it. Instead the writes are
// throttled in proportion to its progress. They stop only if the disk is short of room, or if the log nears twice its
// budget.

// snapshotBytesPerWrite is the number of bytes that a snapshot must write or read back for each byte of writes. So the
// log grows by a quarter of the snapshots at most.
const snapshotBytesPerWrite = 8

// setRoom takes an allowance. While the log is too long, snapshotBytesPerWrite bytes of snapshot progress allow one
// byte of writes. setRoom divides that credit among the groups whose writes wait.
func (d *driver) setRoom(a allowance) {
	earned := a.earned - d.room.earned
	if d.room = a; earned <= 0 {
		return
	}
	waiting := int64(0)
	for _, g := range d.asking {
		if len(g.waiting) > 0 {
			waiting++
		}
	}
	for _, g := range d.asking {
		if len(g.waiting) > 0 {
			g.snapshotCredit = min(g.snapshotCredit, 0) + earned/waiting
		}
	}
}

// stepWaiting passes the submitted proposals of a group to its machine, or refuses them, and returns their number. They stay where they
// are while the log is too long and the group has used up its snapshotCredit, or until admits lets them pass.
func (g *group) stepWaiting() (n int) {
	if len(g.waiting) == 0 {
		return 0
	}
	d, leads := g.driver, g.view.Role == raft.Leader
	held := d.room.waits && leads
	if !held {
		g.snapshotCredit = 0
	} else if g.snapshotCredit <= 0 {
		return 0
	}
	full := d.room.full || g.view.Cramped
	g.followLaggard()
	for ; n < len(g.waiting) && (!held || g.snapshotCredit > 0) && g.admits(&g.waiting[n]); n++ {
		s := &g.waiting[n]
		bytes := int64(len(s.Data))
		if held {
			g.snapshotCredit -= bytes
		}
		fits := func(room int64) bool { return d.unwritten+bytes <= room }
		if !leads || !full && fits(d.room.entries) {
			g.propose(s.Proposal, false)
			continue
		}
		switch effect := s.effect(s.Data); {
		case effect == Deletes && !g.m.FollowersHaveRoom(len(s.Data)):
			g.refuse(s.ID, raft.DiskRefuses)
		case effect == Deletes && fits(d.room.entries), effect == Empties && fits(d.room.last):
			g.propose(s.Proposal, true)
		case !full && bytes <= d.room.entries: // there may be room after the next flush
			g.refuse(s.ID, raft.Busy)
		case effect == Deletes && g.m.YieldsForRoom():
			g.refuse(s.ID, raft.Busy)
		default:
			g.refuse(s.ID, raft.DiskRefuses)
		}
	}
	g.waiting = slices.Delete(g.waiting, 0, n)
	return n
}

const (
	watchPeriod = 100 * time.Millisecond // between two looks at a log that is too long
	stuckAfter  = 5                      // looks without a snapshot under way, after which writes stop waiting for one
)

// logWatch makes the log actor look at a log that is too long. No flush causes that while the writes wait.
type logWatch struct{}

func (logWatch) toLog() {}

// watch counts the time for which no snapshot shortens a log that is too long. That happens if snapshots fail, or if a replica needs
// old entries, because it is damaged or its group has no leader.
func (a *logActor) watch() {
	a.watching = false
	if !a.host.cutting.Load() || a.host.cutFailed.Load() {
		a.stuck++
	} else if a.stuck < stuckAfter {
		a.stuck = 0
	}
	a.keepHouse(true)
}

// allow returns the present allowance, and reports to the groups when the disk becomes full, and when this ends.
func (a *logActor) allow() allowance {
	r := a.log.Room()
	a.excused = a.host.putsOff.Load() || a.excused && (r.Long || a.host.cutting.Load())
	stops := r.Short || r.Long && a.log.Bytes() >= a.log.Budget()/2*3
	long := stops || r.Long && !a.excused
	if !long {
		a.stuck = 0
	}
	stuck := a.stuck >= stuckAfter
	full := r.Full || a.noSpace || r.Short && stuck
	if long && !stuck && !a.watching {
		a.watching = true
		actor.After(a.host.sys, watchPeriod, a.host.log, logMessage(logWatch{}))
	}
	if full != a.allowed.full {
		news := raft.DiskRoom
		if full {
			news = raft.DiskFull
		}
		a.host.driver.tell(a.host.diskNews(news))
	}
	earned := a.allowed.earned
	if work := a.host.cutBytes.Swap(0); long && !stops {
		earned += work / snapshotBytesPerWrite
	}
	a.allowed = allowance{entries: r.Entries, follow: r.Follow, last: r.Last, waits: long && !stuck && !full, full: full}
	a.allowed.urgent, a.allowed.earned = r.Urgent, earned
	return a.allowed
}
