package estimate

import (
	"cmp"
	"container/heap"
	"math"
	"math/rand/v2"
	"slices"
)

const (
	// SampleBytes limits the sample's memory. At the limit, the keys with the lowest priorities are dropped.
	SampleBytes = 48 << 20
	// keyBytes is the approximate memory of a Key with an empty Value, including its measurement.
	keyBytes = 700

	// WholeBytes is the size of the largest key that is read whole. Duva compresses strings and hashes of up to
	// LongestString bytes, and the Redis allocator adds up to 25%.
	WholeBytes = LongestString*5/4 + 4096
	// LongestString is the length of the longest string or element that Duva compresses. For a longer one, only the
	// length matters, so it need not be read.
	LongestString = 1 << 20

	// These are the bounds on ReadBytes for a container larger than WholeBytes. maxPart bytes of a single list are
	// enough to train a full-size dictionary.
	minPart, maxPart = 512 << 10, 4 << 20
)

// ReadBytes returns how many bytes of the key's value should be read for the sample.
func (k *Key) ReadBytes() int64 {
	size := cmp.Or(k.Memory, k.Size)
	if size <= WholeBytes {
		return size
	}
	return k.partBytes(size)
}

func (k *Key) partBytes(size int64) int64 {
	switch k.Type {
	case "string":
		return 0
	case "list":
		return min(max(size/8, minPart), maxPart)
	}
	return minPart
}

// cost returns the approximate memory that the key uses in the sample.
func (k *Key) cost() int64 {
	value := k.Size
	if value > WholeBytes {
		value = k.partBytes(value)
	}
	return keyBytes + int64(len(k.Name)) + value
}

// importance is proportional to the key's probability of being sampled. The first term gives each kind of key the same
// share of the sample as it has of the source, so that there are enough small values to train their dictionary. The
// second term favors large keys, of which the sample would otherwise have too few.
func (k *Key) importance() float64 {
	const balance = 64 << 10 // the cost at which the terms are equal
	size, cost := float64(max(k.Size, 1)), float64(k.cost())
	return size/cost + size/math.Sqrt(cost*balance)
}

// sample implements priority sampling: it keeps the keys with the highest priorities. A key's priority is its
// importance divided by a random number in (0, 1].
type sample struct {
	keys      keyHeap
	room      int64   // remaining bytes
	threshold float64 // the highest priority of any key that was left out
	random    *rand.Rand
}

// newSample uses a fixed seed, so that a file always gets the same report.
func newSample() sample { return sample{room: SampleBytes, random: rand.New(rand.NewPCG(1, 2))} }

// offer adds a key if its priority is high enough, and then drops keys, possibly this one, until the sample fits. It
// returns the sample's copy of the key, or nil if it was not added.
func (s *sample) offer(k Key) *Key {
	k.priority = k.importance() / (1 - s.random.Float64())
	if k.priority <= s.threshold {
		return nil
	}
	kept := new(k)
	heap.Push(&s.keys, kept)
	s.room -= k.cost()
	for s.room < 0 {
		lowest := heap.Pop(&s.keys).(*Key)
		s.room += lowest.cost()
		s.threshold = lowest.priority
	}
	return kept
}

// chance returns the probability that a surveyed key is in the sample.
func (s *sample) chance(k *Key) float64 { return min(1, k.importance()/s.threshold) }

// sorted returns the keys with the highest priority first. offer must not be called afterwards.
func (s *sample) sorted() []*Key {
	slices.SortFunc(s.keys, func(a, b *Key) int { return cmp.Compare(b.priority, a.priority) })
	return s.keys
}

func (s *sample) shorten(n int) {
	if n < len(s.keys) {
		s.threshold = s.keys[n].priority
		s.keys = s.keys[:n]
	}
}

// keyHeap implements heap.Interface, with the lowest priority first.
type keyHeap []*Key

func (h keyHeap) Len() int           { return len(h) }
func (h keyHeap) Less(i, j int) bool { return h[i].priority < h[j].priority }
func (h keyHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *keyHeap) Push(k any)        { *h = append(*h, k.(*Key)) }

func (h *keyHeap) Pop() any {
	last := len(*h) - 1
	k := (*h)[last]
	*h = slices.Delete(*h, last, last+1)
	return k
}
