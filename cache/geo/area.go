package geo

import "math"

// Shape is a circle, a box or a polygon in which to search.
type Shape struct {
	Centre        Place
	Radius        float64 // of a circle
	Width, Height float64 // of a box
	Box           bool
	Polygon       *Polygon // nil for a circle or a box
	Unit          float64  // length of the unit of these numbers, in metres
}

// Range has the scores of the places in a cell: from Min on, and less than Max.
type Range struct{ Min, Max float64 }

// Areas appends the ranges of scores that have all places in the shape, in the order in which Redis searches them. They have other
// places, too.
func (s *Shape) Areas(list []Range) []Range {
	if s.Polygon != nil {
		return s.Polygon.areas(list)
	}
	from, to := s.bounds()
	steps := s.steps()
	middle := s.Centre.cell(steps, MaxLatitude)
	if !middle.covers(from, to) && steps > 1 {
		steps--
		middle = s.Centre.cell(steps, MaxLatitude)
	}
	first, last := middle.bounds()
	north, south, east, west := true, true, true, true
	if steps >= 2 {
		south, north = !(first.Latitude < from.Latitude), !(last.Latitude > to.Latitude)
		west, east = !(first.Longitude < from.Longitude), !(last.Longitude > to.Longitude)
	}
	var before cell
	for _, n := range [...]struct {
		right, up int
		wanted    bool
	}{{0, 0, true}, {0, 1, north}, {0, -1, south}, {1, 0, east}, {-1, 0, west}, {1, 1, north && east}, {-1, 1, north && west}, {1, -1, south && east}, {-1, -1, south && west}} {
		c := middle.neighbour(n.right, n.up)
		if !n.wanted || c == before {
			continue // the neighbours of a very large cell are the same one
		}
		before = c
		shift := 2 * (most - steps)
		list = append(list, Range{float64(c.bits << shift), float64((c.bits + 1) << shift)})
	}
	return list
}

// bounds returns the corners of a rectangle of degrees around the shape.
func (s *Shape) bounds() (from, to Place) {
	width, height := s.Radius, s.Radius
	if s.Box {
		width, height = s.Width/2, s.Height/2
	}
	width, height = float64(s.Unit*width), float64(s.Unit*height)
	up := height / earthRadius / radian
	widest := s.Centre.Latitude + up // the latitude where the meridians are nearest to each other
	if s.Centre.Latitude < 0 {
		widest = s.Centre.Latitude - up
	}
	right := width / earthRadius / Cos(float64(widest*radian)) / radian
	return Place{s.Centre.Longitude - right, s.Centre.Latitude - up}, Place{s.Centre.Longitude + right, s.Centre.Latitude + up}
}

// steps returns the steps of the cells that are large enough, so that nine of them cover the shape nearly always.
func (s *Shape) steps() int {
	const half = 20037726.37 // of the length of the equator
	radius := s.Radius
	if s.Box {
		radius = math.Sqrt(float64(s.Width/2*(s.Width/2)) + float64(s.Height/2*(s.Height/2)))
	}
	if radius *= s.Unit; radius == 0 {
		return most
	}
	steps := -1
	for ; radius < half; radius *= 2 {
		steps++
	}
	latitude := math.Abs(s.Centre.Latitude)
	if latitude > 66 {
		steps--
	}
	if latitude > 80 {
		steps--
	}
	return min(max(steps, 1), most)
}

// covers reports whether the cell and its eight neighbours have all places of a rectangle.
func (c cell) covers(from, to Place) bool {
	_, north := c.neighbour(0, 1).bounds()
	south, _ := c.neighbour(0, -1).bounds()
	_, east := c.neighbour(1, 0).bounds()
	west, _ := c.neighbour(-1, 0).bounds()
	return !(north.Latitude < to.Latitude) && !(south.Latitude > from.Latitude) && !(east.Longitude < to.Longitude) && !(west.Longitude > from.Longitude)
}

// neighbour returns the cell that is so many cells to the right and up. It wraps around at the edges of the map.
func (c cell) neighbour(right, up int) cell {
	x, y := gather(c.bits>>1), gather(c.bits)
	mask := uint32(1)<<c.steps - 1
	if right != 0 { // otherwise a place at the end of the world keeps the bit that it has beyond the mask
		x = (x + uint32(right)) & mask
	}
	if up != 0 {
		y = (y + uint32(up)) & mask
	}
	return cell{spread(x)<<1 | spread(y), c.steps}
}
