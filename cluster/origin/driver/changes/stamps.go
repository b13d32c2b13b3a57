package changes

import "hash/fnv"

// Stamps generates Change.Stamp for a stream that has no log positions. All nodes see the same barrier tokens and
// notifications in the same order, so they agree by counting from the last token. The zero value has seen no token.
type Stamps struct{ last uint64 }

// Restart reseeds the counter from token, which must be random.
func (s *Stamps) Restart(token []byte) {
	h := fnv.New64a()
	h.Write(token)
	s.last = h.Sum64()
}

// Next returns the stamp for the next notification, or 0 before the first token.
func (s *Stamps) Next() uint64 {
	if s.last != 0 {
		s.last++
	}
	return s.last
}
