package lhd

// Sizes of a History.
const (
	slotBytes   = 4
	slotsPerKey = 4  // for each key that may be evicted; more slots gain next to nothing
	memoryPart  = 40 // it takes this part of the memory at most
)

// History has the states of keys that have left the cache. It knows a key only by its hash, and has one slot for it.
// A new entry replaces whichever key is in that slot, so old ones fade away at random, which does not bias the Model.
// One in a thousand unknown keys is taken for another one. The zero value has no slots, and remembers nothing.
type History struct {
	slots []slot
	swept int // the slot at which Sweep continues
}

// slot is an entry of a History, or 0:
//
//	| fingerprint 10 | State 22 |
//
// The reads of the State are replaced by the flag counted.
type slot uint32

const (
	stateMask = 1<<StateBits - 1

	// counted is set if the key was evicted and has not returned. Only such a key counts in the Model. One that a
	// client has deleted would never be hit, however popular its class is.
	counted slot = oneRead
)

func (s slot) state() State { return State(s & stateMask &^ readsMask) }

func (s *slot) set(state State, flag slot) { *s = *s&^stateMask | slot(state&^readsMask) | flag }

// Bytes returns the memory of the history.
func (h *History) Bytes() int { return slotBytes * len(h.slots) }

// Slots returns the number of slots.
func (h *History) Slots() int { return len(h.slots) }

// Fit gives the history a size that suits a cache with so many keys and so much memory. It forgets all keys if it
// changes the size, so it tolerates a wide range of them.
func (h *History) Fit(keys, memory int) {
	most := min(memory/memoryPart/slotBytes, 1<<31-1)
	want := min(slotsPerKey*keys, most)
	if have := len(h.slots); have > most || have < want/2 || have > 4*want {
		*h = History{slots: make([]slot, want)}
	}
}

// find returns the slot of a key and its fingerprint. The history must have slots.
func (h *History) find(hash uint64) (s *slot, fingerprint slot) {
	return &h.slots[uint64(uint32(hash))*uint64(len(h.slots))>>32], max(slot(hash>>32)<<StateBits, 1<<StateBits)
}

// lookup returns the slot of a key, or nil if it has no entry.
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

// Deleted remembers a key that has expired, or was deleted or overwritten, so that it can continue in its class.
func (h *History) Deleted(hash uint64, state State) { h.add(hash, state, 0) }

func (h *History) add(hash uint64, state State, flag slot) {
	if len(h.slots) > 0 {
		s, fingerprint := h.find(hash)
		*s = fingerprint
		s.set(state, flag)
	}
}

// Missed notes a read of a key that the cache lacks. If the key was evicted, it returns the state before this read:
// with more memory, the read would have been a hit in that state.
func (h *History) Missed(hash uint64, now Tick) (before State, evicted bool) {
	s := h.lookup(hash)
	if s == nil {
		return 0, false
	}
	before, flag := s.state(), *s&counted
	s.set(before.Hit(now), flag)
	return before, flag != 0
}

// Returned returns the state of a key that is being created. Its entry stays for MissedBefore.
func (h *History) Returned(hash uint64, now Tick) State {
	s := h.lookup(hash)
	if s == nil {
		return New(now)
	}
	*s &^= counted
	return s.state()&^tickMask | New(now)
}

// MissedBefore is Missed for a key that has returned already: another replica reports its reads later than the log
// brings the write that followed. It returns the state that the key had at the miss, and forgets it.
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
