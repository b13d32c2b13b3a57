package portablemath

import "math"

// Tan returns the tangent of an angle.
func Tan(x float64) float64 {
	if !finite(x) {
		return math.NaN()
	}
	r, low, quarter := reduceAngle(x)
	sign := math.Copysign(1, r)
	sin, sinLow := sine(math.Abs(r), float64(sign*low))
	cos, cosLow := cosine(math.Abs(r), float64(sign*low))
	if quarter&1 == 1 {
		tan, _ := divide(cos, cosLow, sin, sinLow)
		return -sign * tan
	}
	tan, _ := divide(sin, sinLow, cos, cosLow)
	return sign * tan
}

// divide returns the quotient of two double-double pairs (see trig.go) as a pair.
func divide(a, aLow, b, bLow float64) (quotient, low float64) {
	q := a / b
	return add(q, (math.FMA(-q, b, a)+math.FMA(-q, bLow, aLow))/b)
}

// Atan returns the arctangent of x.
func Atan(x float64) float64 { return Atan2(x, 1) }

// Atan2 returns the angle of the vector (x, y), from -pi to pi.
func Atan2(y, x float64) float64 {
	if x == 0 || y == 0 || !finite(x) || !finite(y) {
		return math.Atan2(y, x) // these special cases return constants
	}
	width, height := math.Abs(x), math.Abs(y)
	a, low := slopeAngle(min(width, height), max(width, height))
	if height > width {
		a, low = complement(1, a, low)
	}
	if x < 0 {
		a, _ = complement(2, a, low)
	}
	return math.Copysign(a, y)
}

// slopeAngle returns arctan(rise/run) as a pair. rise/run must be between 0 and 1.
func slopeAngle(rise, run float64) (a, low float64) {
	t, tLow := divide(rise, 0, run, 0)
	a = Asin(t / math.Sqrt(math.FMA(t, t, 1)))
	// One step of Newton's method corrects the last bits.
	sin, sinLow := sine(a, 0)
	cos, cosLow := cosine(a, 0)
	residual := math.FMA(t, cos, -sin) + math.FMA(t, cosLow, math.FMA(tLow, cos, -sinLow))
	return add(a, float64(residual*cos))
}
