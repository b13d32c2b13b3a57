package persist

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"duva/persist/vfs"
)

// A segment is one file of the log: a header of 4 KiB, then flushes. The first flush begins with a table of all
// replicas, so that the log can delete earlier segments.
//
// The flushes of version 2 are padded, and the log fills the file with zeros before it uses it, which makes each sync cheaper. The
// flushes of version 3 are packed, and the log only reserves the space.
//
//	magic u64 | version u32 | salt u32 | replid 20 | node id 20 | shards u32 | number u64 | life u32 | 0 |
//	crc u32 at 4092
const (
	segmentMagic  = 0x316765732d617664 // "dva-seg1"
	paddedVersion = 2
	packedVersion = 3
	maxSegment    = 4<<30 - blockBytes // offsets in a segment have 32 bits
)

func segmentName(number uint64) string { return fmt.Sprintf("log/%d.seg", number) }

// segmentNumber returns the number in the name of a segment file within log/. It reports whether name is such a name.
func segmentNumber(name string) (number uint64, ok bool) {
	_, err := fmt.Sscanf(name, "%d.seg", &number)
	return number, err == nil && segmentName(number) == "log/"+name
}

// Identity is the owner of a log, and the part of a cluster's constitution that never changes.
type Identity struct {
	Repl   [20]byte // replication id of the cluster
	Node   [20]byte // id of the node
	Shards int      // number of shards of the cluster
}

// identityBytes is the size of an encoded Identity: replid 20 | node id 20 | shards u32.
const identityBytes = 44

func (id *Identity) encode(p []byte) []byte {
	return binary.LittleEndian.AppendUint32(append(append(p, id.Repl[:]...), id.Node[:]...), uint32(id.Shards))
}

func parseIdentity(p []byte) (id Identity) {
	copy(id.Repl[:], p)
	copy(id.Node[:], p[20:])
	id.Shards = int(binary.LittleEndian.Uint32(p[40:]))
	return id
}

type segment struct {
	number uint64
	size   int64 // size of the file
	end    int64 // offset of the next flush
	salt   uint32
	file   vfs.File // nil until first used, then open until the segment is deleted
	sparse bool     // its space is only reserved, even if it is padded: see skipsZeros
	blank  bool     // a scan found only zeros after the header
	packed bool

	flushes int64 // that this life has written to it
	bulky   int64 // the bytes of those that have at least bulkyFlush
}

// flags returns the flags that all flushes of the segment have.
func (s *segment) flags() uint16 {
	if s.packed {
		return flagPacked
	}
	return 0
}

// holds reports whether the segment has room for a flush with so many bytes of records.
func (s *segment) holds(records int) bool {
	return s.end+flushBytes(int64(records), s.flags()) <= s.size
}

type segmentHead struct {
	salt   uint32
	id     Identity
	number uint64
	life   uint32
	packed bool
}

func (h *segmentHead) encode() []byte {
	p, le := make([]byte, blockBytes), binary.LittleEndian
	le.PutUint64(p, segmentMagic)
	le.PutUint32(p[8:], paddedVersion)
	if h.packed {
		le.PutUint32(p[8:], packedVersion)
	}
	le.PutUint32(p[12:], h.salt)
	h.id.encode(p[:16])
	le.PutUint64(p[60:], h.number)
	le.PutUint32(p[68:], h.life)
	le.PutUint32(p[blockBytes-4:], sumOf(p[:blockBytes-4]))
	return p
}

// Errors of Open for a log that this process must not change.
var (
	ErrVersion = errors.New("written by another version")
	ErrForeign = errors.New("belongs to another node or cluster")
)

// parseSegment reads the header of a segment and reports whether it is intact. If another version has written it, the
// error is ErrVersion.
func parseSegment(p []byte, number uint64) (h segmentHead, ok bool, err error) {
	if len(p) < blockBytes {
		return h, false, nil
	}
	p, le := p[:blockBytes], binary.LittleEndian
	if le.Uint64(p) != segmentMagic || le.Uint32(p[blockBytes-4:]) != sumOf(p[:blockBytes-4]) {
		return h, false, nil
	}
	v := le.Uint32(p[8:])
	if v != paddedVersion && v != packedVersion {
		return h, false, fmt.Errorf("%s: version %d, want %d or %d: %w", segmentName(number), v, paddedVersion, packedVersion, ErrVersion)
	}
	h = segmentHead{salt: le.Uint32(p[12:]), number: le.Uint64(p[60:]), life: le.Uint32(p[68:]), id: parseIdentity(p[16:]), packed: v == packedVersion}
	return h, h.number == number && h.salt != 0, nil
}

// Preparation is the work of creating the next segment, or of making it longer: it takes the space on the disk, and syncs the
// file and its name. Run does not use the Log, so another actor may call it while the Log continues. Afterwards pass the Preparation
// to Log.Prepared.
type Preparation struct {
	disk vfs.Disk
	head segmentHead // of a new segment
	size int64
	seg  *segment // nil before Run if the segment is new
	err  error

	sparse bool // of a new segment
}

// Run creates the segment, or makes it longer.
func (p *Preparation) Run() {
	if p.seg == nil {
		p.seg, p.err = p.make()
		return
	}
	p.err = p.seg.grow(p.size)
}

// grow makes a prepared segment longer. If the disk has room for only a part, grow leaves that room to others.
func (s *segment) grow(size int64) error {
	err := lengthen(s.file, size, s.packed || s.sparse)
	if err == nil {
		s.size = size
	} else if errors.Is(err, vfs.ErrNoSpace) {
		s.shorten(s.size)
	}
	return err
}

func (p *Preparation) make() (*segment, error) {
	f, err := p.disk.Open(segmentName(p.head.number), vfs.Create)
	if err != nil {
		return nil, err
	}
	_, err = f.WriteAt(p.head.encode(), 0)
	if err == nil {
		err = lengthen(f, p.size, p.head.packed || p.sparse)
	}
	if err == nil {
		err = p.disk.SyncDir("log")
	}
	if err != nil {
		f.Close()
		p.disk.Remove(segmentName(p.head.number)) // frees the space at once; the next start would also delete it
		return nil, err
	}
	return &segment{number: p.head.number, size: p.size, end: blockBytes, salt: p.head.salt, file: f, packed: p.head.packed,
		sparse: p.sparse}, nil
}

func lengthen(f vfs.File, size int64, sparse bool) error {
	extend := vfs.File.Allocate
	if sparse {
		extend = vfs.Reserve
	}
	if err := extend(f, size); err != nil {
		return err
	}
	return f.Sync()
}

// roll begins the next segment and puts the table before the appended records.
func (l *Log) roll() error {
	if l.opening == nil && l.keptCrowd() { // a long flush cannot wait for the next Measure
		l.Measure(l.kept.limit)
	}
	rows := uint32(0)
	l.table = l.table[:0]
	for _, m := range l.order {
		if m.Replica != 0 || m.Tombstone != 0 {
			l.table = appendRow(l.table, &m.State)
			rows++
		}
	}
	next, err := l.nextSegment(blockBytes + flushBytes(int64(len(l.table)+l.Pending()), 0))
	if err != nil {
		return fmt.Errorf("next segment: %w", err)
	}
	if l.segment() != nil {
		if err := l.Sync(); err != nil {
			return err
		}
	}
	l.segments, l.prepared = append(l.segments, next), nil
	l.buf, l.records = slices.Insert(l.buf, flushHeader, l.table...), l.records+rows
	return nil
}

// nextSegment returns a new segment of at least size bytes.
func (l *Log) nextSegment(size int64) (*segment, error) {
	if l.prepared == nil {
		p := l.preparation(max(size, l.affordable(min(l.opt.SegmentBytes, hurriedBytes))))
		p.Run()
		if err := l.Prepared(p); err != nil {
			return nil, err
		}
	}
	seg := l.prepared
	if seg.size < size {
		if err := seg.grow(size); err != nil {
			return nil, err
		}
	}
	return seg, nil
}

// hurriedBytes is the size of a segment that Flush creates because none is prepared. It is small, since the caller waits.
const hurriedBytes = 4 << 20

// Prepare returns the next piece of work on the next segment, or nil if there is none now. Without Prepare, Flush creates
// a smaller segment when it needs one.
//
// The next segment grows twice as fast as the current one fills. If it were written at once, all flushes during that time
// would wait for the disk.
func (l *Log) Prepare() *Preparation {
	size, step := l.segmentBytes(), max(l.opt.SegmentBytes/preparedParts, 4*blockBytes)
	if s := l.segment(); s != nil {
		size = min(size, (2*s.end/step+1)*step)
	}
	if size = l.affordable(size); size < 2*blockBytes || l.prepared != nil && l.prepared.size >= size {
		l.noRoom = false // Room tells whether the disk is full
		return nil
	}
	if l.prepared == nil {
		return l.preparation(size)
	}
	p := &Preparation{disk: l.disk, size: size, seg: l.prepared}
	l.prepared = nil
	return p
}

// preparedParts is the number of parts in which the next segment is written. A disk writes a part of 2 MiB within
// milliseconds.
const preparedParts = 32

func (l *Log) preparation(size int64) *Preparation {
	l.numbered++
	return &Preparation{disk: l.disk, size: min(size, maxSegment), sparse: l.skipsZeros(),
		head: segmentHead{salt: l.rand.Uint32() | 1, id: l.super.id, number: l.numbered, life: l.super.life, packed: l.packs()}}
}

// longFlush is the mean length of flushes from which the zeros are more bytes than the metadata that they save.
const longFlush = 2 * blockBytes

// bulkyFlush is the mean length of flushes from which the zeros also take more time than they save.
const bulkyFlush = 64 << 10

// skipsZeros reports whether a new segment is not filled with zeros, because snapshots or bulky flushes keep the disk
// busy already.
func (l *Log) skipsZeros() bool { return l.meanFlush >= longFlush && (l.usesBonus() || l.wasBulky()) }

// wasBulky reports whether the last full segment has bulky flushes. A single large value does not decide that.
func (l *Log) wasBulky() bool {
	if len(l.segments) < 2 {
		return false
	}
	full := l.segments[len(l.segments)-2]
	return full.flushes > 1 && full.end/full.flushes >= bulkyFlush
}

// packs reports whether a new segment is packed. A start that follows a weak policy may have to write many short flushes again, which
// would take too much room if they were padded.
func (l *Log) packs() bool {
	weak := l.opt.Fsync != FsyncAlways || l.opening != nil && l.opening.weak
	return weak && (l.packed || l.opt.Packs != nil && l.opt.Packs())
}

// Prepared adds the segment of a Preparation whose Run has ended. ErrNoSpace means that the disk has no room for the
// next segment, while at least half of the current one is free. Any other error is final.
func (l *Log) Prepared(p *Preparation) error {
	l.noRoom = errors.Is(p.err, vfs.ErrNoSpace)
	switch {
	case p.seg == nil || p.err != nil && !l.noRoom:
		return p.err
	case l.prepared == nil && (len(l.segments) == 0 || l.segments[len(l.segments)-1].number < p.seg.number):
		l.prepared = p.seg
		return p.err
	}
	p.seg.close() // Flush has created another segment in the meantime
	return errors.Join(p.err, l.disk.Remove(segmentName(p.seg.number)))
}
