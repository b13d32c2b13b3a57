package bufpool

import (
	"sync"

	"duva/cluster/internal/bufpool/bulk"
)

const (
	largeBytes = 24 << 10 // the minimum capacity of a large slice
	stepBytes  = 4 << 10  // large capacities are multiples of this

	// Go rounds allocations above largeObject up to a multiple of pageBytes.
	largeObject, pageBytes = 32 << 10, 8 << 10
)

// shelf is the pool of free large slices.
type shelf struct {
	mu     sync.Mutex
	lists  [bulk.RecycledBytes/stepBytes + 1][][]byte // one stack per capacity
	bytes  int
	limit  int // the maximum for the bytes field; at the limit, a new slice displaces others
	unused int // the minimum of the bytes field since the last Trim
	hand   int // the list that shrink last dropped a slice from
}

var large = shelf{limit: keptBytes}

// take returns an empty slice with the given capacity, or nil if there is none.
func (s *shelf) take(capacity int) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.pop(capacity / stepBytes)
}

func (s *shelf) pop(list int) []byte {
	last := len(s.lists[list]) - 1
	if last < 0 {
		return nil
	}
	b := s.lists[list][last]
	s.lists[list][last], s.lists[list] = nil, s.lists[list][:last]
	s.bytes -= cap(b)
	s.unused = min(s.unused, s.bytes)
	return b
}

// make is like take, but allocates a slice if there is none.
func (s *shelf) make(capacity int) []byte {
	if b := s.take(capacity); b != nil {
		return b
	}
	return make([]byte, 0, capacity)
}

// put adds a slice, and returns the number of bytes dropped to stay within the limit.
func (s *shelf) put(b []byte) (dropped int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if cap(b) > s.limit {
		return cap(b)
	}
	dropped = s.shrink(s.limit - cap(b))
	list := &s.lists[cap(b)/stepBytes]
	*list = append(*list, b[:0])
	s.bytes += cap(b)
	return dropped
}

// shrink drops slices from the lists in round-robin order until at most target bytes are left.
func (s *shelf) shrink(target int) (dropped int) {
	for s.bytes > target {
		s.hand = (s.hand + 1) % len(s.lists)
		dropped += cap(s.pop(s.hand))
	}
	return dropped
}

// Trim sets the limit for free large slices, and drops as many bytes as have gone unused since the last call. It
// returns the number of bytes left.
func Trim(limit int) (kept int) {
	large.mu.Lock()
	defer large.mu.Unlock()
	large.shrink(min(limit, large.bytes-large.unused))
	large.limit, large.unused = limit, large.bytes
	return large.bytes
}

// Purge drops all free large slices.
func Purge() {
	large.mu.Lock()
	defer large.mu.Unlock()
	large.shrink(0)
}

// Values implements resp.Recycler. Stored values can be long-lived, so it rounds capacities up barely more than Go's
// allocator does.
type Values struct{}

// fitted returns the capacity for a value of n bytes.
func fitted(n int) int {
	step := stepBytes
	if n > largeObject {
		step = pageBytes
	}
	return (n + step - 1) / step * step
}

// Make implements resp.Recycler.
func (Values) Make(n int) []byte { return large.make(fitted(n)) }

// Clone implements resp.Recycler. Unlike Make, it does not zero new memory.
func (Values) Clone(b []byte) []byte {
	if memory := large.take(fitted(len(b))); memory != nil {
		return bulk.Append(memory, b)
	}
	return append([]byte(nil), b...)
}

// Free implements resp.Recycler.
func (Values) Free(b []byte) (dropped int) {
	scrub(b)
	if cap(b) != fitted(cap(b)) || cap(b) > bulk.RecycledBytes {
		return cap(b)
	}
	return large.put(b)
}
