package persist

import (
	"encoding/binary"
	"fmt"
)

// apply applies the records of the next flush to the state in memory, before they are written. It reports whether the
// flush must be synced at once.
func (l *Log) apply(seg *segment) (must bool, err error) {
	joins := Group(0)
	joined := false
	for at := flushHeader; at < len(l.buf); {
		var r record
		if !decodeRecord(l.buf[at:], &r) {
			panic(fmt.Sprintf("persist: no record at %d of %d", at, len(l.buf)))
		}
		off := seg.end + int64(at)
		if l.opening != nil {
			l.opening.record(&r, seg, off, joined && joins == r.group, nil)
		} else {
			changes, err := l.write(&r, at, seg, off, joined && joins == r.group)
			if err != nil {
				return false, err
			}
			must = must || changes
		}
		joined, joins = r.isEntry(), r.group
		at += r.size()
	}
	return must, nil
}

// write applies one record of an appended Save. It reports whether the record must be durable under every policy.
func (l *Log) write(r *record, at int, seg *segment, off int64, joined bool) (must bool, err error) {
	m := l.replica(r.group)
	switch r.kind {
	case recRow:
		return true, nil // the row was made from the state in memory
	case recTruncate:
		if err := l.completeTruncate(m, r, at, seg); err != nil {
			return false, err
		}
	case recReset, recDoubt, recDrop, recConfig: // other groups may begin from a configuration, so none may be lost
		must = true
	}
	term, vote := m.Hard.Term, m.Hard.Vote
	if err := l.take(m, r, seg, off, joined); err != nil {
		panic(err)
	}
	return must || term != m.Hard.Term || vote != m.Hard.Vote, nil
}

// completeTruncate adds the term and chain of the last entry kept to a truncate record.
func (l *Log) completeTruncate(m *replica, r *record, at int, seg *segment) error {
	if m.Doubt.Kind == Votes || r.index < m.Floor.Index || r.index > m.Hard.Last {
		return nil // take ignores the record or refuses it
	}
	chain, err := l.chainAt(m, r.index)
	if err != nil {
		return err
	}
	r.term = m.termAt(r.index)
	binary.LittleEndian.PutUint64(l.buf[at+32:], r.term)
	binary.LittleEndian.PutUint64(l.buf[at+recordHeader:], chain)
	sealSum(l.buf[:at+recordHeader+8], at, sumOf(l.buf[at+recordHeader:at+recordHeader+8]))
	return nil
}

// take applies a record to the state of a replica. Flush and the scan of a start both use it. A replica in Votes doubt
// has ended: take ignores its records until a reset or drop replaces it.
func (l *Log) take(m *replica, r *record, seg *segment, off int64, joined bool) error {
	ended := m.Doubt.Kind == Votes
	switch r.kind {
	case recReset:
		return m.reset(r)
	case recDrop:
		m.drop(r)
	case recHard:
		return m.hard(r)
	case recDoubt:
		c := cursor{p: r.data}
		switch d := c.doubt(r.flags); {
		case ended:
		case d.Kind == Votes:
			m.end(d)
		case d.Kind == NoDoubt:
			m.Doubt = Doubt{}
		default:
			m.Doubt = d
		}
	case recTruncate:
		if !ended {
			return m.truncate(r)
		}
	case recSnap:
		if !ended {
			return m.snap(r)
		}
	default:
		if !ended {
			return m.entry(l, r, seg, off, joined)
		}
	}
	return nil
}
