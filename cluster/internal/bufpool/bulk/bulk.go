package bulk

import (
	"bytes"
	"slices"
)

// RecycledBytes is the length of the longest entry or frame whose memory is used again. A longer one never changes, so
// it can be shared without a copy.
const RecycledBytes = 4 << 20

// ShortBytes takes the place of RecycledBytes for users of the packages peer and replica that do not ask for more.
const ShortBytes = 256 << 10

const (
	stepBytes = 256 << 10 // are copied at once, in less than a millisecond
	pageBytes = 4 << 10
)

// Copy is the built-in function copy, for slices that do not overlap unless they begin at the same byte or dst begins earlier.
func Copy(dst, src []byte) {
	for len(dst) > 0 && len(src) > 0 {
		dst, src = step(dst, src)
	}
}

// step copies the beginning of src, and returns the rest of both slices. The scheduler can interrupt a goroutine at its call.
//
//go:noinline
func step(dst, src []byte) (_, _ []byte) {
	n := copyAhead(dst, src)
	if n == 0 {
		n = copy(dst, src[:min(len(src), stepBytes)])
	}
	return dst[n:], src[n:]
}

// Append is the built-in function append, for a dst that usually has room.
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

// Make returns make([]byte, length, capacity) for a caller that cannot copy in steps. It touches the pages of a long slice, because
// their first use takes more than half of the time of a copy.
func Make(length, capacity int) []byte {
	b := make([]byte, capacity)
	for i := stepBytes; i < capacity; i += pageBytes {
		b[i] = 0
	}
	return b[:length]
}
