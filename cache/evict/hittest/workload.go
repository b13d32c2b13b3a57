package hittest

import (
	"container/list"
	"math"
	"math/rand/v2"
	"slices"
)

// Workload is a sequence of reads.
type Workload struct {
	Name  string
	Keys  []int // the key for each read, as an index into Sizes
	Sizes []int // the size of each key's value, in bytes
}

// Seeded returns workloads with the given number of reads. The argument room is how many values of size meanBytes the
// cache can hold.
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
	add("scans", func(i int) int { // a third of the time, a crawler reads keys that are never read again
		if i/(2*room)%3 == 2 {
			return once()
		}
		return popular()
	})
	add("loop", func(i int) int { return i % (room * 3 / 2) })
	add("shifts", func(i int) int { // the set of popular keys changes four times
		return (popular() + i/(reads/5)*2*room) % (10 * room)
	})
	add("recent", func(i int) int { // new keys are popular for a short time, which suits LRU
		return max(0, i/8-int(r.ExpFloat64()*float64(room)/3))
	})
	sizes := all[0].WithMadeUpSizes(seed, meanBytes)
	sizes.Name = "sizes"
	return append(all, sizes)
}

// zipf returns a function that draws one of n keys from a Zipf distribution with exponent 0.8, which is typical of web
// traffic.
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

// WithMadeUpSizes returns the workload with sizes that are independent of popularity. They follow a log-normal
// distribution with sigma 1.3, capped at 100 times the median.
func (w Workload) WithMadeUpSizes(seed uint64, meanBytes int) Workload {
	const sigma = 1.3
	r, median := rand.New(rand.NewPCG(seed, 1)), float64(meanBytes)/math.Exp(sigma*sigma/2)
	w.Sizes = make([]int, len(w.Sizes))
	for i := range w.Sizes {
		w.Sizes[i] = max(1, int(median*min(100, math.Exp(sigma*r.NormFloat64()))))
	}
	return w
}

// Bytes returns the total size of all values.
func (w Workload) Bytes() (n int) {
	for _, size := range w.Sizes {
		n += size
	}
	return n
}

// keyBytes is the per-key overhead that LRUMisses adds to each value.
const keyBytes = 60

// LRUMisses returns the number of misses in an exact LRU cache of the given size.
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

// Worth returns how much memory an exact LRU cache needs to get down to the given number of misses. The result is a
// multiple of the given size, between 1/8 and 8.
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

// ScaledTo returns the workload with its sizes scaled so that they add up to about the given number of bytes. Each size
// is then capped at the argument largest.
func (w Workload) ScaledTo(bytes, largest int) Workload {
	factor := float64(bytes) / float64(w.Bytes())
	w.Sizes = slices.Clone(w.Sizes)
	for i, size := range w.Sizes {
		w.Sizes[i] = min(max(1, int(factor*float64(size))), largest)
	}
	return w
}
