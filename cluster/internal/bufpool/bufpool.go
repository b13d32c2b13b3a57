package bufpool

import (
	"math/bits"
	"sync"
	"sync/atomic"

	"duva/cluster/internal/bufpool/bulk"
)

const (
	minBytes = 64
	classes  = 65 // four size classes per power of two, from minBytes to bulk.RecycledBytes

	// keptBytes limits the total size of free slices below largeBytes. At the limit, all of them are dropped, so that
	// sizes that are no longer needed cannot hog the pool.
	keptBytes = 4 << 20
)

var free struct {
	sync.Mutex
	lists [classes][][]byte // each list is a stack, so the newest slice is reused first
	bytes int
}

// classOf returns the smallest size class that fits n bytes, and its capacity.
func classOf(n int) (class, capacity int) {
	last := max(n, minBytes) - 1
	shift := bits.Len(uint(last)) - 3
	steps := last>>shift + 1 // from 5 to 8
	return 4*shift + steps - 20, steps << shift
}

// Make returns an empty slice with room for n bytes. The memory is not necessarily zeroed.
func Make(n int) []byte {
	if n > bulk.RecycledBytes {
		return bulk.Make(0, n)
	}
	class, capacity := classOf(n)
	if capacity >= largeBytes {
		return large.make(capacity)
	}
	free.Lock()
	list := free.lists[class]
	last := len(list) - 1
	if last < 0 {
		free.Unlock()
		return make([]byte, 0, capacity)
	}
	b := list[last]
	list[last], free.lists[class] = nil, list[:last]
	free.bytes -= capacity
	free.Unlock()
	return b
}

// Own returns b, which is part of a received frame, as a slice that the caller may keep and free. It makes a copy
// unless b is empty or longer than bulk.RecycledBytes, because such long frames are never reused.
func Own(b []byte) []byte {
	if len(b) == 0 || len(b) > bulk.RecycledBytes {
		return b
	}
	return bulk.Append(Make(len(b)), b)
}

// Free returns a slice to the pool. Nobody may use it afterwards. A slice whose capacity matches no class is ignored.
func Free(b []byte) {
	class, capacity := classOf(cap(b))
	if capacity != cap(b) || capacity > bulk.RecycledBytes {
		return
	}
	scrub(b)
	if capacity >= largeBytes {
		large.put(b)
		return
	}
	free.Lock()
	if free.bytes += capacity; free.bytes > keptBytes {
		clear(free.lists[:])
		free.bytes = capacity
	}
	free.lists[class] = append(free.lists[class], b[:0])
	free.Unlock()
}

var scrubbing atomic.Bool

func scrub(b []byte) {
	if scrubbing.Load() {
		clear(b)
	}
}

// Scrub makes Free zero the slices that it recycles from now on, so that simulations detect use after free.
func Scrub() { scrubbing.Store(true) }
