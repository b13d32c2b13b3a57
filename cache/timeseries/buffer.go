package timeseries

import (
	"slices"

	"duva/cache/timeseries/block"
)

// maxTail is the capacity of a tail. It exceeds a block, so that slightly late samples still find theirs unsealed.
const maxTail = block.MaxSamples + 16

// Costs in the units of module.Pause. They count toward a script's budget, so they affect how log entries replay.
const (
	summaryWork = 1
	decodeWork  = 20
	encodeWork  = 80
	rowWork     = 2
)

// samples is a sequence of samples in ascending order.
type samples struct {
	times  []int64
	values []float64
}

func (s samples) len() int        { return len(s.times) }
func (s samples) at(i int) Sample { return Sample{s.times[i], s.values[i]} }

func (s samples) slice(from, to int) samples { return samples{s.times[from:to], s.values[from:to]} }

// before returns the number of samples that are older than t.
func (s samples) before(t int64) int {
	i, _ := slices.BinarySearch(s.times, t)
	return i
}

// through returns the number of samples that are not newer than t.
func (s samples) through(t int64) int {
	if n := s.len(); n == 0 || s.times[n-1] <= t {
		return n
	}
	return s.before(t + 1)
}

// within returns the samples in a range of timestamps, which must not run backward.
func (s samples) within(from, to int64) samples { return s.slice(s.before(from), s.through(to)) }

// buffer holds the decoded samples of one block or tail, with room for one more.
type buffer struct {
	samples
	block block.Block
	work  int // done so far; the owner reports and resets it

	codec       block.Codec
	timeMemory  [maxTail + 1]int64
	valueMemory [maxTail + 1]float64
}

func (b *buffer) resize(n int) { b.samples = samples{b.timeMemory[:n], b.valueMemory[:n]} }

// decode loads the samples of b.block.
func (b *buffer) decode() {
	b.resize(b.block.Samples)
	b.codec.Decode(&b.block, b.times, b.values)
	b.work += decodeWork
}

// loadTail loads the tail's samples, starting at a position.
func (b *buffer) loadTail(h head, from int) {
	b.resize(h.tailSamples() - from)
	times, values, tail := b.times, b.values[:b.len()], h[tailAt+from*sampleBytes:]
	for i := range times {
		times[i], values[i], tail = integer(tail), double(tail[8:]), tail[sampleBytes:]
	}
	b.work += 1 + len(times)/32
}

func (b *buffer) insert(i int, s Sample) {
	b.samples = samples{slices.Insert(b.times, i, s.Time), slices.Insert(b.values, i, s.Value)}
}

func (b *buffer) remove(from, to int) {
	b.samples = samples{slices.Delete(b.times, from, to), slices.Delete(b.values, from, to)}
}

// read passes the samples in a range of timestamps to visit, oldest first and one block at a time, until it returns
// false. Before it decodes a block, it offers b.block to summarize, which reports whether it has dealt with the block.
// read returns false if visit did. It ignores retention.
func (b *buffer) read(s Series, from, to int64, summarize func() bool, visit func(samples) bool) bool {
	finished := s.eachBlock(from, to, &b.block, func(int) bool {
		if b.work += summaryWork; summarize() {
			return visit(samples{})
		}
		b.decode()
		return visit(b.within(from, to))
	})
	h := s.head()
	if !finished || h.tailSamples() == 0 || h.time(0) > to {
		return finished
	}
	b.block = block.Block{NaNs: unknownNaNs}
	b.loadTail(h, h.search(from))
	return visit(b.slice(0, b.through(to)))
}

// unknownNaNs marks the tail in buffer.block.
const unknownNaNs = -1

// inside reports whether b.block lies within a range of timestamps.
func (b *buffer) inside(from, to int64) bool { return from <= b.block.First && b.block.Last <= to }

// count returns the number of samples in a range of timestamps. It ignores retention.
func (b *buffer) count(s Series, from, to int64) (n int64) {
	b.read(s, from, to, func() bool {
		whole := b.inside(from, to)
		if whole {
			n += int64(b.block.Samples)
		}
		return whole
	}, func(run samples) bool {
		n += int64(run.len())
		return true
	})
	return n
}

// hasSample reports whether a range of timestamps has a sample. It ignores retention.
func (b *buffer) hasSample(s Series, from, to int64) bool {
	return !b.read(s, from, to, never, func(run samples) bool { return run.len() == 0 })
}

// neighbor is the sample next to a bucket, if there is one.
type neighbor struct {
	Sample
	exists bool
}

// numberAfter returns the oldest sample after t that is not NaN.
func (b *buffer) numberAfter(s Series, t int64) (n neighbor) {
	if t == endOfTime {
		return n
	}
	b.read(s, max(t+1, s.head().floor()), endOfTime, b.lacksNumbers, func(run samples) bool {
		if i := slices.IndexFunc(run.values, isNumber); i >= 0 {
			n = neighbor{run.at(i), true}
		}
		return !n.exists
	})
	return n
}

// numberBefore returns the newest visible sample before t that is not NaN.
func (b *buffer) numberBefore(s Series, t int64) (n neighbor) {
	h := s.head()
	floor := h.floor()
	if t <= floor {
		return n
	}
	for i := h.search(t) - 1; i >= 0; i-- {
		if sample := h.sample(i); isNumber(sample.Value) {
			return neighbor{sample, sample.Time >= floor}
		}
	}
	s.eachBlockBack(t-1, &b.block, func(int) bool {
		if b.work += summaryWork; b.lacksNumbers() {
			return true
		}
		b.decode()
		for i := b.before(t) - 1; i >= 0; i-- {
			if isNumber(b.values[i]) {
				n = neighbor{b.at(i), b.times[i] >= floor}
				return false
			}
		}
		return true
	})
	return n
}

func (b *buffer) lacksNumbers() bool { return b.block.NaNs == b.block.Samples }

func isNumber(v float64) bool { return v == v }

func never() bool { return false }
