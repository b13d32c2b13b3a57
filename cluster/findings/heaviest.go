package findings

import (
	"cmp"
	"slices"
)

// Heaviest finds the keys with the largest total weights, in bounded memory. The zero value is ready to use.
//
// When it holds maxWeighed keys, it drops the lighter half, so a total may be too low. It is exact for a key that has
// never been dropped. Long keys that are equal after truncation share one total.
type Heaviest struct {
	weights []Weight
	places  map[string]int // each key's index in weights
}

// Weight is a key with its total weight.
type Weight struct {
	Key string
	Sum int64
}

// These limits keep the keys in a Heaviest within 4 MiB.
const (
	maxWeighed         = 4096
	maxWeighedKeyBytes = 1024 // longer keys are truncated
)

// Add adds weight to a key's total.
func (h *Heaviest) Add(key []byte, weight int64) {
	key = key[:min(len(key), maxWeighedKeyBytes)]
	if i, known := h.places[string(key)]; known {
		h.weights[i].Sum += weight
		return
	}
	if h.places == nil || len(h.weights) == maxWeighed {
		h.weights, h.places = h.Top(maxWeighed/2), map[string]int{}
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
	list := slices.SortedFunc(slices.Values(h.weights), func(a, b Weight) int {
		return cmp.Or(cmp.Compare(b.Sum, a.Sum), cmp.Compare(a.Key, b.Key))
	})
	return list[:min(n, len(list))]
}
