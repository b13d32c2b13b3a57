package simd

// HasAVX2 reports whether the processor has the instructions, and the operating system saves their registers.
func HasAVX2() bool {
	const osxsaveAndAVX, xmmAndYMM, avx2 = 3 << 27, 3 << 1, 1 << 5
	leaves, _, _ := cpuid(0)
	_, _, basic := cpuid(1)
	_, extended, _ := cpuid(7)
	return leaves >= 7 && basic&osxsaveAndAVX == osxsaveAndAVX && xgetbv()&xmmAndYMM == xmmAndYMM && extended&avx2 != 0
}

func cpuid(leaf uint32) (a, b, c uint32)
func xgetbv() uint32

// The first argument of a kernel has a whole number of steps, and at least one. The others are long enough for it.

//go:noescape
func countOnesAVX2(b []byte) int

//go:noescape
func andAVX2(dst, a, b []byte)

//go:noescape
func orAVX2(dst, a, b []byte)

//go:noescape
func notAVX2(dst, a []byte)

//go:noescape
func raiseSextetsAVX2(dst, packed []byte)

// tallyAVX2 counts the bytes with each of four values from first on. Each count has 16 bits of the result.
//
//go:noescape
func tallyAVX2(b *[tallied]byte, first byte) uint64
