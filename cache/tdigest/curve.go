package tdigest

import (
	"math"
	"slices"
	"sort"

	"duva/cache/module"
)

// curve is the distribution that a digest describes. It is a line through one point for each centroid, at the mean and
// at a height of the weight before the centroid plus half its own. A centroid of weight 1 is exact, so it is a vertical
// step instead. The minimum and maximum are steps, too.
type curve struct {
	header
	list   centroids
	before []float64 // the weight before each centroid
}

// trace returns the curve of a digest. It is valid until the call ends.
func (d *digest) trace(c *module.Call, w *workspace) curve {
	list, sum := d.compressed(d.v.Bytes(), &w.source, c), 0.0
	w.before = slices.Grow(w.before[:0], list.len())[:list.len()]
	for i := range w.before {
		w.before[i] = sum
		sum += list.at(i).weight
	}
	c.Pause(list.len() / (4 * centroidsPerWork))
	return curve{d.header, list, w.before}
}

// point is where the curve passes a value. For a step, the curve arrives at a lower height than it leaves.
type point struct{ x, arrives, leaves float64 }

// point returns the point of the i-th centroid. The minimum has the number -1, and the maximum comes after the last.
func (v *curve) point(i int) point {
	switch {
	case i < 0:
		return point{v.min, 0, 1}
	case i == len(v.before):
		return point{v.max, v.weight - 1, v.weight}
	}
	c, before := v.list.at(i), v.before[i]
	if c.weight == 1 {
		return point{c.mean, before, before + 1}
	}
	middle := before + float64(c.weight/2)
	return point{c.mean, middle, middle}
}

// quantile returns the value at which the curve reaches the fraction q of its height.
func (v *curve) quantile(q float64) float64 {
	height := float64(q * v.weight)
	switch {
	case v.weight == 0:
		return math.NaN()
	case v.list.len() == 1:
		return v.list.first().mean
	case height < 1:
		return v.min
	case height > v.weight-1:
		return v.max
	}
	i := sort.Search(v.list.len(), func(i int) bool { return v.point(i).arrives > height })
	left, right := v.point(i-1), v.point(i)
	if height <= left.leaves {
		return left.x
	}
	return between(left.x, right.x, (height-left.leaves)/(right.arrives-left.leaves))
}

// cdf returns the height of the curve at x, as a fraction of the total.
func (v *curve) cdf(x float64) float64 {
	switch {
	case v.weight == 0:
		return math.NaN()
	case x < v.min:
		return 0
	case x > v.max:
		return 1
	case v.list.len() == 1:
		return 0.5
	}
	i, last := v.list.search(x), v.list.len()-1
	switch exact := i <= last && v.list.at(i).mean == x; {
	case exact && i < last:
		end := v.weight
		if j := v.list.search(math.Nextafter(x, math.Inf(1))); j <= last {
			end = v.before[j]
		}
		return (v.before[i] + float64((end-v.before[i])/2)) / v.weight
	case exact || x == v.max:
		return 1 - 0.5/v.weight
	case x == v.min:
		return 0.5 / v.weight
	}
	left, right := v.point(i-1), v.point(i)
	return (left.leaves + float64((right.arrives-left.leaves)*fractionOf(x, left.x, right.x))) / v.weight
}

// rank returns the number of values below x plus half of those equal to it, or of those above it if reverse is set.
func (v *curve) rank(x float64, reverse bool) int64 {
	switch {
	case v.weight == 0:
		return -2
	case x < v.min && !reverse, x > v.max && reverse:
		return -1
	case x < v.min, x > v.max:
		return int64(v.weight)
	}
	height := float64(v.cdf(x) * v.weight)
	if reverse {
		return int64(v.weight - math.Round(height))
	}
	return int64(math.Ceil(height - 0.5))
}

// byRank returns the value with the given number of values below it, or above it if reverse is set.
func (v *curve) byRank(rank float64, reverse bool) float64 {
	switch {
	case v.weight == 0:
		return math.NaN()
	case rank == 0 && reverse:
		return v.max
	case rank == 0:
		return v.min
	case rank >= v.weight && reverse:
		return math.Inf(-1)
	case rank >= v.weight:
		return math.Inf(1)
	case reverse:
		rank = v.weight - rank - 1
	}
	return v.quantile(rank / v.weight)
}

// trimmedMean returns the mean of the values between two quantiles.
func (v *curve) trimmedMean(low, high float64) float64 {
	if v.weight == 0 {
		return math.NaN()
	}
	from, to := math.Floor(low*v.weight), math.Ceil(high*v.weight)
	sum := func(scale float64) (sum float64) {
		for i, before := range v.before {
			c := v.list.at(i)
			if weight := min(before+c.weight, to) - max(before, from); weight > 0 {
				sum += float64(c.mean * (weight * scale))
			}
		}
		return sum
	}
	if mean := sum(1) / (to - from); math.Abs(mean) <= math.MaxFloat64 {
		return mean
	}
	return sum(1 / (to - from)) // less exact, but it cannot overflow
}
