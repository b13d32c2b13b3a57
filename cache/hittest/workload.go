package hittest

import (
	"container/list"
	"math"
	"math/rand/v2"
	"slices"
)

// Workload is a series of reads.
type Workload struct {
	Name  string
	Keys  []int // of the reads; each is an index of Sizes
	Sizes []int // of the values, in bytes
}

// Seeded returns workloads of so many reads, for a cache with room for so many values of the mean size.
func Seeded(seed uint64, reads, room, meanBytes int) (all []Workload) {
	r := rand.New(rand.NewPCG(seed, 0))
	popular, fresh := zipf(r, 10*room), 10*room
	once := func() int {
		fresh++
		return fresh - 1
	}
	add := func(name string, key func(i int) int) {
		w := Workload{Name: name, Keys: make([]int, reads)}
		for i := range w.Keys {
			w.Keys[i] = key(i)
		}
		w.Sizes = slices.Repeat([]int{meanBytes}, slices.Max(w.Keys)+1)
		all = append(all, w)
	}
	add("zipf", func(int) int { return popular() })
	add("scans", func(i int) int { // in a third of the time, a crawler reads keys that nobody reads again
		if i/(2*room)%3 == 2 {
			return once()
		}
		return popular()
	})
	add("loop", func(i int) int { return i % (room * 3 / 2) })
	add("shifts", func(i int) int { // other keys become popular four times
		return (popular() + i/(reads/5)*2*room) % (10 * room)
	})
	add("recent", func(i int) int { // new keys are popular for a short time, which suits LRU
		return max(0, i/8-int(r.ExpFloat64()*float64(room)/3))
	})
	sizes := all[0].WithMadeUpSizes(seed, meanBytes)
	sizes.Name = "sizes"
	return append(all, sizes)
}

// zipf returns a function that draws one of n keys by Zipf's law with the exponent 0.8, which is usual for web traffic.
func zipf(r *rand.Rand, n int) (draw func() int) {
	sums, sum := make([]float64, n), 0.0
	for i := range sums {
		sum += math.Pow(float64(i+1), -0.8)
		sums[i] = sum
	}
	return func() int {
		rank, _ := slices.BinarySearch(sums, r.Float64()*sum)
		return rank
	}
}

// WithMadeUpSizes returns the workload with sizes that do not depend on the popularity. They follow a log-normal
// distribution with sigma 1.3, up to 100 times the median.
func (w Workload) WithMadeUpSizes(seed uint64, meanBytes int) Workload {
	const sigma = 1.3
	r, median := rand.New(rand.NewPCG(seed, 1)), float64(meanBytes)/math.Exp(sigma*sigma/2)
	w.Sizes = make([]int, len(w.Sizes))
	for i := range w.Sizes {
		w.Sizes[i] = max(1, int(median*min(100, math.Exp(sigma*r.NormFloat64()))))
	}
	return w
}

// Bytes returns the size of all values.
func (w Workload) Bytes() (n int) {
	for _, size := range w.Sizes {
		n += size
	}
	return n
}

// keyBytes is the memory that LRUMisses counts for a key beside its value.
const keyBytes = 60

// LRUMisses returns the number of misses of an exact LRU with so many bytes.
func (w Workload) LRUMisses(bytes int) (misses int) {
	var order list.List
	cached := make([]*list.Element, len(w.Sizes))
	for _, key := range w.Keys {
		if cached[key] != nil {
			order.MoveToFront(cached[key])
			continue
		}
		misses++
		cached[key] = order.PushFront(key)
		for bytes -= w.Sizes[key] + keyBytes; bytes < 0; {
			oldest := order.Remove(order.Back()).(int)
			cached[oldest], bytes = nil, bytes+w.Sizes[oldest]+keyBytes
		}
	}
	return misses
}

// Worth returns the memory that an exact LRU needs for so few misses, as a multiple of some bytes, from 1/8 to 8.
func (w Workload) Worth(misses, bytes int) float64 {
	low, high := 1.0/8, 8.0
	for range 10 {
		if middle := math.Sqrt(low * high); w.LRUMisses(int(middle*float64(bytes))) > misses {
			low = middle
		} else {
			high = middle
		}
	}
	return math.Sqrt(low * high)
}

// ScaledTo returns the workload with sizes that add up to about so many bytes, but of which none exceeds largest.
func (w Workload) ScaledTo(bytes, largest int) Workload {
	factor := float64(bytes) / float64(w.Bytes())
	w.Sizes = slices.Clone(w.Sizes)
	for i, size := range w.Sizes {
		w.Sizes[i] = min(max(1, int(factor*float64(size))), largest)
	}
	return w
}
