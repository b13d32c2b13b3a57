package portablemath

import "math"

// The natural logarithm of 2, in two parts.
const (
	ln2High = 6.93147180369123816490e-01
	ln2Low  = 1.90821492927058770002e-10
)

// Exp returns e^x.
func Exp(x float64) float64 {
	switch {
	case x != x || x > 710:
		return x * math.Inf(1)
	case x < -746:
		return 0
	}
	k := math.Round(x / math.Ln2)
	r := x - float64(k*ln2High) - float64(k*ln2Low)
	sum := 1.0
	for i := 14.0; i > 0; i-- { // Taylor series of e^r, for |r| up to 0.35
		sum = 1 + float64(r*sum)/i
	}
	return math.Ldexp(sum, int(k))
}

// Log returns the natural logarithm.
func Log(x float64) float64 {
	switch {
	case x != x || x < 0:
		return math.NaN()
	case x == 0:
		return math.Inf(-1)
	case math.IsInf(x, 1):
		return x
	}
	m, e := math.Frexp(x)
	if m < math.Sqrt2/2 {
		m, e = 2*m, e-1
	}
	// ln m = 2 (s + s^3/3 + s^5/5 + ...), where s = (m-1)/(m+1) and |s| < 0.18
	s := (m - 1) / (m + 1)
	square := float64(s * s)
	sum := 0.0
	for i := 25.0; i > 1; i -= 2 {
		sum = float64(square * (1/i + sum))
	}
	k := float64(e)
	return float64(k*ln2High) + (float64(2*s) + (float64(2*s*sum) + float64(k*ln2Low)))
}

// Pow returns x^y.
func Pow(x, y float64) float64 {
	switch {
	case y == 0.5 && x >= 0 && !math.IsInf(x, 0):
		return math.Sqrt(x)
	case x <= 0 || math.IsInf(x, 0) || math.IsInf(y, 0) || x != x || y != y || y == math.Trunc(y):
		return math.Pow(x, y) // portable here: these cases need only multiplication
	case 2*y == math.Trunc(2*y):
		return math.Pow(x, math.Floor(y)) * math.Sqrt(x)
	}
	// Handle the integer part of y by multiplication, which is exact for small results, and the remainder with Exp.
	whole := math.Round(y)
	return math.Pow(x, whole) * Exp(float64((y-whole)*Log(x)))
}
