package timeseries

import (
	"math"
	"slices"

	"duva/cache/module"
	"duva/cache/timeseries/block"
)

// Aggregator is a function that reduces a bucket to one value.
type Aggregator uint8

// The numbers are those of Redis, and are stored.
const (
	Min Aggregator = 1 + iota
	Max
	Sum
	Avg
	Count
	First
	Last
	Range
	StdP
	StdS
	VarP
	VarS
	TWA // the time-weighted average
	CountNaN
	CountAll
)

// needs is the set of statistics that an accumulator must keep for some aggregators.
type needs uint8

const (
	needsSum needs = 1 << iota
	needsBounds
	needsFirst
	needsLast
	needsSpread
	needsArea
)

var aggregators = [...]struct {
	name  string
	needs needs
}{
	Min: {"min", needsBounds}, Max: {"max", needsBounds}, Range: {"range", needsBounds},
	Sum: {"sum", needsSum}, Avg: {"avg", needsSum}, TWA: {"twa", needsArea},
	Count: {"count", 0}, CountNaN: {"countnan", 0}, CountAll: {"countall", 0},
	First: {"first", needsFirst}, Last: {"last", needsLast},
	StdP: {"std.p", needsSpread}, StdS: {"std.s", needsSpread}, VarP: {"var.p", needsSpread}, VarS: {"var.s", needsSpread},
}

// ParseAggregator returns the aggregator with a name, ignoring case.
func ParseAggregator(name []byte) (Aggregator, bool) {
	for g := Min; g.valid(); g++ {
		if module.Is(name, g.String()) {
			return g, true
		}
	}
	return 0, false
}

// String returns the aggregator's name in lowercase.
func (g Aggregator) String() string { return aggregators[g].name }

func (g Aggregator) valid() bool  { return Min <= g && g <= CountAll }
func (g Aggregator) needs() needs { return aggregators[g].needs }

// Accumulator collects the samples of one bucket. The zero value is empty.
type Accumulator struct {
	numbers, nans int64
	min, max      float64
	first         float64

	sum    float64
	shrunk float64 // the sum times shrink; it is only kept once sum has overflowed

	// These are the sums of the values' distances from first, and of their squares. Unlike the squares of the values
	// themselves, they stay accurate if the values are large and close together.
	distances, squares float64

	last neighbor // the newest number, which may be in an earlier bucket
	area float64  // the area under the line that connects the numbers, between from and last.Time
	from int64
}

// shrink scales values so that their sum cannot overflow.
const shrink = 0x1p-64

// Add adds a value, for any aggregator but TWA.
func (a *Accumulator) Add(v float64) { a.add(^needsArea, Sample{Value: v}) }

// restart empties the accumulator for a bucket that starts at from.
func (a *Accumulator) restart(from int64) { *a = Accumulator{last: a.last, from: from} }

func (a *Accumulator) add(n needs, s Sample) {
	a.addRun(n, samples{[]int64{s.Time}, []float64{s.Value}}, true)
}

// addRun adds samples. If nans is false, they must all be numbers.
func (a *Accumulator) addRun(n needs, run samples, nans bool) {
	for nans {
		i := slices.IndexFunc(run.values, math.IsNaN)
		if i < 0 {
			break
		}
		a.addNumbers(n, run.slice(0, i))
		a.nans++
		run = run.slice(i+1, run.len())
	}
	a.addNumbers(n, run)
}

func (a *Accumulator) addNumbers(n needs, run samples) {
	values := run.values
	if len(values) == 0 {
		return
	}
	if a.numbers == 0 {
		a.first, a.min, a.max = values[0], values[0], values[0]
	}
	if n&needsSum != 0 {
		a.addToSum(values)
	}
	if n&needsBounds != 0 {
		low, high := a.min, a.max
		for _, v := range values {
			if v < low {
				low = v
			}
			if v > high {
				high = v
			}
		}
		a.min, a.max = low, high
	}
	if n&needsSpread != 0 {
		distances, squares := a.distances, a.squares
		for _, v := range values {
			d := v - a.first
			distances, squares = distances+d, squares+float64(d*d)
		}
		a.distances, a.squares = distances, squares
	}
	if n&needsArea != 0 {
		a.addToArea(run)
	}
	a.numbers += int64(len(values))
	a.last = neighbor{run.at(len(values) - 1), true}
}

func (a *Accumulator) addToSum(values []float64) {
	sum := a.sum
	for _, v := range values {
		sum += v
	}
	if !finite(sum) {
		if finite(a.sum) {
			a.shrunk = a.sum * shrink
		}
		for _, v := range values {
			a.shrunk = float64(a.shrunk) + float64(v*shrink)
		}
	}
	a.sum = sum
}

func finite(v float64) bool { return v-v == 0 }

func (a *Accumulator) addToArea(run samples) {
	previous := a.last.Sample
	if a.numbers == 0 && a.last.exists {
		previous = between(previous, run.at(0), a.from)
	} else if a.numbers == 0 {
		previous, a.from = run.at(0), run.times[0]
	}
	area := a.area
	for i := range run.times {
		area, previous = area+trapezoid(previous, run.at(i)), run.at(i)
	}
	a.area = area
}

// between returns the point at time t on the line through two samples.
func between(a, b Sample, t int64) Sample {
	return Sample{t, a.Value + float64(t-a.Time)*(b.Value-a.Value)/float64(b.Time-a.Time)}
}

func trapezoid(a, b Sample) float64 { return float64((a.Value + b.Value) * float64(b.Time-a.Time) / 2) }

// addSummary adds a whole block if its summary has all that is needed, and reports whether it did. A summary lacks the
// last number, but only one block per bucket matters for that, so findLast looks it up at the end.
func (a *Accumulator) addSummary(n needs, k *block.Block) bool {
	numbers := int64(k.Samples - k.NaNs)
	if numbers > 0 {
		if n&(needsSpread|needsArea) != 0 || n&needsFirst != 0 && a.numbers == 0 ||
			n&needsSum != 0 && !finite(a.sum+k.Sum) {
			return false
		}
		if a.numbers == 0 || k.Min < a.min {
			a.min = k.Min
		}
		if a.numbers == 0 || k.Max > a.max {
			a.max = k.Max
		}
		if a.sum += k.Sum; n&needsLast != 0 {
			a.last = neighbor{Sample{k.Last, block.NaN}, true}
		}
	}
	a.numbers += numbers
	a.nans += int64(k.NaNs)
	return true
}

// findLast completes addSummary.
func (a *Accumulator) findLast(s Series, b *buffer) {
	if !isNumber(a.last.Value) {
		a.last = b.numberBefore(s, a.last.Time+1) // a sample in the tail follows the block, so this cannot overflow
	}
}

// amend adds a late value, in place of old if that exists, without looking at the bucket's other samples. It leaves the
// first and last number and the area as they are, and can only widen the bounds.
func (a *Accumulator) amend(n needs, v float64, old neighbor) {
	if old.exists && isNumber(old.Value) && a.numbers > 0 {
		d := old.Value - a.first
		a.sum, a.shrunk = a.sum-old.Value, a.shrunk-float64(old.Value*shrink)
		a.distances, a.squares = a.distances-d, a.squares-float64(d*d)
		a.numbers--
	} else if old.exists && a.nans > 0 {
		a.nans--
	}
	if a.numbers == 0 {
		a.distances, a.squares = 0, 0
	}
	last := a.last
	a.add(n&^needsArea, Sample{last.Time, v})
	if last.exists {
		a.last = last
	}
}

// saw reports whether the bucket has a sample that counts for an aggregator.
func (a *Accumulator) saw(g Aggregator) bool {
	return a.numbers > 0 && g != CountNaN || a.nans > 0 && (g == CountNaN || g == CountAll)
}

// Result returns an aggregator's value. If there are no numbers, it is 0 for sums and counts, and otherwise NaN.
func (a *Accumulator) Result(g Aggregator) float64 { return a.result(g, 0, neighbor{}) }

// result is like Result for a bucket that ends at a given time, and is followed by the number next.
func (a *Accumulator) result(g Aggregator, end int64, next neighbor) float64 {
	v, n := block.NaN, float64(a.numbers)
	switch {
	case g == Sum:
		v = a.sum
	case g == Count:
		v = n
	case g == CountNaN:
		v = float64(a.nans)
	case g == CountAll:
		v = float64(a.numbers + a.nans)
	case g == Last && a.last.exists:
		v = a.last.Value
	case g == TWA:
		v = a.weightedMean(end, next)
	case a.numbers == 0:
	case g == Min:
		v = a.min
	case g == Max:
		v = a.max
	case g == Range:
		v = a.max - a.min
	case g == First:
		v = a.first
	case g == Avg && finite(a.sum):
		v = a.sum / n
	case g == Avg:
		v = a.shrunk / n / shrink
	default:
		v = a.spread(g)
	}
	return block.Canonical(v)
}

// spread returns a variance or a standard deviation.
func (a *Accumulator) spread(g Aggregator) float64 {
	n := float64(a.numbers)
	v := max(a.squares-float64(a.distances*(a.distances/n)), 0)
	if g == StdS || g == VarS {
		n = max(n-1, 1)
	}
	if g == StdP || g == StdS {
		return math.Sqrt(v / n)
	}
	return v / n
}

func (a *Accumulator) weightedMean(end int64, next neighbor) float64 {
	area, last := a.area, a.last.Sample
	switch {
	case a.numbers == 0 && a.last.exists && next.exists:
		return (between(last, next.Sample, a.from).Value + between(last, next.Sample, end).Value) / 2
	case a.numbers == 0:
		return block.NaN
	case !next.exists:
		end = last.Time
	default:
		area += trapezoid(last, between(last, next.Sample, end))
	}
	if end == a.from {
		return last.Value
	}
	return area / float64(end-a.from)
}

// grid divides time into buckets. A bucket is identified by its start, which may be negative.
type grid struct {
	duration  int64 // at least 1
	alignment int64 // not negative
}

// bucket returns the start of the bucket that contains t.
func (g grid) bucket(t int64) int64 {
	offset := (t - g.alignment) % g.duration
	if offset < 0 {
		offset += g.duration
	}
	return t - offset
}

// last returns a bucket's last timestamp.
func (g grid) last(bucket int64) int64 { return plus(bucket, g.duration-1) }

// end returns the start of the next bucket.
func (g grid) end(bucket int64) int64 { return plus(bucket, g.duration) }

// plus adds a duration to a timestamp, without passing endOfTime.
func plus(t, d int64) int64 { return min(t, endOfTime-d) + d }
