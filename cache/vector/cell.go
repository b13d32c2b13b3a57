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

	// fewCells is the most cells that a search prefetches at its start.
	fewCells = 32

	// aheadCenterBytes is how far ahead a ranking prefetches.
	aheadCenterBytes = 4 << 10

	// shortlist is the number of nearest cells among which a vector's second cell is chosen.
	shortlist = 64

	// negligible is the share by which the squares of residuals may grow before a full scan takes notably longer.
	negligible = 0.125

	// contrast is how strongly the second cell should differ from the first.
	contrast = 2
)

// center is the point from which the residuals of a cell are measured. It never changes.
type center struct {
	components []int8 // rotated, in units of scale
	scale      float32
	squared    float64 // the square of its length
	inverse    float64 // 1 divided by its length, or 0 if it has none
}

// squaredDistance returns about the square of the distance to p, given their inner product.
func (c *center) squaredDistance(p *point, dot float64) float64 {
	return p.squared + c.squared - mul(2, dot)
}

// cell holds the sketches that share a center.
type cell struct {
	center
	closed bool   // the cell accepts no vectors, and will be discarded once it is empty
	number uint32 // its position in Index.cells, from 1
	fresh  int32  // fresh residents that have arrived since it last split; see place
	peak   int32  // the most residents that it has had
	lists  [roles]list
}

// open adds a cell, given its center before rotation.
func (x *Index) open(mean []float32) *cell {
	p := &x.point
	p.set(mean)
	p.quantize(centerTop)
	c := &cell{center: center{components: make([]int8, x.dim), scale: float32(p.scale)}}
	c.lists[resident].detailed = x.spec.Detailed
	for i, component := range p.quantized {
		c.components[i] = int8(component)
	}
	c.squared = mul(square(float64(c.scale)), float64(DotBytes(p.quantized, c.components)))
	if c.squared > 0 {
		c.inverse = 1 / math.Sqrt(c.squared)
	}
	for c.number = 1; int(c.number) < len(x.cells) && x.cells[c.number] != nil; {
		c.number++
	}
	for int(c.number) >= len(x.cells) {
		x.cells = append(x.cells, nil)
	}
	x.cells[c.number], x.all, x.centers = c, append(x.all, c), append(x.centers, c.center)
	return c
}

func (x *Index) close(c *cell) { c.closed, x.draining = true, append(x.draining, c) }

func (x *Index) discard(c *cell) {
	i := slices.Index(x.all, c)
	x.cells[c.number], x.all, x.centers = nil, slices.Delete(x.all, i, i+1), slices.Delete(x.centers, i, i+1)
}

// prefetchCells starts to load the cells of a small index. A search reads few sketches in each, so it would otherwise
// spend much of its time waiting for them, one after another.
func (x *Index) prefetchCells() {
	if len(x.all) > fewCells {
		return
	}
	for _, c := range x.all {
		prefetch.Value(c)
	}
	for _, c := range x.all {
		prefetch.Value(&c.components[0])
		c.prefetchLists()
	}
}

func (c *cell) prefetchLists() {
	prefetch.Slice(c.lists[resident].blocks)
	prefetch.Slice(c.lists[resident].details)
	prefetch.Slice(c.lists[guest].blocks)
}

// dissolveIfSparse closes c if it has few residents and is not still filling up, unless it is the last open cell.
func (x *Index) dissolveIfSparse(c *cell) {
	if count := c.lists[resident].count; !c.closed && count < minResidents && count <= int(c.peak/2) &&
		slices.ContainsFunc(x.all, func(other *cell) bool { return other != c && !other.closed }) {
		x.close(c)
	}
}

// partitionedWrite is the extra cost of a write in a partitioned index, as the number of sketches that a scan reads in
// the same time.
const partitionedWrite = 20_000

// weighPartition notes the number of sketches that partitioning would have saved an operation, which is negative for a
// write. It partitions the index once the spec calls for that.
func (x *Index) weighPartition(saved int) {
	if x.partitioned || x.spec.PartitionFrom == 0 || x.Len() < x.spec.PartitionFrom || len(x.all) == 0 {
		return
	}
	if x.savings = max(x.savings+saved, 0); x.savings >= x.spec.PartitionAfter*x.Len() {
		x.partitioned, x.unhosted = true, uint32(x.ids.end())
	}
}

// capacity returns the number of residents above which a cell splits. Every write compares its vector with all centers,
// so their number must grow more slowly than the index. Full scans need cells only to shorten the residuals.
func (x *Index) capacity() int {
	if x.partitioned {
		return max(maxResidents, int(0.7*math.Sqrt(float64(x.Len()))))
	}
	return max(maxResidents, x.Len()/64)
}

// place makes x.point the vector with the given id. fresh means that it does not come from a cell that has split or
// dissolved.
func (x *Index) place(id uint32, fresh bool, load Loader) (work int) {
	metric := x.spec.Metric
	if metric == IP {
		metric = L2 // or the longest center would attract most vectors
	}
	x.point.quantize(queryTop)
	work = x.sketchWork() + x.ranking.rank(x, &x.point, metric)
	home := x.ranking.nextOpen()
	if x.replaceInPlace(id, home) {
		return work
	}
	x.unplace(id)
	x.enter(id, home.cell, resident)
	if x.partitioned {
		if host := x.secondCell(home); host != nil {
			x.enter(id, host, guest)
		}
		work += x.sketchWork() + shortlist*(40+x.dim/32)
	}

	if fresh {
		home.cell.fresh++
	}
	if x.crowded(home.cell) {
		work += x.split(home.cell, load)
	}
	return work
}

// replaceInPlace overwrites the old sketch of a vector with that of x.point, and reports whether it did. That touches a
// third of the memory that a move does, but suits only a full scan, and only if the cell is almost as near as the best.
func (x *Index) replaceInPlace(id uint32, best rankedCell) bool {
	old, p := x.ids.places(id)[resident], &x.point
	if x.partitioned || old.cell == 0 {
		return false
	}
	c := x.cells[old.cell]
	if c.squaredDistance(p, p.dot(&c.center, &c.center)) > best.cell.squaredDistance(p, best.dot)*(1+negligible) {
		return false
	}
	c.lists[resident].write(int(old.slot), p, c, x.spec.Metric)
	return true
}

// crowded reports whether c should split. It must first gain a share of fresh residents, because a split may leave a
// cell just as full: the residents may stay, or be too similar to divide.
func (x *Index) crowded(c *cell) bool {
	count, share := c.lists[resident].count, 2
	if x.partitioned {
		share = 8
	}
	return count > x.capacity() && int(c.fresh) > count/share
}

// secondCell chooses the cell in which x.point is a guest, or returns nil if there is none. A query misses the vector's
// home if it lies in the direction of the residual. So the second cell should be near, and leave a residual that is
// orthogonal to the first (Sun and others, "SOAR", 2023).
func (x *Index) secondCell(home rankedCell) (best *cell) {
	r := &x.residual
	r.reset(x.dim)
	kernel.widen(r.rotated, home.cell.components, home.cell.scale)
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
		if cost += mul(weight, square(along-r.dot(&c.center, &c.center))); cost < least {
			best, least = c, cost
		}
	}
	return best
}

// split opens a cell for each half of c. Moving the residents there would triple the cost of sketching, so the new
// cells only attract later vectors, unless the index is partitioned or the residuals would become much shorter.
func (x *Index) split(c *cell, load Loader) (work int) {
	l, s := &c.lists[resident], x.newSample()
	n := cap(s.order)
	for i := range n {
		s.add(l.id(i*l.count/n), load)
	}
	low, high := s.halves()
	if c.fresh = 0; x.partitioned || s.separated(low, high) {
		x.close(c)
	}
	for _, other := range x.all { // overwrites may have emptied it, or it may never have attracted a vector
		x.dissolveIfSparse(other)
	}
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

// rank orders the cells of x, and returns the work done.
func (r *ranking) rank(x *Index, p *point, m Metric) (work int) {
	ahead, last := aheadCenterBytes/len(p.quantized)+1, len(x.centers)-1
	r.cells, r.order = r.cells[:0], r.order[:0]
	for i := range x.centers {
		c := &x.centers[i]
		dot := p.dot(c, &x.centers[min(i+ahead, last)])
		distance := -dot
		switch m {
		case Cosine:
			distance *= c.inverse
		case L2:
			distance = c.squaredDistance(p, dot)
		}
		r.cells = append(r.cells, rankedCell{x.all[i], dot})
		r.order = append(r.order, candidate{id: uint32(i), bound: float32(distance)})
	}
	r.order.heapify()
	return len(x.all) * (12 + len(p.quantized)/32)
}

// next takes the nearest remaining cell. It returns the zero value if there is none.
func (r *ranking) next() rankedCell {
	if len(r.order) == 0 {
		return rankedCell{}
	}
	return r.cells[r.order.pop().id]
}

// prefetchNext starts to load the lists of the nearest remaining cell, and the two cells of which one follows it.
func (r *ranking) prefetchNext() {
	for i, near := range r.order[:min(len(r.order), 3)] {
		if c := r.cells[near.id].cell; i > 0 {
			prefetch.Value(c)
		} else {
			c.prefetchLists()
		}
	}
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
