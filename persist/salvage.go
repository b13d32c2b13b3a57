package persist

import (
	"cmp"
	"fmt"
	"slices"
)

// salvage reads the intact parts of the damaged flushes from..to, which were durable. They lie between the flushes prev
// and next, which are nil at the beginning and the end of the log. Every replica that may have lost a record becomes
// suspect, until a later record shows that none is missing.
func (s *scan) salvage(from, to uint64, prev, next *found) {
	if s.collector.skips(prev, next) {
		return
	}
	known := s.headers(from, to, prev)
	var unread *Damage
	for _, gap := range s.rubbish {
		if uint64(len(known)) > to-from || !between(gap, prev, next) {
			continue
		}
		known = append(known, s.trailers(gap, from, to)...)
		if unread == nil {
			unread = &Damage{File: segmentName(gap.seg.number), Offset: gap.start, Flush: from}
		}
	}
	slices.SortStableFunc(known, func(a, b found) int { return cmp.Compare(a.number, b.number) })
	for i := range known {
		f := &known[i]
		if prev == nil && f.off == blockBytes {
			from = max(from, f.number) // this flush begins with a table, so the segments with the earlier ones were deleted
		}
		s.salvageFlush(f, s.report(f.damage), prev == nil)
	}
	if uint64(len(known)) > to-from {
		return
	}
	if unread == nil {
		unread = &Damage{File: "log", Flush: from}
		if prev != nil {
			unread.File, unread.Offset = segmentName(prev.seg.number), prev.off+prev.size()
		}
	}
	unread.Record, unread.Expected, unread.Found = "flush", fmt.Sprintf("flushes %d to %d", from, to), "other bytes"
	s.suspectAll(^uint64(0), s.report(unread))
	s.hidden = unread
}

// headers returns the damaged flushes with these numbers whose headers are intact, in the order of the log.
func (s *scan) headers(from, to uint64, prev *found) (all []found) {
	for i := range s.flushes {
		f := &s.flushes[i]
		if f.damage != nil && f.number >= from && f.number <= to && (prev == nil || f.seg.number >= prev.seg.number) && s.newest(f) {
			all = append(all, *f)
		}
	}
	return all
}

// newest reports whether a damaged flush has no later copy. An earlier copy may be a torn flush that was dropped, and
// whose number was used again.
func (s *scan) newest(f *found) bool {
	for i := range s.flushes {
		if c := &s.flushes[i]; c.number == f.number && c.seg.number > f.seg.number {
			return false
		}
	}
	return true
}

// between reports whether a region lies after prev and before next.
func between(r region, prev, next *found) bool {
	after := prev == nil || r.seg.number > prev.seg.number || r.seg.number == prev.seg.number && r.start > prev.off
	before := next == nil || r.seg.number < next.seg.number || r.seg.number == next.seg.number && r.start < next.off
	return after && before
}

// trailers returns the flushes in a region that have an intact trailer but a damaged header.
func (s *scan) trailers(gap region, from, to uint64) (all []found) {
	if gap.seg.salt == 0 {
		return nil // the segment's header is damaged, and no trailer can be checked without the salt
	}
	p, err := s.l.read(gap.seg, gap.start, gap.end-gap.start, nil)
	if err != nil {
		return nil
	}
	start, least, step := gap.start, int64(blockBytes), int64(blockBytes)
	if gap.seg.packed {
		least, step = flushHeader+flushTrailer, wordBytes
	}
	for end := start + least; end <= gap.end; end += step {
		h, off, ok := parseTrailer(p[:end-gap.start], gap.seg.salt, gap.seg.flags(), gap.seg.number, end)
		if ok && off >= start && h.number >= from && h.number <= to {
			all = append(all, found{flushHead: h, seg: gap.seg, off: off, damage: &Damage{File: segmentName(gap.seg.number), Offset: off,
				Flush: h.number, Record: "flush header", Expected: "a valid checksum", Found: "other bytes"}})
			start = end
		}
	}
	return all
}

// salvageFlush applies the intact records of a damaged flush. Damaged data affects the replica that the record names.
// After a damaged record header, all replicas with a record in the flush are suspect. first reports whether no
// earlier flush was found. The damage may then hide a replica that no other record names.
func (s *scan) salvageFlush(f *found, d *Damage, first bool) {
	n := min(int64(f.bytes), f.seg.size-f.off-flushHeader)
	p, err := s.l.read(f.seg, f.off+flushHeader, max(n, 0), nil)
	if err != nil {
		p = nil
	}
	joins, joined, lost := Group(0), false, n < int64(f.bytes) || err != nil
	for at := 0; at < len(p); {
		var r record
		if !parseRecord(p[at:], &r) {
			if !lost {
				s.suspectAll(f.groups, d)
			}
			lost, joined = true, false
			at += 8
			continue
		}
		if r.sum != sumOf(r.data) {
			d.Record, d.Offset = r.String(), f.off+flushHeader+int64(at)
			d.Expected, d.Found = fmt.Sprintf("data of sum %08x", r.sum), fmt.Sprintf("%08x", sumOf(r.data))
			if m := s.l.replica(r.group); r.kind != recRow || !s.known(m) {
				s.affect(m, d)
			}
		} else {
			s.record(&r, f.seg, f.off+flushHeader+int64(at), joined && joins == r.group, d)
		}
		joined, joins = r.isEntry(), r.group
		at += r.size()
	}
	if n < int64(f.bytes) || err != nil {
		s.suspectAll(f.groups, d)
	}
	if lost && (first || s.unexplained(f.groups)) {
		s.hidden = d
	}
}

// known reports whether all earlier records of a group could be read. Then a row contains nothing new.
func (s *scan) known(m *replica) bool {
	return m.damage == nil && m.suspect == nil && (m.Replica != 0 || m.Tombstone != 0)
}

// suspectAll marks the replicas whose bits are set in groups: damage may have hidden a record of each.
func (s *scan) suspectAll(groups uint64, d *Damage) {
	for _, m := range s.l.order {
		if groups&(1<<(m.Group%64)) != 0 && m.Replica != 0 && m.damage == nil && m.suspect == nil {
			m.suspect = d
		}
	}
}

// unexplained reports whether damage may have hidden a record of a group that has no replica here.
func (s *scan) unexplained(groups uint64) bool {
	for _, m := range s.l.order {
		if m.Replica != 0 {
			groups &^= 1 << (m.Group % 64)
		}
	}
	return groups != 0
}
