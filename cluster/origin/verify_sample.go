package origin

import (
	"bytes"
	"math/rand/v2"
	"slices"
)

// maxRecent is the number of recently changed keys that a VerifySample keeps. Each new one replaces the oldest.
const maxRecent = 32

// VerifySample chooses the keys to verify, for one origin and shard actor. It takes up to about half of them from the
// recently changed keys, because a race between a notification and a load is the most likely cause of a wrong value.
type VerifySample struct {
	recent [maxRecent][]byte // ring buffer; an empty entry is free
	next   int
}

// Noticed records a change notification for a cached key.
func (s *VerifySample) Noticed(key []byte) {
	s.recent[s.next] = append(s.recent[s.next][:0], key...)
	s.next = (s.next + 1) % maxRecent
}

// Choose returns copies of up to n distinct keys that satisfy fit. cached is a sample of the cached keys, which Choose
// shuffles.
func (s *VerifySample) Choose(n int, cached [][]byte, seed uint64, fit func(key []byte) bool) (keys [][]byte) {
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

// Digest is a hash of a value. It is zero for a missing value.
type Digest = [20]byte

// Verification compares one cached value with its origin. A single mismatch proves nothing, because a notification may
// be in flight. So a barrier and a second load follow, and any notification or write for the key voids the check.
type Verification struct {
	Cached Digest // the cached value when the check began
	Void   bool

	first   Digest
	doubted bool
}

// Verdict is the result of a load for a Verification.
type Verdict uint8

// The verdicts.
const (
	VerdictUndecided Verdict = iota // the key changed during the check, or its query is not deterministic
	VerdictRight
	VerdictDoubtful // wait for a barrier, and load again
	VerdictWrong
)

// Judge compares the digest of a loaded value with c.Cached. The argument cached is the digest of the value that is in
// the cache now, which shows whether the key has changed during the check.
func (c *Verification) Judge(loaded, cached Digest) Verdict {
	switch {
	case loaded == c.Cached:
		return VerdictRight
	case c.Void || cached != c.Cached:
		return VerdictUndecided
	case !c.doubted:
		c.doubted, c.first = true, loaded
		return VerdictDoubtful
	case loaded != c.first:
		return VerdictUndecided
	}
	return VerdictWrong
}
