package resp

import (
	"math"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
)

func TestFixedNumbersAreLikeThoseOfStrconv(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	check := func(f float64) {
		for _, digits := range []int{1, 4, 17} {
			if want, got := strconv.FormatFloat(f, 'f', digits, 64), string(appendFixed(nil, f, digits)); want != got {
				assert.Equal(t, want, got, "%v with %d digits", f, digits)
			}
		}
	}
	for range simtest.Rounds(100_000) {
		check((r.Float64()*2 - 1) * 180)
		check(r.Float64() * 2e7)
		check(float64(r.IntN(1<<20)) / 1024) // often in the middle of two results
		check(math.Ldexp(r.Float64(), r.IntN(140)-70))
	}
	for _, f := range []float64{0, math.Copysign(0, -1), 0.5, 0.25, 0.00005, 1e-300, 1e300, 179.99999999999997, 180, 1 << 52, 1 << 60, math.SmallestNonzeroFloat64, math.Inf(1), math.NaN()} {
		check(f)
	}
}

func TestExactNumbersHaveNoZerosAtTheirEnd(t *testing.T) {
	for f, want := range map[float64]string{13.361389338970184: "13.36138933897018433", 2: "2", -0.5: "-0.5", -1e-30: "0", 100: "100", 0: "0"} {
		two, three := Reply{}, Reply{Proto: 3}
		two.Exact(f)
		three.Exact(f)
		assert.Equal(t, "$"+strconv.Itoa(len(want))+"\r\n"+want+"\r\n", string(two.Bytes()))
		assert.Equal(t, ","+want+"\r\n", string(three.Bytes()))
	}
}

func BenchmarkExact(b *testing.B) {
	var r Reply
	for b.Loop() {
		r.Reset()
		r.Exact(38.11555639549629859)
	}
}
