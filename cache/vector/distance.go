package vector

import "math"

// Origin is a vector from which distances are measured.
type Origin struct {
	metric  Metric
	vector  []float32
	squared float64 // the square of the vector's length
}

// From returns v as an origin for distances in metric m. It keeps v, which may have any length.
func (m Metric) From(v []float32) Origin { return Origin{m, v, Dot(v, v)} }

// Distance returns the distance to v, computed in float64. It may be infinite, but is never NaN. Under Cosine and L2,
// it is exactly 0 between equal vectors that are not zero.
func (o Origin) Distance(v []float32) float32 {
	if o.metric == L2 {
		return float32(squaredDistance(o.vector, v))
	}
	product, squared := dotAndSquare(o.vector, v)
	switch {
	case o.metric == IP:
		return float32(1 - product)
	case o.squared == 0 || squared == 0:
		return 1
	}
	d := 1 - product/math.Sqrt(o.squared*squared)
	if d < 0x1p-44 { // only rounding errors remain, as between a vector and its multiple
		return 0
	}
	return float32(d)
}

// Beyond reports whether the distance to v exceeds limit, but may return false if it is about equal. Under Cosine, it
// saves a square root and a division, which take most of the time for a short vector.
func (o Origin) Beyond(v []float32, limit float32) bool {
	if o.metric != Cosine {
		return o.Distance(v) > limit
	}
	product, squared := dotAndSquare(o.vector, v)
	cosine := 1 - 0x1p-20 - float64(limit)
	return product*math.Abs(product) < cosine*math.Abs(cosine)*o.squared*squared
}

// Dot returns the inner product of a and b. The products are exact in float64, and their sum cannot overflow.
func Dot(a, b []float32) float64 {
	product, _ := dotAndSquare(a, b)
	return product
}

// dotAndSquare returns a·b and b·b.
func dotAndSquare(a, b []float32) (ab, bb float64) {
	whole := len(a) &^ (width - 1)
	ab, bb = kernel.products(a[:whole], b[:whole])
	for i := whole; i < len(a); i++ {
		ab += float64(a[i]) * float64(b[i])
		bb += float64(b[i]) * float64(b[i])
	}
	return ab, bb
}

func squaredDistance(a, b []float32) float64 {
	whole := len(a) &^ (width - 1)
	sum := kernel.squares(a[:whole], b[:whole])
	for i := whole; i < len(a); i++ {
		sum += square(float64(a[i]) - float64(b[i]))
	}
	return sum
}

// DotBytes returns the inner product of a and b. The components of a must be within ±2047.
func DotBytes(a []int16, b []int8) (sum int64) {
	whole := len(a) &^ (padding - 1)
	if whole > 0 {
		sum = kernel.dotBytes(a[:whole], b[:whole], &b[0])
	}
	for i := whole; i < len(a); i++ {
		sum += int64(a[i]) * int64(b[i])
	}
	return sum
}

// Widen sets each component of dst to scale times that of src.
func Widen(dst []float32, src []int8, scale float32) {
	whole := len(dst) &^ (width - 1)
	kernel.widen(dst[:whole], src[:whole], scale)
	widen(dst[whole:], src[whole:], scale)
}

// Normalize scales v to unit length, unless it is zero.
func Normalize(v []float32) {
	squared := Dot(v, v)
	if squared == 0 {
		return
	}
	// The inverse length may not fit a float32, but its square root does.
	factor, whole := float32(1/math.Sqrt(math.Sqrt(squared))), len(v)&^(width-1)
	for range 2 {
		kernel.blend(v[:whole], v[:whole], factor, 0)
		blend(v[whole:], v[whole:], factor, 0)
	}
}

// mul returns a·b, rounded. The conversion keeps the compiler from fusing the product with an addition.
func mul(a, b float64) float64 { return float64(a * b) }

func square(x float64) float64 { return mul(x, x) }
