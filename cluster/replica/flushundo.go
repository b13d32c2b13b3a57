package replica

import (
	"math"
	"slices"
	"time"

	"duva/actor"
	"duva/persist"
	"duva/persist/vfs"
)

// A FLUSHALL by mistake can be undone with duva --recover --until, but only while the snapshots and segments from
// before it exist. The log would delete them with the next snapshot, so this file makes it keep them for a time.

// keepTime is the time for which the files from before a flush stay, so that a person can undo it.
const keepTime = 15 * time.Minute

// Inspect reads the log of a stopped node: see persist.Inspect.
func Inspect(disk vfs.Disk) (*persist.Archive, error) {
	return persist.Inspect(disk, persist.Options{Chain: chainOf})
}

// ReleaseKept lets the log delete the files from before all flushes so far. Rewrite includes that.
//
// Deprecated: Use Rewrite.
func (h *Host) ReleaseKept() { actor.After(h.sys, 0, h.log, logMessage(logRelease{})) }

// warnOfEarlyRelease logs that the files from before a flush were deleted for lack of room.
func (h *Host) warnOfEarlyRelease(flush int64) {
	h.opt.Ports.Log.Warn("deleted the files from before a flush early to free disk space; --recover can no longer "+
		"undo the flush from this dir", "flush", time.UnixMilli(flush).UTC())
}

// logRelease is a call of Host.ReleaseKept.
type logRelease struct{}

func (logRelease) toLog() {}

// keepBefore learns of the latest flush before a batch replaces the files that are needed to undo it.
func (a *logActor) keepBefore(b *batch) {
	if slices.ContainsFunc(b.parts, func(p savedPart) bool { return p.files || p.void }) {
		a.keepAfterFlush()
	}
}

func (a *logActor) keepAfterFlush() {
	emptied := a.host.opt.Ports.Emptied
	if emptied == nil {
		return
	}
	if at := emptied(); at != 0 {
		a.log.Keep(min(at, a.host.sys.NowMillis()+keepTime.Milliseconds())) // a wrong clock must not keep them for ever
	}
}

func (a *logActor) releaseOld() { a.release(a.host.sys.NowMillis() - keepTime.Milliseconds()) }
func (a *logActor) releaseAll() { a.release(math.MaxInt64) }

// release deletes the files from before the flushes up to a time.
func (a *logActor) release(upTo int64) {
	a.keepAfterFlush()
	if err := a.log.Release(upTo); err != nil {
		a.host.opt.Ports.Log.Warn("cannot delete the files from before a flush; this only wastes disk space",
			"error", err)
	}
}
