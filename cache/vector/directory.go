package vector

import (
	"iter"
	"math/bits"
	"slices"
	"unsafe"
)

// pageIDs is the number of consecutive ids that share a page.
const pageIDs = 64

// directory records which ids are in use, where their sketches are, and when those last moved.
//
// A sketch that moves while a search is paused may leave a place that the search has yet to visit for one that it has
// passed. So a search ends by comparing all vectors that have moved since it began. It visits them in the order of
// their ids, which moves do not affect.
type directory struct {
	pages     []page // the last one is not empty
	allocated int    // pages that are not empty
	count     int
	clock     uint32 // counts moves, and wraps around
}

type page struct {
	used    uint64 // a bit for each id
	moved   uint32 // the clock at the latest move of any of its ids
	entries *[pageIDs]entry
}

type entry struct {
	places [roles]place
	moved  uint32
}

// place locates a sketch. The zero value stands for none.
type place struct {
	cell uint32 // see cell.number
	slot uint32
}

func (d *directory) has(id uint32) bool {
	return int(id/pageIDs) < len(d.pages) && d.pages[id/pageIDs].used>>(id%pageIDs)&1 != 0
}

// places returns the places of an id that is in use.
func (d *directory) places(id uint32) *[roles]place {
	return &d.pages[id/pageIDs].entries[id%pageIDs].places
}

// move records the new place of a sketch.
func (d *directory) move(id uint32, r role, to place) {
	p := &d.pages[id/pageIDs]
	e := &p.entries[id%pageIDs]
	d.clock++
	e.places[r], e.moved, p.moved = to, d.clock, d.clock
}

// add starts to use an id, which has no sketches yet.
func (d *directory) add(id uint32) {
	if missing := int(id/pageIDs) + 1 - len(d.pages); missing > 0 {
		d.pages = append(d.pages, make([]page, missing)...)
	}
	p := &d.pages[id/pageIDs]
	if p.used == 0 {
		p.entries = new([pageIDs]entry)
		d.allocated++
	}
	p.used |= 1 << (id % pageIDs)
	p.entries[id%pageIDs] = entry{}
	d.count++
}

func (d *directory) remove(id uint32) {
	p := &d.pages[id/pageIDs]
	d.count--
	if p.used &^= 1 << (id % pageIDs); p.used != 0 {
		return
	}
	p.entries = nil
	d.allocated--
	for len(d.pages) > 0 && d.pages[len(d.pages)-1].used == 0 {
		d.pages = d.pages[:len(d.pages)-1]
	}
	if len(d.pages) <= cap(d.pages)/4 {
		d.pages = slices.Clone(d.pages)
	}
}

// end returns a number that is greater than all ids.
func (d *directory) end() int { return len(d.pages) * pageIDs }

// ids iterates over the ids in use, in ascending order.
func (d *directory) ids() iter.Seq[uint32] {
	return func(yield func(uint32) bool) {
		for n := range d.pages {
			for used := d.pages[n].used; used != 0; used &= used - 1 {
				if !yield(uint32(n*pageIDs + bits.TrailingZeros64(used))) {
					return
				}
			}
		}
	}
}

// movedSince returns a mask of the ids in page n that have moved since the clock showed start. After the clock has
// wrapped around, it may include a few others.
func (d *directory) movedSince(n int, start uint32) (mask uint64) {
	p, elapsed := &d.pages[n], d.clock-start
	if p.used == 0 || d.clock-p.moved >= elapsed {
		return 0
	}
	for i := range p.entries {
		if d.clock-p.entries[i].moved < elapsed {
			mask |= 1 << i
		}
	}
	return mask & p.used
}

func (d *directory) bytes() int {
	return cap(d.pages)*int(unsafe.Sizeof(page{})) + d.allocated*int(unsafe.Sizeof([pageIDs]entry{}))
}
