package lhd

import "duva/cache/internal/prefetch"

// Sizes of a History.
const (
	slotBytes   = 4
	slotsPerKey = 4  // per evictable key; more slots gain almost nothing
	memoryPart  = 40 // the history uses at most 1/40 of the memory
)

// History is a ghost cache that remembers the states of keys that have left the cache. It is a direct-mapped table that
// identifies keys only by hash. A new entry replaces whichever key is in its slot, so old entries fade away at random,
// which does not bias the Model. About one unknown key in a thousand is mistaken for another. The zero value has no
// slots and remembers nothing.
type History struct {
	slots []slot
	swept int // the slot where Sweep resumes
}

// slot is a History entry, or 0 if it is empty:
//
//	| fingerprint 10 | State 22 |
//
// The counted flag replaces the State's reads field.
type slot uint32

const (
	stateMask = 1<<StateBits - 1

	// counted is set if the key was evicted and has not been stored again. Only such keys count in the Model. A key
	// that a client deleted would never be hit, however popular its class is.
	counted slot = oneRead
)

func (s slot) state() State { return State(s & stateMask &^ readsMask) }

func (s *slot) set(state State, flag slot) { *s = *s&^stateMask | slot(state&^readsMask) | flag }

// Bytes returns the history's memory usage.
func (h *History) Bytes() int { return slotBytes * len(h.slots) }

// Slots returns the number of slots.
func (h *History) Slots() int { return len(h.slots) }

// Fit sizes the history for a cache with the given number of keys and amount of memory. Resizing forgets all keys, so
// Fit only resizes a history that is far from its ideal size or over its memory limit.
func (h *History) Fit(keys, memory int) {
	maxSlots := min(memory/memoryPart/slotBytes, 1<<31-1)
	want := min(slotsPerKey*keys, maxSlots)
	if have := len(h.slots); have > maxSlots || have < want/2 || have > 4*want {
		*h = History{slots: make([]slot, want)}
	}
}

// find returns a key's slot and fingerprint. The history must have slots.
func (h *History) find(hash uint64) (s *slot, fingerprint slot) {
	return &h.slots[uint64(uint32(hash))*uint64(len(h.slots))>>32], max(slot(hash>>32)<<StateBits, 1<<StateBits)
}

// Prefetch starts to load a key's slot into the CPU cache.
func (h *History) Prefetch(hash uint64) {
	if len(h.slots) > 0 {
		s, _ := h.find(hash)
		prefetch.Value(s)
	}
}

// lookup returns a key's slot, or nil if the key has no entry.
func (h *History) lookup(hash uint64) *slot {
	if len(h.slots) == 0 {
		return nil
	}
	if s, fingerprint := h.find(hash); *s&^stateMask == fingerprint {
		return s
	}
	return nil
}

// Evicted remembers a key that the policy has evicted.
func (h *History) Evicted(hash uint64, state State) { h.add(hash, state, counted) }

// Deleted remembers a key that expired or was deleted or overwritten, so that it can resume its class if it is stored
// again.
func (h *History) Deleted(hash uint64, state State) { h.add(hash, state, 0) }

func (h *History) add(hash uint64, state State, flag slot) {
	if len(h.slots) > 0 {
		s, fingerprint := h.find(hash)
		*s = fingerprint
		s.set(state, flag)
	}
}

// Missed records a read of a key that is not in the cache. If the key was evicted, it returns the key's state before
// this read, which is the state in which a larger cache would have had a hit.
func (h *History) Missed(hash uint64, now Tick) (before State, evicted bool) {
	s := h.lookup(hash)
	if s == nil {
		return 0, false
	}
	before, flag := s.state(), *s&counted
	s.set(before.Hit(now), flag)
	return before, flag != 0
}

// Returned returns the initial state for a key that is being created, which keeps its old class if the history has it.
// The entry is kept for MissedBefore.
func (h *History) Returned(hash uint64, now Tick) State {
	s := h.lookup(hash)
	if s == nil {
		return New(now)
	}
	*s &^= counted
	return s.state()&^tickMask | New(now)
}

// MissedBefore is like Missed, for a key that has already been stored again. That happens because another replica's
// report of a read arrives later than the logged write that followed it. It returns the state that the key had at the
// miss, and forgets the key.
func (h *History) MissedBefore(hash uint64) (before State, ok bool) {
	s := h.lookup(hash)
	if s == nil {
		return 0, false
	}
	before, *s = s.state(), 0
	return before, true
}

// Sweep visits the next n slots, and appends the cells of their evicted keys. It forgets keys that are too old.
func (h *History) Sweep(cells []Cell, n int, now Tick) []Cell {
	for range min(n, len(h.slots)) {
		switch s := &h.slots[h.swept]; {
		case *s == 0:
		case s.state().Age(now) > maxAge:
			*s = 0
		case *s&counted != 0:
			cells = append(cells, s.state().Cell(now))
		}
		h.swept++
		if h.swept == len(h.slots) {
			h.swept = 0
		}
	}
	return cells
}
