package persist

import (
	"errors"
	"fmt"

	"duva/persist/vfs"
)

// ErrGone means that the log no longer has the entries. The follower needs a snapshot.
var ErrGone = errors.New("no longer in the log")

// Load returns entries of a group from index after+1 on, and the chain at index after. It returns about max bytes, and
// at least one entry if there is one. It checks all bytes. A *Damage as error means that the replica is lost: give it a
// Votes doubt.
func (l *Log) Load(g Group, after uint64, max int) (entries []Entry, chain uint64, err error) {
	m := l.replicas[g]
	if m == nil || after >= m.Hard.Last {
		return nil, 0, nil
	}
	i := -1
	if after+1 >= m.first {
		i = m.find(after + 1)
	}
	if i < 0 {
		return nil, 0, ErrGone
	}
	chain = m.stretches[i].chain
	for size := 0; i < len(m.stretches) && (size < max || len(entries) == 0); i++ {
		err := l.walk(m, i, func(e Entry) {
			if e.Index <= after {
				chain = l.opt.Chain(chain, e.Index, e.Term, e.Kind, e.Sum)
				return
			}
			if size += recordHeader + len(e.Data); size <= max || len(entries) == 0 {
				entries = append(entries, e)
			}
		})
		if err != nil {
			return nil, 0, err
		}
	}
	return entries, chain, nil
}

// walk reads and checks the entries of stretch number i, and passes them to visit. Then it compares their chain with that of the next
// stretch. After an error the entries must not be used.
func (l *Log) walk(m *replica, i int, visit func(Entry)) error {
	s := &m.stretches[i]
	chain, index, room := s.chain, s.first, make([]byte, s.bytes)
	for _, part := range s.pieces[:s.used] {
		p, err := l.read(s.seg, int64(part.off), int64(part.bytes), room)
		if err != nil {
			return err
		}
		room = room[part.bytes:]
		at := 0
		for range part.count {
			var r record
			ok := parseRecord(p[at:], &r) && r.isEntry() && r.group == m.Group && r.index == index
			if !ok || sumOf(r.data) != r.sum {
				return badEntry(m, s.seg, int64(part.off)+int64(at), index, "other bytes")
			}
			visit(Entry{r.index, r.term, r.sum, EntryKind(r.kind), r.data})
			chain = l.opt.Chain(chain, r.index, r.term, EntryKind(r.kind), r.sum)
			at, index = at+r.size(), index+1
		}
	}
	want := m.Hard.Chain
	if i+1 < len(m.stretches) {
		want = m.stretches[i+1].chain
	}
	if chain != want {
		return badEntry(m, s.seg, int64(s.pieces[0].off), s.first, fmt.Sprintf("another history: chain %016x for %016x", chain, want))
	}
	return nil
}

func badEntry(m *replica, seg *segment, off int64, index uint64, found string) *Damage {
	return &Damage{File: segmentName(seg.number), Offset: off, Record: fmt.Sprintf("entry %d of group %d", index, m.Group),
		Expected: "the entry that was written", Found: found, Groups: []Group{m.Group}}
}

// read returns n bytes of a segment. Bytes of the next flush, which is not on disk yet, come from its buffer.
func (l *Log) read(seg *segment, off, n int64, dst []byte) ([]byte, error) {
	if seg == l.segment() && off >= seg.end {
		return l.buf[off-seg.end : off-seg.end+n], nil
	}
	if err := l.openSegment(seg); err != nil {
		return nil, err
	}
	if int64(cap(dst)) < n {
		dst = make([]byte, n)
	}
	dst = dst[:n]
	if k, err := seg.file.ReadAt(dst, off); int64(k) < n {
		return nil, fmt.Errorf("log: %w", err)
	}
	return dst, nil
}

func (l *Log) openSegment(seg *segment) (err error) {
	if seg.file == nil {
		seg.file, err = l.disk.Open(segmentName(seg.number), vfs.Read)
	}
	return err
}

// chainAt returns the chain at an entry or at the floor. In the middle of a stretch it must read the entries before it
// from disk. Only truncations need that, and they are rare.
func (l *Log) chainAt(m *replica, index uint64) (uint64, error) {
	switch {
	case index == m.Hard.Last:
		return m.Hard.Chain, nil
	case index == m.Floor.Index:
		return m.Floor.Chain, nil
	}
	i := m.find(index)
	if i < 0 {
		panic(fmt.Sprintf("persist: group %d: entry %d is not in the log, which has %d to %d", m.Group, index, m.first, m.Hard.Last))
	}
	s := &m.stretches[i]
	if index == s.last() && i+1 < len(m.stretches) {
		return m.stretches[i+1].chain, nil
	}
	chain := s.chain
	err := l.walk(m, i, func(e Entry) {
		if e.Index <= index {
			chain = l.opt.Chain(chain, e.Index, e.Term, e.Kind, e.Sum)
		}
	})
	return chain, err
}

// termAt returns the term of an entry above the floor, or of the floor.
func (m *replica) termAt(index uint64) uint64 {
	term := m.Floor.Term
	for _, run := range m.Runs {
		if run.First <= index {
			term = run.Term
		}
	}
	return term
}
