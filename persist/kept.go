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

// After Keep, the log renames the files that it needed at that moment instead of deleting them. Only Inspect reads
// them. They hold no later entry back, so their size does not grow with further writes.

const (
	keptSuffix = ".kept"

	// keptList has a line for each file to keep: its first name, and the argument of Keep. It is written when a
	// snapshot replaces one of them. Until then a start applies the same entries, and its owner calls Keep again.
	keptList = "kept"

	// timeMark begins the name in a line without a file. It records a Keep whose files a later one may take over.
	timeMark = "at-"

	maxKeptList = 64 << 20 // bytes; a longer list counts as empty
)

// keeping is the state of keptList.
type keeping struct {
	since   map[string]int64 // by file
	bytes   map[string]int64 // by file that has keptSuffix by now
	changed bool             // the list on disk is older
	stored  bool             // there may be a list on disk

	limit   int64          // of the last Measure
	yielded int64          // the last Keep that has ended for lack of room; 0: none has
	data    func() int64   // see ObserveKept; may be nil
	report  func(at int64) // likewise
}

// ObserveKept lets the owner take part in the release of kept files. data returns the present size of the state. It
// bounds that of the next snapshot, for which the log otherwise leaves as much room as if nothing had been deleted.
// report gets the argument of a Keep whose files were deleted for lack of room, also if Open has done so.
func (l *Log) ObserveKept(data func() int64, report func(at int64)) {
	l.kept.data, l.kept.report = data, report
	if l.kept.yielded != 0 {
		report(l.kept.yielded)
	}
}

// noteYield notes that files of a Keep were deleted for lack of room.
func (k *keeping) noteYield(at int64) {
	if at != k.yielded && k.report != nil {
		k.report(at)
	}
	k.yielded = at
}

// Keep keeps the present snapshots and the entries after them until Release, or until writes need their room.
// at is a time in any unit. Keep does not use the disk.
func (l *Log) Keep(at int64) {
	k := &l.kept
	k.changed = true
	keep := func(name string) { k.since[name] = max(k.since[name], at) }
	keep(fmt.Sprint(timeMark, at))
	for _, seg := range l.segments {
		if l.pinned(seg) {
			keep(segmentName(seg.number))
		}
	}
	for _, m := range l.order {
		if m.Snap != nil {
			keep(SnapName(m.Group, m.Snap.Index, m.Snap.Term))
		}
	}
}

// Release ends the calls of Keep up to a time, and deletes their files. After an error the log remains usable.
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
			err = errors.Join(err, l.disk.Remove(name+keptSuffix)) // if a crash undoes it, Open repeats it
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

// remove deletes a segment or snapshot that the log no longer needs, unless it has to keep the file.
func (l *Log) remove(name string, size int64) error {
	at, kept := l.kept.since[name]
	if !kept {
		return l.disk.Remove(name)
	}
	if !l.storeKept() || l.disk.Rename(name, name+keptSuffix) != nil { // both fail on a full disk
		l.kept.noteYield(at)
		return l.disk.Remove(name)
	}
	l.kept.bytes[name] = size
	return nil
}

// keeps reports whether a file is one that remove has renamed.
func (l *Log) keeps(file string) bool {
	name, renamed := strings.CutSuffix(file, keptSuffix)
	_, listed := l.kept.since[name]
	return renamed && listed
}

// storeKept updates the list on disk, and reports whether it is current.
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

// readKept returns the readable part of the list. Kept files are no reason to refuse a start.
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

// openKept continues with the kept files of the last life, or releases them. It deletes segments that the list lacks;
// sweepAll does that for snapshots.
func (l *Log) openKept(release bool) error {
	l.kept = readKept(l.disk)
	if release {
		if len(l.kept.bytes) > 0 {
			l.kept.noteYield(slices.Max(slices.Collect(maps.Values(l.kept.since))))
		}
		_ = l.Release(math.MaxInt64) // the list no longer has the files, so they get a second attempt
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

// keptCrowd reports whether kept files take room that writes need before the next Measure: for the pending flush, the
// following entries, or the snapshot that will replace them.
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
	entries := int64(l.Pending()) + l.segmentBytes() + max(l.segmentBytes(), l.aim()/16) // see Stale
	return l.cramped() || free < entries+l.nextSnapshotBytes()
}

// nextSnapshotBytes estimates the largest snapshot that the log may soon want. It wants none for its last segment.
func (l *Log) nextSnapshotBytes() (most int64) {
	if n := len(l.segments); n < 2 || !l.pinned(l.segments[n-2]) {
		return 0
	}
	for _, m := range l.order {
		size := m.since
		if m.Snap != nil {
			size += int64(m.Snap.Bytes)
		}
		most = max(most, size)
	}
	if l.kept.data != nil {
		most = min(most, l.kept.data())
	}
	return most
}

// size returns the size of the renamed files whose names begin with a prefix.
func (k *keeping) size(prefix string) (sum int64) {
	for name, size := range k.bytes {
		if strings.HasPrefix(name, prefix) {
			sum += size
		}
	}
	return sum
}

// oldest returns the earliest time of a file. There must be one.
func (k *keeping) oldest() int64 { return slices.Min(slices.Collect(maps.Values(k.since))) }

// keptDisk opens kept files by their first names, too.
type keptDisk struct{ vfs.Disk }

func (d keptDisk) Open(name string, mode vfs.Mode) (vfs.File, error) {
	if _, err := d.Stat(name); errors.Is(err, fs.ErrNotExist) {
		name += keptSuffix
	}
	return d.Disk.Open(name, mode)
}
