package persist

import (
	"encoding/binary"
	"slices"
)

// Strand is a contiguous run of one replica's entries. A log usually has one strand per replica. A new strand starts
// after damage, after a snapshot is installed, and at the gap that follows kept segments.
type Strand struct {
	Group     Group
	From      Point // position before the first entry; its Term is 0 if damage has hidden it
	Hard      Hard  // state after the last entry
	LastTerm  uint64
	Config    []byte // the last known configuration; may be nil
	Snapshots []Snapshot

	Dropped bool   // the node has deleted the replica, so the group may have any number of later entries
	Halted  string // why the replica was halted (see the Votes kind of Doubt); empty if it was not
	// Kept is the time of the latest Log.Keep that retained the strand's end, if the segments after it were deleted,
	// and otherwise 0. The strand holds all the entries that the replica had at that time.
	Kept int64

	log     *Log
	entries replica
}

// Read calls visit with the entries whose indexes are in (after, last], in batches. It verifies all the data it reads.
func (s *Strand) Read(after, last uint64, visit func([]Entry) error) error {
	m := &s.entries
	for i := range m.stretches {
		if m.stretches[i].last() <= after || m.stretches[i].first > last {
			continue
		}
		var part []Entry
		err := s.log.walk(m, i, func(e Entry) {
			if after < e.Index && e.Index <= last {
				part = append(part, e)
			}
		})
		if err == nil && len(part) > 0 {
			err = visit(part)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// includes reports whether the strand contains the given entry or starts immediately after it.
func (s *Strand) includes(index, term uint64) bool {
	if index == s.From.Index {
		return s.From.Term == term || s.From.Term == 0
	}
	return s.From.Index < index && index <= s.Hard.Last && s.entries.termAt(index) == term
}

// confirm marks the entries collected so far as verified to match the replica's log.
func (s *Strand) confirm() {
	m := &s.entries
	s.Hard.Last, s.Hard.Chain, s.LastTerm = m.Hard.Last, m.Hard.Chain, m.LastTerm
	s.Hard.Commit = min(s.Hard.Commit, s.Hard.Last)
}

// dropUnconfirmed drops the entries added since the last confirm, because damage may have hidden a truncation record
// before them.
func (s *Strand) dropUnconfirmed() {
	chain := binary.LittleEndian.AppendUint64(nil, s.Hard.Chain)
	_ = s.entries.truncate(&record{index: s.Hard.Last, term: s.LastTerm, data: chain}) // cannot fail: the index exists
}

// collector groups the records of a scan into strands.
type collector struct {
	log     *Log
	oldest  uint64 // segments with lower numbers are kept files
	groups  map[Group]*collected
	strands []*Strand
	snaps   map[string]*Snap // by file name
}

// collected is the state of one group after the records seen so far.
type collected struct {
	open     *Strand // strand being extended, or nil if the next entry has no known predecessor
	replica  uint64
	snapshot string // name of the snapshot file that startup would load
}

// skips reports whether the flushes between prev and next were deleted on purpose, because prev is in a kept segment.
// If so, it sets Kept on the open strands. c, prev and next may be nil.
func (c *collector) skips(prev, next *found) bool {
	if c == nil || prev == nil || next == nil || prev.seg == next.seg || prev.seg.number >= c.oldest {
		return false
	}
	for _, g := range c.groups {
		if g.open != nil {
			g.open.Kept = c.log.kept.since[segmentName(prev.seg.number)]
		}
	}
	return true
}

// record processes the next readable record. Earlier records may be missing.
func (c *collector) record(r *record, seg *segment, off int64, joined bool) {
	g := c.groups[r.group]
	if g == nil {
		g = new(collected)
		c.groups[r.group] = g
	}
	fields := cursor{p: r.data}
	switch r.kind {
	case recRow:
		if row, ok := r.row(); ok {
			c.row(g, &row)
		}
	case recReset:
		var m replica
		*g = collected{}
		if m.reset(r) == nil {
			c.strandEndingAt(r.group, m.Replica, m.Hard, m.LastTerm).Config = m.Floor.Config
		}
	case recDrop:
		*g = collected{}
	case recHard:
		h := Hard{Term: r.term, Vote: fields.u64(), Commit: fields.u64(), Last: r.index, Chain: fields.u64()}
		c.strandEndingAt(r.group, r.replica(), h, 0)
	case recSnap:
		c.snap(r.group, fields.snap(r.index, r.term))
	case recDoubt:
		g.doubt(fields.doubt(r.flags))
	case recTruncate:
		c.truncate(g, r)
	default:
		if g.open != nil && g.open.entries.entry(c.log, r, seg, off, joined) != nil {
			g.open = nil
		}
	}
}

func (c *collector) row(g *collected, row *State) {
	if row.Replica == 0 {
		*g = collected{}
		return
	}
	c.strandEndingAt(row.Group, row.Replica, row.Hard, row.LastTerm).Config = row.Floor.Config
	g.snapshot = ""
	if row.Snap != nil {
		c.snap(row.Group, row.Snap)
	}
	g.doubt(row.Doubt)
}

// strandEndingAt returns the group's open strand if it ends at the position in h, and otherwise starts a new one there.
func (c *collector) strandEndingAt(group Group, id uint64, h Hard, lastTerm uint64) *Strand {
	g := c.groups[group]
	s := g.open
	if s == nil || g.replica != id || s.entries.Hard.Last != h.Last || s.entries.Hard.Chain != h.Chain {
		s = &Strand{Group: group, From: Point{Index: h.Last, Term: lastTerm, Chain: h.Chain}, log: c.log}
		s.entries.State = State{Group: group, Replica: id, Floor: s.From, Hard: h, LastTerm: lastTerm}
		s.entries.first = h.Last + 1
		g.open, g.replica, c.strands = s, id, append(c.strands, s)
	}
	s.Hard = h
	s.confirm()
	return s
}

func (c *collector) snap(group Group, s *Snap) {
	g := c.groups[group]
	g.snapshot = SnapName(group, s.Index, s.Term)
	c.snaps[g.snapshot] = s
	if g.open != nil {
		g.open.Config = s.Config
	}
}

func (g *collected) doubt(d Doubt) {
	if g.open != nil && d.Kind == Votes {
		g.open.Halted = d.Cause
	}
}

func (c *collector) truncate(g *collected, r *record) {
	s := g.open
	switch {
	case s == nil:
	case r.index < s.From.Index: // the truncation deletes the whole strand
		fields := cursor{p: r.data}
		c.strands = slices.DeleteFunc(c.strands, func(other *Strand) bool { return other == s })
		c.strandEndingAt(r.group, g.replica, Hard{Last: r.index, Chain: fields.u64()}, r.term)
	case s.entries.truncate(r) == nil:
		s.confirm()
	default:
		g.open = nil
	}
}

// finish returns the strands. Call it after the last record.
func (c *collector) finish() []*Strand {
	for _, s := range c.strands {
		s.dropUnconfirmed()
		s.Dropped = s.entries.Replica != c.groups[s.Group].replica
		if n := len(s.entries.Configs); n > 0 {
			s.Config = s.entries.Configs[n-1].Data
		}
	}
	return c.strands
}
