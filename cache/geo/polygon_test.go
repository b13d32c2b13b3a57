package geo

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTheAreasOfAPolygonHaveAllItsPlaces(t *testing.T) {
	r, inside := rand.New(rand.NewPCG(1, 2)), 0
	for range 2000 {
		x, y, size := 2*r.Float64()-1, 2*r.Float64()-1, 4/float64(int(1)<<r.IntN(20))
		near := func() Place {
			return Place{MaxLongitude * min(max(x+size*(r.Float64()-0.5), -1), 1), MaxLatitude * min(max(y+size*(r.Float64()-0.5), -1), 1)}
		}
		shape := NewPolygon([]Place{near(), near(), near(), near()})
		areas, finder := shape.Areas(nil), NewFinder(shape, false)
		require.LessOrEqual(t, len(areas), 9)
		for range 20 {
			score := near().Score()
			if _, ok := finder.Find(score); ok {
				inside++
				require.True(t, slices.ContainsFunc(areas, func(a Range) bool { return a.Min <= score && score < a.Max }), "%v in %v", At(score), shape.Polygon)
			}
		}
	}
	assert.Greater(t, inside, 2000)
}

func TestTheCentreOfAPolygonIsInItsMiddle(t *testing.T) {
	for _, want := range []Place{{10, 20}, {100, -70}, {-170, 60}, {-60, 0}} {
		x, y := want.Longitude, want.Latitude
		got := NewPolygon([]Place{{x - 0.01, y}, {x, y - 0.01}, {x + 0.01, y}, {x, y + 0.01}}).Centre
		assert.Less(t, Distance(want, got), 1., "%v is not %v", got, want)
	}
}
