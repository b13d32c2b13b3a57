package slab

import "slices"

const (
	fittedFrom  = 256 << 10 // size from which a regular class gets fitted classes; see the package comment
	denseFrom   = 4 << 20   // the same under maxmemory, where free cells in extra classes displace keys
	fittedEach  = 4         // fitted classes per regular class
	pageBytes   = 8 << 10   // Go allocates large objects in multiples of this
	largeObject = 32 << 10
)

// AllocFitted returns a cell for a record of n bytes that is unlikely to grow. The cell is not zeroed.
func (s *Allocator) AllocFitted(n int) Ref {
	ci := classOf(n)
	k := &s.classes[ci]
	if k.current == none && ci >= smallSteps && k.bytes >= fittedFrom && (!s.dense || k.bytes >= denseFrom) {
		ci = s.fit(ci, n)
	}
	return s.allocIn(ci)
}

// fit returns the class with the smallest cells that hold n bytes, among a regular class and its fitted classes. If
// even those cells waste too much and one of the fitted classes is unused, fit gives it a cell size that suits the
// record and returns it instead.
func (s *Allocator) fit(regular, n int) int {
	if s.classes[regular].fitted == 0 {
		s.classes[regular].fitted = len(s.classes)
		for range fittedEach {
			s.classes = append(s.classes, class{current: none, victim: none})
		}
	}
	cell := uint32(n+unitBytes-1) &^ (unitBytes - 1)
	first, best, empty := s.classes[regular].fitted, regular, none
	for ci := first; ci < first+fittedEach; ci++ {
		k := &s.classes[ci]
		if k.bytes == 0 {
			empty = ci
		} else if k.cell >= cell && k.cell < s.classes[best].cell {
			best = ci
		}
	}
	if empty == none || s.classes[best].cell-cell <= cell/256 {
		return best
	}
	s.classes[empty].cell = cell
	return empty
}

// isUnderused reports whether a class uses so few of its cells that a chunk should be evacuated even if the other
// chunks have no room for its records.
func (s *Allocator) isUnderused(ci uint16) bool {
	k := &s.classes[ci]
	if ci < classCount {
		return k.current != none && k.live*2 < k.cells && k.bytes > s.share/sparsePart
	}
	return k.current != none && k.live*4 < k.cells
}

// targetClass returns the class that receives the records evacuated from a chunk of class ci. That is ci itself, unless
// it is a fitted class that would have to grow. Then it is the regular class.
func (s *Allocator) targetClass(ci uint16) int {
	k := &s.classes[ci]
	if k.current == none {
		return classOf(int(k.cell))
	}
	return int(ci)
}

// chunkBytes returns the size of a class's next chunk.
func (s *Allocator) chunkBytes(ci int) int {
	k := &s.classes[ci]
	want, cell, tight := k.bytes, int(k.cell), s.dense || ci >= classCount
	if k.bytes >= hugeFrom*s.Full {
		// Use huge chunks, so that chunk numbers don't run out before the class has terabytes.
		return max(cell, min(hugeChunks*s.Full, maxCells*cell))
	}
	if tight {
		want = min(want/8, max(2*largeObject, s.share/chunkPart))
	}
	if s.dense && ci < classCount && want < min(largeObject, s.Full) {
		// Keep the first chunks small. An allocator has dozens of regular classes, and their free cells could fill a
		// small cache.
		switch first := s.share / firstPart; {
		case cell > firstChunk/4 && k.victim == none:
			return smallChunkBytes(want, min(k.bytes, s.share/pagedPart), cell)
		// During an evacuation, don't round up to whole pages. The new chunk would be so sparse that it would be
		// evacuated next, and so on forever.
		case cell > firstChunk/4:
			return max(1, want/cell) * cell
		case max(want, first) < firstChunk:
			return max(1, max(want, first)/cell) * cell
		}
	}
	size := firstChunk
	for size < min(want, s.Full) || size < cell || tight && size < s.Full && size%cell > size/8 {
		size <<= 1
	}
	if size >= maxCells*cell {
		return maxCells * cell // the most that a Ref can address; always a whole number of pages
	}
	best := size // a chunk that is a few pages smaller may waste less at its end
	for less := size - pageBytes; less > max(size/2, largeObject) && best%cell > best/512; less -= pageBytes {
		if int64(less%cell)*int64(best) < int64(best%cell)*int64(less) {
			best = less
		}
	}
	return best
}

// smallChunkBytes returns a chunk size of about want bytes. It prefers whole pages, up to maxBytes, if the cells fill
// them well. The Go runtime packs other sizes into shared spans, and with 64 allocators the gaps in those spans were
// measured at a fifth of maxmemory.
func smallChunkBytes(want, maxBytes, cell int) int {
	for size := max(1, want/pageBytes) * pageBytes; size <= min(maxBytes, largeObject); size += pageBytes {
		if size%cell <= size/32 {
			return size
		}
	}
	return max(1, want/cell) * cell
}

// newChunk returns memory for a chunk of about the given size. The result may differ in size, because Go rounds
// allocations up and spare chunks are reused.
func (s *Allocator) newChunk(size, cell int) []byte {
	// A small spare chunk fits if it is large enough, and the excess is no more than it wasted in its previous class.
	fits := func(e extent) bool { return int(e.size-e.size%e.cell) <= size && size <= int(e.size) }
	if i := slices.IndexFunc(s.small, fits); i >= 0 {
		return s.takeSmall(i)
	}
	large := func(bytes int) bool { return bytes > s.Full/2 && bytes <= min(s.Full, maxCells*cell) }
	i := slices.IndexFunc(s.spare, func(m []byte) bool { return len(m) == size })
	if i < 0 && large(size) {
		i = slices.IndexFunc(s.spare, func(m []byte) bool { return large(len(m)) && len(m) >= cell })
	}
	if i < 0 {
		memory := slices.Grow([]byte(nil), size) // the capacity reveals how Go rounded the size
		s.Allocated += cap(memory)
		return memory[:cap(memory)]
	}
	memory := s.spare[i]
	s.spare = slices.Delete(s.spare, i, i+1)
	s.spareBytes -= len(memory)
	return memory
}
