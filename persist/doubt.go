package persist

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
)

// record applies one record. If its flush is damaged, cause is that damage.
func (s *scan) record(r *record, seg *segment, off int64, joined bool, cause *Damage) {
	if s.collector != nil {
		s.collector.record(r, seg, off, joined)
		return
	}
	if r.kind == recRow {
		s.row(r, seg, off)
		return
	}
	m := s.l.replica(r.group)
	if m.damage != nil && r.kind != recReset && r.kind != recDrop {
		m.learnID(r)
		return
	}
	damage, suspect, id := m.damage, m.suspect, m.Replica
	if err := s.l.take(m, r, seg, off, joined); err != nil {
		if cause == nil {
			cause = cmp.Or(m.suspect, &Damage{File: segmentName(seg.number), Offset: off, Record: r.String(), Expected: "a record that follows from the earlier ones", Found: err.Error()})
		}
		s.affect(m, cause)
		if id != 0 {
			m.learnID(r)
		}
		return
	}
	switch {
	case r.kind == recReset && m.Replica == id:
		m.damage, m.suspect = damage, suspect // an installed snapshot restores neither lost votes nor a lost doubt
	case m.Floor.Index > 0 && m.Snap == nil: // the record of an installed snapshot is missing, and no hard record shows that
	case r.kind == recHard && DoubtKind(r.flags) == m.Doubt.Kind:
		m.suspect = nil // the record agrees with the log, so no earlier one is missing
	}
}

// learnID takes the id of a damaged replica from a hard record, because its row or its reset may be lost. If the doubt
// had the id of an earlier replica, the leader would create this one again, without its votes.
func (m *replica) learnID(r *record) {
	if r.kind == recHard {
		m.Replica = max(m.Replica, r.replica())
	}
}

// row applies a row of a table. A row contains the whole state of a replica except its entries.
func (s *scan) row(r *record, seg *segment, off int64) {
	row, ok := r.row()
	m := s.l.replica(r.group)
	if !ok {
		s.affect(m, &Damage{File: segmentName(seg.number), Offset: off, Record: r.String(), Expected: "a valid row", Found: "invalid fields"})
		return
	}
	same := m.Replica == row.Replica && m.Hard.Last == row.Hard.Last && m.Hard.Chain == row.Hard.Chain && m.LastTerm == row.LastTerm &&
		m.Floor.Index == row.Floor.Index
	switch {
	case row.Doubt.Kind == Votes || m.Replica != row.Replica || m.Replica == 0:
		*m = replica{State: row, first: row.Hard.Last + 1} // the replica has ended, or this is its first record
	case m.damage != nil: // a row cannot repair it
	case same:
		row.Runs, row.Configs = m.Runs, m.Configs
		m.State, m.suspect = row, nil
	case m.suspect != nil:
		s.affect(m, m.suspect)
	default:
		s.affect(m, &Damage{File: segmentName(seg.number), Offset: off, Record: r.String(), Expected: fmt.Sprintf("last entry %d, chain %016x", m.Hard.Last, m.Hard.Chain),
			Found: fmt.Sprintf("%d, %016x", row.Hard.Last, row.Hard.Chain)})
	}
}

// report adds a damage to the report, once.
func (s *scan) report(d *Damage) *Damage {
	if !slices.Contains(s.rep.Damages, d) {
		s.rep.Damages = append(s.rep.Damages, d)
	}
	return d
}

// affect records that damage affects a replica.
func (s *scan) affect(m *replica, d *Damage) {
	m.damage = s.report(d)
	if !slices.Contains(d.Groups, m.Group) {
		d.Groups = append(d.Groups, m.Group)
	}
}

// decide determines which replicas are in doubt, because of damage or a power cut. files asks it to check that their
// entries and snapshot files exist, too. That is possible only after all records were applied, because earlier ones may
// need deleted files.
func (s *scan) decide(files bool) error {
	if s.hidden != nil {
		return s.report(s.hidden)
	}
	for _, m := range s.l.order {
		if m.damage == nil && m.suspect != nil {
			s.affect(m, m.suspect)
		}
		if files && m.damage == nil && m.Replica != 0 && m.Doubt.Kind != Votes {
			if err := s.complete(m); err != nil {
				return err
			}
		}
		switch {
		case m.damage != nil && m.Replica == 0:
			return m.damage // neither the id of the replica nor its promises are known
		case m.damage != nil:
			m.end(Doubt{Kind: Votes, From: m.Floor.Index + 1, To: m.Hard.Last, Cause: m.damage.Error()})
		case s.rep.PowerCut && m.Replica != 0 && m.Doubt.Kind == NoDoubt:
			m.Doubt = Doubt{Kind: Tail, From: m.Hard.Last + 1, Cause: "power cut"}
		case s.rep.TailDamaged && m.Replica != 0 && m.Doubt.Kind == NoDoubt:
			m.Doubt = Doubt{Kind: Tail, From: m.Hard.Last + 1, Cause: "damage at the end of the log"}
		}
		m.damage, m.suspect = nil, nil
		m.staged, m.stagedDoubt = m.Replica, m.Doubt.Kind
	}
	return nil
}

// complete checks that the entries and the snapshot file of a replica exist.
func (s *scan) complete(m *replica) error {
	if m.absent() {
		s.affect(m, &Damage{File: "log", Record: fmt.Sprintf("entries of group %d", m.Group),
			Expected: fmt.Sprintf("entries %d to %d", m.Floor.Index+1, m.Hard.Last), Found: fmt.Sprintf("entries from %d on", m.first)})
	}
	if m.Snap == nil || m.damage != nil {
		return nil
	}
	name := SnapName(m.Group, m.Snap.Index, m.Snap.Term)
	info, err := s.l.disk.Stat(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		s.affect(m, &Damage{File: name, Record: "snapshot", Expected: fmt.Sprintf("%d bytes", m.Snap.Bytes), Found: "no file"})
	case err != nil:
		return err
	case uint64(info.Size) != m.Snap.Bytes:
		s.affect(m, &Damage{File: name, Record: "snapshot", Expected: fmt.Sprintf("%d bytes", m.Snap.Bytes), Found: fmt.Sprint(info.Size)})
	}
	return nil
}

// late checks the replicas again after begin has written the last flushes. It writes the new doubts, which are not in
// the table of the segment.
func (s *scan) late() error {
	l := s.l
	before := make([]DoubtKind, len(l.order))
	for i, m := range l.order {
		before[i] = m.Doubt.Kind
	}
	if err := s.decide(true); err != nil {
		return err
	}
	for i, m := range l.order {
		if d := m.Doubt; d.Kind != before[i] {
			l.Append(&Save{Group: m.Group, Doubt: &d, Hard: m.Hard})
		}
	}
	if l.records == 0 {
		return nil
	}
	if err := l.flush(0); err != nil {
		return err
	}
	return l.Sync()
}
