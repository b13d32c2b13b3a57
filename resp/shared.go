package resp

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"runtime"
	"sync"
	"sync/atomic"
)

const (
	// privateBytes limits the total size of the private copies of values that all long replies hold. Copying is faster
	// than sharing, so a reply starts to share the values that it would copy only when this limit is reached.
	privateBytes = 8 << 20

	// minSharedBytes is the length of the shortest value that is worth sharing.
	minSharedBytes = 256

	// The memory overhead of each shared value, and of each reference to one.
	valueOverhead, referenceBytes = 112, 96

	// crowdedFrom is the reply size at which Shared.Room starts to apply. The process keeps a reserve that covers
	// smaller replies.
	crowdedFrom = 16 << 20
)

// Shared deduplicates the values in long replies. As a result, a value that is buffered for clients that do not read is
// normally held only once, regardless of how many clients there are or which commands they send. It is safe for
// concurrent use.
type Shared struct {
	// WhenGarbage arranges for f to be called once object becomes unreachable, like runtime.AddCleanup. It must be set.
	WhenGarbage func(object *byte, f func()) (stop func())

	// Room returns the memory available for the shared values plus one long reply. A reply that needs more is replaced
	// by an error, unless it is Vital or smaller than crowdedFrom. Room may be nil.
	Room func() int64

	private atomic.Int64 // see privateBytes
	bytes   atomic.Int64
	packed  atomic.Int64 // see PackedBytes

	mu     sync.Mutex
	values map[uint64]*sharedValue // by the hash of the value
}

type sharedValue struct {
	bulk       []byte // immutable; a whole bulk string, part of one, or compressed bytes (see Shared.acquire)
	hash       uint64
	references int
	packing
}

// hashValue hashes b. It needs no random seed, because a collision only causes the value to be copied instead of
// shared.
func hashValue(b []byte) (hash uint64) {
	mix := func(hash uint64, block []byte) uint64 {
		x, y := binary.LittleEndian.Uint64(block), binary.LittleEndian.Uint64(block[8:])
		high, low := bits.Mul64(x^0x9e3779b97f4a7c15, y^hash^0xc2b2ae3d27d4eb4f)
		return high ^ low
	}
	var last [16]byte
	copy(last[:], b[max(0, len(b)-16):])
	for ; len(b) > 16; b = b[16:] {
		hash = mix(hash, b)
	}
	return mix(hash, last[:])
}

// Bytes returns the memory used by the shared values.
func (s *Shared) Bytes() int64 { return s.bytes.Load() }

// PackedBytes returns the part of Bytes that is compressed by a Codec.
func (s *Shared) PackedBytes() int64 { return s.packed.Load() }

// Fits reports whether a reply of the given size fits in Room alongside the shared values. Room counts as at least
// crowdedFrom. s may be nil.
func (s *Shared) Fits(bytes int64) bool {
	if s == nil || s.Room == nil {
		return true
	}
	return bytes+s.Bytes() <= max(s.Room(), crowdedFrom)
}

// acquire returns a new reference to the shared value for b, creating the value if necessary. It returns nil on a hash
// collision.
//
// A new value is normally a copy of b, framed as a bulk string. Compressed bytes are copied without framing. If owned
// is not nil, it must equal b, and it becomes the value without being copied or framed. It is a separate parameter so
// that b does not escape to the heap.
func (s *Shared) acquire(b, owned []byte, p packing) *sharedValue {
	var room [headBytes]byte
	var head []byte
	length := len(b)
	if owned == nil && p.codec == nil {
		head = appendNumber(room[:0], '$', int64(len(b)))
		length += len(head) + 2
	}
	hash := hashValue(b) + uint64(length)
	s.mu.Lock()
	defer s.mu.Unlock()
	v := s.values[hash]
	switch {
	case v == nil:
		if s.values == nil {
			s.values = map[uint64]*sharedValue{}
		}
		v = &sharedValue{bulk: owned, hash: hash, packing: p}
		if p.codec != nil {
			v.bulk = append(make([]byte, 0, length), b...)
			s.packed.Add(int64(length))
		} else if owned == nil {
			v.bulk = append(append(append(make([]byte, 0, length), head...), b...), '\r', '\n')
		}
		s.values[hash] = v
		s.bytes.Add(int64(length + valueOverhead))
	case len(v.bulk) != length || v.packing != p || !bytes.Equal(v.bulk[len(head):][:len(b)], b):
		return nil
	}
	v.references++
	s.bytes.Add(referenceBytes)
	return v
}

// claim records what one reply holds in a Shared.
type claim struct {
	of      *Shared
	private int64          // this reply's share of Shared.private
	left    int            // unused bytes of that share
	values  []*sharedValue // one per shared part of the reply, in order
	bytes   int            // total length of values
	codec   Codec          // see Reply.PackWith; may be nil

	unpacked unpackedPiece
}

// claimant wraps a claim and releases it when the claimant is garbage collected. This is needed because Reset is never
// called on the reply of an abandoned command.
type claimant struct {
	*claim
	anchor byte   // the object passed to Shared.WhenGarbage
	stop   func() // cancels the cleanup
}

// tryReserve reserves n bytes for a private copy, and reports whether it succeeded.
func (c *claim) tryReserve(n int) bool {
	if n > c.left {
		more := max(n, PieceBytes)
		if len(c.values) > 0 || c.of.private.Load()+int64(more) > privateBytes {
			return false
		}
		c.of.private.Add(int64(more))
		c.private += int64(more)
		c.left += more
	}
	c.left -= n
	return true
}

// keep releases all values but values[from:to].
func (c *claim) keep(from, to int) {
	s := c.of
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, released := range [...][]*sharedValue{c.values[:from], c.values[to:]} {
		freed := len(released) * referenceBytes
		for _, v := range released {
			c.bytes -= len(v.bulk)
			v.references--
			if v.references == 0 {
				delete(s.values, v.hash)
				freed += len(v.bulk) + valueOverhead
				if v.codec != nil {
					s.packed.Add(-int64(len(v.bulk)))
				}
			}
		}
		clear(released)
		s.bytes.Add(-int64(freed))
	}
	c.values = c.values[from:to]
	if len(s.values) == 0 {
		s.values = nil // free the map, which would never shrink
	}
}

// end releases everything that the claim holds.
func (c *claim) end() {
	c.keep(0, 0)
	c.of.private.Add(-c.private)
}

// Shared returns the part of Held that is counted in Shared.Bytes.
func (r *Reply) Shared() int {
	if r.claim == nil {
		return 0
	}
	return r.claim.bytes
}

// mayShare reports whether both a value of n bytes and the reply are long enough to be worth sharing.
func (r *Reply) mayShare(n int) bool { return n >= minSharedBytes && r.held+n > PieceBytes/2 }

// Owned is like Blobs, but for an immutable value that was allocated for this reply. Its parts may be deduplicated with
// equal parts of other replies.
func (r *Reply) Owned(parts ...[]byte) {
	r.blobs(parts, func(b []byte) {
		if len(b) < minSharedBytes || !r.share(b, b) {
			r.refer(b)
		}
	})
}

// share appends b as a shared value. See Shared.acquire for the argument owned. It appends nothing and returns false if
// the reply must store b itself.
func (r *Reply) share(b, owned []byte) bool {
	if !r.canShare() {
		return false
	}
	if r.tooLong(len(r.Buf) + len(b)) {
		if r.crowded {
			r.overflow()
		}
		return r.over
	}
	c := r.claimed()
	defer runtime.KeepAlive(c)
	if c.tryReserve(len(b)) {
		return false
	}
	if r.packs() && r.pack(b, owned == nil) {
		return true
	}
	v := c.of.acquire(b, owned, packing{})
	if v == nil {
		return false
	}
	r.referShared(v)
	return true
}

func (r *Reply) canShare() bool { return r.Bounds != nil && r.Bounds.Shared != nil && !r.over }

// claimed returns the reply's claim, creating it on first use. canShare must be true.
func (r *Reply) claimed() *claimant {
	if r.claim == nil {
		r.claim = &claimant{claim: &claim{of: r.Bounds.Shared}}
		r.claim.stop = r.claim.of.WhenGarbage(&r.claim.anchor, r.claim.claim.end)
	}
	return r.claim
}

// referShared appends v, a reference obtained from Shared.acquire.
func (r *Reply) referShared(v *sharedValue) {
	r.refer(v.bulk)
	last, c := &r.parts[len(r.parts)-1], r.claim
	last.held, last.shared = len(v.bulk), v
	r.held += len(v.bulk)
	c.values = append(c.values, v)
	c.bytes += len(v.bulk)
	runtime.KeepAlive(c)
}

// unshare releases the shared values in two lists of parts, which must be a prefix and a suffix of the reply's parts.
func (r *Reply) unshare(first, last []part) {
	if r.Shared() > 0 {
		r.claim.keep(countShared(first), len(r.claim.values)-countShared(last))
		runtime.KeepAlive(r.claim)
	}
}

func countShared(parts []part) (n int) {
	for i := range parts {
		if parts[i].shared != nil {
			n++
		}
	}
	return n
}

// takeClaim transfers src's claim to r. src's parts must come after r's.
func (r *Reply) takeClaim(src *Reply) {
	switch to, from := r.claim, src.claim; {
	case to == nil:
		r.claim = from
	case from != nil:
		to.values = append(to.values, from.values...)
		to.private += from.private
		to.bytes += from.bytes
		from.stop()
		runtime.KeepAlive(from)
	}
	src.claim = nil
}

// endClaim releases everything that the reply holds in its Shared.
func (r *Reply) endClaim() {
	if c := r.claim; c != nil {
		c.stop()
		runtime.KeepAlive(c)
		c.end()
		r.claim = nil
	}
}
