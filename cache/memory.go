package cache

import (
	"encoding/binary"
	"unsafe"

	"duva/cache/internal/slab"
)

// MemoryUsage executes MEMORY USAGE key [SAMPLES count]. It ignores the number of samples, because the size of a
// string is known exactly.
func MemoryUsage(s *Space, c *Call) {
	if c.Below(legacyLevel + 1) {
		memoryUsage(s, c, item.formerMemory)
		return
	}
	memoryUsage(s, c, item.memory)
}

// CheckMemoryUsage is MemoryUsage for a caller that computes the size itself. It replies 0 for a key that exists.
func CheckMemoryUsage(s *Space, c *Call) { memoryUsage(s, c, func(item) int { return 0 }) }

func memoryUsage(s *Space, c *Call, size func(item) int) {
	for i := 3; i < len(c.Args); i += 2 {
		if !Is(c.Args[i], "samples") || i+1 == len(c.Args) {
			c.Reply.Error(ErrSyntax)
			return
		}
		switch n, ok := parseInteger(c, c.Args[i+1]); {
		case !ok:
			return
		case n < 0:
			c.Reply.Error(ErrSyntax)
			return
		}
	}
	it, found := s.find(c, &c.Keys[0])
	if !found {
		c.Reply.Null()
		return
	}
	c.Reply.Int(int64(size(it)))
}

// blobOverhead is what MEMORY USAGE adds for a blob. It never changes, because scripts in old log entries may use it.
const blobOverhead = 5 * int(unsafe.Sizeof(uintptr(0)))

// memory returns the bytes that an item occupies: its cell, its blobs, its place and its deadline. The free part of
// its page is not included.
func (it item) memory() int {
	n := it.recordMemory()
	if it.hasElements() && !it.d.st.compressed(it.s) {
		v := it.container()
		_, stored := v.Sizes()
		n += stored + v.DerivedBytes()
	}
	return n
}

// roughMemory estimates memory in a time that does not grow with a large container.
func (it item) roughMemory() int {
	n := it.recordMemory()
	if it.hasElements() && !it.d.st.compressed(it.s) {
		_, stored := it.containerSizes()
		n += stored
	}
	if warm := it.rawWarm(); warm != nil {
		n = max(n-int(warm.spared), placeBytes)
	} else if st := it.d.st; st.compressed(it.s) {
		n -= st.grownForNotes(it.s.ref, st.header(it.s))
	}
	return n
}

// recordMemory is memory without the blocks of a container.
func (it item) recordMemory() int {
	st := it.d.st
	b := st.slabs.At(it.s.ref)
	n := st.slabs.Size(it.s.ref)
	if klen := binary.LittleEndian.Uint32(b); klen&keyIsBlob != 0 {
		n += cap(st.blobs.at(klen&^keyIsBlob).b) + blobOverhead
	}
	if it.s.meta&metaBlob != 0 {
		n += st.valueBlob(it.s).memory() + blobOverhead
	}
	if st.hasExternal() {
		n += it.externalBytes()
	}
	if it.s.meta&metaDeadline != 0 {
		n += int(unsafe.Sizeof(Millis(0)))
	}
	return n + int(unsafe.Sizeof(place{})) + 1 // 1 for the control byte
}

// formerMemory is memory with the layout of containers that scripts in log entries of level 3 have seen.
func (it item) formerMemory() int {
	it.expand() // all replicas must give the script the same figure
	if !it.hasElements() || it.s.meta&metaBlob != 0 {
		return it.memory()
	}
	if it.isBareSet() {
		return it.formerSetMemory()
	}
	v, st := it.container(), it.d.st
	growth := v.Growth(it.kind() == KindHash)
	record := recordHeader + len(it.key()) + len(st.value(it.s)) - growth
	raw := it.recordMemory() + v.Bytes()
	if growth == 0 || record > slab.MaxCell {
		return raw
	}
	return raw - st.slabs.Size(it.s.ref) + slab.CellFor(record)
}
