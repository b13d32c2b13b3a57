package geo

import (
	"math"

	"duva/cache/internal/portablemath"
)

const halfPi = math.Pi / 2

// Sin returns the sine of an angle.
func Sin(x float64) float64 { return portablemath.Sin(ofPlace(x)) }

// Cos returns the cosine of an angle.
func Cos(x float64) float64 { return portablemath.Cos(ofPlace(x)) }

// ofPlace returns an angle, or NaN if it is far too large for a place.
func ofPlace(x float64) float64 {
	if math.Abs(x) < 1<<20 {
		return x
	}
	return math.NaN()
}

// Asin returns the angle between 0 and a half of pi that has a sine, which is between 0 and 1.
func Asin(x float64) float64 {
	if x < 0 {
		return math.NaN()
	}
	return portablemath.Asin(x)
}
