package cache

// viewBytes is about the memory of a viewed, with the tables that its store keeps for it.
const viewBytes = 512

// Held returns the bytes that only cuts need: copies of items, old blocks of containers, and flushed items. Used and
// Live leave them out, because the eviction of an item that a cut still needs frees nothing. Only [Cut.Step] and
// [Cut.End] lead to less.
func (s *Space) Held() (n int) {
	for _, st := range s.stores {
		n += st.heldInPlace()
		for _, p := range st.cuts {
			n += p.held()
		}
		for _, p := range st.retired {
			n += p.held()
		}
	}
	return n
}

// held returns the memory of the part outside the store.
func (p *cutPart) held() int { return p.copied + p.kept + len(p.large)*viewBytes }

// heldInPlace returns the part of Space.Held that is in the cells and blobs of the store.
func (st *store) heldInPlace() int {
	n := st.containers.Held()
	for i := range st.cleared {
		n += st.cleared[i].held
	}
	return n
}

// itemBytes returns the memory of the cells and blobs, without that which only cuts need.
func (st *store) itemBytes() int {
	x := st.annexed()
	return st.slabs.Used + x.used + st.blobBytes + x.blobBytes - st.heldInPlace()
}

// measureCleared adds some pages to cleared.held, while cuts need all cleared dicts. It reports whether there were any.
func (st *store) measureCleared(pages int) bool {
	for i := range st.cleared {
		c := &st.cleared[i]
		if c.measured == len(c.dir) {
			continue
		}
		for ; c.measured < len(c.dir) && pages > 0; pages-- {
			pn := c.dir[c.measured]
			c.measured += 1 << (c.depth() - st.head(pn).depth)
			c.held += c.pageMemory(pn)
		}
		return true
	}
	return false
}

// pageMemory returns the memory of the items in a page.
func (d *dict) pageMemory(pn uint32) (n int) {
	for i := range d.st.pages.at(pn).each {
		n += d.item(pn, i).memory()
	}
	return n
}
