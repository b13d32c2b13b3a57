package vector

import (
	"fmt"
	"slices"
	"unsafe"
)

// Loader copies a vector from its owner to dst. It may return false if the vector is unavailable, or has changed since
// it was last set. Searches then compare that vector without consulting its sketch, until it is set or moved again.
type Loader func(id uint32, dst []float32) bool

// Index holds the sketches of some vectors. Its memory grows with the largest id, so the owner should reuse ids.
//
// All components must be finite. Under Cosine, vectors and queries must have about unit length, or be zero, and the
// distance is 1 minus their inner product.
//
// Methods that return work count it in units of about a nanosecond.
type Index struct {
	spec Spec
	dim  int // components of a rotated vector
	ids  directory

	cells    []*cell  // by number, with nil for unused numbers; empty while there are no sketches
	all      []*cell  // the same cells, without gaps
	centers  []center // copies of their centers, which a ranking reads without a cache miss for each cell
	draining []*cell  // the closed cells other than backlog, oldest first
	backlog  *cell    // the closed cell that Restore fills, or nil
	sketches int

	// Vectors whose ids are below unhosted may predate the partitioning, and still need to find their two cells.
	partitioned bool
	unhosted    uint32
	savings     int // see weighPartition

	// The rest is scratch memory.
	point, residual point
	ranking         ranking
}

const (
	// minSketched is the number of vectors at which an index starts to keep sketches. Their mean is the first center.
	minSketched = 16

	// A write moves vectors out of closed cells until it has made maxMoves, or at least minMoves and done writeWork. On
	// average, the splits that one new vector causes need fewer than four moves.
	minMoves  = 4
	maxMoves  = 16
	writeWork = 200_000
)

// NewIndex returns an empty index.
func NewIndex(spec Spec) *Index {
	if spec.Dim < 1 || spec.Dim > MaxDim {
		panic(fmt.Sprintf("vector: %d dimensions", spec.Dim))
	}
	return &Index{spec: spec, dim: padded(spec.Dim)}
}

// Len returns the number of vectors.
func (x *Index) Len() int { return x.ids.count }

// Has reports whether the index has a vector with the given id.
func (x *Index) Has(id uint32) bool { return x.ids.has(id) }

// Bytes returns the memory used by the index, which depends on the order of its writes. It assumes that each list has
// half a block of free slots, so that the result falls with each sketch that is deleted.
func (x *Index) Bytes() int {
	lists, size := 1, blockBytes(x.dim)+int(unsafe.Sizeof(&block{}))
	if x.partitioned {
		lists = int(roles)
	}
	cellBytes := int(unsafe.Sizeof(cell{})+unsafe.Sizeof(center{})) + x.dim + lists*size/2
	scratch := 6*(cap(x.point.rotated)+cap(x.residual.rotated)) + x.ranking.bytes() + 8*(cap(x.cells)+cap(x.all))
	total := int(unsafe.Sizeof(*x)) + x.ids.bytes() + x.sketches*size/lanes + len(x.all)*cellBytes + scratch
	if x.spec.Detailed && len(x.all) > 0 {
		total += (x.Len() + len(x.all)*lanes/2) * detailBytes(x.dim)
	}
	return total
}

// Set adds or replaces a vector. It neither keeps nor changes v. load must already return the new vector.
func (x *Index) Set(id uint32, v []float32, load Loader) (work int) {
	x.admit(id, v)
	if len(x.all) == 0 {
		return x.begin(load)
	}
	x.point.set(v)
	return x.place(id, true, load) + x.catchUp(load)
}

// Restore is like Set, but much faster in a large index, because it leaves it to [Index.Tidy] to find the vector's
// cells. Until that has finished, every search reads all sketches.
func (x *Index) Restore(id uint32, v []float32, load Loader) (work int) {
	if x.Len() < maxResidents/2 {
		return x.Set(id, v, load)
	}
	if x.backlog == nil {
		s := x.sampleFirst(load)
		x.backlog, work = x.open(s.mean()), s.work()
		x.backlog.closed = true
	}
	x.admit(id, v)
	x.unplace(id)
	x.point.set(v)
	x.enter(id, x.backlog, resident)
	return work + x.sketchWork()
}

// admit starts to use an id, unless it is in use.
func (x *Index) admit(id uint32, v []float32) {
	x.mustFit(v)
	if !x.Has(id) {
		x.ids.add(id)
	}
	x.weighPartition(-partitionedWrite)
}

func (x *Index) mustFit(v []float32) {
	if len(v) != x.spec.Dim {
		panic(fmt.Sprintf("vector: %d components in an index of %d dimensions", len(v), x.spec.Dim))
	}
}

// begin opens the first cell, if there are enough vectors.
func (x *Index) begin(load Loader) (work int) {
	if x.Len() < minSketched {
		return 0
	}
	s := x.sampleFirst(load)
	first := x.open(s.mean())
	for id := range x.ids.ids() {
		x.load(id, load)
		x.enter(id, first, resident)
	}
	return s.work() + x.Len()*x.sketchWork()
}

// Delete removes a vector, if it is in the index.
func (x *Index) Delete(id uint32, load Loader) (work int) {
	if !x.Has(id) {
		return 0
	}
	home := x.ids.places(id)[resident]
	x.unplace(id)
	x.ids.remove(id)
	switch {
	case x.Len() == 0:
		*x = Index{spec: x.spec, dim: x.dim, ids: directory{clock: x.ids.clock}}
	case home.cell != 0:
		x.dissolveIfSparse(x.cells[home.cell])
	}
	return x.dim + x.catchUp(load)
}

// Renumber gives a vector a new id, which must not be in use. For a paused search, that changes both vectors.
func (x *Index) Renumber(from, to uint32) {
	if !x.Has(from) {
		return
	}
	x.ids.add(to)
	for r, p := range x.ids.places(from) {
		if p.cell != 0 {
			b, lane := x.cells[p.cell].lists[r].at(int(p.slot))
			b.ids[lane] = to
			x.ids.move(to, role(r), p)
		}
	}
	x.ids.remove(from)
}

// Untidy reports whether Tidy has work to do.
func (x *Index) Untidy() bool { return x.behind() || x.backlog != nil }

// behind reports whether there is tidying that writes help with. The backlog is left out, or all writes after a restart
// would be slow.
func (x *Index) behind() bool { return len(x.draining) > 0 || x.unhosted > 0 && x.backlog == nil }

// Tidy moves at most one vector to its proper cells. Searches are right without it, but faster after it.
func (x *Index) Tidy(load Loader) (work int) {
	switch {
	case len(x.draining) > 0:
		return x.drain(x.draining[len(x.draining)-1], load)
	case x.backlog != nil:
		return x.drain(x.backlog, load)
	case x.unhosted > 0:
		return x.host(load)
	}
	return 0
}

// catchUp does a write's share of tidying.
func (x *Index) catchUp(load Loader) (work int) {
	for moves := 0; x.behind() && moves < maxMoves && (moves < minMoves || work < writeWork); moves++ {
		work += x.Tidy(load)
	}
	return work
}

// drain moves a vector out of a closed cell, or discards the cell if it is empty.
func (x *Index) drain(c *cell, load Loader) (work int) {
	for r := range c.lists {
		if l := &c.lists[r]; l.count > 0 {
			return x.relocate(l.id(l.count-1), c == x.backlog, load)
		}
	}
	if c == x.backlog {
		x.backlog = nil
	} else {
		x.draining = slices.Delete(x.draining, len(x.draining)-1, len(x.draining))
	}
	x.discard(c)
	return 2 * len(x.all)
}

// host finds a second cell for the next vector that has none.
func (x *Index) host(load Loader) (work int) {
	for ; x.unhosted > 0 && work < 4*pageIDs; work++ {
		if x.unhosted--; x.Has(x.unhosted) && x.ids.places(x.unhosted)[guest].cell == 0 {
			return work + x.relocate(x.unhosted, true, load)
		}
	}
	return work
}

func (x *Index) relocate(id uint32, fresh bool, load Loader) (work int) {
	x.unplace(id)
	x.load(id, load)
	return x.sketchWork() + x.place(id, fresh, load)
}

// load sets x.point to a vector.
func (x *Index) load(id uint32, load Loader) { x.point.rotate(load(id, x.point.reset(x.spec.Dim))) }

// sketchWork is the cost of rotating and sketching a vector, and about that of loading one.
func (x *Index) sketchWork() int { return 300 + 2*x.dim }

// enter adds the sketch of x.point to a cell.
func (x *Index) enter(id uint32, c *cell, r role) {
	slot := c.lists[r].add(id, x.dim)
	c.lists[r].write(slot, &x.point, c, x.spec.Metric)
	x.ids.move(id, r, place{c.number, uint32(slot)})
	x.sketches++
	c.peak = max(c.peak, int32(c.lists[resident].count))
}

// unplace deletes the sketches of a vector.
func (x *Index) unplace(id uint32) {
	places := x.ids.places(id)
	for r, p := range places {
		if p.cell == 0 {
			continue
		}
		l := &x.cells[p.cell].lists[r]
		if l.remove(int(p.slot), x.dim); int(p.slot) < l.count {
			x.ids.move(l.id(int(p.slot)), role(r), p)
		}
		x.sketches--
	}
	clear(places[:])
}
