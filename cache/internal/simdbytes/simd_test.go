package simdbytes

import (
	"bytes"
	"fmt"
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// eachInput runs a test with and without the kernels, on pairs of unaligned slices of many lengths.
func eachInput(t *testing.T, test func(t *testing.T, a, b []byte)) {
	defer func() { avx2 = HasAVX2() }()
	for _, avx2 = range slices.Compact([]bool{false, HasAVX2()}) {
		t.Run(fmt.Sprint("AVX2 ", avx2), func(t *testing.T) {
			r := rand.NewChaCha8([32]byte{})
			for _, n := range []int{0, 1, 7, 8, 31, 32, 33, 127, 128, 129, 300, 4095, 4096, 4097, 16384} {
				random := make([]byte, 2*n+1)
				r.Read(random)
				test(t, random[1:n+1], random[n+1:])
				test(t, bytes.Repeat([]byte{0xff}, n), make([]byte, n))
				test(t, make([]byte, n), bytes.Repeat([]byte{0xff}, n))
			}
		})
	}
}

func TestBitsEqualThoseOfSingleBytes(t *testing.T) {
	eachInput(t, func(t *testing.T, a, b []byte) {
		n, ones := len(a), 0
		and, or, not := make([]byte, n+stride), make([]byte, n+stride), make([]byte, n+stride)
		for i := range a {
			and[i], or[i], not[i] = a[i]&b[i], a[i]|b[i], ^a[i]
			ones += bits.OnesCount8(a[i])
		}
		require.Equal(t, ones, CountOnes(a))
		got := make([]byte, n+stride) // its end must stay zero
		require.Equal(t, n, And(got, a, b))
		require.Equal(t, and, got)
		copy(got, a)
		require.Equal(t, n, Or(got, got, b))
		require.Equal(t, or, got)
		Not(got, a)
		require.Equal(t, not, got)
	})
}

func TestSextetsEqualThoseOfSingleBits(t *testing.T) {
	eachInput(t, func(t *testing.T, a, packed []byte) {
		var counts, tally [64]int
		for _, x := range a {
			counts[x&63]++
		}
		TallySextets(&tally, a)
		require.Equal(t, counts, tally)

		want, got := make([]byte, len(a)&^7), make([]byte, len(a)&^7)
		for i := range want {
			for bit := range 6 {
				want[i] |= packed[(6*i+bit)/8] >> ((6*i + bit) % 8) & 1 << bit
			}
			got[i] = a[i] & 63
			want[i] = max(want[i], got[i])
		}
		RaiseSextets(got, packed[:len(got)/4*3])
		require.Equal(t, want, got)
	})
}

func BenchmarkLoops(b *testing.B) {
	x, y, low := make([]byte, 16<<10), make([]byte, 16<<10), make([]byte, 16<<10)
	for i := range low {
		low[i] = byte(bits.TrailingZeros(uint(i + 1)))
	}
	defer func() { avx2 = HasAVX2() }()
	for _, avx2 = range slices.Compact([]bool{false, HasAVX2()}) {
		run := func(name string, loop func()) {
			b.Run(fmt.Sprint(name, "/AVX2=", avx2), func(b *testing.B) {
				b.SetBytes(int64(len(x)))
				for b.Loop() {
					loop()
				}
			})
		}
		run("CountOnes", func() { CountOnes(x) })
		run("And", func() { And(x, x, y) })
		run("RaiseSextets", func() { RaiseSextets(x, y) })
		run("TallySextets", func() { TallySextets(new([64]int), low) })
	}
}
