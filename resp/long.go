package resp

// Go cannot preempt a copy, including the one that append makes to grow a slice. Copying many megabytes into fresh
// memory can therefore stall the garbage collector, and with it the whole process, for up to a second on a busy
// machine. The functions in this file copy in small steps instead.

const (
	stepBytes = 1 << 20 // bytes copied per step
	heapPage  = 8 << 10 // the allocator rounds long slices up to a multiple of this
)

// longCopy returns a copy of b with at least the given capacity.
func longCopy(b []byte, capacity int) []byte {
	return appendInSteps(make([]byte, 0, (capacity+heapPage-1)/heapPage*heapPage), b)
}

// appendLongBulk implements AppendBulk for values longer than stepBytes.
func appendLongBulk(dst, b []byte) []byte {
	dst = appendNumber(dst, '$', int64(len(b)))
	if cap(dst)-len(dst) < len(b)+2 {
		dst = longCopy(dst, len(dst)+len(dst)/4+len(b)+heapPage) // leave room for more short arguments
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

// appendStep appends up to stepBytes of b to dst, and also returns the rest of b. It is not inlined, so that each call
// is a preemption point.
//
//go:noinline
func appendStep(dst, b []byte) (_, rest []byte) {
	n := min(len(b), stepBytes)
	return append(dst, b[:n]...), b[n:]
}
