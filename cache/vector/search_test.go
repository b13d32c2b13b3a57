package vector

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

func TestAnExactSearchEqualsAPlainScan(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for n, m := range metrics {
		dims := []int{3, 64, 130}
		for i := range shapes(r, 1) {
			dim := dims[(i+n)%len(dims)]
			spec := Spec{Dim: dim, Metric: m, PartitionFrom: []int{0, 0, 1, 700}[r.IntN(4)], Detailed: i%2 == n%2}
			shape, o := shapes(r, dim)[i], newOwner(spec)
			for _, writes := range []int{10, 30, 1800} {
				for range writes {
					switch id := uint32(r.IntN(1500)); r.IntN(8) {
					case 0:
						o.delete(id)
					case 1:
						o.restore(id, shape.next())
					default:
						o.set(id, shape.next())
					}
				}
				o.check(t)
				for _, k := range []int{0, 1, 10, All} {
					divisor := uint32(1 + r.IntN(3))
					q := Query{
						Vector: shape.next(), K: 5, Radius: Anywhere, Mode: []Mode{Exact, Exact, Plain}[r.IntN(3)],
						Accept: func(id uint32) bool { return id%divisor == 0 },
						Less:   func(a, b uint32) bool { return a > b },
					}
					if near := o.truth(q); k == All && len(near) > 0 {
						q.Radius = near[len(near)-1].Distance
					}
					if q.K = k; o.spec.Detailed && r.IntN(2) == 0 {
						q.Among = among(divisor, 1600)
					}
					require.Equal(t, o.truth(q), o.find(q), "%s, %s, %d dimensions, K %d", shape.name, m, dim, k)
				}
			}
		}
	}
}

func TestAVectorIsWithinRadiusZeroOfItself(t *testing.T) {
	for _, m := range []Metric{Cosine, L2} {
		r, o := rand.New(rand.NewPCG(1, 1)), newOwner(Spec{Dim: 70, Metric: m, Detailed: true})
		for id := range uint32(600) {
			o.set(id, gaussian(r, 70))
			require.Equal(t, []Match{{id, 0}}, o.find(Query{Vector: o.vectors[id], K: All}))
		}
	}
}

func TestASearchFindsEachLastingVectorOnceWhileOthersChange(t *testing.T) {
	const lasting, all = 700, 2000
	r, o := rand.New(rand.NewPCG(1, 1)), newOwner(Spec{Dim: 8, Metric: L2, PartitionFrom: 1, Detailed: true})
	for _, id := range r.Perm(all) {
		o.restore(uint32(id), gaussian(r, 8))
	}
	o.ids.clock = 1<<32 - 100
	for round := range 6 {
		q := Query{Vector: gaussian(r, 8), K: All, Radius: 20, Mode: Exact}
		if round%3 == 1 {
			q.Among = among(1, all)
		}
		s := o.start(q)
		for ; !s.Done(); s.Step() {
			for range 6 {
				o.Tidy(o.loader)
				if id := uint32(lasting + r.IntN(all-lasting)); round%2 == 0 {
					o.delete(id)
				} else {
					o.set(id, gaussian(r, 8))
				}
			}
		}
		q.Accept = func(id uint32) bool { return id < lasting }
		require.Equal(t, o.truth(q), slices.DeleteFunc(s.Matches(), func(m Match) bool { return m.ID >= lasting }))
		o.check(t)
	}
}

func TestASearchSurvivesTheEmptyingOfItsIndex(t *testing.T) {
	r, o := rand.New(rand.NewPCG(1, 1)), newOwner(Spec{Dim: 8, Metric: L2})
	for steps := range 5 {
		for id := range uint32(100) {
			o.set(id, gaussian(r, 8))
		}
		s := o.start(Query{Vector: gaussian(r, 8), K: All, Radius: Anywhere})
		for range steps {
			s.Step()
		}
		for id := range uint32(100) {
			o.delete(id)
		}
		measured := o.measured
		for !s.Done() {
			s.Step()
		}
		assert.Equal(t, measured, o.measured)
	}
}

func TestAVectorThatCannotBeLoadedIsStillFound(t *testing.T) {
	r, o := rand.New(rand.NewPCG(1, 1)), newOwner(Spec{Dim: 64, Metric: L2, Detailed: true})
	for id := range uint32(700) {
		o.Set(id, o.keep(id, gaussian(r, 64)), func(id uint32, dst []float32) bool {
			return id%3 != 0 && o.loader(id, dst)
		})
	}
	for id := range uint32(30) {
		require.Equal(t, []Match{{id, 0}}, o.find(Query{Vector: o.vectors[id], K: 1, Radius: 1}))
	}
}

func TestTheNearestVectorIsFoundInTightGroups(t *testing.T) {
	simtest.Slow(t)
	const dim, count, queries = 384, 2000, 200
	for _, m := range metrics {
		prompt, o := clusters(rand.New(rand.NewPCG(1, 1)), dim, 5, 0.3), newOwner(Spec{Dim: dim, Metric: m})
		for id := range uint32(count) {
			o.set(id, prompt())
		}
		found, measured := 0, 0
		for range queries {
			q := Query{Vector: prompt(), K: 1, Radius: Anywhere, Effort: 100}
			o.measured = 0
			got := o.find(q)
			measured, q.Mode = measured+o.measured, Exact
			found += recalled(o.find(q), got)
		}
		assert.GreaterOrEqual(t, found, queries*98/100, m)
		assert.Less(t, measured, queries*count/8, m)
	}
}

func TestDetailsSpareMostDistances(t *testing.T) {
	var measured [2]int
	for i := range measured {
		next, o := clusters(rand.New(rand.NewPCG(1, 1)), 256, 20, 2), newOwner(Spec{Dim: 256, Detailed: i == 1})
		for id := range uint32(600) {
			o.set(id, next())
		}
		for range 10 {
			o.find(Query{Vector: next(), K: 1, Radius: Anywhere, Mode: Exact})
		}
		measured[i] = o.measured
	}
	assert.Less(t, measured[1], measured[0]/8)
}

func TestASelectiveSearchKeepsItsRecallAndSkipsMostCells(t *testing.T) {
	simtest.Slow(t)
	const dim, count, queries = 24, 16_000, 40
	for _, m := range metrics {
		next := clusters(rand.New(rand.NewPCG(1, 1)), dim, 100, 0.6)
		o := newOwner(Spec{Dim: dim, Metric: m, PartitionFrom: count / 2})
		for id := range uint32(count) {
			o.set(id, next())
		}
		o.tidy()
		o.check(t)
		require.Equal(t, 2*count, o.sketches, "each vector is also a guest")
		found, filtered, visits := 0, 0, 0
		for range queries {
			q := Query{Vector: next(), K: 10, Radius: Anywhere, Effort: 16}
			exact, got := q, o.find(q)
			visits, exact.Mode = visits+int(o.search.visits), Exact
			found += recalled(o.find(exact), got)
			q.Accept = func(id uint32) bool { return id%100 == 0 }
			exact.Accept = q.Accept
			filtered += recalled(o.find(exact), o.find(q))
		}
		assert.GreaterOrEqual(t, found, 10*queries*98/100, m)
		assert.GreaterOrEqual(t, filtered, 10*queries*98/100, m)
		assert.Less(t, visits, queries*len(o.all)/3, m)
	}
}

func TestASearchDoesNotAllocateOnceWarm(t *testing.T) {
	r, o := rand.New(rand.NewPCG(1, 1)), newOwner(Spec{Dim: 64, Metric: L2, Detailed: true})
	for id := range uint32(700) {
		o.set(id, gaussian(r, 64))
	}
	q := o.start(Query{Vector: gaussian(r, 64), K: 10, Radius: Anywhere}).query
	assert.Zero(t, testing.AllocsPerRun(3, func() {
		for o.search.Start(o.Index, q); !o.search.Done(); {
			o.search.Step()
		}
		o.search.Matches()
	}))
}
