package geo

import "math"

// Finder decides which places are in a shape. Most candidates are outside, and it rejects them by comparing the integer coordinates
// of their cells.
type Finder struct {
	shape                Shape
	from                 centre
	south, north         uint64 // the parts of latitudes that can be in the shape, spread as in a score
	west, width          uint64 // the same for longitudes: the first part, and the number of the others
	radius, beside, over reach
	measures             bool
}

// NewFinder returns a Finder for a shape. With measures set, it returns distances.
func NewFinder(s Shape, measures bool) Finder {
	f := Finder{shape: s, from: newCentre(s.Centre), measures: measures}
	if s.Polygon != nil {
		return f
	}
	right, up := s.Radius*s.Unit, s.Radius*s.Unit
	if s.Box {
		right, up = s.Width*s.Unit/2, s.Height*s.Unit/2
		f.beside, f.over = newReach(right), newReach(up)
	} else {
		f.radius = newReach(up)
	}

	// No path across the shape comes nearer to a pole than the latitude nearest.
	const parts = 1 << most
	up /= earthRadius * radian // now in degrees
	nearest := math.Abs(s.Centre.Latitude) + up + right/(earthRadius*radian)
	f.north, f.width = spread(parts-1), spread(parts-1)
	if nearest < 89 {
		f.south = spread(uint32(max(0, (s.Centre.Latitude-up+MaxLatitude)/(2*MaxLatitude)*parts-2)))
		f.north = spread(uint32(min(parts-1, max(0, (s.Centre.Latitude+up+MaxLatitude)/(2*MaxLatitude)*parts+2))))
		if right /= earthRadius * radian * Cos(nearest*radian); right < 179 {
			f.west = spread(uint32(int64(math.Floor((s.Centre.Longitude-right+MaxLongitude)/(2*MaxLongitude)*parts))-2) & (parts - 1))
			f.width = spread(uint32(2*right/(2*MaxLongitude)*parts) + 6)
		}
	}
	return f
}

// far reports whether the place with these bits is outside for certain.
func (f *Finder) far(bits uint64) bool {
	const everyOther = (1<<(2*most) - 1) / 3
	// Spread numbers keep their order, and a borrow passes through their gaps.
	latitude, longitude := bits&everyOther, bits>>1&everyOther
	return latitude < f.south || latitude > f.north || (longitude-f.west)&everyOther > f.width
}

// Find reports whether the place for a score is in the shape, and returns its distance from the centre in metres.
func (f *Finder) Find(score float64) (distance float64, ok bool) {
	if f.shape.Polygon != nil {
		p := At(score)
		if ok = f.shape.Polygon.has(p); ok && f.measures {
			distance = Distance(f.shape.Centre, p)
		}
		return distance, ok
	}
	if bits := integer(score); bits>>(2*most) == 0 && f.far(bits) {
		return 0, false
	}
	p := At(score)
	x, y := float64(p.Longitude*radian), float64(p.Latitude*radian)
	u, v, cos := Sin((y-f.from.y)/2), Sin((x-f.from.x)/2), Cos(y)
	if f.shape.Box && !(f.over.has(float64(u*u)) && f.beside.has(float64(float64(float64(cos*cos)*v)*v))) {
		return 0, false
	}
	square := f.from.square(u, v, cos)
	if !f.shape.Box && !f.radius.has(square) {
		return 0, false
	}
	if f.measures {
		distance = length(square)
	}
	return distance, true
}

// reach is the greatest distance that is allowed.
type reach struct {
	length float64 // in metres
	square float64 // of the sine of half the angle; 2: all distances are shorter
}

func newReach(length float64) reach {
	if half := length / (2 * earthRadius); half < math.Pi/2 {
		sin := Sin(half)
		return reach{length, sin * sin}
	}
	return reach{length, 2}
}

// has reports whether the distance for a square is within reach. It computes the distance only if the square is close to the limit.
func (r *reach) has(square float64) bool {
	const nearly = 1e-9
	switch {
	case square < r.square*(1-nearly):
		return true
	case square > r.square*(1+nearly):
		return false
	}
	return !(length(square) > r.length)
}
