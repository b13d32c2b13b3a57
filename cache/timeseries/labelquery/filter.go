package labelquery

import (
	"bytes"
	"math"
	"slices"

	"duva/cache/timeseries"
	"duva/cache/timeseries/labelindex"
)

// filter is one condition on a label, such as a=x or a!=(x,y).
type filter struct {
	name     []byte
	values   [][]byte // sorted, without duplicates
	anyValue bool     // the filter only tests whether the label is present
	negated  bool

	terms []labelindex.Term // for each value, if the filter selects; set by Candidates
}

// parseFilter parses a filter. The first = ends the label's name, so a value may contain more of them.
func parseFilter(arg []byte) (f filter, ok bool) {
	name, value, ok := bytes.Cut(arg, []byte("="))
	f.name, f.negated = bytes.CutSuffix(name, []byte("!"))
	list, isList := bytes.CutPrefix(value, []byte("("))
	switch {
	case !ok:
		return f, false
	case len(f.name) == 0: // as in Redis, =a means a=
		f.name, f.anyValue, f.negated = value, true, !f.negated
		return f, len(value) > 0
	case len(value) == 0:
		f.anyValue, f.negated = true, !f.negated
	case !isList:
		f.values = [][]byte{value}
	case !bytes.HasSuffix(list, []byte(")")):
		return f, false
	case len(list) > 1:
		f.values = bytes.Split(list[:len(list)-1], []byte(","))
		slices.SortFunc(f.values, bytes.Compare)
		f.values = slices.CompactFunc(f.values, bytes.Equal)
		if len(f.values[0]) == 0 {
			return f, false
		}
	}
	return f, true
}

// selects reports whether the index can list all series that pass the filter.
func (f *filter) selects() bool { return !f.negated && !f.anyValue }

func (f *filter) matches(labels timeseries.Labels) bool {
	for name, value := range labels.All() {
		if !bytes.Equal(name, f.name) {
			continue
		}
		if _, listed := slices.BinarySearchFunc(f.values, value, bytes.Compare); listed || f.anyValue {
			return !f.negated
		}
	}
	return f.negated
}

// Matches reports whether a series with these labels passes all filters.
func (q *Query) Matches(labels timeseries.Labels) bool {
	for i := range q.filters {
		if !q.filters[i].matches(labels) {
			return false
		}
	}
	return true
}

// MayMatch is a quick test that saves looking up most results of Candidates that don't match.
func (q *Query) MayMatch(e *labelindex.Entry) bool {
	for i := range q.filters {
		if terms := q.filters[i].terms; len(terms) == 1 && !e.Has(terms[0]) {
			return false
		}
	}
	return true
}

// CandidateWork returns the work of testing one candidate, in the units of module.Pause.
func (q *Query) CandidateWork() int {
	const lookupWork = 4
	return lookupWork + len(q.filters)
}

// Candidates returns the series that pass the most selective filter. A series may appear twice if it has two labels of
// the same name. The number of candidates does not depend on how the series are divided among the indexes, so it is the
// same on all replicas.
func (q *Query) Candidates(indexes []*labelindex.Index, hash labelindex.Hash) []*labelindex.Entry {
	var best *filter
	least := math.MaxInt
	for i := range q.filters {
		if f := &q.filters[len(q.filters)-1-i]; f.selects() { // clients tend to put the narrowest filter last
			f.terms = make([]labelindex.Term, len(f.values))
			for i, value := range f.values {
				f.terms[i] = labelindex.TermOf(hash, f.name, value)
			}
			if n := f.count(indexes, least); n < least {
				best, least = f, n
			}
		}
	}
	all := make([]*labelindex.Entry, 0, least)
	for _, x := range indexes {
		for _, term := range best.terms {
			all = append(all, x.List(term)...)
		}
	}
	return all
}

// count returns the number of series that the indexes list for the filter. It may stop once it has reached enough.
func (f *filter) count(indexes []*labelindex.Index, enough int) (n int) {
	for i := 0; i < len(indexes) && n < enough; i++ {
		for _, term := range f.terms {
			n += len(indexes[i].List(term))
		}
	}
	return n
}
