package persist

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"duva/persist/vfs"
)

// The superblock holds the facts that a start needs before it reads the log. The file super has two slots of 4 KiB for
// it. The log writes to them alternately, so that a torn write leaves the other one intact.
//
//	magic u64 | version u32 | life u32 | generation u64 | replid 20 | node id 20 | shards u32 | boot id 16 | oldest u64 |
//	watermark u64 | policy u8 | clean u8 | tail damaged u8 | 0 u8 | reason u32 + bytes |
//	segment u64 | segment bytes u64 | level u32 | 0 | crc u32 at 4092
//
// Version 1 had no number of shards. Releases before 0.5.0 ignore the level, and write 0.
type super struct {
	generation uint64
	id         Identity
	life       uint32
	boot       [16]byte // id of the kernel under which the life runs
	oldest     uint64   // number of the oldest segment; lower ones are deleted
	watermark  uint64   // number of the last flush known to be durable
	policy     Policy
	clean      bool   // Close has ended the life
	reason     string // the reason given to Close
	level      int    // see Options.Level

	segment      uint64 // number of the segment that the log writes to; 0 if there is none yet
	segmentBytes int64  // size of its file

	tailDamaged bool // a start has found Report.TailDamaged, and its doubts may not be durable yet
}

const (
	superName    = "super"
	superMagic   = 0x7265707573617664 // "dvasuper"
	superVersion = 2
	maxReason    = 1024
)

func (s *super) encode() []byte {
	p, le := make([]byte, 0, blockBytes), binary.LittleEndian
	p = appendU64(p, superMagic)
	p = le.AppendUint32(le.AppendUint32(p, superVersion), s.life)
	p = appendU64(p, s.generation)
	p = append(s.id.encode(p), s.boot[:]...)
	p = appendU64(appendU64(p, s.oldest), s.watermark)
	p = append(p, byte(s.policy), 0, 0, 0)
	if s.clean {
		p[len(p)-3] = 1
	}
	if s.tailDamaged {
		p[len(p)-2] = 1
	}
	p = appendBytes(p, []byte(s.reason[:min(len(s.reason), maxReason)]))
	p = appendU64(appendU64(p, s.segment), uint64(s.segmentBytes))
	p = le.AppendUint32(p, uint32(s.level))
	p = append(p, zeroBlock[len(p):blockBytes-4]...)
	return le.AppendUint32(p, sumOf(p))
}

func parseSuper(p []byte) (s super, ok bool, err error) {
	le := binary.LittleEndian
	if len(p) < blockBytes || le.Uint64(p) != superMagic || le.Uint32(p[blockBytes-4:]) != sumOf(p[:blockBytes-4]) {
		return s, false, nil
	}
	if v := le.Uint32(p[8:]); v != superVersion {
		return s, false, fmt.Errorf("%s: version %d, want %d: %w", superName, v, superVersion, ErrVersion)
	}
	c := cursor{p: p[12:]}
	s.life, s.generation = le.Uint32(c.take(4)), c.u64()
	s.id = parseIdentity(c.take(identityBytes))
	copy(s.boot[:], c.take(16))
	s.oldest, s.watermark = c.u64(), c.u64()
	b := c.take(4)
	s.policy, s.clean, s.tailDamaged = Policy(min(b[0], byte(FsyncNo))), b[1] == 1, b[2] == 1
	s.reason = string(c.bytes())
	s.segment, s.segmentBytes = c.u64(), int64(c.u64())
	s.level = int(le.Uint32(c.take(4)))
	return s, true, nil
}

// Owner returns the identity of the log on disk. The error is fs.ErrNotExist if there is none, or if its superblock is damaged.
func Owner(disk vfs.Disk) (Identity, error) {
	s, bad, err := readSuper(disk)
	if err == nil && bad == 2 {
		err = errNone
	}
	return s.id, err
}

// readSuper returns the newer of the intact slots, and the number of damaged slots.
func readSuper(disk vfs.Disk) (s super, bad int, err error) {
	f, err := disk.Open(superName, vfs.Read)
	if errors.Is(err, fs.ErrNotExist) {
		return s, 2, nil
	}
	if err != nil {
		return s, 0, err
	}
	defer f.Close()
	return readSlots(f)
}

// SameLife reports whether two superblocks are readable, and were last written by the same life of the same log.
func SameLife(a, b io.ReaderAt) bool {
	x, badX, errX := readSlots(a)
	y, badY, errY := readSlots(b)
	return errX == nil && errY == nil && badX < 2 && badY < 2 && x.id == y.id && x.life == y.life && x.boot == y.boot
}

// readSlots is readSuper for an open file.
func readSlots(f io.ReaderAt) (s super, bad int, err error) {
	var p [2 * blockBytes]byte
	n, err := f.ReadAt(p[:], 0)
	if err != nil && err != io.EOF {
		return s, 0, err
	}
	for slot := range 2 {
		got, ok, err := parseSuper(p[min(n, slot*blockBytes):min(n, (slot+1)*blockBytes)])
		switch {
		case err != nil:
			return s, 0, err
		case !ok:
			bad++
		case got.generation >= s.generation:
			s = got
		}
	}
	return s, bad, nil
}

// writeSuper writes the next generation to the older slot.
func (l *Log) writeSuper() error {
	if seg := l.segment(); seg != nil {
		l.super.segment, l.super.segmentBytes = seg.number, seg.size
	}
	l.super.generation++
	_, err := l.superFile.WriteAt(l.super.encode(), int64(l.super.generation%2)*blockBytes)
	if err == nil {
		err = l.superFile.Sync()
	}
	return err
}
