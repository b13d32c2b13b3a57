package vector

import (
	"math"
	"slices"
	"unsafe"

	"duva/cache/internal/prefetch"
)

// role is the part that a vector plays in a cell.
type role int

const (
	resident role = iota // in its nearest cell; a full scan reads only residents
	guest                // in a second cell, for approximate searches
	roles
)

const (
	// A cell splits above maxResidents, or more in a large index; see capacity. It dissolves below minResidents.
	maxResidents = 512
	minResidents = 64

	// minHosts is the number of cells from which an approximate index has guests.
	minHosts = 32

	// shortlist is the number of nearest cells among which a vector's second cell is chosen.
	shortlist = 64

	// contrast is how strongly the second cell should differ from the first.
	contrast = 2
)

// cell holds the sketches that share a center. The center never changes.
type cell struct {
	center  []int8 // rotated, in units of scale
	scale   float32
	closed  bool    // the cell accepts no vectors, and will be discarded once it is empty
	squared float64 // the square of the center's length
	inverse float64 // 1 divided by the center's length, or 0 if it has none

	number uint32 // its position in Index.cells, from 1
	fresh  int    // residents that arrived as new vectors, rather than from another cell
	lists  [roles]list
}

// open adds a cell, given its center before rotation.
func (x *Index) open(center []float32) *cell {
	p := &x.point
	p.set(center)
	p.quantize(centerTop)
	c := &cell{center: make([]int8, x.dim), scale: float32(p.scale)}
	c.lists[resident].detailed = x.spec.Detailed
	for i, component := range p.quantized {
		c.center[i] = int8(component)
	}
	c.squared = mul(square(float64(c.scale)), float64(DotBytes(p.quantized, c.center)))
	if c.squared > 0 {
		c.inverse = 1 / math.Sqrt(c.squared)
	}
	for c.number = 1; int(c.number) < len(x.cells) && x.cells[c.number] != nil; {
		c.number++
	}
	for int(c.number) >= len(x.cells) {
		x.cells = append(x.cells, nil)
	}
	x.cells[c.number], x.all = c, append(x.all, c)
	if x.spec.Approximate && !x.hasGuests && len(x.all) >= minHosts {
		x.hasGuests, x.unhosted = true, uint32(x.ids.end())
	}
	return c
}

func (x *Index) close(c *cell) { c.closed, x.draining = true, append(x.draining, c) }

func (x *Index) discard(c *cell) {
	x.cells[c.number] = nil
	x.all = slices.DeleteFunc(x.all, func(other *cell) bool { return other == c })
}

// prefetchCells starts to load the cells of a small index. A search reads few sketches in each, so it would otherwise
// spend much of its time waiting for them, one after another.
func (x *Index) prefetchCells() {
	if len(x.all) >= minHosts {
		return
	}
	for _, c := range x.all {
		prefetch.Value(c)
	}
	for _, c := range x.all {
		prefetch.Value(&c.center[0])
		prefetch.Slice(c.lists[resident].blocks)
		prefetch.Slice(c.lists[resident].details)
	}
}

// dissolveIfSparse closes c if it has few residents, unless it is the last open cell.
func (x *Index) dissolveIfSparse(c *cell) {
	if !c.closed && c.lists[resident].count < minResidents &&
		slices.ContainsFunc(x.all, func(other *cell) bool { return other != c && !other.closed }) {
		x.close(c)
	}
}

// capacity returns the number of residents above which a cell splits. Every write compares its vector with all centers,
// so their number must grow more slowly than the index. Exact searches need cells only to shorten the residuals.
func (x *Index) capacity() int {
	if x.spec.Approximate {
		return max(maxResidents, int(0.7*math.Sqrt(float64(x.Len()))))
	}
	return max(maxResidents, x.Len()/64)
}

// place adds x.point to its cells. fresh means that the vector has not been in an open cell before.
func (x *Index) place(id uint32, fresh bool, load Loader) (work int) {
	metric := x.spec.Metric
	if metric == IP {
		metric = L2 // or the longest center would attract most vectors
	}
	x.point.quantize(queryTop)
	work = x.sketchWork() + x.ranking.rank(x.all, &x.point, metric)
	home := x.ranking.nextOpen()
	x.enter(id, home.cell, resident)
	if x.hasGuests {
		if host := x.secondCell(home); host != nil {
			x.enter(id, host, guest)
		}
		work += x.sketchWork() + shortlist*(40+x.dim/32)
	}

	// A split may fail to divide the residents, for example if they are equal. Waiting for a share of fresh ones bounds
	// the moves that this wastes.
	c := home.cell
	if fresh {
		c.fresh++
	}
	if count := c.lists[resident].count; count > x.capacity() && c.fresh > count/8 {
		work += x.split(c, load)
	}
	return work
}

// secondCell chooses the cell in which x.point is a guest, or returns nil if there is none. A query misses the vector's
// home if it lies in the direction of the residual. So the second cell should be near, and leave a residual that is
// orthogonal to the first (Sun and others, "SOAR", 2023).
func (x *Index) secondCell(home rankedCell) (best *cell) {
	r := &x.residual
	r.reset(x.dim)
	kernel.widen(r.rotated, home.cell.center, home.cell.scale)
	kernel.blend(r.rotated, x.point.rotated, -1, 1)
	along, squared := dotAndSquare(x.point.rotated, r.rotated)
	r.quantize(queryTop)
	weight, least := contrast/max(squared, tiny), math.Inf(1)
	for range shortlist {
		near := x.ranking.nextOpen()
		c := near.cell
		if c == nil {
			break
		}
		cost := c.squared - mul(2, near.dot)
		if cost >= least {
			continue
		}
		if cost += mul(weight, square(along-r.dot(c, c))); cost < least {
			best, least = c, cost
		}
	}
	return best
}

// split replaces c with two cells.
func (x *Index) split(c *cell, load Loader) (work int) {
	l, s := &c.lists[resident], x.newSample()
	n := cap(s.order)
	for i := range n {
		s.add(l.id(i*l.count/n), load)
	}
	low, high := s.halves()
	x.close(c)
	x.open(low)
	x.open(high)
	return 2 * s.work()
}

// ranking orders cells by their distance from a point.
type ranking struct {
	cells []rankedCell
	order candidates // the positions in cells that have not been taken yet
}

type rankedCell struct {
	cell *cell
	dot  float64 // the inner product of its center and the quantized point
}

// rank orders cells, and returns the work done.
func (r *ranking) rank(cells []*cell, p *point, m Metric) (work int) {
	const ahead = 4
	r.cells, r.order = r.cells[:0], r.order[:0]
	for i, c := range cells {
		dot := p.dot(c, cells[min(i+ahead, len(cells)-1)])
		distance := -dot
		switch m {
		case Cosine:
			distance *= c.inverse
		case L2:
			distance = p.squared + c.squared - mul(2, dot)
		}
		r.cells = append(r.cells, rankedCell{c, dot})
		r.order = append(r.order, candidate{id: uint32(i), bound: float32(distance)})
	}
	r.order.heapify()
	return len(cells) * (12 + len(p.quantized)/32)
}

// next takes the nearest remaining cell. It returns the zero value if there is none.
func (r *ranking) next() rankedCell {
	if len(r.order) == 0 {
		return rankedCell{}
	}
	return r.cells[r.order.pop().id]
}

// nextOpen is like next, but skips closed cells.
func (r *ranking) nextOpen() rankedCell {
	for {
		if near := r.next(); near.cell == nil || !near.cell.closed {
			return near
		}
	}
}

func (r *ranking) bytes() int {
	return cap(r.cells)*int(unsafe.Sizeof(rankedCell{})) + cap(r.order)*int(unsafe.Sizeof(candidate{}))
}
