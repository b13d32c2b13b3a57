package graph

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// clustered returns unit vectors around some centers.
func clustered(n, dim, centers int, noise float64) (vectors [][]float32) {
	r := rand.New(rand.NewPCG(1, 2))
	for range n {
		center, v := rand.New(rand.NewPCG(3, uint64(r.IntN(centers)))), make([]float32, dim)
		for j := range v {
			v[j] = float32(center.NormFloat64() + noise*r.NormFloat64())
		}
		norm := float32(math.Sqrt(float64(dot(v, v))))
		for j := range v {
			v[j] /= norm
		}
		vectors = append(vectors, v)
	}
	return vectors
}

func dot(a, b []float32) (sum float32) {
	for i, x := range a {
		sum += x * b[i]
	}
	return sum
}

func build(vectors [][]float32) *Graph {
	return Build(len(vectors), len(vectors[0]), func(i int, dst []float32) { copy(dst, vectors[i]) }, func(int) {})
}

func TestRedisWouldAcceptTheGraphAndReachEveryNode(t *testing.T) {
	for name, vectors := range map[string][][]float32{
		"one":           clustered(1, 3, 1, 1),
		"two":           clustered(2, 1, 1, 1),
		"wide":          clustered(40, 700, 40, 1),
		"tight groups":  clustered(1500, 8, 10, 0.01),
		"equal vectors": clustered(1500, 8, 1, 0),
	} {
		g := build(vectors)
		for node := range vectors {
			for level := range g.Level(node) + 1 {
				links := g.Links(nil, node, level)
				for i, other := range links {
					valid := int(other) != node && !slices.Contains(links[:i], other) && g.Level(int(other)) >= level
					if !valid || !slices.Contains(g.Links(nil, int(other), level), uint32(node)) {
						t.Fatalf("%s: the link from %d to %d on level %d is invalid", name, node, other, level)
					}
				}
			}
		}
		reached := map[uint32]bool{0: true}
		for queue := []uint32{0}; len(queue) > 0; queue = queue[1:] {
			for _, other := range g.Links(nil, int(queue[0]), 0) {
				if !reached[other] {
					reached[other], queue = true, append(queue, other)
				}
			}
		}
		assert.Equal(t, len(vectors), len(reached), name)
	}
}

// search returns the ef best nodes that Redis's search finds, in order.
func search(g *Graph, ef int, compare func(a, b uint32) int) []uint32 {
	found := []uint32{0}
	for level := g.Level(0); level >= 0; level-- {
		width, seen, expanded := 1, map[uint32]bool{found[0]: true}, map[uint32]bool{}
		if level == 0 {
			width = ef
		}
		for i := 0; i >= 0; i = slices.IndexFunc(found, func(node uint32) bool { return !expanded[node] }) {
			expanded[found[i]] = true
			for _, other := range g.Links(nil, int(found[i]), level) {
				if !seen[other] {
					seen[other], found = true, append(found, other)
				}
			}
			slices.SortFunc(found, compare)
			found = found[:min(len(found), width)]
		}
	}
	return found
}

func TestAShortSearchFindsTheNearestVectors(t *testing.T) {
	const n, queries, k = 3000, 40, 5
	for name, vectors := range map[string][][]float32{
		"topics":          clustered(n+queries, 32, 25, 0.8),
		"near duplicates": clustered(n+queries, 8, 200, 0.02),
	} {
		g, hits := build(vectors[:n]), 0
		for _, query := range vectors[n:] {
			similarities := make([]float32, n)
			for i := range similarities {
				similarities[i] = dot(query, vectors[i])
			}
			least := slices.Sorted(slices.Values(similarities))[n-k]
			compare := func(a, b uint32) int { return cmp.Compare(similarities[b], similarities[a]) }
			for _, node := range search(g, 30, compare) {
				if similarities[node] >= least {
					hits++
				}
			}
		}
		assert.GreaterOrEqual(t, float64(hits)/(queries*k), 0.97, name)
	}
}

func TestDistancesAreTheSameOnAllCPUs(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for n := 1; n < 10; n++ {
		s := sketches{width: blockWidth * (1 + n%4)}
		for range n * s.width {
			s.rows = append(s.rows, []int8{-127, 127, int8(r.IntN(255) - 127)}[r.IntN(3)])
		}
		for range n {
			s.norms = append(s.norms, r.Int32N(1<<20))
		}
		got, want := make([]int32, n), make([]int32, n)
		s.distances(got, s.row(0), 5)
		portableDistances(want, s.row(0), 5, s.rows, s.norms)
		require.Equal(t, want, got)
	}
}

func BenchmarkBuild(b *testing.B) {
	for _, n := range []int{5000, 50_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			vectors := clustered(n, 256, 100, 1)
			for b.Loop() {
				build(vectors)
			}
		})
	}
}
