//go:build !amd64

package simdbytes

// HasAVX2 reports whether the CPU supports AVX2, which is never the case on this architecture.
func HasAVX2() bool { return false }

const noKernels = "simd: a kernel is called without AVX2"

func countOnesAVX2([]byte) int              { panic(noKernels) }
func andAVX2(_, _, _ []byte)                { panic(noKernels) }
func orAVX2(_, _, _ []byte)                 { panic(noKernels) }
func notAVX2(_, _ []byte)                   { panic(noKernels) }
func raiseSextetsAVX2(_, _ []byte)          { panic(noKernels) }
func tallyAVX2(*[tallied]byte, byte) uint64 { panic(noKernels) }
