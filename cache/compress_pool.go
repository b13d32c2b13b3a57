package cache

// The warm values of all owners share one pool. A node sets its size by the memory that nothing else needs. With a
// small pool, values that are edited in turn would be decoded and compressed at each edit. The pool does not count
// towards maxmemory, so no write depends on how fast it shrinks.

// The size of the pool until LimitWarmValues sets another one.
const (
	poolPart = 32       // of maxmemory
	mostPool = 64 << 20 // for each owner; without maxmemory, for all
)

// shrinkingWork limits the bytes that cool in one call of LimitWarmValues, which take about 4 ms. The rest waits for
// the next call. It is far more than compressionSlice, because it has to keep pace with writes.
const shrinkingWork = 256 << 10

// warmPool returns the size of the pool.
func (st *store) warmPool() int {
	if pool := st.compression.warm.pool; pool != 0 {
		return pool
	}
	if st.compression.mode == CompressAll {
		return 0
	}
	return st.firstWarmPool()
}

func (st *store) firstWarmPool() int {
	if st.eviction.Limit == 0 {
		return mostPool
	}
	return int(min(st.eviction.Limit/poolPart, mostPool*int64(st.layout.Owners)))
}

// LendToWarmValues is LimitWarmValues for a pool that exceeds its first size by some bytes.
//
// Deprecated: Use LimitWarmValues.
func (s *Space) LendToWarmValues(bytes int) (freed, more bool) {
	return s.LimitWarmValues(s.stores[0].firstWarmPool() + bytes)
}

// LimitWarmValues sets the size of the pool for the values in repeated use of all owners. If they exceed it by more
// than three fifths, it cools some. It reports whether that has lowered Used, and whether it has to be called again
// soon. The Space must have a single owner.
func (s *Space) LimitWarmValues(bytes int) (freed, more bool) {
	st := s.stores[0]
	z := st.compression
	if z == nil || z.mode == CompressAll {
		return false, false
	}
	z.warm.pool = max(bytes, 1)
	if z.warm.bytes != z.warm.published { // a smaller pool needs a more exact total
		st.publishWarm()
	}
	if st.seekIndexRoom() < 0 {
		z.warm.dropSeekIndexes()
	}
	if !st.mustCool() {
		return false, false
	}
	before := st.itemBytes()
	z.warm.blind = true
	for work, passed := 0, 0; work < shrinkingWork && st.mustCool(); {
		work += visitWork + st.coolNext(&passed)
		st.endDecoding()
	}
	z.warm.blind = false
	st.settleCells()
	st.recycle()
	return st.itemBytes() < before, st.mustCool()
}

// mustCool reports whether the pool is overdrawn, and the store has more than its own part of it.
func (st *store) mustCool() bool {
	bytes := st.compression.warm.bytes
	return bytes > 0 && st.poolOverdrawn() && bytes > st.ownWarmBytes()
}

// poolOverdrawn reports whether the warm values exceed the pool and its exceptions. Only a smaller pool causes that.
func (st *store) poolOverdrawn() bool { return st.warmRoom() < -st.warmPool()/5*3 }
