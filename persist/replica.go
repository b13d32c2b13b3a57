package persist

import (
	"fmt"
	"slices"
)

// replica is the state of a group in memory, equal to the result of a scan of the disk. Flush and the scan apply the
// same records with the same code.
type replica struct {
	State
	stretches []stretch // positions of the entries first..Hard.Last on disk, in order
	first     uint64    // index of the first entry on disk; Hard.Last+1 if there is none
	since     int64     // size of the entries since the newest snapshot
	asked     int64     // Log.written when Wanted last asked for a snapshot; 0 if it never did

	staged      uint64    // replica id after the appended Saves
	stagedDoubt DoubtKind // kind of doubt after the appended Saves

	damage  *Damage // damage that this scan found in its records; the scan ignores all later ones
	suspect *Damage // damage that may have hidden one of its records; nil after a later record has disproved it
}

// stretch is a run of entries of a group in one segment. Load reads and checks a whole stretch, so its size is limited
// to Options.LoadBytes and one entry.
//
// A flush often has only one short entry of a group. So a stretch has several pieces, each of which takes a few bytes of memory.
type stretch struct {
	first  uint64
	chain  uint64 // chain before the first entry
	seg    *segment
	bytes  int64 // of all pieces
	count  int   // of all pieces
	used   int   // number of pieces
	pieces [16]piece
}

// piece is a run of entries that follow each other on disk.
type piece struct {
	off   uint32 // offset in the segment
	bytes uint32 // size; it may include truncated entries, which count does not
	count uint32
}

func (s *stretch) last() uint64 { return s.first + uint64(s.count) - 1 }

// takes reports whether the stretch has room for an entry of size bytes. limit is Options.LoadBytes.
func (s *stretch) takes(seg *segment, size, limit int64, joined bool) bool {
	if joined {
		return s.bytes < limit
	}
	return s.seg == seg && s.used < len(s.pieces) && s.bytes+size <= limit/4
}

// add adds an entry. It continues the last piece if it is joined to it.
func (s *stretch) add(off, size int64, joined bool) {
	if !joined || s.used == 0 {
		s.pieces[s.used] = piece{off: uint32(off)}
		s.used++
	}
	p := &s.pieces[s.used-1]
	p.bytes, p.count = p.bytes+uint32(size), p.count+1
	s.bytes, s.count = s.bytes+size, s.count+1
}

// truncate deletes the entries above an index of the stretch.
func (s *stretch) truncate(to uint64) {
	for s.last() > to {
		p := &s.pieces[s.used-1]
		n := min(p.count, uint32(s.last()-to))
		p.count, s.count = p.count-n, s.count-int(n)
		if p.count == 0 {
			s.bytes, s.used = s.bytes-int64(p.bytes), s.used-1
		}
	}
}

// bytesAbove returns the size of the pieces that have entries above an index.
func (s *stretch) bytesAbove(index uint64) (bytes int64) {
	next := s.first
	for _, p := range s.pieces[:s.used] {
		if next += uint64(p.count); next-1 > index {
			bytes += int64(p.bytes)
		}
	}
	return bytes
}

// maxIndex is the highest index that a record may contain.
const maxIndex = 1 << 62

// rule returns the error for a broken rule of the log: a mistake of the caller when writing, damage when scanning.
func rule(r *record, format string, args ...any) error {
	return fmt.Errorf("persist: %s: "+format, append([]any{r.String()}, args...)...) // r itself as an argument would be allocated on every path
}

// entry adds the entry at an offset of a segment. joined reports whether the record directly before it is also an entry
// of this group.
func (m *replica) entry(l *Log, r *record, seg *segment, off int64, joined bool) error {
	switch {
	case m.Replica == 0:
		return rule(r, "the group has no replica")
	case r.index != m.Hard.Last+1:
		return rule(r, "the last entry is %d", m.Hard.Last)
	case r.term < m.LastTerm:
		return rule(r, "term %d after %d", r.term, m.LastTerm)
	}
	size := int64(r.size())
	if m.first > m.Hard.Last { // no entries on disk so far
		m.stretches, m.first = m.stretches[:0], r.index
	}
	if n := len(m.stretches); n == 0 || !m.stretches[n-1].takes(seg, size, l.opt.LoadBytes, joined) {
		m.stretches = append(m.stretches, stretch{first: r.index, chain: m.Hard.Chain, seg: seg})
	}
	m.stretches[len(m.stretches)-1].add(off, size, joined)
	if r.term > m.LastTerm || len(m.Runs) == 0 {
		m.Runs = append(m.Runs, Run{r.term, r.index})
	}
	if r.kind == recConfig {
		m.Configs = append(m.Configs, Config{r.index, slices.Clone(r.data)})
	}
	m.Hard.Chain = l.opt.Chain(m.Hard.Chain, r.index, r.term, EntryKind(r.kind), r.sum)
	m.Hard.Last, m.LastTerm = r.index, r.term
	m.since += size
	return nil
}

// truncate deletes the entries above the record's index. The record contains the term and chain of the last entry kept,
// because a scan may not have read that entry.
func (m *replica) truncate(r *record) error {
	to, c := r.index, cursor{p: r.data}
	chain := c.u64()
	if to < m.Floor.Index || to > m.Hard.Last {
		return rule(r, "keeps entries up to %d, but the log has entries %d to %d", to, m.Floor.Index+1, m.Hard.Last)
	}
	for n := len(m.stretches); n > 0 && m.stretches[n-1].last() > to; n = len(m.stretches) {
		if s := &m.stretches[n-1]; s.first <= to {
			s.truncate(to)
			break
		}
		m.stretches = m.stretches[:n-1]
	}
	m.first = min(m.first, to+1)
	for n := len(m.Runs); n > 0 && m.Runs[n-1].First > to; n = len(m.Runs) {
		m.Runs = m.Runs[:n-1]
	}
	for n := len(m.Configs); n > 0 && m.Configs[n-1].Index > to; n = len(m.Configs) {
		m.Configs = m.Configs[:n-1]
	}
	m.Hard.Last, m.Hard.Chain, m.LastTerm = to, chain, r.term
	return nil
}

// hard applies the record that ends a Save, and checks that the log has the last entry and chain that it names.
func (m *replica) hard(r *record) error {
	c := cursor{p: r.data}
	h := Hard{Term: r.term, Vote: c.u64(), Commit: c.u64(), Last: r.index, Chain: c.u64()}
	id := c.u64()
	if m.Doubt.Kind == Votes { // the replica has ended: ignore the entries of the record
		h.Last, h.Chain = m.Hard.Last, m.Hard.Chain
	}
	switch {
	case m.Replica == 0 || id != m.Replica:
		return rule(r, "it is of replica %d, but the group has replica %d", id, m.Replica)
	case h.Last != m.Hard.Last || h.Chain != m.Hard.Chain:
		return rule(r, "last entry %d, chain %016x; the log has %d, %016x", h.Last, h.Chain, m.Hard.Last, m.Hard.Chain)
	case h.Term < m.Hard.Term:
		return rule(r, "term %d after %d", h.Term, m.Hard.Term)
	case h.Term == m.Hard.Term && m.Hard.Vote != 0 && h.Vote != m.Hard.Vote:
		return rule(r, "second vote in term %d: for %d after %d", h.Term, h.Vote, m.Hard.Vote)
	}
	m.Hard = h
	return nil
}

func (m *replica) reset(r *record) error {
	c := cursor{p: r.data}
	id, branch := c.u64(), uint32(c.u64())
	p := Point{Index: r.index, Term: r.term, Chain: c.u64(), Config: c.bytes()}
	if p.Index > maxIndex {
		return rule(r, "the index is too large")
	}
	if id <= m.Tombstone || id < m.Replica {
		return rule(r, "replica %d after replica %d; ids up to %d were deleted", id, m.Replica, m.Tombstone)
	}
	old := m.State
	*m = replica{State: State{Group: m.Group, Replica: id, Branch: branch, Tombstone: m.Tombstone, Floor: p, LastTerm: p.Term},
		staged: m.staged, stagedDoubt: m.stagedDoubt}
	m.Hard.Last, m.Hard.Chain, m.first = p.Index, p.Chain, p.Index+1
	if old.Replica == id {
		m.Hard.Term, m.Hard.Vote, m.Doubt = old.Hard.Term, old.Hard.Vote, old.Doubt
	}
	return nil
}

// snap records a snapshot and moves the floor to its index.
func (m *replica) snap(r *record) error {
	c := cursor{p: r.data}
	s := c.snap(r.index, r.term)
	if s.Index < m.Floor.Index || s.Index > m.Hard.Last {
		return rule(r, "snapshot at %d, but the log goes from %d to %d", s.Index, m.Floor.Index, m.Hard.Last)
	}
	m.Snap, m.Floor, m.since = s, s.Point, 0
	for len(m.Configs) > 0 && m.Configs[0].Index <= s.Index {
		m.Configs = m.Configs[1:]
	}
	for len(m.Runs) > 1 && m.Runs[1].First <= s.Index+1 {
		m.Runs = m.Runs[1:]
	}
	if len(m.Runs) > 0 {
		m.Runs[0].First = max(m.Runs[0].First, s.Index+1)
	}
	if s.Index == m.Hard.Last {
		m.Runs = nil
	}
	for i := len(m.stretches) - 1; i >= 0 && m.stretches[i].last() > s.Index; i-- {
		m.since += m.stretches[i].bytesAbove(s.Index)
	}
	return nil
}

// end puts the replica into Votes doubt and forgets its entries.
func (m *replica) end(d Doubt) {
	m.Doubt = d
	m.Runs, m.Configs, m.stretches = nil, nil, nil
	m.first = m.Hard.Last + 1
}

// drop deletes the replica. Only its tombstone remains.
func (m *replica) drop(r *record) {
	*m = replica{State: State{Group: m.Group, Tombstone: max(m.Tombstone, r.index)}, first: 1, staged: m.staged, stagedDoubt: m.stagedDoubt}
}

// absent reports whether entries above the floor are missing, because their segments were deleted.
func (m *replica) absent() bool {
	return m.first > m.Floor.Index+1 && m.Hard.Last > m.Floor.Index
}

// oldest returns the segment of the oldest entry above the floor, or nil if there is no such entry.
func (m *replica) oldest() *segment {
	i := m.find(m.Floor.Index + 1)
	if i < 0 {
		return nil
	}
	return m.stretches[i].seg
}

// find returns the number of the stretch that contains an entry, or -1 if none does.
func (m *replica) find(index uint64) int {
	if index < m.first || index > m.Hard.Last {
		return -1
	}
	i, found := slices.BinarySearchFunc(m.stretches, index, func(s stretch, i uint64) int {
		switch {
		case s.last() < i:
			return -1
		case s.first > i:
			return 1
		}
		return 0
	})
	if !found {
		panic(fmt.Sprintf("persist: group %d: no stretch has entry %d, of entries %d to %d", m.Group, index, m.first, m.Hard.Last))
	}
	return i
}
