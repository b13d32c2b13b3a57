package vector

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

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
			got, want := m.From(p[0]).Distance(p[1]), plainDistance(m, p[0], p[1])
			if want > math.MaxFloat32 {
				assert.Equal(t, Anywhere, got)
				continue
			}
			assert.InDelta(t, want, got, 1e-6*max(1, math.Abs(want)), "%s of %v", m, p)
		}
	}
}

func TestNormalizeHandlesAllLengths(t *testing.T) {
	for _, unit := range []float32{0x1p-149, 1, 5e37} {
		v := []float32{3 * unit, 0, 0, 0, 0, 0, 0, 0, -4 * unit}
		Normalize(v)
		assert.InDeltaSlice(t, []float32{0.6, 0, 0, 0, 0, 0, 0, 0, -0.8}, v, 1e-6)
	}
}

func TestBeyondAgreesWithDistance(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for _, m := range metrics {
		for _, shape := range shapes(r, 9) {
			for range 50 {
				origin, v := m.From(shape.next()), shape.next()
				d := origin.Distance(v)
				require.False(t, origin.Beyond(v, d) || origin.Beyond(v, Anywhere), "%s, %s", shape.name, m)
				if m == Cosine && d != 1 {
					require.True(t, origin.Beyond(v, d-1e-5), shape.name)
				}
			}
		}
	}
}
