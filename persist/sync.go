package persist

import (
	"fmt"
	"slices"

	"duva/persist/vfs"
)

// Sync makes all flushes durable. After an error they may be lost, and the node must stop.
//
// It panics between BeginSync and Synced. The system may report an error to only one of two syncs, and the other one would then
// take lost flushes for durable.
func (l *Log) Sync() error {
	if l.err != nil || l.durable == l.number {
		return l.err
	}
	s := l.BeginSync()
	s.Run()
	return l.Synced(s)
}

// Syncing is a sync of the flushes up to a number. Run does not use the Log, so another actor may call it while the Log continues.
// Afterwards pass the Syncing to Log.Synced.
//
// Until then the Log must not sync: its owner does not call Sync, Sweep, SetFsync or Close, and calls Flush only if Waits reports false.
// Clean does nothing.
type Syncing struct {
	file   vfs.File
	number uint64
	err    error
}

// Run waits for the disk.
func (s *Syncing) Run() { s.err = s.file.Sync() }

// BeginSync begins to make all flushes durable that were written so far. The log must not have failed.
func (l *Log) BeginSync() *Syncing {
	if l.syncing.file != nil {
		panic(fmt.Sprintf("persist: sync of flush %d during that of flush %d", l.number, l.syncing.number))
	}
	seg := l.segment()
	gap := wholeBlocks(seg.end) - seg.end // the next flush begins in a new block, because a torn write may damage all of its block
	seg.end, l.written = seg.end+gap, l.written+gap
	l.syncing, l.synced = Syncing{file: seg.file, number: l.number}, l.written
	return &l.syncing
}

// Synced ends a sync whose Run has ended. After an error its flushes may be lost, and the node must stop.
func (l *Log) Synced(s *Syncing) error {
	// The error stays, because a second sync may succeed although the system has dropped the pages.
	if s.err != nil {
		l.err = fmt.Errorf("log: %w", s.err)
	} else {
		// Flushes that were written during the sync may have missed it, so l.number would claim too much.
		l.durable = s.number
	}
	l.syncing = Syncing{}
	return l.err
}

// Waits reports whether the next Flush, or the Sweep that follows it, may wait for a sync. Otherwise Flush only writes to the page cache.
func (l *Log) Waits() bool {
	return l.opt.Fsync == FsyncAlways || l.weighty || !l.segment().holds(l.Pending())
}

// weighs reports whether a Save changes more than the commands and the commit index of a replica.
func (m *replica) weighs(s *Save) bool {
	// A replica that forgets a configuration would count on another majority than the rest of its group.
	if slices.ContainsFunc(s.Entries, func(e Entry) bool { return e.Kind == ConfigEntry }) {
		return true
	}
	// A forgotten term, vote or doubt could elect a wrong leader, and the other records let Sweep delete files.
	return s.Reset != nil || s.Snap != nil || s.Doubt != nil || s.Drop != 0 || s.Hard.Term != m.Hard.Term || s.Hard.Vote != m.Hard.Vote
}

// Behind reports whether so much was written since the last sync began that the next one should begin now. The flush that begins the
// next segment then has little to wait for.
func (l *Log) Behind() bool { return l.written-l.synced >= max(l.segment().size/4, behindBytes) }

// behindBytes is the least amount for which Behind reports true.
const behindBytes = 1 << 20
