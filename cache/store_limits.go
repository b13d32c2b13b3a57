package cache

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"sync/atomic"

	"duva/cache/types"
)

// An owner (shard actor) refers to its records, blobs and elements by 32-bit numbers. Each ceiling is far enough below
// overflow to leave room for all commands that were already accepted. Besides the ceilings on keys and elements, there
// is one on slab chunks; see slab.Allocator.Exhausted.
const (
	// mostKeys is the maximum number of keys per owner, and also of blobs, whose numbers have 31 bits. With many more
	// keys, hash collisions would fill pages that are at maxDepth and so can't split.
	mostKeys = 2_100_000_000

	// mostElements is the maximum number of elements in one container.
	mostElements = 4_000_000_000

	// mostPending is the maximum number of pending entries across all of a stream's consumer groups. Each one takes up
	// to three elements.
	mostPending = 1_000_000_000

	// elementsLevel is the first feature level at which mostElements and mostPending are enforced.
	elementsLevel = 7

	// Eviction starts 1/evictedPart below a ceiling, so that writes are not rejected while it catches up.
	evictedPart = 32

	// A dump or snapshot may exceed a ceiling by 1/overdrawnPart, because accepted commands may have done so.
	overdrawnPart = 50
)

// ceilings holds the limits that all of a keyspace's owners share.
type ceilings struct {
	keys, elements, pending int // mostKeys, mostElements and mostPending; tests lower them

	// The long flag is set once any container has reached half of the limit on elements. Until then, calls don't need
	// to check their containers.
	long atomic.Bool
}

// LimitKeys lowers the number of keys that each of the keyspace's owners can hold, so that a test can reach the limit.
func (s *Space) LimitKeys(keys int) { s.stores[0].ceilings.keys = min(keys, mostKeys) }

// AtCeiling reports whether any owner has reached a ceiling, and so rejects commands that need memory no matter how
// much is free.
func (s *Space) AtCeiling() bool {
	return slices.ContainsFunc(s.stores, (*store).atCeiling)
}

func (st *store) atCeiling() bool {
	return st.numbered() >= st.ceilings.keys || st.slabs.Exhausted() || st.annexed().exhausted > 0
}

var errOverdrawn = errors.New("the key or its shard is larger than the limits allow: " +
	"load the dump with more shards, or divide the largest keys")

// overdrawn reports whether a load must stop because the owner's 32-bit numbers are about to run out.
func (st *store) overdrawn() bool {
	return overdraws(st.numbered(), st.ceilings.keys) || st.chunksOverdrawn() || st.annexed().overdrawn > 0
}

func (st *store) chunksOverdrawn() bool { return overdraws(st.slabs.Numbered(), st.slabs.MaxChunks) }

func overdraws(n, ceiling int) bool { return n > ceiling+ceiling/overdrawnPart }

// pendingFor returns streamcmd.Call.MostPending for a call.
func (l *ceilings) pendingFor(c *Call) int64 {
	if c.Below(elementsLevel) {
		return math.MaxInt64
	}
	return int64(l.pending)
}

// numbered returns the number of records or the number of blobs, whichever is higher.
func (st *store) numbered() int { return max(st.slabs.Live-st.containers.cells.live, st.blobs.live) }

// Headroom estimates how many more bytes of similar items an owner can add before a ceiling forces it to evict. The
// result is negative if it has to evict now. Until the owner is halfway to a ceiling, near is false and there is no
// estimate. The Space must have a single owner.
func (s *Space) Headroom() (bytes int64, near bool) {
	st := s.stores[0]
	keys, chunks := st.numbered(), st.slabs.Numbered()
	if keys <= st.ceilings.keys/2 && chunks <= st.slabs.MaxChunks/2 {
		return 0, false
	}
	filled := max(float64(keys)/float64(st.ceilings.keys), float64(chunks)/float64(st.slabs.MaxChunks))
	return int64(float64(st.used()) * ((1-1.0/evictedPart)/filled - 1)), true
}

// noteLength maintains l.long. It must be called with a container's length whenever the container gets a new block.
func (l *ceilings) noteLength(elements int) {
	if elements >= l.elements/2 {
		l.long.Store(true)
	}
}

// overfills reports whether a call that is about to start has a key whose container is full. Unlike the ceilings on
// keys and slab chunks, this one is the same on all replicas, so it also applies to calls from a log.
func (s *Space) overfills(c *Call) bool {
	if c.Job != nil || c.Below(elementsLevel) {
		return false
	}
	for i := range c.Keys {
		it := s.locate(c.DB, &c.Keys[i])
		if !it.ok() || it.due(c.Now) || !it.hasElements() {
			continue
		}
		if v := it.container(); v.Len() >= it.d.st.ceilings.elements {
			return true
		}
	}
	return false
}

// elementsFault returns the error reply for a container that can't grow.
func (l *ceilings) elementsFault() string {
	return fmt.Sprintf("OOM a key cannot have more than %d elements: remove some, or use several keys", l.elements)
}

// storeResult calls replace to store the result of a command such as SUNIONSTORE, after checking the limits, because
// the result may be longer than any of its sources. It replies with the number of elements.
func (s *Space) storeResult(c *Call, k *Key, kind Kind, v *types.Container, grown bool) {
	st := s.store(k)
	if !c.fits() {
		v.Clear()
		c.refuse()
		return
	}
	if v.Len() > st.ceilings.elements && !c.Below(elementsLevel) {
		st.containers.ready(v)
		st.containers.discard(st.containers.end(v))
		c.Reply.Error(st.ceilings.elementsFault())
		return
	}
	s.replace(c, k, kind, v, grown)
	c.Reply.Int(int64(v.Len()))
}
