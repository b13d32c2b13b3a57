package persist

import "fmt"

// examineTail examines the bytes after the last flush applied, which Open drops. next is the number of the first flush
// that is missing, and last is nil if no flush was applied.
//
// A crash interrupts only the newest write, and usually the beginning or the end of that write is then missing. All
// other remains may be acknowledged flushes that were damaged later, so examineTail sets Report.TailDamaged for them.
func (s *scan) examineTail(next uint64, last *found) {
	note := func(d *Damage, acknowledged bool) {
		if s.rep.Torn == nil {
			s.rep.Torn = d
		}
		s.rep.TailDamaged = s.rep.TailDamaged || acknowledged
	}
	if want, got := s.l.super.segmentBytes, s.l.sizeOf(s.l.super.segment); got < want { // a crash never shortens a segment
		note(&Damage{File: segmentName(s.l.super.segment), Offset: got, Flush: next, Record: "segment",
			Expected: fmt.Sprintf("%d bytes", want), Found: fmt.Sprint(got)}, true)
	}
	if last == nil || last.number+1 == next { // otherwise the rubbish belongs to durable flushes, and salvage has reported it
		for _, gap := range s.rubbish {
			if between(gap, last, nil) {
				follows := gap.start == blockBytes || last != nil && gap.seg == last.seg && gap.start == last.off+last.size()
				note(&Damage{File: segmentName(gap.seg.number), Offset: gap.start, Flush: next, Record: "flush header",
					Expected: "a valid checksum, or zeros", Found: "other bytes"}, follows && gap.begun)
			}
		}
	}
	for i := range s.flushes {
		switch f := &s.flushes[i]; {
		case f.number < next || !between(region{seg: f.seg, start: f.off}, last, nil):
		case f.number == next:
			note(f.damage, !f.unfinished)
		default:
			note(&Damage{File: segmentName(f.seg.number), Offset: f.off, Flush: next, Record: "flush",
				Expected: fmt.Sprintf("flush %d", next), Found: fmt.Sprintf("flush %d", f.number)}, true)
		}
	}
}

// sizeOf returns the size of the segment with this number, or 0 if there is none.
func (l *Log) sizeOf(number uint64) int64 {
	for _, seg := range l.segments {
		if seg.number == number {
			return seg.size
		}
	}
	return 0
}

// rememberTail records a damaged tail in the superblock, before the new segment hides it. If this start is interrupted,
// the next one gives the same doubts.
func (s *scan) rememberTail() error {
	if !s.rep.TailDamaged {
		return nil
	}
	s.l.super.tailDamaged = true
	return s.l.writeSuper()
}
