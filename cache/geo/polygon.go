package geo

import "math"

// Polygon is an area whose edges are straight lines on a longitude-latitude map, as in Valkey, so no edge crosses the
// 180th meridian. A place is inside if a ray from it crosses an odd number of edges.
type Polygon struct {
	vertices []Place
	from, to Place // corners of the bounding box
}

// NewPolygon returns the shape for three or more valid places. It retains the slice. The shape's center is the mean of
// the vertices on the sphere.
func NewPolygon(vertices []Place) Shape {
	p := &Polygon{vertices: vertices, from: vertices[0], to: vertices[0]}
	var x, y, z float64
	for _, v := range vertices {
		p.from = Place{min(p.from.Longitude, v.Longitude), min(p.from.Latitude, v.Latitude)}
		p.to = Place{max(p.to.Longitude, v.Longitude), max(p.to.Latitude, v.Latitude)}
		longitude, latitude := float64(v.Longitude*radian), float64(v.Latitude*radian)
		cos := Cos(latitude)
		x, y, z = x+float64(cos*Cos(longitude)), y+float64(cos*Sin(longitude)), z+Sin(latitude)
	}
	centre := Place{direction(x, y) / radian, direction(norm(x, y), z) / radian}
	return Shape{Centre: centre, Polygon: p, Unit: 1}
}

// Vertices returns the number of vertices. The time to test a place grows with it.
func (p *Polygon) Vertices() int { return len(p.vertices) }

func norm(x, y float64) float64 { return math.Sqrt(float64(x*x) + float64(y*y)) }

// direction returns a vector's angle, from -pi to pi. It returns 0 for the zero vector.
func direction(x, y float64) float64 {
	length, angle := norm(x, y), 0.
	switch {
	case length == 0:
	case math.Abs(y) <= math.Abs(x):
		angle = Asin(math.Abs(y) / length)
	default: // Asin is imprecise near 1, so use the complementary angle
		angle = halfPi - Asin(math.Abs(x)/length)
	}
	if x < 0 {
		angle = 2*halfPi - angle
	}
	return math.Copysign(angle, y)
}

// has reports whether a place is inside the polygon.
func (p *Polygon) has(at Place) (inside bool) {
	if at.Longitude < p.from.Longitude || at.Longitude > p.to.Longitude ||
		at.Latitude < p.from.Latitude || at.Latitude > p.to.Latitude {
		return false
	}
	b := p.vertices[len(p.vertices)-1]
	for _, a := range p.vertices {
		if (a.Latitude > at.Latitude) != (b.Latitude > at.Latitude) {
			crossing := float64((b.Longitude-a.Longitude)*(at.Latitude-a.Latitude))/(b.Latitude-a.Latitude) +
				a.Longitude
			inside = inside != (at.Longitude < crossing)
		}
		b = a
	}
	return inside
}

// areas appends the ranges of the smallest geohash cells that cover the polygon with a grid of at most 3x3.
func (p *Polygon) areas(list []Range) []Range {
	const last = 1<<most - 1 // a place on the far edge of the map lands one cell past the last
	from, to := p.from.cell(most, MaxLatitude).bits, p.to.cell(most, MaxLatitude).bits
	west, south := min(gather(from>>1), last), min(gather(from), last)
	east, north := min(gather(to>>1), last), min(gather(to), last)
	shift := 0
	for ; east-west > 2 || north-south > 2; shift += 2 {
		west, south, east, north = west/2, south/2, east/2, north/2
	}
	for x := west; x <= east; x++ {
		for y := south; y <= north; y++ {
			bits := spread(x)<<1 | spread(y)
			list = append(list, Range{float64(bits << shift), float64((bits + 1) << shift)})
		}
	}
	return list
}
