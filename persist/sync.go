package persist

import (
	"fmt"
	"slices"

	"duva/persist/vfs"
)

// Sync makes all flushes (batched writes to the log) durable. After an error they may be lost, and the node must stop.
//
// Sync must not be called between BeginSync and Synced, and panics rather than start a second sync. The kernel may
// report an I/O error to only one of two concurrent syncs, and the other would then consider lost flushes durable.
func (l *Log) Sync() error {
	if l.err != nil || l.durable == l.number {
		return l.err
	}
	s := l.BeginSync()
	s.Run()
	return l.Synced(s)
}

// Syncing is an in-progress sync of the flushes up to a given number. Run does not access the Log, so another actor may
// call it while the Log keeps working. Afterwards, pass the Syncing to Log.Synced.
//
// Until then, the Log must not start another sync. Its owner must not call Sync, Sweep, SetFsync or Close, and may call
// Flush only if Waits reports false. Clean does nothing during this time.
type Syncing struct {
	file   vfs.File
	number uint64
	err    error
}

// Run performs the sync, blocking until the disk has finished.
func (s *Syncing) Run() { s.err = s.file.Sync() }

// BeginSync prepares a sync of all flushes written so far. The log must not have failed.
func (l *Log) BeginSync() *Syncing {
	if l.syncing.file != nil {
		panic(fmt.Sprintf("persist: sync of flush %d during that of flush %d", l.number, l.syncing.number))
	}
	seg := l.segment()
	// Start the next flush in a new block, because a torn write can damage the whole block.
	gap := wholeBlocks(seg.end) - seg.end
	seg.end, l.written = seg.end+gap, l.written+gap
	l.syncing, l.synced = Syncing{file: seg.file, number: l.number}, l.written
	return &l.syncing
}

// Synced completes a sync after its Run has returned. After an error its flushes may be lost, and the node must stop.
func (l *Log) Synced(s *Syncing) error {
	// The error is sticky, because a second sync may succeed even though the kernel has dropped the dirty pages.
	if s.err != nil {
		l.err = fmt.Errorf("log: %w", s.err)
	} else {
		// The sync may have missed flushes that were written while it ran, so l.number is not known to be durable.
		l.durable = s.number
	}
	l.syncing = Syncing{}
	return l.err
}

// Waits reports whether the next Flush, or the Sweep that follows it, may wait for a sync of the segment. Otherwise
// Flush only writes to the page cache, unless it has to store a new level in the superblock.
func (l *Log) Waits() bool {
	return l.opt.Fsync == FsyncAlways || l.weighty || !l.segment().holds(l.Pending())
}

// weighs reports whether s changes more than the replica's commands and commit index. After such a Save, Flush or Sweep
// may have to sync under any fsync policy.
func (m *replica) weighs(s *Save) bool {
	// A replica that lost a configuration entry would use a different quorum from the rest of its group.
	if slices.ContainsFunc(s.Entries, func(e Entry) bool { return e.Kind == ConfigEntry }) {
		return true
	}
	// Losing a term, a vote or a Doubt (a record of possible data loss) could elect the wrong leader. The other records
	// allow Sweep to delete files.
	return s.Reset != nil || s.Snap != nil || s.Doubt != nil || s.Drop != 0 ||
		s.Hard.Term != m.Hard.Term || s.Hard.Vote != m.Hard.Vote
}

// Behind reports whether so much has been written since the last sync began that the next one should begin now. This
// keeps the wait short for the flush that starts the next segment.
func (l *Log) Behind() bool { return l.written-l.synced >= max(l.segment().size/4, behindBytes) }

// behindBytes is the minimum amount of unsynced data for which Behind reports true.
const behindBytes = 1 << 20
