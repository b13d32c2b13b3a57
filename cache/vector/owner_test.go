package vector

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

var metrics = []Metric{Cosine, L2, IP}

// owner keeps vectors for an index, as a search index or a vector set does.
type owner struct {
	*Index
	vectors  [][]float32 // by id; nil if unused
	search   Search
	measured int
}

func newOwner(spec Spec) *owner { return &owner{Index: NewIndex(spec)} }

func (o *owner) loader(id uint32, dst []float32) bool { return copy(dst, o.vectors[id]) > 0 }

func (o *owner) keep(id uint32, v []float32) []float32 {
	for int(id) >= len(o.vectors) {
		o.vectors = append(o.vectors, nil)
	}
	o.vectors[id] = o.prepared(v)
	return o.vectors[id]
}

func (o *owner) prepared(v []float32) []float32 {
	if o.spec.Metric == Cosine {
		v = slices.Clone(v)
		Normalize(v)
	}
	return v
}

func (o *owner) set(id uint32, v []float32) int     { return o.Set(id, o.keep(id, v), o.loader) }
func (o *owner) restore(id uint32, v []float32) int { return o.Restore(id, o.keep(id, v), o.loader) }

func (o *owner) delete(id uint32) int {
	if int(id) < len(o.vectors) {
		o.vectors[id] = nil
	}
	return o.Delete(id, o.loader)
}

func (o *owner) tidy() {
	for o.Untidy() {
		o.Tidy(o.loader)
	}
}

func (o *owner) start(q Query) *Search {
	origin := o.spec.Metric.From(q.Vector)
	q.Vector = o.prepared(q.Vector)
	q.Measure = func(ids []uint32, distances []float32) {
		for i, id := range ids {
			distances[i] = origin.Distance(o.vectors[id])
		}
		o.measured += len(ids)
	}
	o.search.Start(o.Index, q)
	return &o.search
}

func (o *owner) find(q Query) []Match {
	s := o.start(q)
	for !s.Done() {
		s.Step()
	}
	return append([]Match{}, s.Matches()...)
}

// truth answers q without the index.
func (o *owner) truth(q Query) []Match {
	all, origin := []Match{}, o.spec.Metric.From(q.Vector)
	for id, v := range o.vectors {
		if v == nil || q.Accept != nil && !q.Accept(uint32(id)) {
			continue
		}
		if d := origin.Distance(v); d <= q.Radius {
			all = append(all, Match{uint32(id), d})
		}
	}
	slices.SortFunc(all, (&nearest{less: q.Less}).compare)
	return all[:min(q.K, len(all))]
}

// check verifies that the directory and the cells agree, and that nothing is left of deleted vectors.
func (o *owner) check(t *testing.T) {
	t.Helper()
	var counts [roles]int
	for _, c := range o.all {
		require.Same(t, c, o.cells[c.number])
		for r, l := range c.lists {
			require.Less(t, len(l.blocks)*lanes-l.count, lanes+spareSlots)
			counts[r] += l.count
			for slot := range l.count {
				id := l.id(slot)
				if !o.Has(id) || o.vectors[id] == nil || o.ids.places(id)[r] != (place{c.number, uint32(slot)}) {
					t.Fatalf("slot %d of cell %d has the stray id %d", slot, c.number, id)
				}
			}
		}
	}
	require.Equal(t, o.sketches, counts[resident]+counts[guest])
	if len(o.all) > 0 {
		require.Equal(t, o.Len(), counts[resident])
	}
}

// among returns a Query.Among that lists the multiples of step below end, a few at a time, and some of them twice.
func among(step, end uint32) func(dst []uint32) []uint32 {
	var next uint32
	return func(dst []uint32) []uint32 {
		for ; next < end && len(dst) < 40; next += step {
			dst = append(dst, next)
		}
		return append(dst, dst[:len(dst)/8]...)
	}
}

// recalled returns the number of matches in got that are as near as the last in want, so that ties do no harm.
func recalled(want, got []Match) (n int) {
	for _, m := range got {
		if m.Distance <= want[len(want)-1].Distance {
			n++
		}
	}
	return n
}

func gaussian(r *rand.Rand, dim int) []float32 {
	v := make([]float32, dim)
	for i := range v {
		v[i] = float32(r.NormFloat64())
	}
	return v
}

// clusters returns a source of vectors that lie around n centers, like prompts that are made from n templates.
func clusters(r *rand.Rand, dim, n int, noise float32) func() []float32 {
	var centers [][]float32
	for range n {
		centers = append(centers, gaussian(r, dim))
	}
	return func() []float32 {
		v := gaussian(r, dim)
		for i, x := range centers[r.IntN(n)] {
			v[i] = x + noise*v[i]
		}
		return v
	}
}

type shape struct {
	name string
	next func() []float32
}

// shapes returns sources of awkward vectors.
func shapes(r *rand.Rand, dim int) []shape {
	from := func(change func(v []float32)) func() []float32 {
		return func() []float32 {
			v := gaussian(r, dim)
			change(v)
			return v
		}
	}
	scaled := func(factors ...float32) func() []float32 {
		return from(func(v []float32) { blend(v, v, factors[r.IntN(len(factors))], 0) })
	}
	return []shape{
		{"uniform", scaled(1)},
		{"clustered", clusters(r, dim, 5, 0.1)},
		{"equal", clusters(r, dim, 2, 0)},
		{"almost equal", clusters(r, dim, 1, 1e-5)},
		{"zero", scaled(0, 0, 1)},
		{"many lengths", scaled(0.01, 1, 1, 7, 1000)},
		{"extreme", scaled(1e-42, 1e-22, 1, 1e13, 3e18, 3e37)},
		{"sparse", from(func(v []float32) {
			clear(v)
			v[r.IntN(dim)], v[r.IntN(dim)] = 1, r.Float32()
		})},
		{"one large component", from(func(v []float32) { v[dim-1] *= 100 })},
		{"far from the origin", from(func(v []float32) {
			for i := range v {
				v[i] += 300
			}
		})},
	}
}
