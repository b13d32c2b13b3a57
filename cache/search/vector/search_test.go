package vector

import (
	"cmp"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

var metrics = []Metric{Cosine, L2, IP}

// plainDistance is the definition of a metric.
func plainDistance(m Metric, a, b []float32) float64 {
	var ab, aa, bb, l2 float64
	for i := range a {
		x, y := float64(a[i]), float64(b[i])
		ab, aa, bb, l2 = ab+x*y, aa+x*x, bb+y*y, l2+(x-y)*(x-y)
	}
	switch {
	case m == L2:
		return l2
	case m == IP:
		return 1 - ab
	case aa == 0 || bb == 0:
		return 1
	}
	return 1 - ab/math.Sqrt(aa*bb)
}

func gaussian(r *rand.Rand, dim int) []float32 {
	v := make([]float32, dim)
	for i := range v {
		v[i] = float32(r.NormFloat64())
	}
	return v
}

func run(s *Store, q Query) []Match {
	search := s.Search(q)
	for !search.Step(1 << 20) {
	}
	return search.Matches()
}

// common returns the number of documents that both results have.
func common(a, b []Match) (n int) {
	for _, m := range a {
		if slices.Contains(b, m) {
			n++
		}
	}
	return n
}

func TestDistancesFollowTheirDefinitions(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	pairs := [][2][]float32{
		{{0, 0}, {1, 2}}, {{0, 0}, {0, 0}}, {{1, 2}, {-1, -2}}, {{1, 0}, {1, 0.001}}, {{1e-40, 0}, {1e-40, 1e-40}},
		{{3e38, 3e38}, {3e38, -3e38}},
	}
	for dim := 1; dim < 40; dim++ {
		pairs = append(pairs, [2][]float32{gaussian(r, dim), gaussian(r, dim)})
	}
	for _, m := range metrics {
		for _, p := range pairs {
			s := New(Spec{Dim: len(p[0]), Metric: m})
			s.Set(7, p[0])
			got, want := run(s, Query{Vector: p[1], K: 1, Radius: Anywhere})[0].Distance, plainDistance(m, p[0], p[1])
			if want > math.MaxFloat32 {
				assert.Equal(t, Anywhere, got)
				continue
			}
			assert.InDelta(t, want, got, 1e-5*max(1, want), "%s of %v", m, p)
		}
	}
}

func TestAVectorIsWithinRadiusZeroOfItself(t *testing.T) {
	r, s := rand.New(rand.NewPCG(1, 1)), New(Spec{Dim: 70, Metric: Cosine, Approximate: true})
	for doc := range uint32(pageDocs + 50) {
		v := gaussian(r, 70)
		s.Set(doc, v)
		require.Equal(t, []Match{{doc, 0}}, run(s, Query{Vector: v, K: All}))
	}
}

func TestAnExactSearchEqualsAPlainScan(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	point := func() []float32 { return []float32{float32(r.IntN(9)), float32(r.IntN(9)), float32(r.IntN(9))} } // many ties
	s, model := New(Spec{Dim: 3, Metric: L2}), map[uint32][]float32{}
	for range 200 {
		for range 10 {
			doc := uint32(r.IntN(300) + 4*pageDocs*r.IntN(2))
			if r.IntN(3) == 0 {
				s.Delete(doc)
				delete(model, doc)
			} else {
				model[doc] = point()
				s.Set(doc, model[doc])
			}
		}
		require.Equal(t, len(model), s.Len())
		divisor := uint32(1 + r.IntN(3))
		q := Query{
			Vector: point(), K: []int{0, 1, 2, 10, 77, All}[r.IntN(6)], Radius: []float32{Anywhere, 9, 0, -1}[r.IntN(4)],
			Accept: func(doc uint32) bool { return doc%divisor == 0 },
			Less:   func(a, b uint32) bool { return a > b },
		}
		want, stepped := []Match{}, s.Search(q)
		for doc, v := range model {
			if d := float32(plainDistance(L2, q.Vector, v)); d <= q.Radius && q.Accept(doc) {
				want = append(want, Match{doc, d})
			}
		}
		slices.SortFunc(want, func(a, b Match) int { return cmp.Or(cmp.Compare(a.Distance, b.Distance), cmp.Compare(b.Doc, a.Doc)) })
		want = want[:min(q.K, len(want))]
		for !stepped.Step(r.IntN(500)) {
		}
		require.Equal(t, want, append([]Match{}, stepped.Matches()...))
	}
}

func TestASearchFindsEachLastingVectorOnceWhileOthersChange(t *testing.T) {
	for _, approximate := range []bool{false, true} {
		r, s := rand.New(rand.NewPCG(1, 1)), New(Spec{Dim: 64, Metric: L2, Approximate: approximate})
		const lasting, all = 2 * pageDocs, (batchPages + 4) * pageDocs
		v := gaussian(r, 64)
		for doc := range uint32(all) {
			s.Set(doc, v)
		}
		search, steps := s.Search(Query{Vector: v, K: All, Radius: Anywhere}), 0
		for ; !search.Step(1000); steps++ {
			for range 10 {
				s.Delete(uint32(r.IntN(all - lasting)))
			}
			s.Set(uint32(r.IntN(all-lasting)), v)
		}
		assert.Greater(t, steps, 3)
		matches := search.Matches()
		assert.Len(t, slices.Compact(slices.Clone(matches)), len(matches))
		assert.EqualValues(t, all-lasting, matches[len(matches)-lasting].Doc)
	}
}

// The signs of the components themselves would say nothing about most of these kinds of data. Random vectors are
// the hardest case, because the nearest ten are hardly nearer than the next hundred.
func TestAnApproximateSearchKeepsItsRecallOnAllKindsOfData(t *testing.T) {
	simtest.Slow(t)
	const dim, count, queries = 96, 1000, 20
	kinds := map[string]func(i int, x, length float32) float32{
		"centred":          func(_ int, x, _ float32) float32 { return x },
		"positive":         func(_ int, x, _ float32) float32 { return x + 10 },
		"many lengths":     func(_ int, x, length float32) float32 { return x * length },
		"four large parts": func(i int, x, _ float32) float32 { return x * float32(1+100*(i/(dim-4))) },
		"overflowing":      func(_ int, x, _ float32) float32 { return x * 3e18 },
	}
	for name, shape := range kinds {
		r := rand.New(rand.NewPCG(1, 1))
		vectors := make([][]float32, count+queries)
		for n := range vectors {
			vectors[n] = gaussian(r, dim)
			for i, x := range vectors[n] {
				vectors[n][i] = shape(i, x, float32(1+n%7))
			}
		}
		for _, m := range metrics {
			exact, sketched := New(Spec{Dim: dim, Metric: m}), New(Spec{Dim: dim, Metric: m, Approximate: true})
			for doc, v := range vectors[:count] {
				exact.Set(uint32(doc), v)
				sketched.Set(uint32(doc), v)
			}
			var nearest, harder, within int
			for _, v := range vectors[count:] {
				q := Query{Vector: v, K: 10, Radius: Anywhere, Accept: func(doc uint32) bool { return doc%4 != 0 }}
				want := run(exact, q)
				nearest += common(want, run(sketched, q))
				q.Effort = 200
				harder += common(want, run(sketched, q))
				q.K, q.Radius = All, want[9].Distance
				within += common(want, run(sketched, q))
			}
			assert.GreaterOrEqual(t, nearest, 15*queries/2, "%s, %s", name, m)
			assert.GreaterOrEqual(t, harder, 10*queries-2, "%s, %s", name, m)
			assert.GreaterOrEqual(t, within, 10*queries-1, "%s, %s", name, m)
		}
	}
}

func TestAnApproximateSearchSparesMostDistances(t *testing.T) {
	r, s := rand.New(rand.NewPCG(1, 1)), New(Spec{Dim: 256, Metric: Cosine, Approximate: true})
	shifted := func() []float32 {
		v := gaussian(r, 256)
		for i := range v {
			v[i] += 10 // only the centres of the pages let the sketches tell these vectors apart
		}
		return v
	}
	for doc := range uint32(4 * pageDocs) {
		s.Set(doc, shifted())
	}
	search := s.Search(Query{Vector: shifted(), K: 1, Radius: Anywhere})
	assert.True(t, search.Step(s.Len()*256*2/3))
	assert.Len(t, search.Matches(), 1)
}

var embeddings = flag.String("embeddings", "", "the file that testdata/embed.py has written")

// BenchmarkNearest finds the nearest ten of 100,000 real embeddings, for 200 others. The time is that of all shards together.
func BenchmarkNearest(b *testing.B) {
	if *embeddings == "" {
		b.Skip("needs -embeddings")
	}
	const dim, queries = 384, 200
	file, err := os.ReadFile(*embeddings)
	require.NoError(b, err)
	var vectors [][]float32
	for blob := range slices.Chunk(file, 4*dim) {
		v, err := Spec{Dim: dim}.Decode(nil, blob)
		require.NoError(b, err)
		vectors = append(vectors, v)
	}
	fill := func(shards int, approximate bool) (stores []*Store) {
		for range shards {
			stores = append(stores, New(Spec{Dim: dim, Approximate: approximate}))
		}
		for n, v := range vectors[queries:] {
			stores[n%shards].Set(uint32(n/shards), v)
		}
		return stores
	}
	nearest := func(stores []*Store, query int) (all []Match) {
		for shard, s := range stores {
			for _, m := range run(s, Query{Vector: vectors[query], K: 10, Radius: Anywhere}) {
				all = append(all, Match{m.Doc*uint32(len(stores)) + uint32(shard), m.Distance})
			}
		}
		slices.SortFunc(all, new(Search).compare)
		return all[:10]
	}
	exact, truths := fill(1, false), map[int][]Match{}
	for _, approximate := range []bool{false, true} {
		for _, shards := range []int{1, 4, 16} {
			b.Run(fmt.Sprintf("approximate=%t/shards=%d", approximate, shards), func(b *testing.B) {
				stores, results, found := fill(shards, approximate), [][]Match{}, 0
				for b.Loop() {
					results = append(results, nearest(stores, len(results)%queries))
				}
				for n, result := range results {
					if truths[n%queries] == nil {
						truths[n%queries] = nearest(exact, n%queries)
					}
					found += common(truths[n%queries], result)
				}
				b.ReportMetric(float64(found)/float64(10*len(results)), "recall")
			})
		}
	}
}
