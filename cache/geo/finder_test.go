package geo

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
)

func randomPlace(r *rand.Rand) Place {
	return Place{r.Float64()*360 - 180, (r.Float64()*2 - 1) * MaxLatitude}
}

// TestFindersAgreeWithDistances looks for places in and around shapes of all sizes, also at the poles and at the ends of the world.
func TestFindersAgreeWithDistances(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	inside := 0
	for range simtest.Rounds(3000) {
		s := Shape{Centre: randomPlace(r), Unit: []float64{1, 1000, 0.3048}[r.IntN(3)], Box: r.IntN(2) == 0}
		if r.IntN(4) == 0 {
			s.Centre.Longitude = math.Copysign(180-r.Float64(), s.Centre.Longitude)
		}
		size := math.Pow(10, r.Float64()*7.5)
		s.Radius, s.Width, s.Height = size/s.Unit, 2*r.Float64()*size/s.Unit, 2*r.Float64()*size/s.Unit
		f := NewFinder(s, true)
		for range 30 {
			p := randomPlace(r)
			if spread := 3 * size / 111_000; spread < 60 {
				p = Place{s.Centre.Longitude + (r.Float64()*2-1)*spread, s.Centre.Latitude + (r.Float64()*2-1)*spread}
				p.Longitude = math.Remainder(p.Longitude, 360)
			}
			if !p.Valid() {
				continue
			}
			p = At(p.Score())
			want := Distance(s.Centre, p) <= s.Radius*s.Unit
			if s.Box {
				want = Distance(p, Place{s.Centre.Longitude, p.Latitude}) <= s.Width*s.Unit/2 && Distance(p, Place{p.Longitude, s.Centre.Latitude}) <= s.Height*s.Unit/2
			}
			distance, ok := f.Find(p.Score())
			if !assert.Equal(t, want, ok, "%+v: %v", s, p) {
				return
			}
			if ok {
				inside++
				assert.Equal(t, Distance(s.Centre, p), distance)
			}
		}
	}
	assert.Greater(t, inside, simtest.Rounds(5000))
}

// TestAreasHaveAllPlaces looks for places near the centre of a shape in the ranges of scores that Areas returns.
func TestAreasHaveAllPlaces(t *testing.T) {
	r := rand.New(rand.NewPCG(2, 2))
	for range 3000 {
		s := Shape{Centre: Place{r.Float64()*300 - 150, r.Float64()*120 - 60}, Unit: 1, Radius: math.Pow(10, r.Float64()*6)}
		ranges := s.Areas(nil)
		assert.LessOrEqual(t, len(ranges), 9)
		for range 20 {
			spread := s.Radius / 111_000
			p := Place{s.Centre.Longitude + (r.Float64()*2-1)*spread, s.Centre.Latitude + (r.Float64()*2-1)*spread}
			if Distance(s.Centre, p) > s.Radius {
				continue
			}
			times := 0
			for _, area := range ranges {
				if score := p.Score(); area.Min <= score && score < area.Max {
					times++
				}
			}
			assert.Equal(t, 1, times, "%+v: %v", s, p)
		}
	}
}

func TestPlacesHaveTheScoresOfRedis(t *testing.T) {
	palermo := Place{13.361389, 38.115556}
	assert.EqualValues(t, 3479099956230698, palermo.Score())
	assert.Equal(t, "sqc8b49rny0", string(palermoHash(palermo)))
	near := At(palermo.Score())
	assert.Less(t, Distance(palermo, near), 0.6)
	assert.Equal(t, near, At(near.Score()))
	for _, p := range []Place{{180, MaxLatitude}, {-180, -MaxLatitude}} {
		assert.True(t, p.Valid())
		assert.True(t, At(p.Score()).Valid())
	}
	for _, score := range []float64{-1, 1e300, math.Inf(1), math.Inf(-1), 1 << 60, 1 << 63, 1 << 64} {
		assert.True(t, At(score).Valid(), score)
	}
}

func palermoHash(p Place) []byte {
	text := At(p.Score()).Hash()
	return text[:]
}
