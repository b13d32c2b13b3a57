package persist

import (
	"bytes"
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

	weak   bool // the last life may have had a weak policy
	closed bool // it has ended with Close

	flushes []found
	rubbish []region // blocks without an intact flush header that are not zeros
	durable uint64   // flushes up to this number were durable, as later ones and the superblock show
	again   []found  // flushes after durable, which may exist only in the page cache

	hidden *Damage // damage that may have hidden the creation of a replica; nil if there is none
}

// found is a flush with an intact header.
type found struct {
	flushHead
	seg    *segment
	off    int64
	damage *Damage // nil if the whole flush is intact

	unfinished bool // zeros are in the place of its trailer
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
		s.durable = max(s.durable, f.number-min(f.number, uint64(f.synced)))
	}
	return nil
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
		seg.salt, s.life = head.salt, max(s.life, head.life)
	}
	before := len(s.flushes) + len(s.rubbish)
	intact := s.flushesOf(seg, s.buf)
	seg.blank = len(s.flushes)+len(s.rubbish) == before
	if !ok && intact > 0 { // without any intact flush, a crash has interrupted the creation of the segment
		s.report(&Damage{File: segmentName(seg.number), Record: "segment header", Expected: "a valid checksum", Found: "other bytes"})
	}
	return ok, nil
}

// flushesOf finds the flushes of a segment, whose bytes are p, and returns the number of intact ones.
func (s *scan) flushesOf(seg *segment, p []byte) (intact int) {
	for off := int64(blockBytes); off+blockBytes <= int64(len(p)); {
		h, ok := parseHead(p[off:], seg.salt, seg.number, off)
		if !ok {
			if block := p[off : off+blockBytes]; !allZero(block) {
				s.addRubbish(seg, off, !allZero(block[:flushHeader]))
			}
			off += blockBytes
			continue
		}
		f := found{flushHead: h, seg: seg, off: off}
		if size := h.size(); off+size > int64(len(p)) {
			f.damage = &Damage{File: segmentName(seg.number), Offset: off, Flush: h.number, Record: "flush",
				Expected: fmt.Sprintf("%d bytes", size), Found: fmt.Sprintf("%d, then the file ends", int64(len(p))-off)}
		} else {
			f.damage = checkFlush(p[off:off+size], &h, seg.number, off)
			f.unfinished = allZero(p[off+size-flushTrailer : off+size])
		}
		if f.damage == nil {
			intact++
			s.rep.Flushes++
			s.rep.Bytes += h.size()
		}
		s.flushes = append(s.flushes, f)
		off += h.size()
	}
	return intact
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
	numbers := []uint64{}
	copies := map[uint64][]int{}
	for i := range s.flushes {
		if f := &s.flushes[i]; f.damage == nil {
			if copies[f.number] == nil {
				numbers = append(numbers, f.number)
			}
			copies[f.number] = append(copies[f.number], i)
		}
	}
	slices.Sort(numbers)
	var prev *found
	from := uint64(0) // segment of the last flush that was not a later copy
	expected := uint64(1)
	for _, n := range numbers {
		f := s.choose(copies[n], &from)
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

// reread reads an intact flush again and checks it again, because a disk may return other bytes now. Then this start
// fails, and the next one treats the flush as damaged.
func (s *scan) reread(f *found) ([]byte, error) {
	p, err := s.l.read(f.seg, f.off, f.size(), s.buf)
	if err != nil {
		return nil, err
	}
	s.buf = p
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
	records, err := s.reread(f)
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
		if !parseRecord(p[at:], &r) {
			panic(fmt.Sprintf("persist: no record at %d of an intact flush", at))
		}
		s.record(&r, seg, off+int64(at), joined && joins == r.group, nil)
		joined, joins = r.isEntry(), r.group
		at += r.size()
	}
}
