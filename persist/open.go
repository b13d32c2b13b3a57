package persist

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"path"
	"slices"

	"duva/persist/vfs"
)

// Report describes the log that Open found.
type Report struct {
	Fresh       bool
	Life        uint32
	Reason      string    // the reason given to Close; "" if the last life ended without it
	PowerCut    bool      // the power failed under a weak policy: every replica is in Tail doubt
	Flushes     int       // number of intact flushes
	Bytes       int64     // size of the intact flushes
	Torn        *Damage   // the first fault in the end of the log, which Open has dropped; nil if there is none
	TailDamaged bool      // that end may contain acknowledged flushes: every replica is in Tail doubt
	Damages     []*Damage // all damage to durable bytes; the replicas of its Groups are in Votes doubt
}

// Open starts a life on the log on disk, and creates the log if there is none. It reads the whole log, begins a new
// segment, and writes again there all flushes that may not be durable. When it returns, every State of the Log is
// durable.
//
// Open drops a flush that a crash has cut off. If acknowledged entries may be missing at the end, it gives all replicas
// a Tail doubt. If replicas are damaged, it gives them a Votes doubt and reports the Damages. It fails if the disk
// fails, if another process uses the log, or if the log belongs to another version or node. It also fails, with a
// *Damage, if a replica may be lost whose id no record names. Then it has changed none of the existing files.
//
// If the disk is full, Open takes the space for the new segment from the unused parts of the log's own files.
//
// If Options.New is the zero Identity, Open creates no log: without one it returns an error that is fs.ErrNotExist, and
// leaves the disk unchanged.
func Open(disk vfs.Disk, opt Options) (*Log, *Report, error) {
	opt.SegmentBytes = max(cmp.Or(opt.SegmentBytes, 64<<20), 2*blockBytes)
	opt.MaxBytes = cmp.Or(opt.MaxBytes, 1<<30)
	opt.SnapshotBytes = cmp.Or(opt.SnapshotBytes, 64<<20)
	opt.FlushBytes = cmp.Or(opt.FlushBytes, 1<<30)
	opt.BufferBytes = cmp.Or(opt.BufferBytes, 8<<20)
	opt.LoadBytes = cmp.Or(opt.LoadBytes, 256<<10)
	l, rep, err := openLog(disk, opt, false)
	if errors.Is(err, vfs.ErrNoSpace) {
		return openLog(disk, opt, true)
	}
	return l, rep, err
}

// openLog is one attempt of Open. cramped means that the disk is full.
func openLog(disk vfs.Disk, opt Options, cramped bool) (*Log, *Report, error) {
	l := &Log{disk: disk, opt: opt, rand: rand.New(rand.NewPCG(opt.Seed, 0x10651)), replicas: map[Group]*replica{},
		buf: make([]byte, flushHeader, blockBytes), space: space{unlimited, unlimited, leanBytes, 0}}
	rep := &Report{}
	if opt.New == (Identity{}) {
		if err := Exists(disk); err != nil {
			return nil, nil, err
		}
	}
	for _, dir := range []string{"log", "snap"} {
		err := disk.MakeDir(dir)
		if errors.Is(err, fs.ErrExist) {
			return nil, nil, taken(dir)
		}
		if err != nil {
			return nil, nil, err
		}
	}
	unlock, err := disk.Lock("lock")
	if err != nil {
		return nil, nil, err
	}
	l.unlock = unlock
	if err := l.open(rep, cramped); err != nil {
		l.release()
		return nil, nil, err
	}
	return l, rep, nil
}

// Exists returns an error that is fs.ErrNotExist if the disk has no file of a log.
func Exists(disk vfs.Disk) error {
	top, err := disk.List(".")
	if err != nil || slices.ContainsFunc(top, func(f vfs.Info) bool { return f.Name == superName }) {
		return err
	}
	if slices.ContainsFunc(top, func(f vfs.Info) bool { return f.Name == "log" && !f.Dir }) {
		return taken("log")
	}
	segments, err := disk.List("log")
	if err == nil && len(segments) == 0 || errors.Is(err, fs.ErrNotExist) {
		return errNone
	}
	return err
}

// taken returns the error for a file with the name of a directory.
func taken(dir string) error {
	return fmt.Errorf("the server needs a directory named %s, but there is a file with this name: rename the file, or choose another directory with --dir", dir)
}

// Delete deletes the log on disk, which must be closed, with all snapshots. If it is interrupted, Open fails, and Delete
// can be called again.
func Delete(disk vfs.Disk) error {
	var remove func(dir string) error
	remove = func(dir string) error {
		files, err := disk.List(dir)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		for _, f := range files {
			name := path.Join(dir, f.Name)
			if f.Dir {
				err = errors.Join(err, remove(name))
			} else {
				err = errors.Join(err, disk.Remove(name))
			}
		}
		return err
	}
	err := errors.Join(remove("snap"), remove("log"))
	if err == nil {
		err = disk.Remove(superName)
	}
	return err
}

var errNone = fmt.Errorf("log: %w", fs.ErrNotExist)

func (l *Log) open(rep *Report, cramped bool) error {
	bad, err := l.openSuper(rep)
	if err != nil {
		return err
	}
	if err := l.openKept(cramped || rep.Fresh); err != nil {
		return err
	}
	s := &scan{l: l, rep: rep, life: l.super.life}
	l.opening = s
	if err := s.read(bad); err != nil {
		return err
	}
	s.weak = l.super.policy != FsyncAlways || bad == 2
	s.closed = l.super.clean && bad == 0 && s.life == l.super.life // the disk may have lost the write of a later life
	rep.PowerCut = s.weak && !rep.Fresh && l.super.boot != l.opt.Boot && !s.closed
	if err := s.replay(); err != nil {
		return err
	}
	// The watermark of a closed log covers all flushes, and a power cut leaves any remains of those that were not synced.
	rep.TailDamaged = l.super.tailDamaged || rep.TailDamaged && !s.closed && !rep.PowerCut
	if s.closed {
		rep.Reason = l.super.reason
	}
	if cramped {
		if err := s.makeRoom(); err != nil {
			return err
		}
		l.Measure(0)
	}
	l.super.life = max(s.life, l.opt.Lives) + 1 // the header of the new segment records it first, the superblock follows
	rep.Life = l.super.life
	if err := l.begin(s); err != nil {
		return err
	}
	slots := 1
	if l.super.policy != l.opt.Fsync {
		slots = 2 // the next start may read either slot, and neither may name a stronger policy than this life has
	}
	l.super = super{
		generation: l.super.generation,
		id:         l.super.id,
		life:       l.super.life,
		boot:       l.opt.Boot,
		oldest:     l.super.oldest,
		watermark:  l.durable,
		policy:     l.opt.Fsync,
		level:      l.super.level,
	}
	for range slots {
		if err := l.writeSuper(); err != nil {
			return err
		}
	}
	if err := l.storeLevel(); err != nil {
		return err
	}
	// Sync also the name of an existing superblock: the life that created it may have ended before the name was
	// durable.
	if err := l.disk.SyncDir("."); err != nil {
		return err
	}
	l.opening = nil
	if err := s.discard(); err != nil {
		return err
	}
	err = l.sweepAll()
	l.Measure(0)
	return err
}

// openSuper reads the superblock and lists the segments. If it finds neither, it creates a new log, beginning with the
// superblock, so that all later files have an owner. It returns the number of damaged slots.
func (l *Log) openSuper(rep *Report) (bad int, err error) {
	if l.super, bad, err = readSuper(l.disk); err != nil {
		return bad, err
	}
	files, err := l.disk.List("log")
	if err != nil {
		return bad, err
	}
	for _, f := range files {
		if number, ok := segmentNumber(f.Name); ok {
			l.segments = append(l.segments, &segment{number: number, size: f.Size})
			l.numbered = max(l.numbered, number)
		}
	}
	slices.SortFunc(l.segments, func(a, b *segment) int { return cmp.Compare(a.number, b.number) })
	rep.Fresh = bad == 2 && len(l.segments) == 0
	if rep.Fresh && l.opt.New == (Identity{}) {
		return bad, errNone
	}
	l.superFile, err = l.disk.Open(superName, vfs.Write)
	if errors.Is(err, fs.ErrNotExist) && !rep.Fresh {
		return bad, nil // begin creates the superblock, after the segments have shown the owner
	}
	if errors.Is(err, fs.ErrNotExist) {
		l.superFile, err = l.disk.Open(superName, vfs.Create)
	}
	if err != nil || !rep.Fresh {
		return bad, err
	}
	l.super = super{id: l.opt.New, oldest: 1, policy: l.opt.Fsync, boot: l.opt.Boot, level: l.level()}
	for range 2 {
		if err := l.writeSuper(); err != nil {
			return bad, err
		}
	}
	return 0, l.disk.SyncDir(".")
}

// begin writes the first segment of the new life: the table with the doubts, and then, with their old numbers, all
// flushes that may not be durable.
func (l *Log) begin(s *scan) error {
	if err := s.decide(false); err != nil {
		return err
	}
	if l.superFile == nil {
		var err error
		if l.superFile, err = l.disk.Open(superName, vfs.Create); err != nil {
			return err
		}
	}
	if err := s.rememberTail(); err != nil {
		return err
	}
	if len(s.again) == 0 {
		if err := l.flush(0); err != nil { // only the table
			return err
		}
	}
	for i := range s.again {
		f := &s.again[i]
		records, err := s.reread(f)
		if err != nil {
			return err
		}
		rows := 0 // number of rows in the flush's own table, which the new table replaces
		for f.flags&flagTable != 0 {
			var r record
			if !parseRecord(records, &r) || r.kind != recRow {
				break
			}
			records, rows = records[r.size():], rows+1
		}
		l.buf = append(l.buf, records...)
		l.records = f.records - uint32(rows)
		l.saves = int(f.saves)
		l.groups = f.groups
		if err := l.flush(flagReissued); err != nil {
			return err
		}
	}
	if err := l.Sync(); err != nil {
		return err
	}
	return s.late()
}

// discard deletes the segments below the oldest one and, after the last flush, segments that were prepared or torn. If
// there is damage, it keeps the torn segments, because they may contain evidence.
func (s *scan) discard() error {
	removed := false
	var kept []*segment
	for _, seg := range s.l.segments {
		if seg.number >= s.l.super.oldest && (seg.end > 0 || seg.number <= s.last || len(s.rep.Damages) > 0 && !seg.blank) {
			kept = append(kept, seg)
			continue
		}
		seg.close()
		if err := s.l.remove(segmentName(seg.number), seg.size); err != nil {
			return err
		}
		removed = true
	}
	s.l.segments = kept
	if removed {
		return s.l.disk.SyncDir("log")
	}
	return nil
}
