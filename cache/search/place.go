package search

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"strings"

	"duva/cache/geo"
	"duva/cache/search/aggregate"
)

// Records and trees store a point as the score that GEOADD would give it, so distances agree with GEOSEARCH.

var errNotPlace = errors.New(`the value is not "longitude,latitude" within 180 and 85.05 degrees`)

func appendPlace(data, text []byte) ([]byte, error) {
	p, ok := aggregate.ParsePlace(text)
	if !ok {
		return data, errNotPlace
	}
	return binary.LittleEndian.AppendUint64(data, uint64(p.Score())), nil
}

// circle is the condition on a GEO field.
type circle struct {
	text   string // for FT.EXPLAIN
	finder geo.Finder
	areas  []geo.Range // score ranges that cover the circle; nil if its points may be anywhere
}

var metresByUnit = map[string]float64{"m": 1, "km": 1000, "ft": 0.3048, "mi": 1609.34}

const wantCircle = "expected a longitude within 180, a latitude within 85.05, a radius, and m, km, mi or ft"

// newCircle returns the node for a circle, and reports whether the circle is valid.
func newCircle(field int, longitude, latitude, radius float64, unit []byte) (*node, bool) {
	centre := geo.Place{Longitude: longitude, Latitude: latitude}
	s := geo.Shape{Centre: centre, Radius: radius, Unit: metresByUnit[strings.ToLower(string(unit))]}
	if !centre.Valid() || !(radius >= 0) || s.Unit == 0 {
		return &node{}, false
	}
	c := &circle{finder: geo.NewFinder(s, false)}
	c.text = fmt.Sprintf("%f,%f --> %f %s", longitude, latitude, radius, unit)
	// Use the tree only for a small circle that is far from the poles and the 180th meridian.
	if radius*s.Unit <= 500_000 && math.Abs(latitude) <= 70 && math.Abs(longitude) <= 160 {
		c.areas = s.Areas(nil)
	}
	return &node{op: opWithin, field: field, circle: c}, true
}

// circle parses a center, a radius and a unit, up to the closing bracket.
func (p *parser) circle(field int) *node {
	n, ok := newCircle(field, p.number(), p.number(), p.number(), p.value())
	if !ok {
		p.fail(wantCircle)
	}
	p.expect("]")
	return n
}

// parseGeoFilter reads the arguments of GEOFILTER.
func (q *request) parseGeoFilter(a *arguments) *node {
	const option = "GEOFILTER"
	number := func() float64 {
		f, ok := parseNumber(a.value(option))
		if !ok {
			return math.NaN()
		}
		return f
	}
	n, ok := newCircle(q.fieldOf(a, option, geoField), number(), number(), number(), a.value(option))
	if !ok {
		a.fail(option + ": " + wantCircle)
	}
	return n
}

// has reports whether any of the points in a field's data is inside the circle.
func (c *circle) has(data []byte) (found bool) {
	for ; len(data) > 0 && !found; data = data[8:] {
		_, found = c.finder.Find(float64(binary.LittleEndian.Uint64(data)))
	}
	return found
}

func (x *Index) coverCircle(p *plan, n *node, limit int) bool {
	for _, area := range n.circle.areas {
		x.add(p, n.field, uint64(area.Min), uint64(area.Max)-1, limit)
	}
	return n.circle.areas != nil && p.entries <= limit
}
