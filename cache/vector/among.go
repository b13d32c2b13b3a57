package vector

import "duva/cache/internal/prefetch"

// cellTerms holds what estimator.enter has computed for a cell.
type cellTerms struct {
	cell           *cell
	offset, margin float32
}

// list makes candidates of the next vectors that Query.Among names.
func (s *Search) list() (work int) {
	x := s.index
	s.listed = s.query.Among(s.listed[:0])
	for _, id := range s.listed {
		if x.Has(id) {
			prefetch.Value(x.ids.places(id))
		}
	}
	for _, id := range s.listed {
		if !x.Has(id) || len(x.all) == 0 { // without cells, the index has been emptied, and all vectors are new
			continue
		}
		home := x.ids.places(id)[resident]
		c := x.cells[home.cell]
		if missing := len(x.cells) - len(s.entered); missing > 0 {
			s.entered = append(s.entered, make([]cellTerms, missing)...)
		}
		t := &s.entered[home.cell]
		if e := &s.estimator; t.cell != c {
			e.enter(c, e.query.dot(&c.center, &c.center), x.spec.Metric)
			*t = cellTerms{c, e.offset, e.margin}
			work += 100 + x.dim/8
		}
		s.suspects = append(s.suspects, suspect{c.lists[resident].detail(int(home.slot), x.dim), t.offset, t.margin})
		s.candidates = append(s.candidates, candidate{id: id, bound: -Anywhere, suspect: int32(len(s.suspects))})
	}
	if len(s.listed) == 0 {
		s.stage = sweeping
	} else if work += 20 * len(s.listed); len(s.candidates) < manyCandidates {
		return work
	}
	return work + s.refineAll() + s.beginComparing()
}
