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
	// privateBytes limits the values that all long replies together copy for themselves, which is faster. They share
	// all further ones.
	privateBytes = 8 << 20

	// sharedFrom is the length of the shortest value that is worth sharing.
	sharedFrom = 256

	// The memory of a shared value beside its bytes, and that of each reference to it.
	valueOverhead, referenceBytes = 112, 96

	// crowdedFrom is the memory of a reply from which Shared.Room applies. The process has a reserve for shorter ones.
	crowdedFrom = 16 << 20
)

// Shared lets long replies keep one copy of equal values. So clients that do not read take no more memory for their
// values than these take in the cache, whatever their number and their commands. It is safe for concurrent use.
type Shared struct {
	// WhenGarbage arranges a call of f when an object has become unreachable, like runtime.AddCleanup. It must be set.
	WhenGarbage func(object *byte, f func()) (stop func())

	// Room returns the memory that the machine has for the shared values and one long reply. A reply that needs more is
	// replaced by an error. Room may be nil.
	Room func() int64

	private atomic.Int64 // see privateBytes
	bytes   atomic.Int64
	packed  atomic.Int64 // see PackedBytes

	mu     sync.Mutex
	values map[uint64]*sharedValue // by the hash of the value
}

type sharedValue struct {
	bulk       []byte // encoded; it never changes
	hash       uint64
	references int
	packing
}

// hashValue needs no secret, because a value whose hash is taken is only copied.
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

// Bytes returns the memory of the shared values.
func (s *Shared) Bytes() int64 { return s.bytes.Load() }

// PackedBytes returns the part of Bytes that is packed by a Codec.
func (s *Shared) PackedBytes() int64 { return s.packed.Load() }

// Fits reports whether Room allows a reply that has so many bytes beside the shared values. s may be nil.
func (s *Shared) Fits(bytes int64) bool {
	if s == nil || s.Room == nil {
		return true
	}
	return bytes+s.Bytes() <= max(s.Room(), crowdedFrom)
}

// acquire returns a reference to a bulk string with a copy of b, or nil if another value has the same hash. If owned
// is not nil, it has the bytes of b, and becomes the value without a copy or a header. It is a parameter of its own so
// that b does not escape to the heap. Packed bytes are copied without a header.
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

// claim is the part of a Shared that one reply uses.
type claim struct {
	of      *Shared
	private int64          // its part of Shared.private
	left    int            // the bytes of that part that the reply has not used yet
	values  []*sharedValue // one for each shared part of the reply, in their order
	bytes   int            // of these values
	codec   Codec          // see Reply.PackWith; may be nil

	unpacked unpackedPiece
}

// claimant ends its claim when it becomes garbage, because the reply of an abandoned command gets no Reset.
type claimant struct {
	*claim
	anchor byte   // for Shared.WhenGarbage
	stop   func() // its result
}

// copies reports whether the reply may copy n more bytes for itself.
func (c *claim) copies(n int) bool {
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
		s.values = nil // a map never shrinks
	}
}

// end releases everything.
func (c *claim) end() {
	c.keep(0, 0)
	c.of.private.Add(-c.private)
}

// Shared returns the part of Held that counts in Shared.Bytes.
func (r *Reply) Shared() int {
	if r.claim == nil {
		return 0
	}
	return r.claim.bytes
}

// mayShare reports whether a value of n bytes and the reply are long enough for share.
func (r *Reply) mayShare(n int) bool { return n >= sharedFrom && r.held+n > PieceBytes/2 }

// Owned is Blobs for a value that was made for this reply and never changes. Equal parts of other replies may replace
// its parts.
func (r *Reply) Owned(parts ...[]byte) {
	r.blobs(parts, func(b []byte) {
		if len(b) < sharedFrom || !r.share(b, b) {
			r.refer(b)
		}
	})
}

// share appends the result of Shared.acquire. It appends nothing and returns false if the reply has to keep b itself.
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
	if c.copies(len(b)) {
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

// claimed returns the claim of a reply that can share.
func (r *Reply) claimed() *claimant {
	if r.claim == nil {
		r.claim = &claimant{claim: &claim{of: r.Bounds.Shared}}
		r.claim.stop = r.claim.of.WhenGarbage(&r.claim.anchor, r.claim.claim.end)
	}
	return r.claim
}

// referShared appends a result of Shared.acquire.
func (r *Reply) referShared(v *sharedValue) {
	r.refer(v.bulk)
	last, c := &r.parts[len(r.parts)-1], r.claim
	last.held, last.shared = len(v.bulk), v
	r.held += len(v.bulk)
	c.values = append(c.values, v)
	c.bytes += len(v.bulk)
	runtime.KeepAlive(c)
}

// unshare releases the values of some parts at the beginning and at the end of the reply.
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

// takeClaim moves the claim of src, whose parts follow those of r, to r.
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

// endClaim releases all that the reply uses of its Shared.
func (r *Reply) endClaim() {
	if c := r.claim; c != nil {
		c.stop()
		runtime.KeepAlive(c)
		c.end()
		r.claim = nil
	}
}
