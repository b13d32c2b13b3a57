package cache

import "unsafe"

// The tables of each owner have a reserve of some 30 KB, which no eviction frees. With hundreds of owners, the reserves
// alone would fill a small maxmemory for good. So together they count for a quarter of it at most.
const (
	reservePart  = 4
	leastReserve = 256 << 10 // may always count, so that a maxmemory of a few bytes still refuses all writes
)

// uncountedReserve returns the part of tableBytes that used leaves out.
func (st *store) uncountedReserve() int {
	if st.eviction.Limit == 0 {
		return 0
	}
	counted := max(int(st.eviction.Limit)/reservePart, leastReserve) / st.layout.Owners
	return max(0, st.reserveBytes()-counted)
}

// reserveBytes returns the part of tableBytes that does not shrink with the number of items.
func (st *store) reserveBytes() int {
	n := st.pages.idleBytes() + st.deadlines.idleBytes() + st.blobs.idleBytes() + st.containers.cells.idleBytes()
	n += (len(st.heads)*headBlock - st.pages.live) * int(unsafe.Sizeof(head{})+unsafe.Sizeof(Millis(0)))
	n += len(st.fieldMinima) * headBlock * int(unsafe.Sizeof(Millis(0)))
	return n + 8*len(st.shards) + st.slabs.Overhead()
}
