package vector

import "math"

// distance returns the distance between two vectors that have been through prepare. It may be infinite, but is never
// NaN. next points to a vector that it may prefetch.
func (m Metric) distance(a, b []float32, next *float32) float32 {
	if m == L2 {
		return squaredDistancePrefetch(a, b, next)
	}
	d := 1 - dotPrefetch(a, b, next)
	switch {
	case m == Cosine && d < 0x1p-7:
		// The subtraction has lost most of the precision. For unit vectors this formula is equivalent, and gives
		// exactly 0 for equal vectors.
		return squaredDistance(a, b) / 2
	case m == Cosine:
		return min(d, 2)
	case !finite(d): // a product has overflowed
		return float32(1 - wideDot(a, b))
	}
	return d
}

// prepare normalizes v to unit length if the metric is Cosine.
func (m Metric) prepare(v []float32) {
	if m != Cosine {
		return
	}
	if length := math.Sqrt(wideDot(v, v)); length > 0 {
		for i, x := range v {
			v[i] = float32(float64(x) / length)
		}
	}
}

// dot returns the inner product.
func dot(a, b []float32) float32 { return dotPrefetch(a, b, &b[0]) }

func dotPrefetch(a, b []float32, next *float32) float32 {
	i := len(a) &^ (lanes - 1)
	s0, s1, s2, s3 := kernel.products(a[:i], b[:i], next)
	for ; i < len(a); i++ {
		s0 += float32(a[i] * b[i])
	}
	return (s0 + s1) + (s2 + s3)
}

// squaredDistance returns the square of the Euclidean distance.
func squaredDistance(a, b []float32) float32 { return squaredDistancePrefetch(a, b, &b[0]) }

func squaredDistancePrefetch(a, b []float32, next *float32) float32 {
	i := len(a) &^ (lanes - 1)
	s0, s1, s2, s3 := kernel.squares(a[:i], b[:i], next)
	for ; i < len(a); i++ {
		s0 += square(a[i] - b[i])
	}
	return (s0 + s1) + (s2 + s3)
}

func square(x float32) float32 { return float32(x * x) }

// wideDot returns the inner product in float64, where the products are exact and cannot overflow.
func wideDot(a, b []float32) float64 {
	var sum float64
	for i, x := range a {
		sum += float64(x) * float64(b[i])
	}
	return sum
}
