package cache

import "duva/resp"

// Allocating fresh memory for a large value means zeroing it and triggering garbage collections, which is slower than
// copying. So the store copies values of up to resp.RecycledBytes, and the memory on both sides of the copy is
// recycled:
//
//   - The caller may reuse an argument if Command.Borrows returns true.
//   - The store recycles a blob that has never been shared. Commands may modify such a blob in place, so nothing else
//     can be referring to it.
//
// There is no reference counting. All other memory is left to the garbage collector, so a missed case only costs time.

// maxReleased limits the length of store.released. Further blobs are left to the garbage collector.
const maxReleased = 64

// SetRecycler sets the allocator for large values. The Space must be empty.
func (s *Space) SetRecycler(r resp.Recycler) {
	for _, st := range s.stores {
		st.recycler = r
	}
}

// Borrows reports whether the command treats the large argument arg like a short one, so that neither the keyspace nor
// the reply refers to it after the call.
func (c *Command) Borrows(arg []byte) bool {
	return recyclable(len(arg)) && c.facts().hasPrivate(borrows)
}

func recyclable(length int) bool { return length >= resp.OwnedBytes && length <= resp.RecycledBytes }

// copyBlob returns a blob with a copy of b.
func (st *store) copyBlob(b []byte) blob {
	switch {
	case !recyclable(len(b)):
		return blob{b: append([]byte(nil), b...)}
	case st.recycler == nil:
		return blob{b: append([]byte(nil), b...)[:len(b):len(b)]}
	}
	return recycledBlob(st.recycler.Clone(b), len(b))
}

// makeBlob returns a blob of n bytes, whose content is undefined.
func (st *store) makeBlob(n int) blob {
	if st.recycler == nil || !recyclable(n) {
		return blob{b: make([]byte, n)}
	}
	return recycledBlob(st.recycler.Make(n), n)
}

// recycledBlob wraps recycled memory and hides its capacity, so that statistics don't depend on the recycler's state.
func recycledBlob(memory []byte, n int) blob { return blob{b: memory[:n:n], recycled: memory[:n]} }

// releaseBlob clears a blob. As with a cell, its bytes stay valid until the end of the call.
func (st *store) releaseBlob(b *blob) {
	st.blobBytes -= b.memory()
	unused := !b.shared && len(st.jobs) == 0 // a paused command may still be reading the value
	if unused && b.hasRecycled() && len(st.released) < maxReleased {
		st.released = append(st.released, b.recycled)
	} else {
		st.dropped += uint64(b.memory())
	}
	*b = blob{}
}

// hasRecycled reports whether the blob's bytes are in memory from the recycler.
func (b *blob) hasRecycled() bool {
	return b.recycled != nil && len(b.b) > 0 && &b.b[0] == &b.recycled[0]
}

// recycle returns the released blobs' memory to the recycler. No call may still be using it.
func (st *store) recycle() {
	for i, b := range st.released {
		st.dropped += uint64(st.recycler.Free(b))
		st.released[i] = nil
	}
	st.released = st.released[:0]
}
