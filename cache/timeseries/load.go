package timeseries

import (
	"bytes"
	"errors"
	"math"

	"duva/cache/module"
	"duva/cache/timeseries/block"
	"duva/cache/timeseries/chunk"
)

// The first version of Redis's fields that has each feature.
const (
	optionsVersion    = 1
	chunksVersion     = 2 // also the source; earlier versions list samples, and give the chunk size in samples
	policyVersion     = 3 // also the flag of First, and a spare field for Sum, Count and Last
	overflowVersion   = 4 // of Avg
	alignmentVersion  = 6 // the bounds also lose their spare field
	noSpareVersion    = 7
	ignoreVersion     = 8
	hasSamplesVersion = 9
)

// loader converts a series from Redis's fields.
type loader struct {
	*module.Reader
	*editor
	out  module.Builder
	head head
	last int64 // the newest timestamp so far
}

func load(out module.Builder, r *module.Reader) error {
	if r.Version > fileVersion {
		return errors.New("it was written by a newer version of RedisTimeSeries")
	}
	w := newWorkspace()
	defer w.release()
	l := loader{Reader: r, editor: &w.editor, out: out, head: make(head, tailAt), last: -1}
	l.resize(0)
	if err := l.definition(); err != nil {
		return err
	}
	if err := l.rules(); err != nil {
		return err
	}
	next := l.compressedChunk
	if r.Version < chunksVersion {
		next = func() error { return l.add(int64(l.Uint()), l.Double()) }
	} else if l.head.options().Uncompressed {
		next = l.uncompressedChunk
	}
	for n := l.Uint(); n > 0 && !l.Failed(); n-- {
		if err := next(); err != nil {
			return err
		}
	}
	out.SetHead(l.headWith(l.head, l.samples))
	return nil
}

// since reads a number that older versions lack, and returns absent for those.
func (l *loader) since(version int, absent uint64) uint64 {
	if l.Version < version {
		return absent
	}
	return l.Uint()
}

// definition reads the fields before the rules.
func (l *loader) definition() error {
	l.Bytes() // the key's name, which may be out of date
	o := Options{Retention: int64(l.Uint()), ChunkBytes: int64(min(l.Uint(), maxChunkBytes))}
	o.Uncompressed = l.since(optionsVersion, uncompressedChunks)&uncompressedChunks != 0
	if l.Version < chunksVersion {
		o.ChunkBytes = min(o.ChunkBytes*sampleBytes, maxChunkBytes)
	} else {
		l.Uint() // the last sample and the number of samples follow from the chunks
		l.Double()
		l.Uint()
	}
	o.Duplicates = Policy(min(l.since(policyVersion, 0), math.MaxUint8))
	var source []byte
	hasSource := l.since(chunksVersion, 0) != 0
	if hasSource {
		source = bytes.Clone(l.Bytes())
	}
	if l.Version >= ignoreVersion {
		o.IgnoreTime, o.IgnoreValue = int64(l.Uint()), l.Double()
	}
	if !o.valid() {
		return errOptions
	}
	l.head.setOptions(o)

	var labels Labels
	for n := l.Uint(); n > 0 && !l.Failed(); n-- {
		labels = labels.withText(l.Bytes())
		labels = labels.withText(l.Bytes())
	}
	if len(labels) > 0 {
		l.out.Add(labelsKey, nil, labels)
	}
	if hasSource {
		l.out.Add(sourceKey, nil, source)
	}
	return nil
}

func (l *loader) rules() error {
	n := l.Uint()
	if n > maxRules {
		return errors.New("it has more than 1024 compaction rules")
	} else if n == 0 {
		return nil
	}
	var read, reversed rules
	for range n {
		destination := bytes.Clone(l.Bytes())
		on := grid{duration: int64(l.Uint()), alignment: int64(l.since(alignmentVersion, 0))}
		g, open := Aggregator(min(l.Uint(), math.MaxUint8)), int64(l.Uint())
		if !g.valid() || on.duration < 1 || on.alignment < 0 || open < -1 {
			return errRule
		}
		start := len(read)
		read = read.with(destination, g, on)
		if a := l.accumulator(g, open); open >= 0 {
			rule(read[start:]).set(on.bucket(open), &a)
		}
	}
	for _, r := range read.reversed() { // as in Redis
		reversed = append(reversed, r...)
	}
	l.out.Add(rulesKey, nil, reversed)
	l.head.setFlag(rulesFlag, true)
	return reversed.check()
}

// accumulator reads the state of a rule whose open bucket starts at start. Where Redis keeps no count, it is 0 or 1.
func (l *loader) accumulator(g Aggregator, start int64) (a Accumulator) {
	a.numbers = int64(oneIf(l.since(hasSamplesVersion, 1) != 0))
	switch g {
	case Min, Max, Range:
		// Redis updates only the bounds that the aggregator needs.
		if a.max, a.min = l.Double(), l.Double(); l.Version < hasSamplesVersion && a.max < a.min &&
			(g == Range || g == Min && a.min == math.MaxFloat64 || g == Max && a.max == -math.MaxFloat64) {
			a.numbers = 0
		}
		if l.Version < alignmentVersion {
			l.Bytes()
		}
	case Sum:
		a.sum = l.Double()
	case Count, CountAll:
		a.numbers = wholeNumber(l.Double())
	case CountNaN:
		a.numbers, a.nans = 0, wholeNumber(l.Double())
	case Last:
		a.last = neighbor{Sample{Value: l.Double()}, a.numbers > 0}
	case Avg:
		if a.sum, a.numbers = l.Double(), wholeNumber(l.Double()); l.since(overflowVersion, 0) != 0 {
			a.sum, a.shrunk = math.Inf(1), a.sum*shrink*float64(a.numbers)
		}
	case First:
		if a.first = l.Double(); l.since(policyVersion, 0) != 0 {
			a.numbers = 0
		}
	case TWA:
		a.area, a.last.Time, a.last.Value = l.Double(), int64(l.Uint()), l.Double()
		_, _, a.from, _ = l.Uint(), l.Uint(), int64(l.Uint()), l.Uint()
		isFirst, n := l.Uint() != 0, wholeNumber(float64(l.Uint()))
		if l.Uint(); n == 0 {
			a.from = start
		}
		a.numbers, a.last.exists = n, n > 0 || !isFirst
	default:
		sum, squares := l.Double(), l.Double()
		if a.numbers = wholeNumber(float64(l.Uint())); a.numbers > 0 {
			a.first = sum / float64(a.numbers)
			a.squares = max(squares-float64(sum*a.first), 0)
		}
	}
	if (g == Sum || g == Count || g == Last) && policyVersion <= l.Version && l.Version < noSpareVersion {
		l.Uint()
	}
	return a
}

// wholeNumber converts a count. CPUs convert doubles that are out of range differently, so those become 0.
func wholeNumber(v float64) int64 {
	if 0 <= v && v <= 1<<53 {
		return int64(v)
	}
	return 0
}

func (l *loader) uncompressedChunk() error {
	_, n, size, data := l.Uint(), l.Uint(), l.Uint(), l.Bytes()
	if size != uint64(len(data)) || n > size/sampleBytes {
		return errChunk
	}
	for data = data[:n*sampleBytes]; len(data) > 0; data = data[sampleBytes:] {
		if err := l.add(integer(data), double(data[8:])); err != nil {
			return err
		}
	}
	return nil
}

func (l *loader) compressedChunk() error {
	size, n, bits, firstValue, firstTime := l.Uint(), l.Uint(), l.Uint(), l.Uint(), l.Uint()
	for range 5 { // the state for appending follows from the samples
		l.Uint()
	}
	data := l.Bytes()
	if size != uint64(len(data)) || bits > 8*size || n > bits/2+1 {
		return errChunk
	}
	r := chunk.NewReader(data, int64(firstTime), math.Float64frombits(firstValue))
	for i := range n {
		if i > 0 && !r.Next() {
			return errChunk
		}
		if err := l.add(r.Time, r.Value); err != nil {
			return err
		}
	}
	if uint64(r.Bits) != bits {
		return errChunk
	}
	return nil
}

// add appends a sample, and seals blocks where TS.ADD would.
func (l *loader) add(t int64, v float64) error {
	if t < 0 {
		return nil // Redis's TS.INCRBY can store such a sample, but no query returns it
	} else if t <= l.last {
		return errOrder
	}
	l.last = t
	if l.times, l.values = append(l.times, t), append(l.values, block.Canonical(v)); l.len() > maxTail {
		l.out.Add(blockKey(l.times[0]), nil, l.encode(l.head, l.slice(0, block.MaxSamples)))
		l.head.countSealed(block.MaxSamples, len(l.encoded))
		if l.remove(0, block.MaxSamples); l.Pause != nil {
			l.Pause(decodeWork + encodeWork)
		}
	}
	return nil
}
