package persist

import (
	"cmp"
	"errors"
	"math"

	"duva/persist/vfs"
)

// The log shares the disk with the snapshots, and it can delete entries only after a new snapshot has been written. It
// must therefore never take the space that snapshots need. The space available to it (the free space plus its own
// files) is divided as follows:
//
//	| snapshots | a second copy of the largest |<------------------ usable ------------------>|
//	                                           | segments | growth of the snapshots | spare |
//	                                           0         3/8                       3/4
//
// Snapshots usually grow by no more than the size of the entries that they replace. Client writes stall when the
// segments reach their limit. The spare part is for entries that were already in flight, and for deletions. The
// snapshots of a full cache cannot grow, so its segments may use up to 7/8 (see bonus).

const (
	leanBytes       = 64 << 20  // the default base length; see baseLength
	maxBaseBytes    = 256 << 20 // the maximum base length, on a large disk
	baseDivisor     = 16        // the base length grows to at most 1/16 of the available space
	minSegmentBytes = 2 << 20   // segment size when space is tight, unless Options.SegmentBytes is lower
	reserveBytes    = 1 << 20   // see reserve

	unlimited = math.MaxInt64 / 4 // larger than any disk, but small enough that sums do not overflow
)

// space holds the results of the last Measure.
type space struct {
	total      int64 // maximum combined size of segments and snapshots
	segments   int64 // maximum size of the segments, given the current snapshot files and snapshotMargin
	baseLength int64 // see Log.baseLength
	capacity   int64 // see Options.Capacity
}

// Room tells the log's owner which entries it may append. Votes and snapshot records are always allowed.
type Room struct {
	Long  bool // the log is much longer than the data requires: writes should wait for snapshots to shorten it
	Short bool // the log has reached its disk limit: writes must wait for snapshots, and fail if that doesn't help

	// Full means that writes must fail: the data is too large for the disk, a segment could not be created, or
	// snapshots have been failing for too long (see Overfull).
	Full bool

	Urgent bool // Full is set, or the log is near its limit or has reached its Budget: don't postpone snapshots

	// Entries is the number of bytes left for entries, excluding the reserve. It also drops to 0 once the log is well
	// past its limit. An entry that deletes keys may use these bytes even if Full is set.
	Entries int64
	// Follow is the number of bytes left, including part of the reserve. It lets a follower accept small entries, such
	// as deletions, from a leader that has more free space.
	Follow int64
	// Last is the number of bytes left, including most of the reserve. It is for entries that delete all keys. The rest
	// of the reserve is left for the next startup.
	Last int64
}

// Room returns the state of the disk, based on the last Measure and the flushes since then.
func (l *Log) Room() Room {
	live, usable := l.live(), l.usable()
	writable := l.space.segments - l.Bytes() // space for another segment
	if seg := l.segment(); seg != nil {
		writable = max(writable, seg.size-seg.end)
	}
	r := Room{Long: live >= l.softLimit()/2*3, Short: live >= l.limit(), Full: l.noRoom || !l.fits() || l.Overfull(),
		Entries: max(0, writable-l.reserve()), Follow: max(0, writable-l.reserve()/8*5),
		Last: max(0, writable-l.reserve()/8)}
	r.Urgent = r.Full || live >= min(l.limit()/6*5, l.Budget())
	if l.fits() && live >= usable/2+l.bonus()/8*7 {
		r.Entries = 0
	}
	return r
}

// Measure checks how much disk space is available. limit is the maximum combined size of segments and snapshots, or 0
// for no limit. Call it every second, and whenever Stale reports true. If writes need the space that kept files occupy,
// Measure releases those files, oldest first.
func (l *Log) Measure(limit int64) {
	l.kept.limit = limit
	released := int64(0)
	for l.measure(limit); l.keptCrowd(); l.measure(limit) {
		released = l.kept.oldest()
		_ = l.Release(released) // a file that cannot be deleted now is deleted at the next startup
	}
	if released != 0 {
		l.kept.noteEarlyRelease(released)
	}
}

func (l *Log) measure(limit int64) {
	l.space, l.measured = space{total: unlimited, segments: unlimited, baseLength: leanBytes}, l.written
	if l.opt.Capacity != nil {
		l.space.capacity = l.opt.Capacity()
	}
	if limit > 0 {
		l.space.total = min(limit, unlimited)
	}
	free, known := vfs.Free(l.disk)
	if !known {
		return
	}
	segments, snapshots := l.Bytes(), l.snapshots().all
	if free < 8*(leanBytes+2*snapshots) { // with ample space, skip the slow listing that counts unfinished files
		// Count kept snapshots as space for segments, because they can be released to make room for a large entry.
		releasable := l.kept.size("snap/")
		segments, snapshots = l.sizeOfDir("log")+releasable, l.sizeOfDir("snap")-releasable
	}
	total := min(l.space.total, free+segments+snapshots)
	l.space = space{total, segments + max(0, free-l.snapshotMargin()), l.baseLength(total), l.space.capacity}
	if p := l.prepared; p != nil && free < l.snapshotMargin() && p.size >= l.reserve()*3/2+l.snapshotMargin() {
		p.shorten(p.size - l.snapshotMargin()) // free a few blocks for the snapshots that follow a FLUSHALL
	}
}

// baseLength returns the base length, which is the part of the soft limit that applies even with no data. Under heavy
// writes to a small dataset, a log of leanBytes fills within seconds, and the resulting snapshots take a fifth of the
// CPU time. On a large disk the base length is therefore higher, by at most twice the amount by which the data can
// still grow.
func (l *Log) baseLength(total int64) int64 {
	if l.opt.Capacity == nil {
		return leanBytes
	}
	bytes := min(maxBaseBytes, total/baseDivisor)
	if capacity := l.space.capacity; capacity > 0 {
		bytes = min(bytes, leanBytes+2*min(capacity-l.snapshots().all, maxBaseBytes))
	}
	return max(bytes, leanBytes)
}

// Stale reports whether so much has been written since the last Measure that the owner should call Measure, Wanted and
// Clean now.
func (l *Log) Stale() bool { return l.written-l.measured >= l.goal()/16 }

// sizeOfDir returns the total size of the files under dir. Files that cannot be listed are not counted, which errs on
// the safe side.
func (l *Log) sizeOfDir(dir string) (bytes int64) {
	files, _ := l.disk.List(dir)
	for _, f := range files {
		if bytes += f.Size; f.Dir {
			bytes += l.sizeOfDir(dir + "/" + f.Name)
		}
	}
	return bytes
}

// sizes holds the total and the maximum size of the replicas' current snapshots.
type sizes struct{ all, largest int64 }

func (l *Log) snapshots() (s sizes) {
	for _, m := range l.order {
		if m.Snap != nil {
			s = sizes{s.all + int64(m.Snap.Bytes), max(s.largest, int64(m.Snap.Bytes))}
		}
	}
	return s
}

// live returns the total size of the segments, excluding the unwritten end of the current one.
func (l *Log) live() int64 {
	if seg := l.segment(); seg != nil {
		return l.Bytes() - (seg.size - seg.end)
	}
	return l.Bytes()
}

// usable returns the space available for segments and for snapshot growth. It is negative if there is no room to
// replace the largest snapshot.
func (l *Log) usable() int64 {
	s := l.snapshots()
	return l.space.total - s.all - s.largest
}

// limit returns the maximum log length that still leaves room for the snapshots needed to shorten the log.
func (l *Log) limit() int64 { return l.baseLimit() + l.bonus() }

// baseLimit returns the part of limit that is safe no matter how much the data grows.
func (l *Log) baseLimit() int64 { return l.usable() / 8 * 3 }

// bonus returns the log space that is allowed beyond baseLimit. When the data is near its capacity, the snapshots
// cannot grow much, so the log may use the space set aside for their growth. Without the bonus, a full cache on a disk
// three times its size would write new snapshots whenever a fifth of its keys had changed.
func (l *Log) bonus() int64 {
	growth := l.space.capacity - l.snapshots().all
	if l.space.capacity == 0 || growth < 0 || !l.fits() {
		return 0
	}
	return max(0, l.usable()/2-growth-2*min(l.opt.SegmentBytes, minSegmentBytes))
}

// usesBonus reports whether bonus raises the soft limit, which happens when a full cache is on a small disk.
func (l *Log) usesBonus() bool { return l.softLimit() > l.softLimitWith(0) }

// minLength returns the shortest log that a node can work with. With less, it would do little but write snapshots.
func (l *Log) minLength() int64 {
	return max(2*min(l.opt.SegmentBytes, minSegmentBytes), l.snapshots().all/16)
}

// fits reports whether the disk has room for the data and a log.
func (l *Log) fits() bool { return l.baseLimit() >= l.minLength() }

// Needs returns how much free disk space the log needs in addition to its current files. With less, Room reports Full,
// and deleting segments does not help.
func (l *Log) Needs() int64 { return max(0, l.snapshots().largest+(l.minLength()/3+1)*8-l.Bytes()) }

// FitsCopies reports whether the disk would still have room for a log if it held extra copies of the n largest
// snapshots.
func (l *Log) FitsCopies(n int64) bool {
	s := l.snapshots()
	return l.baseLimit()-min(s.all, n*s.largest)/8*3 >= l.minLength()
}

// softLimit returns the length that the log aims not to exceed. On a disk with enough room, the snapshots, the snapshot
// being written and the log then add up to three times the size of the data, plus baseLength.
func (l *Log) softLimit() int64 { return l.softLimitWith(l.bonus()) }

func (l *Log) softLimitWith(bonus int64) int64 {
	s := l.snapshots()
	lean := l.space.baseLength
	if l.opt.Short {
		lean = leanBytes + l.bulkRoom()
	}
	return min(min(l.opt.MaxBytes, lean)+2*s.all-s.largest, max(l.baseLimit(), l.minLength())/3*2+bonus)
}

// bulkRoom returns how many bytes of large flushes are exempt from the soft limit when Options.Short is set. Large
// values can fill leanBytes several times a second, and snapshots would then take a third of the disk bandwidth and CPU
// time. Such entries are quick to replay at startup.
func (l *Log) bulkRoom() (bytes int64) {
	if !l.opt.Short {
		return 0
	}
	for _, seg := range l.segments {
		bytes += seg.bulky
	}
	return max(0, min(bytes, l.space.baseLength-leanBytes))
}

// Together returns the maximum combined size of snapshots that are written concurrently. A single snapshot may be
// larger. Snapshots can occupy their full size in memory while they are written, so the limit is lower for a small
// cache.
func (l *Log) Together() int64 {
	return min(l.softLimitWith(0), leanBytes, cmp.Or(l.space.capacity, leanBytes)) / 8
}

// segmentBytes returns the size of the next segment. The log can only delete whole segments, so it needs several of
// them.
func (l *Log) segmentBytes() int64 {
	length := l.softLimitWith(0)
	if goal := l.goal(); goal < length {
		// The goal can rise with every write. Without rounding, Prepare would extend and sync the next segment each
		// time.
		length = goal / minGoalBytes * minGoalBytes
	}
	return min(l.opt.SegmentBytes, max(length/8, minSegmentBytes)) &^ (blockBytes - 1)
}

// snapshotMargin returns the disk space that segments leave free, so that the small snapshots of emptied shards can be
// written even on a full disk.
func (l *Log) snapshotMargin() int64 { return l.reserve() / 4 &^ (blockBytes - 1) }

// reserve returns the segment space that ordinary entries may not use. It is set aside for startup, the elections that
// follow, and entries that empty the shards. Those entries may use nearly all of it, because they end the shortage. A
// follower may also use a part; see Room.Follow.
func (l *Log) reserve() int64 { return min(reserveBytes, l.opt.SegmentBytes/4) }

// affordable returns the largest size, up to wanted, of a new segment that fits on the disk.
func (l *Log) affordable(wanted int64) int64 {
	return min(wanted, l.space.segments-l.Bytes()) &^ (blockBytes - 1)
}

// shorten truncates a preallocated segment to free disk space. An error is ignored, because it only wastes space.
func (s *segment) shorten(size int64) {
	s.size = size
	_ = s.file.Truncate(size)
}

// tighten shrinks oversized segments when disk space is short, for example because the data or other files have grown.
// It truncates the preallocated segment. If the current segment is the only one and no replica needs it, tighten starts
// a new segment so that Clean can delete the current one.
func (l *Log) tighten() error {
	size := l.segmentBytes()
	if l.err != nil || l.fits() && l.live() < l.limit() {
		return l.err
	}
	if l.prepared != nil && l.prepared.size > 2*size {
		l.prepared.shorten(2 * size)
	}
	seg := l.segment()
	if len(l.segments) > 1 || seg.size <= 2*size || l.records > 0 || l.pinned(seg) {
		return nil
	}
	if err := l.flush(flagTable); !errors.Is(err, vfs.ErrNoSpace) {
		return err
	}
	return nil
}
