package persist

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
)

// scan is the reading of a log at a start. It reads each segment once, finds the flushes and checks every byte. Then it
// applies the flushes in the order of their numbers.
type scan struct {
	l    *Log
	rep  *Report
	life uint32 // the highest life in a header
	last uint64 // segment of the last flush applied
	buf  []byte // the bytes read last; each read uses it again
	held region // the place of buf, if reread has filled it

	outlined int64  // memory of the outlines
	unfolded []byte // the result of recordsOf; each call uses it again

	weak   bool // the last life may have had a weak policy
	closed bool // it has ended with Close

	flushes []found
	rubbish []region // bytes outside of the flushes with an intact header that are not zeros
	durable uint64   // flushes up to this number were durable, as later ones and the superblock show
	again   []found  // flushes after durable, which may exist only in the page cache

	hidden *Damage // damage that may have hidden the creation of a replica; nil if there is none

	collector *collector // takes the records instead of the Log; nil unless Inspect scans
}

// found is a flush with an intact header.
type found struct {
	flushHead
	seg    *segment
	off    int64
	damage *Damage // nil if the whole flush is intact

	outline    []byte // see outline.go; nil: the flush must be read again
	unfinished bool   // zeros are in the place of its last checksums
}

type region struct {
	seg        *segment
	start, end int64
	begun      bool // other bytes than zeros are in the place of a flush header at start
}

// read scans all segments. bad is the number of damaged slots in the superblock.
func (s *scan) read(bad int) error {
	l := s.l
	if len(l.segments) == 0 && l.super.watermark > 0 {
		w := l.super.watermark
		return &Damage{File: "log", Flush: w, Record: "segments", Expected: fmt.Sprintf("flushes up to %d", w), Found: "none"}
	}
	owner := bad < 2
	s.reserve()
	for _, seg := range l.segments {
		if seg.number < l.super.oldest {
			continue // an earlier life was about to delete it
		}
		known, err := s.segment(seg, owner)
		if err != nil {
			return err
		}
		owner = owner || known
	}
	if !owner && len(l.segments) > 0 {
		return &Damage{File: superName, Record: "superblock", Expected: "an intact slot, or an intact segment header", Found: "other bytes"}
	}
	s.durable = l.super.watermark
	for i := range s.flushes {
		f := &s.flushes[i]
		s.life = max(s.life, f.life)
		l.packed = l.packed || f.flags&flagPacked != 0
		s.durable = max(s.durable, f.number-min(f.number, uint64(f.synced)))
	}
	return nil
}

// reserve allocates one buffer for all segments, because fresh memory costs more than the reads.
func (s *scan) reserve() {
	largest := int64(0)
	for _, seg := range s.l.segments {
		if seg.size <= s.l.opt.SegmentBytes {
			largest = max(largest, seg.size)
		}
	}
	s.buf = make([]byte, 0, largest)
}

// segment scans one segment. owner reports whether l.super has the owner of the log, and known whether the header of
// the segment is intact.
func (s *scan) segment(seg *segment, owner bool) (known bool, err error) {
	l := s.l
	if seg.size > maxSegment {
		return false, &Damage{File: segmentName(seg.number), Record: "segment", Expected: fmt.Sprintf("at most %d bytes", int64(maxSegment)), Found: fmt.Sprint(seg.size)}
	}
	if s.buf, err = l.read(seg, 0, seg.size, s.buf); err != nil {
		return false, err
	}
	head, ok, err := parseSegment(s.buf, seg.number)
	if err != nil {
		return false, err
	}
	if ok && !owner {
		l.super.id = head.id
	}
	if ok && head.id != l.super.id {
		return false, fmt.Errorf("%s: node %x, replid %x, %d shards; the superblock says %x, %x, %d: %w", segmentName(seg.number),
			head.id.Node, head.id.Repl, head.id.Shards, l.super.id.Node, l.super.id.Repl, l.super.id.Shards, ErrForeign)
	}
	if ok {
		seg.salt, seg.packed, s.life = head.salt, head.packed, max(s.life, head.life)
		l.packed = l.packed || seg.packed
	}
	before := len(s.flushes) + len(s.rubbish)
	intact := s.rep.Flushes
	if ok && !seg.packed {
		s.walkBlocks(seg, s.buf)
	} else {
		s.search(seg, s.buf)
	}
	seg.blank = len(s.flushes)+len(s.rubbish) == before
	if !ok && s.rep.Flushes > intact { // without any intact flush, a crash has interrupted the creation of the segment
		s.report(&Damage{File: segmentName(seg.number), Record: "segment header", Expected: "a valid checksum", Found: "other bytes"})
	}
	return ok, nil
}

// walkBlocks finds the flushes of a padded segment, whose bytes are p.
func (s *scan) walkBlocks(seg *segment, p []byte) {
	for off := int64(blockBytes); off+blockBytes <= int64(len(p)); {
		if h, ok := parseHead(p[off:], seg.salt, seg.number, off); ok {
			off = s.add(found{flushHead: h, seg: seg, off: off}, p)
			continue
		}
		if block := p[off : off+blockBytes]; !allZero(block) {
			s.addRubbish(seg, off, !allZero(block[:flushHeader]))
		}
		off += blockBytes
	}
}

// search finds the flushes of a segment that is packed or whose header is damaged. After a gap or damage it looks for the magic number.
// A value may contain that, too, but not with the checksum of the salt and the place.
func (s *scan) search(seg *segment, p []byte) {
	end := int64(blockBytes) // of the last flush
	for off := end; off < int64(len(p)); {
		if h, ok := parseHead(p[off:], seg.salt, seg.number, off); ok {
			s.addGap(seg, p[:off], end)
			end = s.add(found{flushHead: h, seg: seg, off: off}, p)
			off = end
			continue
		}
		next := bytes.Index(p[off+1:], flushMagicBytes)
		if next < 0 {
			break
		}
		off += 1 + int64(next)
	}
	s.addGap(seg, p, end)
}

var flushMagicBytes = binary.LittleEndian.AppendUint32(nil, flushMagic)

// wordBytes is the alignment of records and packed flushes. A write is never torn within a word.
const wordBytes = 8

// addGap records the bytes of p from offset start on as rubbish, unless they are zeros. A flush may have begun at start or, after a
// sync, in the next block. It does not count as begun if a crash has cut off its header.
func (s *scan) addGap(seg *segment, p []byte, start int64) {
	if start >= int64(len(p)) {
		return
	}
	gap := p[start:]
	for len(gap) > blockBytes && allZero(gap[len(gap)-blockBytes:]) {
		gap = gap[:len(gap)-blockBytes]
	}
	if gap = bytes.TrimRight(gap, "\x00"); len(gap) == 0 {
		return
	}
	end := min(start+int64(padded(len(gap))), int64(len(p)))
	begins := func(off int64) bool { return off+flushHeader <= end && !allZero(p[off:off+wordBytes]) }
	s.rubbish = append(s.rubbish, region{seg, start, end, begins(start) || begins(wholeBlocks(start))})
}

// add checks and records a flush with an intact header, and returns the offset of its end. p are the bytes of its segment.
func (s *scan) add(f found, p []byte) (end int64) {
	end = f.off + f.size()
	if end > int64(len(p)) {
		f.damage = &Damage{File: segmentName(f.seg.number), Offset: f.off, Flush: f.number, Record: "flush",
			Expected: fmt.Sprintf("%d bytes", f.size()), Found: fmt.Sprintf("%d, then the file ends", int64(len(p))-f.off)}
	} else {
		f.damage = checkFlush(p[f.off:end], &f.flushHead, f.seg.number, f.off)
		f.unfinished = allZero(p[end-wordBytes : end])
	}
	if f.damage == nil {
		s.rep.Flushes++
		s.rep.Bytes += f.size()
		f.outline = s.outline(p[f.off+flushHeader:][:f.bytes])
	}
	s.flushes = append(s.flushes, f)
	return end
}

// allZero reports whether p, which is a block at most, contains only zeros.
func allZero(p []byte) bool { return bytes.Equal(p, zeroBlock[:len(p)]) }

func (s *scan) addRubbish(seg *segment, off int64, begun bool) {
	if n := len(s.rubbish); n > 0 && s.rubbish[n-1].seg == seg && s.rubbish[n-1].end == off {
		s.rubbish[n-1].end += blockBytes
		return
	}
	s.rubbish = append(s.rubbish, region{seg, off, off + blockBytes, begun})
}

// replay applies the intact flushes in the order of their numbers. A number occurs twice if a later life has written
// the flush again; then the later copy counts. Flushes that were written for the first time lie in the order of their
// numbers. If one lies in an earlier segment than its predecessor, a later life has dropped it and used its number
// again.
func (s *scan) replay() error {
	order := make([]int, 0, len(s.flushes)) // of the intact flushes that remain
	for i := range s.flushes {
		if s.flushes[i].damage == nil {
			order = append(order, i)
		}
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Or(cmp.Compare(s.flushes[a].number, s.flushes[b].number), a-b) })
	var prev *found
	from := uint64(0) // segment of the last flush that was not a later copy
	expected := uint64(1)
	for len(order) > 0 {
		n, copies := s.flushes[order[0]].number, 1
		for copies < len(order) && s.flushes[order[copies]].number == n {
			copies++
		}
		f := s.choose(order[:copies], &from)
		order = order[copies:]
		if f == nil {
			continue
		}
		if prev == nil && f.flags&flagTable != 0 {
			expected = n // the segments with the earlier flushes were deleted
			if n > 1 {
				s.durable = max(s.durable, n) // Clean has synced this flush, even if the watermark is lost
			}
		}
		if n > expected {
			if expected > s.durable {
				break
			}
			s.salvage(expected, min(n-1, s.durable), prev, f)
			if n-1 > s.durable {
				s.l.number = s.durable
				break
			}
		}
		if n > s.durable {
			s.again = append(s.again, *f)
		} else if err := s.flush(f); err != nil {
			return err
		}
		prev, expected, s.last = f, n+1, max(s.last, f.seg.number)
		s.l.number = min(n, s.durable)
	}
	if expected <= s.durable && s.l.number < s.durable {
		s.salvage(expected, s.durable, prev, nil)
		s.l.number = s.durable
	}
	s.l.durable = s.l.number
	s.examineTail(max(expected, s.l.number+1), prev)
	return nil
}

// choose returns the copy of a flush that counts, or nil if a later life has dropped all of them.
func (s *scan) choose(copies []int, from *uint64) (f *found) {
	original := *from
	for _, i := range copies {
		c := &s.flushes[i]
		if c.seg.number < *from {
			continue
		}
		if c.flags&flagReissued == 0 {
			original = max(original, c.seg.number)
		}
		if f == nil || c.seg.number >= f.seg.number {
			f = c
		}
	}
	*from = original
	return f
}

// aheadBytes is the size of the reads of packed flushes, most of which are too short for a read of their own.
const aheadBytes = 256 << 10

// reread reads an intact flush again and checks it again, because a disk may return other bytes now. Then this start
// fails, and the next one treats the flush as damaged.
func (s *scan) reread(f *found) ([]byte, error) {
	if f.seg != s.held.seg || f.off < s.held.start || f.off+f.size() > s.held.end {
		n := f.size()
		if f.flags&flagPacked != 0 {
			n = max(n, min(aheadBytes, f.seg.size-f.off))
		}
		p, err := s.l.read(f.seg, f.off, n, s.buf)
		if err != nil {
			return nil, err
		}
		s.buf, s.held = p, region{seg: f.seg, start: f.off, end: f.off + n}
	}
	p := s.buf[f.off-s.held.start:][:f.size()]
	h, ok := parseHead(p, f.salt, f.seg.number, f.off)
	if !ok || h != f.flushHead {
		return nil, &Damage{File: segmentName(f.seg.number), Offset: f.off, Flush: f.number, Record: "flush header", Expected: "the header read before", Found: "other bytes"}
	}
	if d := checkFlush(p, &h, f.seg.number, f.off); d != nil {
		return nil, d
	}
	return p[flushHeader : flushHeader+int(f.bytes)], nil
}

// flush applies an intact flush.
func (s *scan) flush(f *found) error {
	records, err := s.recordsOf(f)
	if err != nil {
		return err
	}
	s.records(records, f.seg, f.off+flushHeader)
	if f.flags&flagTable != 0 {
		s.hidden = nil
	}
	return nil
}

// records applies the records of an intact flush. They begin at offset off of the segment.
func (s *scan) records(p []byte, seg *segment, off int64) {
	joins, joined := Group(0), false
	for at := 0; at < len(p); {
		var r record
		if !decodeRecord(p[at:], &r) {
			panic(fmt.Sprintf("persist: no record at %d of an intact flush", at))
		}
		s.record(&r, seg, off+int64(at), joined && joins == r.group, nil)
		joined, joins = r.isEntry(), r.group
		at += r.size()
	}
}
