package countmin

import (
	"math"
	"math/bits"
	"slices"

	"duva/cache/internal/sketch"
	"duva/cache/module"
	"duva/resp"
)

const (
	errKeyCount    sketch.Error = "ERR CMS: invalid numkeys"
	errNoSources   sketch.Error = "ERR CMS: Number of keys must be positive"
	errSourceCount sketch.Error = "ERR CMS: wrong number of keys"
	errWeightCount sketch.Error = "ERR CMS: wrong number of keys/weights"
	errWeight      sketch.Error = "ERR CMS: invalid weight value"
	errShapes      sketch.Error = "CMS: width/depth is not equal" // go-redis compares the whole text
	errOverflow    sketch.Error = "ERR CMS: MERGE overflow"
)

const (
	mergeStep       = 1024 // counters that are summed at a time
	countersPerWork = 32

	// Sums of counters cannot overflow 64 bits if the magnitudes of their weights sum to at most safeWeight.
	safeWeight = math.MaxInt32
)

// Merge runs CMS.MERGE.
func Merge(c *module.Call) {
	var t table
	if !t.open(c, 0) {
		return
	}
	weights, err := parseWeights(c.Args[2:])
	result := header{shape: t.shape}
	if sketch.Failed(c, err) || !t.BeginRead(int64(len(weights)+1)*int64(1+t.counters()/countersPerWork)) {
		return
	}
	fits := true
	for i, weight := range weights {
		if !t.open(c, 1+i) {
			return
		}
		if t.shape != result.shape {
			sketch.Failed(c, errShapes)
			return
		}
		if fits {
			result.total, fits = addProduct(result.total, uint64(t.total), weight)
		}
	}
	if !c.Takes(2*result.length(), 0) {
		return
	}
	value := c.Scratch()
	*value = result.appendTo(sketch.Grow(*value, result.length()))
	for fits = fits && result.total >= 0; fits && len(*value) < result.length(); {
		*value, fits = appendSums(c, *value, min(mergeStep, (result.length()-len(*value))/counterBytes), weights)
	}
	if !fits {
		sketch.Failed(c, errOverflow)
		return
	}
	destination, _ := c.Find(0, Type)
	sketch.Store(destination, *value)
	c.Reply.OK()
}

// parseWeights reads the arguments from numkeys on, and returns a weight for each source.
func parseWeights(args [][]byte) ([]int64, sketch.Error) {
	n, ok := resp.ParseInt(args[0])
	switch args = args[1:]; {
	case !ok:
		return nil, errKeyCount
	case n < 1:
		return nil, errNoSources
	case n == int64(len(args)):
		return slices.Repeat([]int64{1}, len(args)), ""
	case !slices.ContainsFunc(args, func(arg []byte) bool { return module.Is(arg, "weights") }):
		return nil, errSourceCount
	case n > int64(len(args)) || !module.Is(args[n], "weights") || 2*n+1 != int64(len(args)):
		return nil, errWeightCount
	}
	weights := make([]int64, n)
	for i, arg := range args[n+1:] {
		if weights[i], ok = resp.ParseInt(arg); !ok {
			return nil, errWeight
		}
	}
	return weights, ""
}

// addProduct returns sum + n*weight, or false if the product or the result overflows.
func addProduct(sum int64, n uint64, weight int64) (int64, bool) {
	high, low := bits.Mul64(n, uint64(max(weight, -weight)))
	result := sum + int64(n)*weight
	return result, high == 0 && low <= math.MaxInt64 && (n == 0 || (result < sum) == (weight < 0))
}

// appendSums appends the next n counters to the result of a merge. It returns false if one is negative or too large.
func appendSums(c *module.Call, value []byte, n int, weights []int64) (_ []byte, fits bool) {
	var buffer [mergeStep]int64
	sums, magnitudes := buffer[:n], 0.0
	for source, weight := range weights {
		v, _ := c.Find(1+source, Type)
		view := sketch.ViewOf(c, v)
		counters := view.Slice(len(value), n*counterBytes)
		if magnitudes += math.Abs(float64(weight)); magnitudes <= safeWeight {
			for i := range sums {
				sums[i] += int64(le.Uint32(counters[i*counterBytes:])) * weight
			}
		} else {
			for i := range sums {
				if sums[i], fits = addProduct(sums[i], uint64(le.Uint32(counters[i*counterBytes:])), weight); !fits {
					return value, false
				}
			}
		}
		c.Pause(2 + n/countersPerWork)
	}
	var all int64
	for _, sum := range sums {
		value, all = le.AppendUint32(value, uint32(sum)), all|sum
	}
	return value, uint64(all) <= math.MaxUint32
}

// MergeGrowth returns the bytes that CMS.MERGE will add. Unlike other commands with sources, it adds none, because the
// destination keeps its size.
func MergeGrowth(*module.Call) int { return 0 }
