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
}

// Keep keeps the present snapshots and the entries after them until Release, or until Measure finds the disk short of
// room. at is a time in any unit. Keep does not use the disk.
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
	_, kept := l.kept.since[name]
	if !kept || !l.storeKept() || l.disk.Rename(name, name+keptSuffix) != nil { // both fail on a full disk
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

// keptCrowd reports whether kept files take more than half of the free space, or space that the log may soon need.
// limit is that of Measure.
func (l *Log) keptCrowd(limit int64) bool {
	if len(l.kept.bytes) == 0 || l.err != nil {
		return false
	}
	kept, s := int64(0), l.snapshots()
	for _, size := range l.kept.bytes {
		kept += size
	}
	free, known := vfs.Free(l.disk)
	if !known {
		free = unlimited
	}
	if limit > 0 {
		free = min(free, limit-l.Bytes()-s.all-kept)
	}
	needed := s.largest + max(0, min(l.aim()/2*3, l.limit())-l.Bytes()) + 2*l.segmentBytes()
	return l.cramped() || free < max(kept, needed)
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
