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
	errShapes      sketch.Error = "ERR CMS: width/depth is not equal"
	errOverflow    sketch.Error = "ERR CMS: MERGE overflow"
)

const (
	// sumBytes is the size of a partial sum. It is signed and wider than a counter, because weights may be negative.
	sumBytes = 8

	mergeStep       = 4096 // counters that are processed between two pauses
	countersPerWork = 32
)

// Merge runs CMS.MERGE.
func Merge(c *module.Call) {
	var t table
	if !t.open(c, 0) {
		return
	}
	weights, err := parseWeights(c.Args[2:])
	result, counters := header{shape: t.shape}, t.counters()
	if sketch.Failed(c, err) || !t.BeginRead(int64(len(weights)+1)*int64(1+counters/countersPerWork)) {
		return
	}
	size := headerBytes + sumBytes*counters
	if !c.Takes(size+result.length(), 0) {
		return
	}
	scratch := c.Scratch()
	if cap(*scratch) < size {
		*scratch = make([]byte, size) // needs no clearing, which could not pause
	} else {
		clear((*scratch)[:size])
	}
	value, fits := (*scratch)[:size], true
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
			fits = fits && t.addTo(value[headerBytes:], weight)
		}
	}
	if !fits || result.total < 0 || !narrow(c, value[headerBytes:]) {
		sketch.Failed(c, errOverflow)
		return
	}
	result.appendTo(value[:0])
	destination, _ := c.Find(0, Type)
	destination.Set(value[:result.length()])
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
	case n > int64(len(args)) || !module.Is(args[n], "weights"):
		return nil, errSourceCount
	case 2*n+1 != int64(len(args)):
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

// addTo adds the weighted counters to sums. It returns false if a sum overflows.
func (t *table) addTo(sums []byte, weight int64) bool {
	for at := headerBytes; len(sums) > 0; {
		n := min(mergeStep, len(sums)/sumBytes)
		for b := t.Slice(at, n*counterBytes); len(b) >= counterBytes; b, sums = b[counterBytes:], sums[sumBytes:] {
			sum, ok := addProduct(int64(le.Uint64(sums)), uint64(le.Uint32(b)), weight)
			if !ok {
				return false
			}
			le.PutUint64(sums, uint64(sum))
		}
		at += n * counterBytes
		t.Spend(1 + n/countersPerWork)
	}
	return true
}

// narrow converts sums to counters in place. It returns false if a sum is negative or too large.
func narrow(c *module.Call, sums []byte) bool {
	for i := range len(sums) / sumBytes {
		sum := le.Uint64(sums[i*sumBytes:])
		if sum > math.MaxUint32 {
			return false
		}
		le.PutUint32(sums[i*counterBytes:], uint32(sum))
		if i%mergeStep == mergeStep-1 {
			c.Pause(mergeStep / countersPerWork)
		}
	}
	return true
}

// MergeGrowth returns the bytes that CMS.MERGE will add. Unlike other commands with sources, it adds none, because the
// destination keeps its size.
func MergeGrowth(*module.Call) int { return 0 }
