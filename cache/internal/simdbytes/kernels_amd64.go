package simdbytes

// HasAVX2 reports whether the CPU supports AVX2 and the operating system saves its registers.
func HasAVX2() bool {
	const osxsaveAndAVX, xmmAndYMM, avx2 = 3 << 27, 3 << 1, 1 << 5
	leaves, _, _ := cpuid(0)
	_, _, basic := cpuid(1)
	_, extended, _ := cpuid(7)
	return leaves >= 7 && basic&osxsaveAndAVX == osxsaveAndAVX && xgetbv()&xmmAndYMM == xmmAndYMM && extended&avx2 != 0
}

// HasBMI2 reports whether the processor has BMI1, BMI2 and MOVBE.
func HasBMI2() bool {
	const bmi, movbe = 1<<3 | 1<<8, 1 << 22
	leaves, _, _ := cpuid(0)
	_, _, basic := cpuid(1)
	_, extended, _ := cpuid(7)
	return leaves >= 7 && basic&movbe != 0 && extended&bmi == bmi
}

func cpuid(leaf uint32) (a, b, c uint32)
func xgetbv() uint32

// The length of a kernel's first argument must be a nonzero multiple of its step size. The other arguments must be long
// enough to match.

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

// tallyAVX2 counts the bytes equal to each of the four values starting at first. Each count occupies 16 bits of the
// result.
//
//go:noescape
func tallyAVX2(b *[tallied]byte, first byte) uint64
