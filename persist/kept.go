package persist

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"slices"
	"strings"

	"duva/persist/vfs"
)

// Keep retains the files that the log needs at the time of the call. When such a file becomes obsolete, the log renames
// it instead of deleting it, and only Inspect reads it from then on. Kept files do not prevent later entries from being
// deleted, so their size does not grow with further writes.

const (
	keptSuffix = ".kept"

	// keptList is the file that lists the kept files, one per line, with the original name and the time passed to Keep.
	// Keep does not write it, but it is written before any of those files is renamed. If the node restarts before that,
	// it replays the same entries, so the log's owner calls Keep again.
	keptList = "kept"

	// timeMark is the name prefix of a line that refers to no file. Such a line records the time of a Keep call, which
	// would otherwise be lost if a later call took over all of its files.
	timeMark = "at-"

	maxKeptList = 64 << 20 // in bytes; a longer list is treated as empty
)

// keeping tracks the kept files. It is the in-memory form of keptList.
type keeping struct {
	since   map[string]int64 // latest time passed to Keep, by original file name
	bytes   map[string]int64 // sizes of the files that have been renamed, by original name
	changed bool             // the list on disk is out of date
	stored  bool             // there may be a list on disk

	limit         int64          // argument of the last call to Measure
	releasedEarly int64          // time of the last Keep whose files were deleted to free space, or 0
	data          func() int64   // see ObserveKept; may be nil
	report        func(at int64) // see ObserveKept; may be nil
}

// ObserveKept registers two callbacks for the release of kept files.
//
// The data callback returns the current size of the dataset, which is an upper bound for the next snapshot. Without it,
// the log reserves as much space for that snapshot as if no keys had been deleted.
//
// The report callback receives the time of a Keep whose files were deleted to free space. If that has already happened,
// for example during Open, ObserveKept calls it immediately.
func (l *Log) ObserveKept(data func() int64, report func(at int64)) {
	l.kept.data, l.kept.report = data, report
	if l.kept.releasedEarly != 0 {
		report(l.kept.releasedEarly)
	}
}

// noteEarlyRelease records and reports that the files of Keep(at) were deleted to free space.
func (k *keeping) noteEarlyRelease(at int64) {
	if at != k.releasedEarly && k.report != nil {
		k.report(at)
	}
	k.releasedEarly = at
}

// Keep retains the current snapshots and the entries after them until Release is called or writes need the space. at is
// a timestamp in any unit. Keep does no I/O.
func (l *Log) Keep(at int64) {
	l.kept.keep(fmt.Sprint(timeMark, at), at)
	for _, seg := range l.segments {
		if l.pinned(seg) {
			l.kept.keep(segmentName(seg.number), at)
		}
	}
	for _, m := range l.order {
		if m.Snap != nil {
			l.kept.keep(SnapName(m.Group, m.Snap.Index, m.Snap.Term), at)
		}
	}
}

// KeepLast adds the segment that the last Flush wrote to the files of Keep(at).
func (l *Log) KeepLast(at int64) { l.kept.keep(segmentName(l.segment().number), at) }

func (k *keeping) keep(name string, at int64) {
	k.since[name], k.changed = max(k.since[name], at), true
}

// Release cancels the Keep calls with times up to and including upTo, and deletes the obsolete files that no later Keep
// retains. The log remains usable after an error.
func (l *Log) Release(upTo int64) (err error) {
	k := &l.kept
	var due []string
	for name, at := range k.since {
		if at <= upTo {
			due = append(due, name)
		}
	}
	if len(due) == 0 || l.err != nil {
		return nil
	}
	slices.Sort(due)
	for _, name := range due {
		_, renamed := k.bytes[name]
		if renamed {
			// The removal is not synced. If a crash undoes it, Open deletes the file, unless the list on disk still has
			// it.
			err = errors.Join(err, l.disk.Remove(name+keptSuffix))
		}
		delete(k.since, name)
		delete(k.bytes, name)
	}
	k.changed = true
	if k.stored {
		l.storeKept()
	}
	return err
}

// remove deletes a segment or snapshot that the log no longer needs. A kept file is renamed instead, if possible.
func (l *Log) remove(name string, size int64) error {
	at, kept := l.kept.since[name]
	if !kept {
		return l.disk.Remove(name)
	}
	if !l.storeKept() || l.disk.Rename(name, name+keptSuffix) != nil { // either can fail on a full disk
		l.kept.noteEarlyRelease(at)
		return l.disk.Remove(name)
	}
	l.kept.bytes[name] = size
	return nil
}

// keeps reports whether file is a kept file that remove has renamed.
func (l *Log) keeps(file string) bool {
	name, renamed := strings.CutSuffix(file, keptSuffix)
	_, listed := l.kept.since[name]
	return renamed && listed
}

// storeKept writes the list to disk if it has changed, and reports whether the copy on disk is now up to date.
func (l *Log) storeKept() bool {
	k := &l.kept
	switch {
	case !k.changed:
	case len(k.since) == 0:
		k.stored = k.stored && vfs.Erase(l.disk, keptList) != nil
		k.changed = k.stored
	default:
		var list []byte
		for _, name := range slices.Sorted(maps.Keys(k.since)) {
			list = fmt.Appendln(list, name, k.since[name])
		}
		k.stored, k.changed = true, vfs.WriteFile(l.disk, keptList, list) != nil
	}
	return !k.changed
}

// readKept returns whatever it can read of the list. It ignores errors, because a problem with kept files should not
// prevent startup.
func readKept(disk vfs.Disk) keeping {
	list, err := vfs.ReadFile(disk, keptList, maxKeptList)
	k := keeping{since: map[string]int64{}, bytes: map[string]int64{}, stored: !errors.Is(err, fs.ErrNotExist)}
	for line := range bytes.Lines(list) {
		var name string
		var at int64
		if _, err := fmt.Sscanln(string(line), &name, &at); err != nil {
			continue
		}
		k.since[name] = at
		if info, err := disk.Stat(name + keptSuffix); err == nil {
			k.bytes[name] = info.Size
		}
	}
	return k
}

// openKept loads the list of kept files from the previous run, and deletes the files if release is set. It also deletes
// renamed segments that are missing from the list. sweepAll does the same for snapshots.
func (l *Log) openKept(release bool) error {
	l.kept = readKept(l.disk)
	if release {
		if len(l.kept.bytes) > 0 {
			l.kept.noteEarlyRelease(slices.Max(slices.Collect(maps.Values(l.kept.since))))
		}
		_ = l.Release(math.MaxInt64) // the loop below and sweepAll retry any failed deletion
	}
	files, err := l.disk.List("log")
	for _, f := range files {
		name := "log/" + f.Name
		if err == nil && strings.HasSuffix(name, keptSuffix) && !l.keeps(name) {
			err = l.disk.Remove(name)
		}
	}
	return err
}

// keptCrowd reports whether kept files occupy space that writes will need before the next Measure: for the pending
// flush, the entries that follow it, or the snapshot that will replace those entries.
func (l *Log) keptCrowd() bool {
	k := &l.kept
	if len(k.bytes) == 0 || l.err != nil {
		return false
	}
	free, known := vfs.Free(l.disk)
	if !known {
		free = unlimited
	}
	if k.limit > 0 {
		free = min(free, k.limit-l.Bytes()-l.snapshots().all-k.size(""))
	}
	// Stale asks for the next Measure after at most softLimit/16 bytes.
	entries := int64(l.Pending()) + l.segmentBytes() + max(l.segmentBytes(), l.softLimit()/16)
	return l.cramped() || free < entries+l.nextSnapshotBytes()
}

// nextSnapshotBytes estimates the size of the largest snapshot that the log may soon request. It returns 0 if the
// replicas need no segment but the last, because a snapshot would then free no older segment.
func (l *Log) nextSnapshotBytes() (largest int64) {
	if n := len(l.segments); n < 2 || !l.pinned(l.segments[n-2]) {
		return 0
	}
	for _, m := range l.order {
		size := m.since
		if m.Snap != nil {
			size += int64(m.Snap.Bytes)
		}
		largest = max(largest, size)
	}
	if l.kept.data != nil {
		largest = min(largest, l.kept.data())
	}
	return largest
}

// size returns the total size of the renamed files whose names start with prefix.
func (k *keeping) size(prefix string) (sum int64) {
	for name, size := range k.bytes {
		if strings.HasPrefix(name, prefix) {
			sum += size
		}
	}
	return sum
}

// oldest returns the earliest time in the list, which must not be empty.
func (k *keeping) oldest() int64 { return slices.Min(slices.Collect(maps.Values(k.since))) }

// keptDisk is a Disk that can also open renamed kept files by their original names.
type keptDisk struct{ vfs.Disk }

func (d keptDisk) Open(name string, mode vfs.Mode) (vfs.File, error) {
	if _, err := d.Stat(name); errors.Is(err, fs.ErrNotExist) {
		name += keptSuffix
	}
	return d.Disk.Open(name, mode)
}
