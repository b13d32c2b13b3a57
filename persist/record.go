package persist

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
)

// A record is a header of 40 bytes and data, padded with zeros to a multiple of 8:
//
//	len u32 | sum u32 | hcrc u32 | kind u8 | flags u8 | 0 u16 | group u32 | 0 u32 | index u64 | term u64
//
// sum is the CRC-32C of the data, and hcrc that of the other bytes of the header. The record of an entry contains
// neither its offset nor its replica, so it has the same bytes on all disks of the group.
const recordHeader = 40

type recordKind uint8

const (
	recCommand  = recordKind(Command)
	recNoop     = recordKind(Noop)
	recConfig   = recordKind(ConfigEntry)
	recTruncate = iota + recordKind(1) // index, term: of the last entry kept; data: the chain there
	recHard                            // index: of the last entry, term; flags: doubt; data: vote, commit, chain, replica
	recReset                           // index, term; data: replica, branch, chain, config
	recSnap                            // index, term; data: chain, bytes, sum, config, info
	recDoubt                           // flags: kind; data: from, to, cause
	recDrop                            // index: the tombstone
	recRow                             // only in a table; data: the State without runs and configs
	recordKinds
)

var kindNames = [recordKinds]string{"nothing", "command", "noop", "config", "truncate", "hard", "reset", "snap", "doubt", "drop", "row"}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func sumOf(p []byte) uint32 { return crc32.Update(0, castagnoli, p) }

// record is a decoded record. data is a part of the flush and not a copy.
type record struct {
	kind  recordKind
	flags uint8
	group Group
	sum   uint32
	index uint64
	term  uint64
	data  []byte
}

func (r *record) isEntry() bool { return r.kind <= recConfig }

func (r *record) String() string {
	if r.isEntry() {
		return fmt.Sprintf("entry %d of group %d", r.index, r.group)
	}
	return fmt.Sprintf("%s record of group %d", kindNames[r.kind], r.group)
}

func padded(n int) int { return (n + 7) &^ 7 }

// size returns the size of the record in a flush.
func (r *record) size() int { return recordHeader + padded(len(r.data)) }

// appendRecord appends the header of a record. The caller appends the data and calls seal.
func appendRecord(dst []byte, kind recordKind, flags uint8, g Group, index, term uint64) []byte {
	var h [recordHeader]byte
	h[12], h[13] = byte(kind), flags
	le := binary.LittleEndian
	le.PutUint32(h[16:], uint32(g))
	le.PutUint64(h[24:], index)
	le.PutUint64(h[32:], term)
	return append(dst, h[:]...)
}

// seal completes the record that begins at off and whose data ends dst: it fills in the length and the checksums, and
// pads the record.
func seal(dst []byte, off int) []byte {
	return sealSum(dst, off, sumOf(dst[off+recordHeader:]))
}

func sealSum(dst []byte, off int, sum uint32) []byte {
	h, n := dst[off:off+recordHeader], len(dst)-off-recordHeader
	binary.LittleEndian.PutUint32(h, uint32(n))
	binary.LittleEndian.PutUint32(h[4:], sum)
	binary.LittleEndian.PutUint32(h[8:], headerSum(h))
	var pad [8]byte
	return append(dst, pad[:padded(n)-n]...)
}

func headerSum(h []byte) uint32 {
	return crc32.Update(crc32.Update(0, castagnoli, h[:8]), castagnoli, h[12:recordHeader])
}

// parseRecord reads the record at the start of p. It reports whether the header is intact and the record fits into p,
// but does not check the data.
func parseRecord(p []byte, r *record) bool {
	if len(p) < recordHeader || p[12] == 0 || p[12] >= byte(recordKinds) {
		return false
	}
	return binary.LittleEndian.Uint32(p[8:]) == headerSum(p[:recordHeader]) && decodeRecord(p, r)
}

// decodeRecord is parseRecord for a record whose header is known to be intact.
func decodeRecord(p []byte, r *record) bool {
	le := binary.LittleEndian
	n := int64(le.Uint32(p))
	if recordHeader+(n+7)&^7 > int64(len(p)) {
		return false
	}
	*r = record{recordKind(p[12]), p[13], Group(le.Uint32(p[16:])), le.Uint32(p[4:]), le.Uint64(p[24:]), le.Uint64(p[32:]), p[recordHeader : recordHeader+n]}
	return true
}

// appendSave appends the records of a Save, and returns their number. replica and doubt are those of the group after
// the Save.
func appendSave(dst []byte, s *Save, replica uint64, doubt DoubtKind) ([]byte, int) {
	n, at := 0, 0
	begin := func(kind recordKind, flags uint8, index, term uint64) {
		n, at = n+1, len(dst)
		dst = appendRecord(dst, kind, flags, s.Group, index, term)
	}
	if r := s.Reset; r != nil {
		begin(recReset, 0, r.Index, r.Term)
		dst = appendU64(appendU64(appendU64(dst, r.Replica), uint64(r.Branch)), r.Chain)
		dst = seal(appendBytes(dst, r.Config), at)
	}
	if s.Truncate != nil {
		begin(recTruncate, 0, *s.Truncate, 0)
		dst = seal(appendU64(dst, 0), at) // completeTruncate fills in term and chain
	}
	for i := range s.Entries {
		e := &s.Entries[i]
		begin(recordKind(e.Kind), 0, e.Index, e.Term)
		dst = sealSum(appendData(dst, e.Data), at, e.Sum)
	}
	if s.Snap != nil {
		begin(recSnap, 0, s.Snap.Index, s.Snap.Term)
		dst = seal(appendSnap(dst, s.Snap), at)
	}
	if d := s.Doubt; d != nil {
		begin(recDoubt, uint8(d.Kind), 0, 0)
		dst = seal(appendDoubt(dst, d), at)
	}
	if s.Drop != 0 {
		begin(recDrop, 0, s.Drop, 0)
		return seal(dst, at), n
	}
	begin(recHard, uint8(doubt), s.Hard.Last, s.Hard.Term)
	dst = appendU64(appendU64(dst, s.Hard.Vote), s.Hard.Commit)
	return seal(appendU64(appendU64(dst, s.Hard.Chain), replica), at), n
}

// longData is the length of the steps in which appendData copies a long entry. Some processors bypass their
// caches for longer copies, and the flush would then have to fetch the bytes again.
const longData = 256 << 10

// appendData appends the data of an entry. Go cannot interrupt a single copy, so a long one would keep the node from its heartbeats.
// A buffer that grows for a long entry gets room for the rest of the flush, so that the entry is not copied again.
func appendData(dst, data []byte) []byte {
	if len(data) > longData && cap(dst)-len(dst) < len(data) {
		dst = append(make([]byte, 0, len(dst)+len(data)+longData), dst...)
	}
	for len(data) > longData {
		dst, data = appendStep(dst, data[:longData]), data[longData:]
	}
	return append(dst, data...)
}

// appendStep is append. The scheduler can interrupt a goroutine at its call.
//
//go:noinline
func appendStep(dst, data []byte) []byte { return append(dst, data...) }

func appendSnap(dst []byte, s *Snap) []byte {
	dst = appendU64(appendU64(appendU64(dst, s.Chain), s.Bytes), s.Sum)
	return appendBytes(appendBytes(dst, s.Config), s.Info)
}

func appendDoubt(dst []byte, d *Doubt) []byte {
	return appendBytes(appendU64(appendU64(dst, d.From), d.To), []byte(d.Cause))
}

// appendRow appends the State of a group as a row of a table.
func appendRow(dst []byte, s *State) []byte {
	at := len(dst)
	dst = appendRecord(dst, recRow, uint8(s.Doubt.Kind), s.Group, s.Hard.Last, s.Hard.Term)
	for _, v := range []uint64{s.Replica, uint64(s.Branch), s.Tombstone, s.LastTerm, s.Hard.Vote, s.Hard.Commit, s.Hard.Chain,
		s.Floor.Index, s.Floor.Term, s.Floor.Chain} {
		dst = appendU64(dst, v)
	}
	dst = appendDoubt(appendBytes(dst, s.Floor.Config), &s.Doubt)
	if s.Snap != nil {
		dst = appendSnap(appendU64(appendU64(dst, s.Snap.Index), s.Snap.Term), s.Snap)
	}
	return seal(dst, at)
}

func appendU64(dst []byte, v uint64) []byte { return binary.LittleEndian.AppendUint64(dst, v) }

func appendBytes(dst, p []byte) []byte {
	return append(binary.LittleEndian.AppendUint32(dst, uint32(len(p))), p...)
}

// cursor reads fields one after the other. Fields past the end are zero, and set short.
type cursor struct {
	p     []byte
	short bool
}

func (c *cursor) take(n int) []byte {
	if n > len(c.p) {
		c.p, c.short = nil, true
		return nil
	}
	p := c.p[:n:n]
	c.p = c.p[n:]
	return p
}

func (c *cursor) u64() uint64 {
	if p := c.take(8); p != nil {
		return binary.LittleEndian.Uint64(p)
	}
	return 0
}

// bytes returns a copy of a byte string, or nil if it is empty.
func (c *cursor) bytes() []byte {
	p := c.take(4)
	if p == nil {
		return nil
	}
	n := binary.LittleEndian.Uint32(p)
	if uint64(n) > uint64(len(c.p)) {
		c.short = true
		return nil
	}
	return append([]byte(nil), c.take(int(n))...)
}

func (c *cursor) snap(index, term uint64) *Snap {
	s := &Snap{Point: Point{Index: index, Term: term, Chain: c.u64()}}
	s.Bytes, s.Sum = c.u64(), c.u64()
	s.Config, s.Info = c.bytes(), c.bytes()
	return s
}

func (c *cursor) doubt(kind uint8) Doubt {
	return Doubt{DoubtKind(min(kind, uint8(Votes))), c.u64(), c.u64(), string(c.bytes())}
}

// replica returns the replica id in a hard record.
func (r *record) replica() uint64 {
	c := cursor{p: r.data}
	c.take(24)
	return c.u64()
}

func (r *record) row() (s State, ok bool) {
	c := cursor{p: r.data}
	s = State{Group: r.group, Replica: c.u64(), Branch: uint32(c.u64()), Tombstone: c.u64(), LastTerm: c.u64(),
		Hard: Hard{Term: r.term, Vote: c.u64(), Commit: c.u64(), Last: r.index, Chain: c.u64()}}
	s.Floor = Point{Index: c.u64(), Term: c.u64(), Chain: c.u64(), Config: c.bytes()}
	s.Doubt = c.doubt(r.flags)
	if len(c.p) > 0 {
		s.Snap = c.snap(c.u64(), c.u64())
	}
	return s, !c.short && len(c.p) == 0 && s.Floor.Index <= s.Hard.Last && s.Hard.Last <= maxIndex
}
