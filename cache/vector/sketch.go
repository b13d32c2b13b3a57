package vector

import (
	"bytes"
	"math"
	"slices"
	"unsafe"
)

// lanes is the number of sketches in a block.
const lanes = 32

// block holds up to lanes sketches. In the terms of the package comment, the distance of one is at least
//
//	offset + estimator.offset - factor·(q·s) - spread·estimator.margin
//
// The signs follow the block in memory: a row of lanes bytes for every eight components.
type block struct {
	offset [lanes]float32 // NaN in an unused lane, which is therefore never within a limit
	factor [lanes]float32
	spread [lanes]float32 // the standard deviation of the estimate if |q-c| is 1
	ids    [lanes]uint32
}

// signBytes returns the size of a block's signs for vectors with dim rotated components. A query's table has the same.
func signBytes(dim int) int { return dim / 8 * lanes }

func blockBytes(dim int) int { return int(unsafe.Sizeof(block{})) + signBytes(dim) }

var unused = float32(math.NaN())

// signs returns all rows, which have size bytes together.
func (b *block) signs(size int) []byte {
	return unsafe.Slice((*byte)(unsafe.Add(unsafe.Pointer(b), unsafe.Sizeof(*b))), size)
}

// column returns a lane's position in a row. The lanes are interleaved so that the sums of AVX2 come out in order.
func column(lane int) int { return lane%16*2 + lane/16 }

// roundoff is the margin for floating-point errors, relative to the squared lengths of the vectors involved.
const roundoff = 5e-6

// codeword describes an approximation u of the direction of a residual r = x - c.
type codeword struct {
	residual, squared          float64 // |r|² and |u|²
	alongResidual, alongCenter float64 // r·u and c·u
}

// terms returns what a search needs to bound the distance of p from q·u; see block.
func (u codeword) terms(p *point, c *cell, m Metric) (offset, factor, spread float32) {
	if p.wild {
		return -Anywhere, 0, 0
	}
	f := u.residual / max(u.alongResidual, tiny)
	variance := max(mul(u.squared, square(f))-mul(u.residual, 1-roundoff), 0) / float64(len(p.rotated)-1)
	weight, known := 2.0, u.residual
	if m != L2 {
		weight, known = 1, mul(c.squared+u.residual-p.squared, 0.5) // -c·r
	}
	known += mul(weight*f, u.alongCenter) - mul(weight*roundoff, p.squared)
	return float32(known), float32(weight * f), float32(weight * math.Sqrt(variance))
}

// list is a dense sequence of sketches. A sketch's position in it is called its slot.
type list struct {
	blocks   []*block
	count    int
	detailed bool
	details  []detail // the first detail of each block, if the list is detailed
}

func (l *list) at(slot int) (b *block, lane int) { return l.blocks[slot/lanes], slot % lanes }

func (l *list) id(slot int) uint32 { return l.blocks[slot/lanes].ids[slot%lanes] }

func (l *list) detail(slot, dim int) detail { return l.details[slot/lanes].at(slot%lanes, dim) }

// add appends a slot, which must be written next.
func (l *list) add(id uint32, dim int) (slot int) {
	if l.count == len(l.blocks)*lanes {
		l.grow(dim)
	}
	b, lane := l.at(l.count)
	b.ids[lane] = id
	l.count++
	return l.count - 1
}

// write stores the sketch of p, relative to the center of c.
func (l *list) write(slot int, p *point, c *cell, m Metric) {
	dim := len(p.rotated)
	b, lane := l.at(slot)
	rr, rs, cs := kernel.encode(b.signs(signBytes(dim))[column(lane):], p.rotated, c.components, c.scale)
	signs := codeword{float64(rr), float64(dim), float64(rs), float64(cs)}
	if b.offset[lane], b.factor[lane], b.spread[lane] = signs.terms(p, c, m); l.detailed {
		l.detail(slot, dim).write(p, c, m, signs.residual)
	}
}

// remove deletes a sketch, and moves the last one into its slot.
func (l *list) remove(slot, dim int) {
	l.count--
	from, last := l.at(l.count)
	if slot < l.count {
		to, lane := l.at(slot)
		dst, src := to.signs(signBytes(dim))[column(lane):], from.signs(signBytes(dim))[column(last):]
		for i := 0; i < len(dst); i += lanes {
			dst[i] = src[i]
		}
		to.offset[lane], to.factor[lane] = from.offset[last], from.factor[last]
		to.spread[lane], to.ids[lane] = from.spread[last], from.ids[last]
		if l.detailed {
			l.detail(slot, dim).set(l.detail(l.count, dim), dim)
		}
	}
	from.offset[last] = unused
	if free := len(l.blocks)*lanes - l.count; free >= lanes+spareSlots || l.count == 0 {
		l.shrink(dim)
	}
}

// estimator compares a query with sketches.
type estimator struct {
	// With the sum of the table entries that the signs s select, q·s is at most step·sum + base.
	table      []byte
	step, base float32

	offset float32 // the terms of the distance that depend only on the query and the current cell
	margin float32 // deviations·|q-c|
	limit  float32

	bounds [lanes]float32 // the result of a scan: the least distance for each lane

	// With the result of dotCodes for a detail's codeword u, q·u is at most query.scale·(sum + detailBase).
	detailBase float64

	query      point
	vector     []float32 // a copy of the vector from which query and table were computed
	deviations float64
}

// prepare builds the table for v, unless it already has, as in a search of several indexes.
func (e *estimator) prepare(v []float32, deviations float64) {
	if deviations == e.deviations && bytes.Equal(bytesOf(v), bytesOf(e.vector)) {
		return
	}
	e.vector, e.deviations = append(e.vector[:0], v...), deviations
	e.query.set(v)
	e.query.quantize(queryTop)
	e.prepareDetails()

	q, reach := e.query.rotated, float32(tiny)
	for i := 0; i < len(q); i += 4 {
		if r := abs(q[i]) + abs(q[i+1]) + abs(q[i+2]) + abs(q[i+3]); r > reach {
			reach = r
		}
	}
	groups := len(q) / 4
	bias := float32(min(127, math.MaxUint16/groups)) / 2 // two entries fit a byte, and a column's sum fits 16 bits
	e.step = reach / bias
	rounding := mul(deviations, math.Sqrt(float64(groups)/12))
	e.base = e.step * float32(rounding-mul(float64(groups), float64(bias)))
	e.table = slices.Grow(e.table[:0], signBytes(len(q)))[:signBytes(len(q))]
	kernel.tabulate(e.table, q, bias/reach, bias)
}

func bytesOf(v []float32) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(v))), 4*len(v))
}

// enter prepares for the sketches of c. dot is the inner product of its center and the quantized query.
func (e *estimator) enter(c *cell, dot float64, m Metric) {
	lengths := e.query.squared + c.squared
	// doubt bounds the error of dot, and that of floating point.
	doubt := mul(e.deviations*e.query.scale, math.Sqrt(c.squared/12)) + mul(roundoff, lengths) + tiny
	e.margin = float32(e.deviations * math.Sqrt(max(lengths-mul(2, dot-doubt), 0)))
	if m == L2 {
		e.offset = float32(lengths - mul(2, dot+doubt))
	} else {
		e.offset = float32(1 - roundoff - dot - doubt)
	}
}
