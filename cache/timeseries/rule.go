package timeseries

import (
	"bytes"
	"encoding/binary"
	"iter"
	"math"
	"slices"

	"duva/cache/timeseries/block"
)

// maxRules limits the rules of one source, and with them the work of one append.
const maxRules = 1024

// rule is an encoded compaction rule. The package comment shows its layout.
type rule []byte

const (
	aggregatorAt  = 4
	durationAt    = 5
	alignmentAt   = 13
	openBucketAt  = 21
	accumulatorAt = 29
	destinationAt = accumulatorAt + 14*8
)

// noBucket is the open bucket of a rule that has not seen a sample.
const noBucket = math.MinInt64

// rules is a sequence of encoded rules.
type rules []byte

// with appends a rule that has not seen a sample.
func (rs rules) with(destination []byte, g Aggregator, on grid) rules {
	r := make(rule, destinationAt)
	r[aggregatorAt] = byte(g)
	putInteger(r[durationAt:], on.duration)
	putInteger(r[alignmentAt:], on.alignment)
	putInteger(r[openBucketAt:], noBucket)
	return rs.withCopy(r, destination)
}

// withCopy appends a copy of r that has another destination.
func (rs rules) withCopy(r rule, destination []byte) rules {
	rs = binary.LittleEndian.AppendUint32(rs, uint32(len(destination)))
	return append(append(rs, r[aggregatorAt:destinationAt]...), destination...)
}

func (rs rules) firstSize() int { return destinationAt + int(binary.LittleEndian.Uint32(rs)) }

func (rs rules) all() iter.Seq[rule] {
	return func(yield func(rule) bool) {
		for rest := rs; len(rest) > 0 && yield(rule(rest[:rest.firstSize()])); {
			rest = rest[rest.firstSize():]
		}
	}
}

// to returns the rule for a destination, or nil.
func (rs rules) to(destination []byte) rule {
	for r := range rs.all() {
		if bytes.Equal(r.destination(), destination) {
			return r
		}
	}
	return nil
}

// filter returns a copy of the rules for which keep returns true, and their number.
func (rs rules) filter(keep func(rule) bool) (kept rules, n int) {
	for r := range rs.all() {
		if keep(r) {
			kept, n = append(kept, r...), n+1
		}
	}
	return kept, n
}

// reversed returns the rules in reverse order.
func (rs rules) reversed() []rule {
	list := slices.Collect(rs.all())
	slices.Reverse(list)
	return list
}

func (r rule) destination() []byte    { return r[destinationAt:] }
func (r rule) aggregator() Aggregator { return Aggregator(r[aggregatorAt]) }
func (r rule) grid() grid             { return grid{integer(r[durationAt:]), integer(r[alignmentAt:])} }
func (r rule) openBucket() int64      { return integer(r[openBucketAt:]) }

func (r rule) accumulator() Accumulator {
	b := r[accumulatorAt:destinationAt]
	return Accumulator{
		numbers: integer(b), nans: integer(b[8:]), min: double(b[16:]), max: double(b[24:]), first: double(b[32:]),
		sum: double(b[40:]), shrunk: double(b[48:]), distances: double(b[56:]), squares: double(b[64:]),
		last: neighbor{Sample{integer(b[72:]), double(b[80:])}, integer(b[88:]) != 0},
		area: double(b[96:]), from: integer(b[104:]),
	}
}

// set stores the open bucket.
func (r rule) set(bucket int64, a *Accumulator) {
	putInteger(r[openBucketAt:], bucket)
	b := r[accumulatorAt:destinationAt]
	putInteger(b, a.numbers)
	putInteger(b[8:], a.nans)
	for i, v := range [...]float64{a.min, a.max, a.first, a.sum, a.shrunk, a.distances, a.squares} {
		putDouble(b[16+8*i:], block.Canonical(v))
	}
	putInteger(b[72:], a.last.Time)
	putDouble(b[80:], block.Canonical(a.last.Value))
	putInteger(b[88:], int64(oneIf(a.last.exists)))
	putDouble(b[96:], block.Canonical(a.area))
	putInteger(b[104:], a.from)
}

func oneIf(b bool) uint64 {
	if b {
		return 1
	}
	return 0
}

// result returns the sample that stands for a bucket, if anything in it counts. next is the first number after it.
func (r rule) result(bucket int64, a *Accumulator, next neighbor) (Sample, bool) {
	g := r.aggregator()
	return Sample{max(bucket, 0), a.result(g, r.grid().end(bucket), next)}, bucket != noBucket && a.saw(g)
}

// push adds the source's newest sample. If that closes a bucket that has a result, push returns the result.
func (r rule) push(s Sample) (closed Sample, ok bool) {
	on, bucket, a := r.grid(), r.openBucket(), r.accumulator()
	if bucket == noBucket || s.Time > on.last(bucket) {
		closed, ok = r.result(bucket, &a, neighbor{s, isNumber(s.Value)})
		bucket = on.bucket(s.Time)
		a.restart(max(bucket, 0))
	}
	a.add(r.aggregator().needs(), s)
	r.set(bucket, &a)
	return closed, ok
}

// collect returns an accumulator that has the visible samples of one of the rule's buckets.
func (r rule) collect(s Series, bucket int64, b *buffer) (a Accumulator) {
	needs, from, to := r.aggregator().needs(), max(bucket, s.head().floor()), r.grid().last(bucket)
	if a.from = from; needs&needsArea != 0 {
		a.last = b.numberBefore(s, from)
	}
	if from > to {
		return a
	}
	b.read(s, from, to, func() bool { return b.inside(from, to) && a.addSummary(needs, &b.block) }, func(run samples) bool {
		a.addRun(needs, run, b.block.NaNs != 0)
		return true
	})
	a.findLast(s, b)
	return a
}

func (s Series) rules() rules { return s.entry(rulesKey) }

func (s Series) setRules(rs rules) {
	s.setEntry(rulesKey, rs)
	head(s.m.EditLast()).setFlag(rulesFlag, len(rs) > 0)
}

// RenameDestination changes the key that a rule names, and reports whether there was such a rule. A rule that named the
// new key before is dropped, because its destination has been replaced.
func (s Series) RenameDestination(from, to []byte) bool {
	if s.rules().to(from) == nil {
		return false
	}
	var renamed rules
	for r := range s.rules().all() {
		if bytes.Equal(r.destination(), from) {
			renamed = renamed.withCopy(r, to)
		} else if !bytes.Equal(r.destination(), to) {
			renamed = append(renamed, r...)
		}
	}
	s.setRules(renamed)
	return true
}

// OpenBucket returns the sample that LATEST adds to a destination of this series, or false if there is none.
func (s Series) OpenBucket(destination []byte) (Sample, bool) {
	r := s.rules().to(destination)
	if r == nil {
		return Sample{}, false
	}
	a := r.accumulator()
	return r.result(r.openBucket(), &a, neighbor{})
}
