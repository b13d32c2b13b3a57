package bulk

// prefetchBytes is how far the prefetches of copyLines are ahead of its copy.
const prefetchBytes = 4 << 10

// copyAhead copies the beginning of src, at most stepBytes, and returns its length. It leaves the end, which it has
// prefetched, and short slices to the built-in function.
func copyAhead(dst, src []byte) int {
	const lineBytes, least = 64, 2 * prefetchBytes
	n := min(min(len(dst), len(src))-prefetchBytes, stepBytes) &^ (lineBytes - 1)
	if n < least {
		return 0
	}
	copyLines(&dst[0], &src[0], n)
	return n
}

// copyLines copies one or more lines of 64 bytes, in ascending order.
//
//go:noescape
func copyLines(dst, src *byte, n int)
