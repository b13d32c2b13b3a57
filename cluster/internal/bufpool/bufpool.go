package bufpool

import (
	"math/bits"
	"sync"
	"sync/atomic"

	"duva/cluster/internal/bufpool/bulk"
)

const (
	leastBytes = 64
	classes    = 65 // four for each doubling, from leastBytes to bulk.RecycledBytes

	// keptBytes limits the free slices that are not large. At the limit all are dropped, so sizes that nobody needs
	// cannot occupy it.
	keptBytes = 4 << 20
)

var free struct {
	sync.Mutex
	lists [classes][][]byte // the newest slice is the last, and the next to be used
	bytes int
}

// classOf returns the smallest class that has room for n bytes, and the capacity of its slices.
func classOf(n int) (class, capacity int) {
	last := max(n, leastBytes) - 1
	shift := bits.Len(uint(last)) - 3
	steps := last>>shift + 1 // from 5 to 8
	return 4*shift + steps - 20, steps << shift
}

// Make returns an empty slice with room for n bytes, which may not be zeros.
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

// Own returns a slice that the caller may keep and free, for a part of a received frame. That is a copy, unless b is
// empty or longer than bulk.RecycledBytes: such frames never change.
func Own(b []byte) []byte {
	if len(b) == 0 || len(b) > bulk.RecycledBytes {
		return b
	}
	return bulk.Append(Make(len(b)), b)
}

// Free takes a slice that nobody uses any more. It ignores one whose capacity fits no class.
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

// Scrub makes Free overwrite all slices from now on, so that a simulation notices their later use.
func Scrub() { scrubbing.Store(true) }
