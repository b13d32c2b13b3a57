package cache

import (
	"math"
	"slices"
	"sync/atomic"

	"duva/cache/types"
	"duva/resp"
)

// Remainder is the part of a long reply that is not encoded yet: elements of a container, as they were when the command
// ran. So a command with millions of elements ends at once, and its client receives the elements as fast as it reads.
//
//	for !r.Done() {
//		r.Next() // in a turn of r.Owner
//		// ... send r.Part, and empty it
//	}
//
// Only calls with Divisible set have one. It must be read to its end, or abandoned.
type Remainder struct {
	Part  resp.Reply // the next part; empty it before the next call of Next
	Owner int        // the owner of the container's shard

	from       *containers
	view       types.Container
	encode     encoder
	rank, left int // elements to encode
	step       int // -1: from the last to the first
	abandoned  atomic.Bool
	stop       func() // ends a read that has paused in the view; may be nil
	canceled   string // the error that Cancel replies with; empty unless Cancelable
}

// encoder appends up to n elements of a container from a rank on, or backwards from it, until the reply has a length of
// most bytes. It returns their number.
type encoder func(r *resp.Reply, v *types.Container, rank, n, most int) int

// partBytes is the size of the parts of a long reply. Encoding one takes some 30 us.
const partBytes = 64 << 10

// most returns the length of the reply at which an encoder stops, so that the rest becomes the remainder.
func (c *Call) most() int {
	if c.Divisible {
		return c.Reply.Len() + partBytes
	}
	return math.MaxInt
}

// mostOf is most for a container. A batch in a log entry cannot stop when its replies are long, so each of its further
// calls leaves nearly all of a large container as the remainder.
func (c *Call) mostOf(v *types.Container) int {
	if c.Divisible && v.Large() && c.Reply.Held() >= resp.PieceBytes {
		return c.Reply.Len() + partBytes/32
	}
	return c.most()
}

// Copies returns the bytes of strings that the reply to a call would copy, if the call is a GET or MGET.
func (s *Space) Copies(c *Call) int64 {
	if !c.Cmd.Has(GetsStrings) {
		return 0
	}
	return s.copiedStrings(c, c.Keys)
}

// remain makes n elements of a container the remainder of the call. Nothing may follow them in the reply. step is 1, or -1
// if the encoder works backwards. A call that then changes the container must use v.
func (s *Space) remain(c *Call, k *Key, v *types.Container, rank, n, step int, encode encoder) {
	m := s.store(k).containers
	r := &Remainder{Part: resp.Reply{Proto: c.Reply.Proto}, Owner: s.layout.Owner(int(k.Shard)),
		from: m, view: m.pin(v), encode: encode, rank: rank, left: n, step: step}
	m.remainders = append(m.remainders, r)
	c.Remainder = r
}

// Next encodes the next part. The caller holds the owner.
func (r *Remainder) Next() {
	n := r.encode(&r.Part, &r.view, r.rank, r.left, partBytes)
	r.rank += n * r.step
	r.left -= n
	if r.left == 0 {
		r.release()
	}
}

// Cancelable reports whether the whole reply takes seconds to compute, and is all in the last part. Until then, no
// failed write can reveal that the client has left.
func (r *Remainder) Cancelable() bool { return r.canceled != "" }

// Cancel ends a Cancelable remainder with an error as its last part. The caller holds the owner.
func (r *Remainder) Cancel() {
	r.Part.Error(r.canceled)
	r.left = 0
	r.release()
}

// Done reports whether Next has encoded the last part.
func (r *Remainder) Done() bool { return r.left == 0 }

func (r *Remainder) release() {
	m := r.from
	m.remainders = slices.DeleteFunc(m.remainders, func(other *Remainder) bool { return other == r })
	if r.stop != nil {
		r.stop()
	}
	m.leave(&r.view)
}

// Abandon gives the remainder up: nobody reads it any more. Any goroutine may call it. Space.Free frees its memory.
func (r *Remainder) Abandon() { r.abandoned.Store(true) }

// dropAbandoned releases the views of abandoned remainders.
func (m *containers) dropAbandoned() {
	for i := len(m.remainders) - 1; i >= 0; i-- {
		if r := m.remainders[i]; r.abandoned.Load() {
			r.left = 0
			r.release()
		}
	}
}
