package portablemath

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestFunctionsAreCloseToThoseOfPackageMath(t *testing.T) {
	numbers := []float64{0, 5e-324, 1e-200, 0.5, 1, 2, 700, 711, 1 << 42, math.MaxFloat64, math.Inf(1), math.NaN()}
	random := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		numbers = append(numbers, random.Float64(), 30*random.Float64(), math.Ldexp(1.3, random.IntN(1000)))
	}
	near := func(want, got float64, name string, x float64) {
		if math.IsNaN(want) {
			require.True(t, math.IsNaN(got), "%s(%v) = %v", name, x, got)
		} else if math.Float64bits(want) != math.Float64bits(got) {
			require.InEpsilon(t, want, got, 1e-12, "%s(%v)", name, x)
		}
	}
	for name, f := range map[string][2]func(float64) float64{
		"sin": {math.Sin, Sin}, "cos": {math.Cos, Cos}, "tan": {math.Tan, Tan},
		"asin": {math.Asin, Asin}, "acos": {math.Acos, Acos}, "atan": {math.Atan, Atan},
		"sinh": {math.Sinh, Sinh}, "cosh": {math.Cosh, Cosh}, "tanh": {math.Tanh, Tanh},
	} {
		for _, x := range numbers {
			near(f[0](x), f[1](x), name, x)
			near(f[0](-x), f[1](-x), name, -x)
		}
	}
	for _, x := range numbers {
		for _, y := range []float64{0, 0.7, -3, math.Inf(-1)} {
			near(math.Atan2(y, x), Atan2(y, x), "atan2", x)
			near(math.Atan2(y, -x), Atan2(y, -x), "atan2", -x)
		}
	}
}

func TestWellKnownResultsAreExact(t *testing.T) {
	assert.Equal(t, math.Pi, Acos(-1))
	assert.Equal(t, math.Pi, 4*Atan(1))
	assert.Equal(t, 1.2246467991473532e-16, Sin(math.Pi))
	assert.Equal(t, 1.633123935319537e16, Tan(math.Pi/2))
	assert.Equal(t, -0.8522008497671888, Sin(1e22))
	assert.InEpsilon(t, 1.1169973830808557e308, Cosh(710), 1e-15)
}
