package portablemath

import (
	"math"
	"math/big"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
)

const precise = 200 // bits

// coefficients are those of the series of the cosine, at even indexes, and of the sine: 1, 1, -1/2!, -1/3!, 1/4! and so on.
var coefficients = func() (all [92]big.Float) {
	all[0].SetPrec(precise).SetInt64(1)
	all[1].Set(&all[0])
	for n := 2; n < len(all); n++ {
		all[n].Quo(&all[n-2], big.NewFloat(float64(-n*(n-1))))
	}
	return all
}()

// series returns the sum of every other term up to the given power of x, by Horner's rule. For an odd power it is the sine, for an even
// one the cosine.
func series(x *big.Float, power int) *big.Float {
	square := new(big.Float).SetPrec(precise).Mul(x, x)
	sum, product := new(big.Float).SetPrec(precise), new(big.Float).SetPrec(precise)
	for n := power; n >= 0; n -= 2 {
		sum.Add(product.Mul(sum, square), &coefficients[n])
	}
	if power%2 == 1 {
		return product.Mul(sum, x)
	}
	return sum
}

// sinCos returns the sine and the cosine of x by their series.
func sinCos(x float64) (sin, cos *big.Float) {
	return series(big.NewFloat(x), 91), series(big.NewFloat(x), 90)
}

func rounded(x *big.Float) float64 {
	f, _ := x.Float64()
	return f
}

func TestKnotsAreSinesAndCosines(t *testing.T) {
	for k, at := range knots {
		sin, cos := sinCos(float64(k) / 32)
		assert.Equal(t, rounded(sin), at.sin, k)
		assert.Equal(t, rounded(cos), at.cos, k)
		assert.Equal(t, rounded(sin.Sub(sin, big.NewFloat(at.sin))), at.sinLow, k)
		assert.Equal(t, rounded(cos.Sub(cos, big.NewFloat(at.cos))), at.cosLow, k)
	}
}

func TestFunctionsRoundCorrectly(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for range simtest.Rounds(20000) {
		x := (r.Float64()*2 - 1) * []float64{1e-5, 0.01, 0.1, 0.8, 1.5, 3.2, 100}[r.IntN(7)]
		sin, cos := Sin(x), Cos(x)
		if x > -8 && x < 8 { // the series need more terms beyond
			wantSin, wantCos := sinCos(x)
			assert.Equal(t, rounded(wantSin), sin, x)
			assert.Equal(t, rounded(wantCos), cos, x)
		}
		assert.InDelta(t, math.Sin(x), sin, 1e-15)
		assert.InDelta(t, math.Cos(x), cos, 1e-15)

		// The result is right if the sines of its neighbours' middles are on both sides of the argument.
		x = r.Float64() * []float64{1e-5, 0.01, 0.1, 0.5, 1, 1}[r.IntN(6)]
		y := Asin(x)
		assert.InDelta(t, math.Asin(x), y, 1e-15)
		for _, to := range []float64{0, 4} {
			middle := new(big.Float).SetPrec(precise).SetFloat64(y)
			middle.Add(middle, big.NewFloat(math.Nextafter(y, to))).Quo(middle, big.NewFloat(2))
			sin := series(middle, 59)
			assert.Equal(t, to > 0, sin.Cmp(big.NewFloat(x)) > 0, "%v: %v", x, y)
		}
	}
	for _, x := range []float64{0, 0.5, 1} {
		assert.Equal(t, math.Asin(x), Asin(x))
	}
	assert.True(t, math.IsNaN(Asin(1.1)) && math.IsNaN(Asin(math.NaN())) && math.IsNaN(Sin(math.Inf(1))) && math.IsNaN(Cos(math.NaN())))
}

func BenchmarkSin(b *testing.B) {
	x := 0.3
	for b.Loop() {
		x = Sin(x) + 0.1
	}
}

func BenchmarkMathSin(b *testing.B) {
	x := 0.3
	for b.Loop() {
		x = math.Sin(x) + 0.1
	}
}

func BenchmarkAsin(b *testing.B) {
	x := 0.3
	for b.Loop() {
		x = Asin(x)*0.5 + 0.1
	}
}
