package search

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"duva/cache/search/aggregate"
)

// load reads a hit's content from the keyspace. This counts as an access to the key, so that eviction spares keys that
// searches find.
func (s *Search) load(h *hit) {
	r, left, size := s.scan.reader, s.left, h.size()
	if s.q.knn != none {
		s.addSortKey(h)
	}
	if s.q.withScores && !s.q.ranked {
		s.scan.floor = s.left - maxMatchWork
		h.score, _ = s.score(h.doc, s.scan.index.document(h.doc).record.fields())
	}
	r.open(h.key)
	r.Source.Touch()
	for i := 0; i < len(s.q.columns) && !s.q.noContent && s.result.err == ""; i++ {
		c := &s.q.columns[i]
		switch err := s.loadColumn(h, c); {
		case err == nil: // checked first because the next case allocates
		case errors.Is(err, errTooLarge):
			s.Fail(errTooLarge)
		default:
			s.Fail(Error(fmt.Sprintf("ERR cannot return %s of the key %s: %v", quoted(c.name), quoted(h.key), err)))
		}
	}
	s.left -= lookupWork + len(h.content)
	h.work = left - s.left
	s.grow(h.size() - size)
}

// postpones reports whether loading the current index's hits is deferred to the end of the time slice. By then, hits
// from later shards will have displaced most of them. The deferred work cannot be interrupted, so it is limited to a
// few small values. Queries that would still need the index to compute distances or scores never defer.
func (s *Search) postpones() bool {
	return s.q.keep() <= usualHits && !s.scan.index.large && len(s.q.vectors) == 0 && (s.q.ranked || !s.q.withScores)
}

func (s *Search) loadPostponed() {
	for i := 0; i < min(len(s.result.hits), usualHits); i++ { // the length may change: an error clears the hits
		if h := &s.result.hits[i]; h.postponed {
			h.postponed = false
			s.load(h)
			s.limitResult()
		}
	}
}

// loadFields adds all fields of the open hash to h, except for those that already have their own column.
func (s *Search) loadFields(h *hit) (err error) {
	s.scan.reader.Source.EachField(func(name, value []byte) bool {
		s.left -= visitWork
		if !s.q.hasColumn(name) {
			err = h.addContent(name, value, true)
		}
		return err == nil
	})
	return err
}

func (s *Search) loadColumn(h *hit, c *column) (err error) {
	r := s.scan.reader
	var value []byte
	var ok bool
	switch {
	case s.q.tabular:
		return s.loadCell(h, c)
	case c.key:
		return h.addContent(c.name, h.key, true)
	case c.whole:
		return s.loadFields(h)
	case c.distance != none:
		var d float32
		d, ok = s.distance(c.distance, h.doc)
		value = strconv.AppendFloat(nil, float64(d), 'g', 12, 64)
	case r.ignores(c.declared):
	case c.path != nil && s.q.dialect >= 3:
		value, ok, err = r.all(&c.location)
	default:
		value, ok, err = r.first(&c.location)
		if kind, number := kindOf(value, r.foundNumber(c)); kind == aggregate.Number && c.formatsNumbers() {
			value = r.formatWhole(value, number)
		}
	}
	s.left -= visitWork + len(r.value.JSON)/2
	if !ok || err != nil {
		return err
	}
	return h.addContent(c.name, value, value != nil)
}

// addContent appends a name and a value to the hit's content. The value is null if present is false.
func (h *hit) addContent(name, value []byte, present bool) error {
	if len(h.content)+len(name)+len(value) > maxResultBytes {
		return errTooLarge
	}
	const usualBytes = 64 // enough for a few short values in one allocation
	h.content = slices.Grow(h.content, max(len(name)+len(value)+2*binary.MaxVarintLen32, usualBytes-len(h.content)))
	h.content = appendField(appendBytes(h.content, name), value, present)
	h.values++
	return nil
}
