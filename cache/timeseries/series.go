package timeseries

import (
	"iter"
	"math"

	"duva/cache/module"
	"duva/cache/timeseries/block"
	"duva/cache/types"
)

// The keys of a series' entries.
const (
	labelsKey = iota
	sourceKey
	rulesKey
	firstBlockKey
)

func blockKey(first int64) uint64 { return firstBlockKey + uint64(first) }

// Series gives access to the entries of a time series. The slices that it returns are valid until the next change to a
// container, or the next pause.
type Series struct{ m *types.Map }

// Open returns the series that is stored in m. Labels, Source, Destinations and HasLinks need only its first entries.
func Open(m *types.Map) Series { return Series{m} }

func (s Series) head() head { return module.Head(s.m) }

func (s Series) entry(key uint64) []byte {
	value, _ := s.m.Get(key, nil)
	return value
}

// setEntry stores a value, or deletes the entry if the value is empty.
func (s Series) setEntry(key uint64, value []byte) {
	if len(value) == 0 {
		s.m.Delete(key, nil)
	} else {
		s.m.Set(key, nil, value)
	}
}

// create fills a map that has only an empty head.
func (s Series) create(o Options, labels Labels) {
	h := make(head, tailAt, tailAt+sampleBytes)
	if h.setOptions(o); o.Uncompressed { // it trades memory for speed, so its first sample is added in place
		h = h[:cap(h)]
	}
	module.SetHead(s.m, h)
	s.setEntry(labelsKey, labels)
}

// Options returns the series' settings.
func (s Series) Options() Options { return s.head().options() }

// Labels returns the series' labels.
func (s Series) Labels() Labels { return s.entry(labelsKey) }

// Last returns the newest sample, or false if the series is empty.
func (s Series) Last() (Sample, bool) { return s.head().last() }

// Source returns the key of the series that is recorded as this one's source. That rule may no longer be valid.
func (s Series) Source() (key []byte, ok bool) { return s.m.Get(sourceKey, nil) }

// SetSource records the key of the series' source.
func (s Series) SetSource(key []byte) { s.m.Set(sourceKey, nil, key) }

// Destinations yields the keys that the series' rules name, including those of rules that are no longer valid.
func (s Series) Destinations() iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for r := range s.rules().all() {
			if !yield(r.destination()) {
				return
			}
		}
	}
}

// HasLinks reports whether the series names a source or a destination.
func (s Series) HasLinks() bool {
	_, ok := s.Source()
	return ok || len(s.rules()) > 0
}

// DropLinks removes the series' source and rules.
func (s Series) DropLinks() {
	s.m.Delete(sourceKey, nil)
	s.setRules(nil)
}

// eachBlock calls visit for the sealed blocks that overlap a range of timestamps, oldest first, with their encoded
// size. k is the memory for the block. It returns false if visit did.
func (s Series) eachBlock(from, to int64, k *block.Block, visit func(bytes int) bool) (finished bool) {
	if s.head().covers(from) {
		return true
	}
	finished = true
	s.m.EachFrom(blockKey(from), nil, false, func(key uint64, _, value []byte) bool {
		if key < firstBlockKey || key > blockKey(to) {
			return key < firstBlockKey
		}
		if k.Open(int64(key-firstBlockKey), value); k.Last >= from {
			finished = visit(len(value))
		}
		return finished
	})
	return finished
}

// eachBlockBack is like eachBlock for the blocks that start at or before a timestamp, newest first.
func (s Series) eachBlockBack(to int64, k *block.Block, visit func(bytes int) bool) {
	s.m.EachFrom(blockKey(to), nil, true, func(key uint64, _, value []byte) bool {
		if key < firstBlockKey || key > blockKey(to) {
			return false
		}
		k.Open(int64(key-firstBlockKey), value)
		return visit(len(value))
	})
}

const endOfTime = math.MaxInt64
