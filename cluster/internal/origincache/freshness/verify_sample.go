package freshness

import (
	"bytes"
	"math/rand/v2"
	"slices"
)

// mostRecent is the number of noticed keys that a Sample keeps. Each further one replaces the oldest.
const maxRecent = 32

// Sample chooses the keys of one origin and shard actor that are verified. Half of them have had a notice lately,
// because a race between a notice and a load is the likeliest cause of a wrong value.
type Sample struct {
	recent [maxRecent][]byte // empty: the place is free
	next   int
}

// Noticed notes a notice for a cached key.
func (s *Sample) Noticed(key []byte) {
	s.recent[s.next] = append(s.recent[s.next][:0], key...)
	s.next = (s.next + 1) % maxRecent
}

// Choose returns copies of at most n different keys that are fit. It reorders cached, a sample of the cached keys.
func (s *Sample) Choose(n int, cached [][]byte, seed uint64, fit func(key []byte) bool) (keys [][]byte) {
	random := rand.New(rand.NewPCG(seed, 0))
	take := func(key []byte) bool {
		ok := fit(key) && !slices.ContainsFunc(keys, func(k []byte) bool { return bytes.Equal(k, key) })
		if ok {
			keys = append(keys, bytes.Clone(key))
		}
		return ok
	}
	half := (n + random.IntN(2)) / 2
	for i, key := range s.recent {
		if len(keys) < half && len(key) > 0 && take(key) {
			s.recent[i] = key[:0]
		}
	}
	random.Shuffle(len(cached), func(i, j int) { cached[i], cached[j] = cached[j], cached[i] })
	for i := 0; i < len(cached) && len(keys) < n; i++ {
		take(cached[i])
	}
	return keys
}

// Digest identifies a value. It is zero for a missing one.
type Digest = [20]byte

// Check compares one cached value with its origin. A difference alone proves nothing, because its notice may be in
// flight. So a barrier and a second load follow, and any notice or write of the key voids the check.
type Check struct {
	Cached Digest // when the check began
	Void   bool

	first   Digest
	doubted bool
}

// Verdict is the result of a load for a Check.
type Verdict uint8

// The verdicts.
const (
	Undecided Verdict = iota // the key has changed meanwhile, or its query gives another result each time
	Right
	Doubtful // pass a barrier, and load again
	Wrong
)

// Judge takes the result of a load, and the value that the cache has by now.
func (c *Check) Judge(loaded, cached Digest) Verdict {
	switch {
	case loaded == c.Cached:
		return Right
	case c.Void || cached != c.Cached:
		return Undecided
	case !c.doubted:
		c.doubted, c.first = true, loaded
		return Doubtful
	case loaded != c.first:
		return Undecided
	}
	return Wrong
}
