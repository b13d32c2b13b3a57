package topk

import (
	"math"
	"math/rand/v2"

	"duva/cache/internal/portablemath"
)

// dice decides how far the count of a cell falls when other items hit it. Its results depend only on its seed.
type dice struct {
	source rand.PCG
	draws  int // not yet reported as work; a draw with logarithms counts as drawsPerWork
}

const drawsPerWork = 16

func (d *dice) seed(seed uint64) { d.source.Seed(seed, ^seed*0x9e3779b97f4a7c15) }

// work returns the work done since its last call.
func (d *dice) work() int {
	work := d.draws / drawsPerWork
	d.draws %= drawsPerWork
	return work
}

// uniform returns a number that is at least 0 and less than 1.
func (d *dice) uniform() float64 {
	d.draws++
	return float64(float64(int64(d.source.Uint64()>>11)) * 0x1p-53)
}

// wear runs up to n trials, each of which lowers count by 1 with the probability decay^count. It returns the new count.
// If that is 0, left is the number of trials that were left, including the last one that ran.
func (d *dice) wear(count, n uint32, decay float64) (_, left uint32) {
	if decay == 1 {
		return count - min(count, n), n - count + 1
	}
	for p := power(decay, count); n > 0 && p > 0; p /= decay {
		failures := d.failures(p, n)
		if failures == n {
			break
		}
		n -= failures
		if count--; count == 0 {
			return 0, n
		}
		n--
	}
	return count, 0
}

// failures returns how many of n trials with the probability p fail before one succeeds.
func (d *dice) failures(p float64, n uint32) (failures uint32) {
	if p*drawsPerWork >= 1 || n == 1 { // running the trials is cheaper than two logarithms
		for failures < n && d.uniform() >= p {
			failures++
		}
		return failures
	}
	// Invert the geometric distribution. Some trial succeeds if u is below 1-(1-p)^n, which is at most n*p.
	u := d.uniform()
	if u >= float64(n)*p {
		return n
	}
	d.draws += drawsPerWork
	return uint32(min(math.Floor(logOfRest(u)/logOfRest(p)), float64(n)))
}

// logOfRest returns ln(1-x), even if x is too small to change 1-x.
func logOfRest(x float64) float64 {
	if x < 1e-8 {
		return -x
	}
	return portablemath.Log(1 - x)
}

// power returns x^n for an x between 0 and 1, or 0 if that is negligible. It is faster than math.Pow, and avoids
// subnormal numbers, which are slow on some CPUs.
func power(x float64, n uint32) float64 {
	const negligible = 1e-20
	result := 1.0
	for ; n > 0; n >>= 1 {
		if x < negligible {
			return 0
		}
		if n&1 != 0 {
			result = float64(result * x)
		}
		x = float64(x * x)
	}
	return result
}

// wearWork estimates the work of wear in a bad case. A count that is well above 1/(1-decay) hardly ever falls.
func wearWork(n uint32, decay float64) int64 {
	if decay == 1 {
		return 0
	}
	return int64(min(float64(n/drawsPerWork), 2/(1-decay)))
}
