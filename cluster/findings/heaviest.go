package findings

import (
	"cmp"
	"slices"
)

// Heaviest finds the keys with the greatest sums of weights, in bounded memory. The zero value is ready for use.
//
// When it has mostWeighed keys, it forgets the lighter half. So a sum is never too high, and it is exact for a key that has always
// been in the heavier half.
type Heaviest struct {
	weights []Weight
	places  map[string]int // in weights, by key
}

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
	if i, known := h.places[string(key)]; known {
		h.weights[i].Sum += weight
		return
	}
	if h.places == nil || len(h.weights) == mostWeighed {
		h.weights, h.places = h.Top(mostWeighed/2), map[string]int{}
		for i, w := range h.weights {
			h.places[w.Key] = i
		}
	}
	w := Weight{string(key), weight}
	h.places[w.Key] = len(h.weights)
	h.weights = append(h.weights, w)
}

// Top returns up to n keys, the heaviest first.
func (h *Heaviest) Top(n int) []Weight {
	list := slices.SortedFunc(slices.Values(h.weights), func(a, b Weight) int { return cmp.Or(cmp.Compare(b.Sum, a.Sum), cmp.Compare(a.Key, b.Key)) })
	return list[:min(n, len(list))]
}
