package cache

// The pool of warm values borrows memory that nothing else needs. Otherwise values that are edited in turn, and exceed
// the pool together, would be decoded and compressed at each edit. The loan shrinks as the keys grow. Like the rest of
// the pool it does not count towards maxmemory, so no write depends on how fast it is returned.

// repaymentWork limits the bytes that cool in one call of LendToWarmValues, which take about 4 ms. The rest waits for
// the next call. It is far more than compressionSlice, because it has to keep pace with writes.
const repaymentWork = 256 << 10

// LendToWarmValues sets the bytes that the values in repeated use of all owners may take beyond their share of
// maxmemory. If they take more, it cools some. It reports whether that has lowered Used, and whether it has to be
// called again soon. The Space must have a single owner.
func (s *Space) LendToWarmValues(bytes int) (freed, more bool) {
	st := s.stores[0]
	z := st.compression
	if z == nil || z.mode == CompressAll {
		return false, false
	}
	z.warm.loan = bytes
	if !st.mustRepay() {
		return false, false
	}
	before := st.itemBytes()
	z.warm.blind = true
	for work, passed := 0, 0; work < repaymentWork && st.mustRepay(); {
		work += visitWork + st.coolNext(&passed)
		st.endDecoding()
	}
	z.warm.blind = false
	st.settleCells()
	st.recycle()
	return st.itemBytes() < before, st.mustRepay()
}

// mustRepay reports whether the pool is overdrawn, and the store has more than its own part of it.
func (st *store) mustRepay() bool {
	bytes := st.compression.warm.bytes
	return bytes > 0 && st.poolOverdrawn() && bytes > st.ownWarmBytes()
}

// poolOverdrawn reports whether the warm values exceed the pool and its exceptions. Only a smaller loan or a lower
// maxmemory causes that.
func (st *store) poolOverdrawn() bool { return st.warmRoom() < -st.warmShare()*3/5 }
