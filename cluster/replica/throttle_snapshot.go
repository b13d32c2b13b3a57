package replica

import (
	"slices"
	"time"

	"duva/actor"
	"duva/raft"
)

// A bulk load can make the log too long before the snapshot that would shorten it has finished. The more data there is,
// the longer that snapshot takes, so clients would time out if all writes stopped for it. Instead, writes are throttled
// in proportion to the snapshot's progress. They only stop if disk space is low, or if the log has reached 1.5 times
// its budget.

// snapshotBytesPerWrite is how many bytes a snapshot must write or read back for each byte of client writes. Each
// snapshot is written once and read back once, so throttled writes add up to at most a quarter of its size.
const snapshotBytesPerWrite = 8

// setRoom applies a new allowance. While the log is too long, every snapshotBytesPerWrite bytes of snapshot progress
// earn one byte of writes. setRoom divides that credit among the groups that have waiting writes.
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

// stepWaiting passes a group's submitted proposals to its Raft machine or rejects them, and returns how many it
// handled. Proposals stay queued while the log is too long and the group has used up its snapshotCredit, or while
// group.admits returns false.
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
	watchPeriod = 100 * time.Millisecond // how often to check a log that is too long
	stuckAfter  = 5                      // writes stop waiting after this many checks without progress; see watch
)

// logWatch makes the log actor check a log that is too long. It is needed because no flush triggers the check while
// writes are waiting.
type logWatch struct{}

func (logWatch) toLog() {}

// watch counts the checks in which no snapshot is shortening an overlong log. That happens if snapshots fail, or if a
// replica needs old entries because it is damaged or its group has no leader.
func (a *logActor) watch() {
	a.watching = false
	if !a.host.cutting.Load() || a.host.cutFailed.Load() {
		a.stuck++
	} else if a.stuck < stuckAfter {
		a.stuck = 0
	}
	a.keepHouse(true)
}

// allow returns the current allowance. It also notifies the groups when the disk becomes full, and when it has space
// again.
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
	a.allowed = allowance{entries: r.Entries, follow: r.Follow, last: r.Last,
		waits: long && !stuck && !full, full: full}
	a.allowed.urgent, a.allowed.earned = r.Urgent, earned
	return a.allowed
}
