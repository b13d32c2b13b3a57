package cache

import "math/bits"

// deadlineSum is a sum of deadlines. It has 128 bits, because those of ten million keys overflow 64.
type deadlineSum struct{ high, low uint64 }

func (s *deadlineSum) add(at Millis) { s.addAll(deadlineSum{low: uint64(at)}) }

func (s *deadlineSum) addAll(more deadlineSum) {
	low, carry := bits.Add64(s.low, more.low, 0)
	s.high, s.low = s.high+more.high+carry, low
}

func (s *deadlineSum) remove(at Millis) {
	low, borrow := bits.Sub64(s.low, uint64(at), 0)
	s.high, s.low = s.high-borrow, low
}

// mean returns the mean of the deadlines, whose number n is above 0.
func (s *deadlineSum) mean(n int) Millis {
	mean, _ := bits.Div64(s.high%uint64(n), s.low, uint64(n))
	return Millis(mean)
}
