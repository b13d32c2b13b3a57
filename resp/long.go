package resp

// Go cannot interrupt a copy, nor the growth of a slice by append. With many megabytes of new memory, either keeps the
// garbage collector, and so the whole process, waiting for up to a second on a busy machine.

const (
	stepBytes = 1 << 20 // are copied at once
	heapPage  = 8 << 10 // the allocator rounds long slices up to a multiple of this
)

// longCopy returns a copy of b with at least this capacity.
func longCopy(b []byte, capacity int) []byte {
	return appendInSteps(make([]byte, 0, (capacity+heapPage-1)/heapPage*heapPage), b)
}

// appendLongBulk is AppendBulk for more than stepBytes.
func appendLongBulk(dst, b []byte) []byte {
	dst = appendNumber(dst, '$', int64(len(b)))
	if cap(dst)-len(dst) < len(b)+2 {
		dst = longCopy(dst, len(dst)+len(dst)/4+len(b)+heapPage) // with room for further short arguments
	}
	return append(appendInSteps(dst, b), '\r', '\n')
}

// appendInSteps appends b to dst, which has room for it.
func appendInSteps(dst, b []byte) []byte {
	for len(b) > 0 {
		dst, b = appendStep(dst, b)
	}
	return dst
}

// appendStep appends the beginning of b, and returns the rest. The scheduler can interrupt a goroutine at its call.
//
//go:noinline
func appendStep(dst, b []byte) (_, rest []byte) {
	n := min(len(b), stepBytes)
	return append(dst, b[:n]...), b[n:]
}
