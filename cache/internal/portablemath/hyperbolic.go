package portablemath

import "math"

// oneSided is the value of x above which e^-x is negligible compared with e^x.
const oneSided = 20

// Sinh returns the hyperbolic sine.
func Sinh(x float64) float64 {
	switch size := math.Abs(x); {
	case size > oneSided:
		return math.Copysign(Cosh(x), x)
	case size > 1:
		e := Exp(size)
		return math.Copysign((e-1/e)/2, x)
	}
	// Subtracting would lose precision here, so use the series x + x^3/3! + x^5/5! + ... instead.
	square, rest := float64(x*x), 0.0
	for i := 21.0; i > 1; i -= 2 {
		rest = math.FMA(square, rest, square) / (i * (i - 1))
	}
	return math.FMA(x, rest, x)
}

// Cosh returns the hyperbolic cosine.
func Cosh(x float64) float64 {
	e := Exp(math.Abs(x))
	if math.IsInf(e, 1) { // e^x/2 may still be finite
		root := Exp(float64(math.Abs(x) / 2))
		return root / 2 * root
	}
	return (e + 1/e) / 2
}

// Tanh returns the hyperbolic tangent.
func Tanh(x float64) float64 {
	if math.Abs(x) > 1 {
		return math.Copysign(1-2/(Exp(float64(2*math.Abs(x)))+1), x)
	}
	return Sinh(x) / Cosh(x)
}
