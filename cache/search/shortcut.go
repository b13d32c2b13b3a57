package search

import (
	"encoding/binary"
	"slices"

	"duva/cache/search/aggregate"
)

// Most of the cost of loading a row is the CPU cache misses on the way to its key. A GROUPBY over tags and numbers
// avoids them by reading the record instead, for each hash whose record stores its tags verbatim (see Index.unaltered).

// groupsRecords reports whether the records of unaltered documents contain everything that the steps need. Records do
// not preserve the original text of numbers, so the first step must be a GROUPBY without FIRST_VALUE. Anything else
// could expose that text.
func (t *table) groupsRecords() bool {
	if len(t.steps) == 0 {
		return false
	}
	g, groups := t.steps[0].(*aggregate.Group)
	shows := func(r aggregate.Reducer) bool { return r.Function == aggregate.First }
	lacking := func(c column) bool { return !c.numeric && !c.tag }
	return groups && !slices.ContainsFunc(g.Reducers, shows) && !slices.ContainsFunc(t.q.columns, lacking)
}

// loadRecord is like Search.load, but reads the cells from the document's record instead of the keyspace.
func (s *Search) loadRecord(h *hit) {
	fields := s.scan.index.document(h.doc).record.fields()
	for i := range s.q.columns {
		c := &s.q.columns[i]
		var v aggregate.Value
		switch data, present := nthField(fields, c.field); {
		case !present:
		case s.q.listsTags:
			v.Kind, v.Text = aggregate.List, data
		case c.numeric:
			v.Kind, v.Number = aggregate.Number, numberOf(binary.LittleEndian.Uint64(data))
		default:
			tag, _ := cutBytes(data)
			v.Kind, v.Text = aggregate.Text, tag
		}
		if len(h.content)+len(v.Text) > maxResultBytes {
			s.Fail(errTooManyRows)
			return
		}
		h.addCell(&v)
		s.left -= 2*termWork + 2*c.field + len(v.Text)
	}
	s.grow(len(h.content))
}
