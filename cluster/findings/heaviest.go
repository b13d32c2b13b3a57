package findings

import (
	"cmp"
	"slices"
)

// Heaviest finds the keys with the greatest sums of weights, in bounded memory. The zero value is ready for use.
//
// When it has mostWeighed keys, it forgets the lighter half. So a sum is never too high, and it is exact for a key that has always
// been in the heavier half.
type Heaviest struct{ sums map[string]*int64 }

// Weight is a key with its sum.
type Weight struct {
	Key string
	Sum int64
}

// Limits of a Heaviest: 4 MB at most.
const (
	mostWeighed  = 4096
	weighedBytes = 1024 // of a key; the rest is cut off
)

// Add adds a weight to the sum of a key.
func (h *Heaviest) Add(key []byte, weight int64) {
	key = key[:min(len(key), weighedBytes)]
	if sum := h.sums[string(key)]; sum != nil {
		*sum += weight
		return
	}
	if h.sums == nil {
		h.sums = map[string]*int64{}
	}
	if len(h.sums) == mostWeighed {
		for _, w := range h.Top(mostWeighed)[mostWeighed/2:] {
			delete(h.sums, w.Key)
		}
	}
	h.sums[string(key)] = new(weight)
}

// Top returns up to n keys, the heaviest first.
func (h *Heaviest) Top(n int) []Weight {
	list := make([]Weight, 0, len(h.sums))
	for key, sum := range h.sums {
		list = append(list, Weight{key, *sum})
	}
	slices.SortFunc(list, func(a, b Weight) int { return cmp.Or(cmp.Compare(b.Sum, a.Sum), cmp.Compare(a.Key, b.Key)) })
	return list[:min(n, len(list))]
}
