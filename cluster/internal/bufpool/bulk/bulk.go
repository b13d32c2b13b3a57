package bulk

import (
	"bytes"
	"slices"
)

// RecycledBytes is the size of the largest entry or frame whose memory is reused. Anything larger is immutable, so it
// can be shared without copying.
const RecycledBytes = 4 << 20

// ShortBytes is the limit that applies instead of RecycledBytes unless peer.Input.Long or replica.Options.RecyclesLong
// is set.
const ShortBytes = 256 << 10

const (
	stepBytes = 256 << 10 // copied in one step, which takes less than a millisecond
	pageBytes = 4 << 10
)

// Copy is like the built-in copy. If the slices overlap, dst must not start after src.
func Copy(dst, src []byte) {
	for len(dst) > 0 && len(src) > 0 {
		dst, src = step(dst, src)
	}
}

// step copies the start of src, and returns the rest of both slices. Calling it gives the scheduler a preemption point.
//
//go:noinline
func step(dst, src []byte) (_, _ []byte) {
	n := copyAhead(dst, src)
	if n == 0 {
		n = copy(dst, src[:min(len(src), stepBytes)])
	}
	return dst[n:], src[n:]
}

// Append is like the built-in append, for a dst that usually has enough capacity.
func Append(dst, src []byte) []byte {
	if len(src) < pageBytes {
		return append(dst, src...)
	}
	at := len(dst)
	dst = slices.Grow(dst, len(src))[:at+len(src)]
	Copy(dst[at:], src)
	return dst
}

// Clone returns a copy of b.
func Clone(b []byte) []byte {
	if len(b) <= stepBytes {
		return bytes.Clone(b)
	}
	c := make([]byte, len(b))
	Copy(c, b)
	return c
}

// Make is like make([]byte, length, capacity), for a caller that will fill the slice with a single copy. Page faults
// account for more than half the time of such a copy, so Make touches the pages beyond the first stepBytes up front, in
// a loop that can be preempted.
func Make(length, capacity int) []byte {
	b := make([]byte, capacity)
	for i := stepBytes; i < capacity; i += pageBytes {
		b[i] = 0
	}
	return b[:length]
}
