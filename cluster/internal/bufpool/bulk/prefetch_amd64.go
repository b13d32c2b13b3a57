package bulk

// prefetchBytes is how far ahead of the copy copyLines prefetches.
const prefetchBytes = 4 << 10

// copyAhead copies up to stepBytes from the start of src, and returns the number of bytes copied. It leaves short
// slices and the tail, which it has already prefetched, to the built-in copy.
func copyAhead(dst, src []byte) int {
	const lineBytes, minBytes = 64, 2 * prefetchBytes
	n := min(min(len(dst), len(src))-prefetchBytes, stepBytes) &^ (lineBytes - 1)
	if n < minBytes {
		return 0
	}
	copyLines(&dst[0], &src[0], n)
	return n
}

// copyLines copies one or more 64-byte cache lines, in ascending order.
//
//go:noescape
func copyLines(dst, src *byte, n int)
