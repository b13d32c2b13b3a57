package cache

import "sync/atomic"

// linkFilter is a Bloom filter of the keys that may have links, shared by all owners of a Keyspace. It lets a call on
// any other key run without holding more owners than its own.
//
// It ignores databases, so MOVE and SWAPDB don't affect it. Only Space.Clear removes keys. With a million linked keys
// since then, most time series commands would be treated as linked, which is slower but still correct.
type linkFilter struct {
	words atomic.Pointer[[linkFilterBits / 64]atomic.Uint64] // nil until the first key is added
	added atomic.Uint64                                      // counts the calls to add

	skipped atomic.Bool // see Space.SkippedPolicyRule
}

const linkFilterBits = 1 << 20

func (f *linkFilter) add(k *Key) {
	if f.words.Load() == nil { // owners load a dump in parallel
		f.words.CompareAndSwap(nil, new([linkFilterBits / 64]atomic.Uint64))
	}
	bit := k.Hash % linkFilterBits
	f.words.Load()[bit/64].Or(1 << (bit % 64))
	f.added.Add(1)
}

func (f *linkFilter) has(k *Key) bool {
	words, bit := f.words.Load(), k.Hash%linkFilterBits
	return words != nil && words[bit/64].Load()&(1<<(bit%64)) != 0
}

func (f *linkFilter) clear() { f.words.Store(nil) }

// MayHaveLinks reports whether one of the keys may be linked to other keys. It is safe for concurrent use.
func (s *Space) MayHaveLinks(keys []Key) bool {
	for i := range keys {
		if s.links.has(&keys[i]) {
			return true
		}
	}
	return false
}
