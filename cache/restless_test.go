package cache

import (
	"slices"
	"unsafe"

	"duva/cache/internal/slab"
	"duva/cache/types"
)

// Restless is a keyspace whose calls pause early, and whose memory moves. It gives the tests of package cache_test,
// which may import package script, their access to the inside.
type Restless struct {
	*Space
	annexFrom int
	annexes   []*annex
}

// NewRestless returns an empty keyspace. Its containers get an annex from so many bytes on.
func NewRestless(l Layout, annexFrom int) *Restless {
	r := &Restless{Space: NewKeyspace(l).All(), annexFrom: annexFrom}
	r.SetRecycler(new(scrubber))
	for _, st := range r.stores {
		st.slabs.Full, st.slabs.Density = 4<<10, slab.Density{Used: 1, Of: 1, Moves: 8}
	}
	return r
}

// RunSlice is Run with the limits of jobs halved so many times.
func (r *Restless) RunSlice(b *Batch, halvings uint8) {
	r.halvings = halvings
	for _, st := range r.stores {
		m := st.containers
		m.UseAnnexes(listedAnnexes{&m.annexes, r}, r.annexFrom)

		// Package types counts its own work. An empty container uses up the part that the slice must not have.
		m.Pause = func(types.Container) {}
		empty := m.Open(nil)
		empty.Rest(jobWork)
		empty.Rest(jobWork - jobWork>>halvings)
		m.Pause = nil
	}
	r.Run(b)
}

// listedAnnexes adds new annexes to the list of a Restless.
type listedAnnexes struct {
	*annexes
	in *Restless
}

func (l listedAnnexes) New() types.Memory {
	a := l.annexes.New().(*annex)
	l.in.annexes = append(l.in.annexes, a)
	return a
}

// Scramble moves all cells and pages to new memory, and overwrites the old memory.
func (r *Restless) Scramble() {
	r.annexes = slices.DeleteFunc(r.annexes, func(a *annex) bool { return a.cells.live == 0 })
	for _, a := range r.annexes {
		a.st.slabs.Scramble()
	}
	for _, st := range r.stores {
		st.slabs.Scramble()
		for i, old := range st.pages.arrays {
			if old != nil {
				pages := unsafe.Slice(old, len(st.pages.each))
				st.pages.arrays[i] = &slices.Clone(pages)[0]
				clear(pages)
			}
		}
	}
}

// ItemBytes returns the memory of all cells and blobs that cannot be freed.
func (r *Restless) ItemBytes() (n int) {
	for r.Free() {
	}
	for _, st := range r.stores {
		n += st.itemBytes()
	}
	return n
}
