package simdbytes

import (
	"encoding/binary"
	"math/bits"
)

// avx2 enables the assembly kernels. Only tests change it.
var avx2 = HasAVX2()

// stride is the size of four vectors. The length of a bitwise kernel's input is a multiple of it.
const stride = 128

// vectored returns how many of n bytes to pass to a kernel: n rounded down to a multiple of step, or 0 without AVX2.
func vectored(n, step int) int {
	if !avx2 {
		return 0
	}
	return n - n%step
}

// CountOnes returns the number of bits that are set.
func CountOnes(b []byte) (ones int) {
	if n := vectored(len(b), stride); n > 0 {
		ones, b = countOnesAVX2(b[:n]), b[n:]
	}
	for ; len(b) >= 32; b = b[32:] {
		ones += bits.OnesCount64(load(b)) + bits.OnesCount64(load(b[8:])) +
			bits.OnesCount64(load(b[16:])) + bits.OnesCount64(load(b[24:]))
	}
	for _, x := range b {
		ones += bits.OnesCount8(x)
	}
	return ones
}

// And is like [crypto/subtle.XORBytes], but computes AND. It writes as many bytes as the shorter operand has, and
// returns that number. dst may be one of the operands.
func And(dst, a, b []byte) int {
	n := min(len(a), len(b))
	at := vectored(n, stride)
	if at > 0 {
		andAVX2(dst[:at], a, b)
	}
	for ; at+32 <= n; at += 32 {
		to, x, y := (*[32]byte)(dst[at:]), (*[32]byte)(a[at:]), (*[32]byte)(b[at:])
		store(to[:], load(x[:])&load(y[:]))
		store(to[8:], load(x[8:])&load(y[8:]))
		store(to[16:], load(x[16:])&load(y[16:]))
		store(to[24:], load(x[24:])&load(y[24:]))
	}
	for ; at < n; at++ {
		dst[at] = a[at] & b[at]
	}
	return n
}

// Or is like [And], but computes OR.
func Or(dst, a, b []byte) int {
	n := min(len(a), len(b))
	at := vectored(n, stride)
	if at > 0 {
		orAVX2(dst[:at], a, b)
	}
	for ; at+32 <= n; at += 32 {
		to, x, y := (*[32]byte)(dst[at:]), (*[32]byte)(a[at:]), (*[32]byte)(b[at:])
		store(to[:], load(x[:])|load(y[:]))
		store(to[8:], load(x[8:])|load(y[8:]))
		store(to[16:], load(x[16:])|load(y[16:]))
		store(to[24:], load(x[24:])|load(y[24:]))
	}
	for ; at < n; at++ {
		dst[at] = a[at] | b[at]
	}
	return n
}

// Not writes the inverted bits of a to the beginning of dst.
func Not(dst, a []byte) {
	at := vectored(len(a), stride)
	if at > 0 {
		notAVX2(dst[:at], a)
	}
	for ; at+8 <= len(a); at += 8 {
		store(dst[at:], ^load(a[at:]))
	}
	for ; at < len(a); at++ {
		dst[at] = ^a[at]
	}
}

func load(b []byte) uint64     { return binary.LittleEndian.Uint64(b) }
func store(b []byte, x uint64) { binary.LittleEndian.PutUint64(b, x) }
