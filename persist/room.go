package persist

import (
	"cmp"
	"errors"
	"math"

	"duva/persist/vfs"
)

// The log shares the disk with the snapshots, and only new snapshots let it delete entries. So it never takes the space that they need.
// It divides the space that it may use, which is the free space and its own files:
//
//	| snapshots | a second copy of the largest |<------------------ usable ------------------>|
//	                                           | segments | growth of the snapshots | spare |
//	                                           0         3/8                       3/4
//
// The snapshots usually grow by no more than the entries that they replace. Writes of clients wait when the segments reach their
// limit, and the spare part is for entries that were under way by then, and for deletions. The snapshots of a full
// cache cannot grow, so its segments get up to 7/8: see bonus.

const (
	leanBytes    = 64 << 20  // length at which the log aims if there is no data, unless Options.MaxBytes is less
	roomyBytes   = 256 << 20 // the most that takes its place: see lean
	roomyPart    = 16        // ... and the part of the disk's space that it may be
	leastSegment = 2 << 20   // size of the segments on a disk with little room, unless Options.SegmentBytes is less
	reserveBytes = 1 << 20   // see reserve

	unlimited = math.MaxInt64 / 4 // more than any disk has; sums of it do not overflow
)

// space is the result of Measure.
type space struct {
	total    int64 // the most that segments and snapshots may take together
	segments int64 // the most that the disk can hold in segments, beside the present snapshot files and the spare for further ones
	lean     int64 // see Log.lean
	capacity int64 // see Options.Capacity
}

// Room says which entries the owner of a log should append. Votes and the records of snapshots are always welcome.
type Room struct {
	Long  bool // the log is much longer than the data needs: writes should wait while snapshots shorten it
	Short bool // the log has reached the limit that the disk sets: writes must wait for snapshots, and fail if those do not help
	Full  bool // snapshots cannot help, because the data is too large for the disk, or the disk has refused a segment: writes must fail

	Urgent bool // the log nears its limit or has reached its Budget: no snapshot may be put off

	Entries int64 // bytes that the disk can still take in entries; one that deletes keys is welcome even if the disk is Full
	Follow  int64 // the same with a part of the reserve, for short entries of a leader that has a little more room
	Last    int64 // the same with a reserve, for entries that delete all keys; the rest is for the next start
}

// Room returns the state of the disk, by the last Measure and the flushes since.
func (l *Log) Room() Room {
	live, usable := l.live(), l.usable()
	writable := l.space.segments - l.Bytes() // in a further segment
	if seg := l.segment(); seg != nil {
		writable = max(writable, seg.size-seg.end)
	}
	r := Room{Long: live >= l.aim()/2*3, Short: live >= l.limit(), Full: l.noRoom || !l.fits() || l.Overfull(),
		Entries: max(0, writable-l.reserve()), Follow: max(0, writable-l.reserve()/8*5), Last: max(0, writable-l.reserve()/8)}
	r.Urgent = r.Full || live >= min(l.limit()/6*5, l.Budget())
	if l.fits() && live >= usable/2+l.bonus()/8*7 {
		r.Entries = 0
	}
	return r
}

// Measure looks how much space the disk has. limit is the most that segments and snapshots should take together, or 0 for no limit.
// Call it every second, and whenever Stale reports true.
// If writes need the room of kept files, it releases them, the oldest first.
func (l *Log) Measure(limit int64) {
	l.kept.limit = limit
	released := int64(0)
	for l.measure(limit); l.keptCrowd(); l.measure(limit) {
		released = l.kept.oldest()
		_ = l.Release(released) // the next start deletes a file that stays
	}
	if released != 0 {
		l.kept.noteYield(released)
	}
}

func (l *Log) measure(limit int64) {
	l.space, l.measured = space{total: unlimited, segments: unlimited, lean: leanBytes}, l.written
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
	if free < 8*(leanBytes+2*snapshots) { // else unfinished files make no difference, and listing them takes time
		yielding := l.kept.size("snap/") // a long entry can have their room
		segments, snapshots = l.sizeOfDir("log")+yielding, l.sizeOfDir("snap")-yielding
	}
	total := min(l.space.total, free+segments+snapshots)
	l.space = space{total, segments + max(0, free-l.spare()), l.lean(total), l.space.capacity}
	if p := l.prepared; p != nil && free < l.spare() && p.size >= l.reserve()*3/2+l.spare() {
		p.shorten(p.size - l.spare()) // after FLUSHALL, the snapshots need a few blocks
	}
}

// lean returns the part of the aim that does not depend on the data. With little data, a log of leanBytes fills within seconds, and its
// snapshots take a fifth of the processor time. So on a large disk the log also uses the room that the data may need later.
func (l *Log) lean(total int64) int64 {
	if l.opt.Capacity == nil {
		return leanBytes
	}
	bytes := min(roomyBytes, total/roomyPart)
	if capacity := l.space.capacity; capacity > 0 {
		bytes = min(bytes, leanBytes+2*min(capacity-l.snapshots().all, roomyBytes))
	}
	return max(bytes, leanBytes)
}

// Stale reports whether the log has written so much since the last Measure that it is time for the next one, and for Wanted and Clean.
func (l *Log) Stale() bool { return l.written-l.measured >= l.goal()/16 }

// sizeOfDir returns the size of the files in and below a directory. Files that cannot be listed do not count, which is the safe side.
func (l *Log) sizeOfDir(dir string) (bytes int64) {
	files, _ := l.disk.List(dir)
	for _, f := range files {
		if bytes += f.Size; f.Dir {
			bytes += l.sizeOfDir(dir + "/" + f.Name)
		}
	}
	return bytes
}

// sizes are the sizes of the snapshots that records name.
type sizes struct{ all, largest int64 }

func (l *Log) snapshots() (s sizes) {
	for _, m := range l.order {
		if m.Snap != nil {
			s = sizes{s.all + int64(m.Snap.Bytes), max(s.largest, int64(m.Snap.Bytes))}
		}
	}
	return s
}

// live returns the size of the segments without the part that is not written yet.
func (l *Log) live() int64 {
	if seg := l.segment(); seg != nil {
		return l.Bytes() - (seg.size - seg.end)
	}
	return l.Bytes()
}

// usable returns the space for segments and for the growth of the snapshots. It is negative if a snapshot cannot be replaced.
func (l *Log) usable() int64 {
	s := l.snapshots()
	return l.space.total - s.all - s.largest
}

// limit returns the greatest length of the log that leaves room for the snapshots that shorten it.
func (l *Log) limit() int64 { return l.share() + l.bonus() }

// share returns the part of the limit that holds however the data grows.
func (l *Log) share() int64 { return l.usable() / 8 * 3 }

// bonus returns the room that the snapshots cannot need, because the data is near its capacity. With only its share, a
// full cache on a disk of three times its size would write all keys again whenever a fifth of them has changed.
func (l *Log) bonus() int64 {
	growth := l.space.capacity - l.snapshots().all
	if l.space.capacity == 0 || growth < 0 || !l.fits() {
		return 0
	}
	return max(0, l.usable()/2-growth-2*min(l.opt.SegmentBytes, leastSegment))
}

// usesBonus reports whether this is the log of a full cache, on a disk whose share would be too short for it.
func (l *Log) usesBonus() bool { return l.aim() > l.aimWith(0) }

// least returns the shortest log with which a node can work. With less, it would do little else than write snapshots.
func (l *Log) least() int64 {
	return max(2*min(l.opt.SegmentBytes, leastSegment), l.snapshots().all/16)
}

// fits reports whether the disk has room for the data and a log.
func (l *Log) fits() bool { return l.share() >= l.least() }

// Needs returns the free space below which the disk is Full, even if the log is as short as it can be.
func (l *Log) Needs() int64 { return max(0, l.snapshots().largest+(l.least()/3+1)*8-l.Bytes()) }

// Space returns the most that segments and snapshots may take together, or 0 if no limit is known.
func (l *Log) Space() int64 {
	if l.space.total == unlimited {
		return 0
	}
	return l.space.total
}

// FitsCopies reports whether the disk would still have room for a log with further copies of its largest snapshots.
func (l *Log) FitsCopies(n int64) bool {
	s := l.snapshots()
	return l.share()-min(s.all, n*s.largest)/8*3 >= l.least()
}

// aim returns the length that the log should not exceed. If the disk has room, the snapshots, the one that is being written and the
// log then take three times the data and the result of lean.
func (l *Log) aim() int64 { return l.aimWith(l.bonus()) }

func (l *Log) aimWith(bonus int64) int64 {
	s := l.snapshots()
	lean := l.space.lean
	if l.opt.Short {
		lean = leanBytes + l.bulkRoom()
	}
	return min(min(l.opt.MaxBytes, lean)+2*s.all-s.largest, max(l.share(), l.least())/3*2+bonus)
}

// bulkRoom returns the bytes of long flushes that do not count towards the length of a log with Options.Short. Large
// values fill leanBytes several times a second, and the snapshots would then take a third of the disk's bandwidth and of
// the processor time. A start replays such entries quickly.
func (l *Log) bulkRoom() (bytes int64) {
	if !l.opt.Short {
		return 0
	}
	for _, seg := range l.segments {
		bytes += seg.bulky
	}
	return max(0, min(bytes, l.space.lean-leanBytes))
}

// Together returns the number of bytes that snapshots may have which are written at the same time. A single one may be larger.
// Their buffers may take as much memory again, so a small cache gets less.
func (l *Log) Together() int64 {
	return min(l.aimWith(0), leanBytes, cmp.Or(l.space.capacity, leanBytes)) / 8
}

// segmentBytes returns the size of the next segment. The log can only delete whole segments, so it needs several of them.
func (l *Log) segmentBytes() int64 {
	length := l.aimWith(0)
	if goal := l.goal(); goal < length {
		// The goal can rise with each write. Unless it is rounded, Prepare extends and syncs the next segment as often.
		length = goal / calmBytes * calmBytes
	}
	return min(l.opt.SegmentBytes, max(length/8, leastSegment)) &^ (blockBytes - 1)
}

// spare returns the space that stays free for the snapshots of empty shards.
func (l *Log) spare() int64 { return l.reserve() / 4 &^ (blockBytes - 1) }

// reserve returns the space in the segments that other entries leave for starts, their elections, and entries that empty the
// shards. Those may take nearly all of it, because they end the shortage.
func (l *Log) reserve() int64 { return min(reserveBytes, l.opt.SegmentBytes/4) }

// affordable returns the size of a further segment that the disk has room for: wanted, or less.
func (l *Log) affordable(wanted int64) int64 {
	return min(wanted, l.space.segments-l.Bytes()) &^ (blockBytes - 1)
}

// shorten gives the end of a prepared segment back to the disk. After an error the file only takes more space.
func (s *segment) shorten(size int64) {
	s.size = size
	_ = s.file.Truncate(size)
}

// tighten replaces segments that have become too large for the disk, because other files or the data have grown. It begins a new
// segment if the present one is the only one, so that Clean can delete it.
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
