package cache

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"sync/atomic"

	"duva/cache/types"
)

// An owner refers to its records, blobs and elements by numbers of 32 bits. A ceiling lies far enough below the end of
// such numbers for all commands that have been accepted before. The third one is that of slab.Allocator.Exhausted.
const (
	// mostKeys limits the keys of an owner, and also its blobs, whose numbers have 31 bits. With many more keys,
	// pages would reach maxDepth by chance.
	mostKeys = 2_100_000_000

	// mostElements limits the elements of one container.
	mostElements = 4_000_000_000

	// mostPending limits the pending entries of all groups of a stream. Each of them is up to three elements.
	mostPending = 1_000_000_000

	// elementsLevel is the first level at which mostElements and mostPending count.
	elementsLevel = 7

	// evictedPart makes evictions begin a 32nd below a ceiling, so that no write is refused while they catch up.
	evictedPart = 32

	// overdrawnPart lets a dump or snapshot exceed a ceiling by a 50th, because accepted commands may have done so.
	overdrawnPart = 50
)

// ceilings is shared by all owners of a keyspace.
type ceilings struct {
	keys, elements, pending int // mostKeys, mostElements and mostPending; tests lower them

	// long is set once any container has had half of elements. Until then no call has to look at its containers.
	long atomic.Bool
}

// LimitKeys lowers the number of keys that each owner of the keyspace can hold, so that a test can reach it.
func (s *Space) LimitKeys(keys int) { s.stores[0].ceilings.keys = min(keys, mostKeys) }

// AtCeiling reports whether some owner refuses the commands that need memory, however much memory is left.
func (s *Space) AtCeiling() bool {
	return slices.ContainsFunc(s.stores, (*store).atCeiling)
}

func (st *store) atCeiling() bool {
	return st.numbered() >= st.ceilings.keys || st.slabs.Exhausted() || st.annexed().exhausted > 0
}

var errOverdrawn = errors.New("the key or its shard is larger than the limits allow: " +
	"load the dump with more shards, or divide the largest keys")

// overdrawn reports whether a load must stop, because the numbers of the owner are about to run out.
func (st *store) overdrawn() bool {
	return overdraws(st.numbered(), st.ceilings.keys) || st.chunksOverdrawn() || st.annexed().overdrawn > 0
}

func (st *store) chunksOverdrawn() bool { return overdraws(st.slabs.Numbered(), st.slabs.MostChunks) }

func overdraws(n, ceiling int) bool { return n > ceiling+ceiling/overdrawnPart }

// pendingFor returns streamcmd.Call.MostPending for a call.
func (l *ceilings) pendingFor(c *Call) int64 {
	if c.Below(elementsLevel) {
		return math.MaxInt64
	}
	return int64(l.pending)
}

// numbered returns the number of records or that of blobs, whichever is higher.
func (st *store) numbered() int { return max(st.slabs.Live-st.containers.cells.live, st.blobs.live) }

// Headroom estimates how many bytes of items like its present ones an owner can add, before it has to evict some
// because of a ceiling. The result is negative if it has to evict now. near is false, and there is no estimate, until
// the owner is halfway there. The Space must be that of one owner.
func (s *Space) Headroom() (bytes int64, near bool) {
	st := s.stores[0]
	keys, chunks := st.numbered(), st.slabs.Numbered()
	if keys <= st.ceilings.keys/2 && chunks <= st.slabs.MostChunks/2 {
		return 0, false
	}
	filled := max(float64(keys)/float64(st.ceilings.keys), float64(chunks)/float64(st.slabs.MostChunks))
	return int64(float64(st.used()) * ((1-1.0/evictedPart)/filled - 1)), true
}

// noteLength must be called with the number of elements of a container that has got a new block.
func (l *ceilings) noteLength(elements int) {
	if elements >= l.elements/2 {
		l.long.Store(true)
	}
}

// overfills reports whether a call that begins now has a key whose container is full. Unlike the other ceilings,
// this one is the same on all replicas, so it also holds for calls from a log.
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

// elementsFault returns the error for a container that cannot grow.
func (l *ceilings) elementsFault() string {
	return fmt.Sprintf("OOM a key cannot have more than %d elements: remove some, or use several keys", l.elements)
}

// storeResult is replace for the result of a command such as SUNIONSTORE, which may be longer than each of its
// sources. It replies with the number of elements.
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
