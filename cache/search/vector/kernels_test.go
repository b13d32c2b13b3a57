package vector

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

// observe returns the bits of all distances, estimates and matches in a store with gaps and extreme vectors.
func observe(spec Spec, docs uint32) (seen []uint32) {
	r, s := rand.New(rand.NewPCG(1, 1)), New(spec)
	for doc := range docs {
		v := gaussian(r, spec.Dim)
		if doc%50 == 49 {
			v[0] = 1e30
		}
		s.Set(doc*5/4, v)
	}
	q := Query{Vector: gaussian(r, spec.Dim), K: 5, Radius: Anywhere}
	search := s.Search(q)
	for doc := range docs {
		d, _ := search.Distance(doc)
		seen = append(seen, math.Float32bits(d))
	}
	for _, m := range run(s, q) {
		seen = append(seen, m.Doc)
	}
	if s.sketcher == nil {
		return seen
	}
	var estimates [pageDocs]float32
	s.sketcher.newEstimator(q.Vector, 1).estimate(&estimates, s.pages[0], s.pages[0])
	for i, d := range estimates {
		group := (*[groupDocs]float32)(estimates[i/2:])
		within := kernel.firstWithin(group[:], d)
		seen = append(seen, math.Float32bits(d), math.Float32bits(kernel.smallest(group)), uint32(within))
	}
	return seen
}

func TestAllProcessorsComputeTheSameBits(t *testing.T) {
	for dim, docs := range map[int]uint32{1: 60, 8: 60, 23: 60, 70: 300, 384: 60, 64*countedWords + 9: 5} {
		for _, m := range metrics {
			spec := Spec{Dim: dim, Metric: m, Approximate: true}
			kernel = portable
			want := observe(spec, docs)
			kernel = fastest()
			require.Equal(t, want, observe(spec, docs), "%+v", spec)
		}
	}
}
