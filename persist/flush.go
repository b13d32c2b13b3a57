package persist

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
)

// A flush is the content of one write. A padded flush starts and ends at multiples of 4 KiB. A packed one has no zeros, and starts
// where the last one ends, or at the next multiple of 4 KiB if the log has synced in between. So the log never overwrites a block
// with durable bytes.
//
//	header 48   magic u32 | salt u32 | number u64 | synced u32 | bytes u32 | records u32 | saves u16 | flags u16 |
//	            groups u64 | life u32 | crc u32
//	records     bytes of them
//	zeros
//	trailer 32  number u64 | groups u64 | bytes u32 | records u32 | own u32 | all u32
//
// synced is the number of this flush minus that of the last flush that was durable when this one was written. groups
// has the bit g mod 64 for each group g with a record in the flush, except for rows. crc covers the other bytes of the
// header, own those of the trailer, and all covers the header and the headers of all records. Each of the three
// checksums begins with salt, segment and offset. So bytes at a wrong place, or from an earlier use of the place, have
// a wrong checksum.
const (
	blockBytes   = 4096
	flushHeader  = 48
	flushTrailer = 32
	flushMagic   = 0x466c7564 // "dulF"

	flagTable    = 1 // its first records are the table of the segment
	flagReissued = 2 // a later life has written this flush again, see Open
	flagPacked   = 4 // it has no zeros; all flushes of a packed segment have this flag
)

type flushHead struct {
	salt    uint32
	number  uint64
	synced  uint32
	bytes   uint32
	records uint32
	saves   uint16
	flags   uint16
	groups  uint64
	life    uint32
}

// size returns the size of the whole flush.
func (h *flushHead) size() int64 { return flushBytes(int64(h.bytes), h.flags) }

// flushBytes returns the size of a flush with these flags and so many bytes of records.
func flushBytes(records int64, flags uint16) int64 {
	if flags&flagPacked != 0 {
		return flushHeader + records + flushTrailer
	}
	return wholeBlocks(flushHeader + records + flushTrailer)
}

// wholeBlocks rounds a size or an offset up to a multiple of 4 KiB.
func wholeBlocks(n int64) int64 { return (n + blockBytes - 1) &^ (blockBytes - 1) }

// place is the position of a flush on disk.
type place struct {
	salt    uint32
	segment uint64
	offset  int64
}

// sum returns a checksum of the place, with which other checksums begin. b is scratch space of 20 bytes: a local array
// would be allocated, because crc32 makes it escape, and Flush must not allocate.
func (p place) sum(b []byte) uint32 {
	le := binary.LittleEndian
	le.PutUint32(b, p.salt)
	le.PutUint64(b[4:], p.segment)
	le.PutUint64(b[12:], uint64(p.offset))
	return sumOf(b[:20])
}

// sealFlush completes a flush. p has room for the header, and then the records. sealFlush fills in the header, pads the
// records with zeros unless the flush is packed, and appends the trailer.
func sealFlush(p []byte, h *flushHead, segment uint64, offset int64) []byte {
	h.bytes = uint32(len(p) - flushHeader)
	le := binary.LittleEndian
	sum := place{h.salt, segment, offset}.sum(p)
	le.PutUint32(p, flushMagic)
	le.PutUint32(p[4:], h.salt)
	le.PutUint64(p[8:], h.number)
	le.PutUint32(p[16:], h.synced)
	le.PutUint32(p[20:], h.bytes)
	le.PutUint32(p[24:], h.records)
	le.PutUint16(p[28:], h.saves)
	le.PutUint16(p[30:], h.flags)
	le.PutUint64(p[32:], h.groups)
	le.PutUint32(p[40:], h.life)
	le.PutUint32(p[44:], crc32.Update(sum, castagnoli, p[:44]))
	all := crc32.Update(sum, castagnoli, p[:flushHeader])
	for rest := p[flushHeader:]; len(rest) > 0; {
		all = crc32.Update(all, castagnoli, rest[:recordHeader])
		rest = rest[recordHeader+padded(int(le.Uint32(rest))):]
	}
	end := int(h.size()) - flushTrailer
	for gap := end - len(p); gap > 0; gap = end - len(p) {
		p = append(p, zeroBlock[:min(gap, blockBytes)]...)
	}
	p = appendU64(appendU64(p, h.number), h.groups)
	p = le.AppendUint32(le.AppendUint32(p, h.bytes), h.records)
	p = le.AppendUint32(p, crc32.Update(sum, castagnoli, p[end:]))
	return le.AppendUint32(p, all)
}

var zeroBlock [blockBytes]byte

// parseHead reads the flush header at the start of p and reports whether it is intact. salt is that of the segment, or
// 0 if unknown.
func parseHead(p []byte, salt uint32, segment uint64, offset int64) (h flushHead, ok bool) {
	le := binary.LittleEndian
	if len(p) < flushHeader || le.Uint32(p) != flushMagic {
		return h, false
	}
	h = flushHead{le.Uint32(p[4:]), le.Uint64(p[8:]), le.Uint32(p[16:]), le.Uint32(p[20:]), le.Uint32(p[24:]), le.Uint16(p[28:]),
		le.Uint16(p[30:]), le.Uint64(p[32:]), le.Uint32(p[40:])}
	if salt != 0 && h.salt != salt {
		return h, false
	}
	return h, le.Uint32(p[44:]) == crc32.Update(place{h.salt, segment, offset}.sum(make([]byte, 20)), castagnoli, p[:44])
}

// parseTrailer reads the trailer of a flush whose header is damaged. The trailer is at the end of p, which ends at
// offset end of the segment. parseTrailer returns the offset at which the flush begins, and reports whether the trailer
// is intact. flags are those that all flushes of the segment have.
func parseTrailer(p []byte, salt uint32, flags uint16, segment uint64, end int64) (h flushHead, offset int64, ok bool) {
	t, le := p[len(p)-flushTrailer:], binary.LittleEndian
	h = flushHead{salt: salt, flags: flags, number: le.Uint64(t), groups: le.Uint64(t[8:]), bytes: le.Uint32(t[16:]), records: le.Uint32(t[20:])}
	offset = end - h.size()
	return h, offset, offset >= blockBytes && le.Uint32(t[24:]) == crc32.Update(place{salt, segment, offset}.sum(make([]byte, 20)), castagnoli, t[:24])
}

// checkFlush checks all bytes of a flush with an intact header; p is the whole flush. It returns the first damage, or
// nil.
func checkFlush(p []byte, h *flushHead, segment uint64, offset int64) *Damage {
	bad := func(at int, record, expected, found string) *Damage {
		return &Damage{File: segmentName(segment), Offset: offset + int64(at), Flush: h.number, Record: record, Expected: expected, Found: found}
	}
	le := binary.LittleEndian
	sum := place{h.salt, segment, offset}.sum(make([]byte, 20))
	all := crc32.Update(sum, castagnoli, p[:flushHeader])
	at, end := flushHeader, flushHeader+int(h.bytes)
	var r record
	for n := uint32(0); n < h.records; n++ {
		if !parseRecord(p[at:end], &r) {
			return bad(at, fmt.Sprintf("record header %d of %d", n+1, h.records), "a valid checksum", "other bytes")
		}
		if got := sumOf(r.data); got != r.sum {
			return bad(at, r.String(), fmt.Sprintf("data of sum %08x", r.sum), fmt.Sprintf("%08x", got))
		}
		all = crc32.Update(all, castagnoli, p[at:at+recordHeader])
		at += r.size()
	}
	t := p[len(p)-flushTrailer:]
	switch {
	case at != end:
		return bad(at, "end of the records", fmt.Sprintf("%d records of %d bytes", h.records, h.bytes), fmt.Sprintf("%d bytes", at-flushHeader))
	case le.Uint64(t) != h.number || le.Uint64(t[8:]) != h.groups || le.Uint32(t[16:]) != h.bytes || le.Uint32(t[20:]) != h.records ||
		le.Uint32(t[24:]) != crc32.Update(sum, castagnoli, t[:24]) || le.Uint32(t[28:]) != all:
		return bad(len(p)-flushTrailer, "trailer", "the trailer that belongs to the flush", "other bytes")
	}
	return nil
}
