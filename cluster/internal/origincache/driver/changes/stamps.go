package changes

import "hash/fnv"

// Stamps numbers the notices of a stream without positions: see Change.Stamp. All nodes see the same tokens and notices
// in the same order, so they count from the last token. The zero value has seen none.
type Stamps struct{ last uint64 }

// Restart notes a token, which must be random.
func (s *Stamps) Restart(token []byte) {
	h := fnv.New64a()
	h.Write(token)
	s.last = h.Sum64()
}

// Next returns the stamp of the next notice, or 0 before the first token.
func (s *Stamps) Next() uint64 {
	if s.last != 0 {
		s.last++
	}
	return s.last
}
