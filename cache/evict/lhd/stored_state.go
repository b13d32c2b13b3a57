package lhd

import (
	"encoding/binary"
	"math"
)

// StoredVersion is the version of the state that a dump keeps, so that a restart costs no hits. It covers the meaning
// of classes, cells and history slots. Increase it when any of them changes. A reader ignores the state of other
// versions, and falls back on Restored. All numbers are little-endian:
//
//	class     | class (6 bits) | reads (2 bits) |                            see State
//	counts    | hits (float32) | exposure (float32) | ...                    for each Cell
//	slot      | fingerprint (10 bits) | class (8 bits) | age (14 bits) |     0 if the slot is empty
//
// In a slot, the reads field is 1 if the key counts in the Model.
const StoredVersion = 1

// StoredClass returns everything in the state other than its age.
func (s State) StoredClass() uint8 { return uint8(s / oneRead) }

// FromStored returns the state that has the given StoredClass and age.
func FromStored(class uint8, age uint32, now Tick) State {
	return State(class)*oneRead | New(now-Tick(min(age, maxAge)))
}

// Cycle is the number of ticks after which all ages repeat.
const Cycle = tickMask + 1

// AppendCounts appends what the model has learned.
func (m *Model) AppendCounts(b []byte) []byte {
	for c := range Cells {
		b = binary.LittleEndian.AppendUint32(b, math.Float32bits(m.hits[c]))
		b = binary.LittleEndian.AppendUint32(b, math.Float32bits(m.exposure[c]))
	}
	return b
}

// CountsBytes is the number of bytes that AppendCounts appends.
const CountsBytes = 8 * Cells

// maxCount is more than any real count, and small enough that sums of counts stay finite.
const maxCount = 1e18

// LoadCounts is the inverse of AppendCounts. It also advances the clock by a Cycle, because a low tick would mean that
// the policy is new. It changes nothing unless all counts are plausible.
func (m *Model) LoadCounts(b *[CountsBytes]byte) (ok bool) {
	count := func(i int) float32 { return math.Float32frombits(binary.LittleEndian.Uint32(b[4*i:])) }
	for i := range 2 * Cells {
		if plausible := count(i) >= 0 && count(i) < maxCount; !plausible { // which NaN is not
			return false
		}
	}
	for c := range Cells {
		m.hits[c], m.exposure[c] = count(2*c), count(2*c+1)
	}
	m.now, m.updated = m.now+Cycle, m.updated+Cycle
	return true
}

// mirrored replaces a slot's tick with its age, or its age with its tick.
func (s slot) mirrored(now Tick) slot {
	if s == 0 {
		return 0
	}
	return s&^tickMask | slot(State(s).Age(now))
}

// AppendSlots appends up to n bytes of slots, starting at first. It also returns the index of the slot after them.
func (h *History) AppendSlots(b []byte, first, n int, now Tick) (_ []byte, next int) {
	next = min(first+n/slotBytes, len(h.slots))
	for _, s := range h.slots[first:next] {
		b = binary.LittleEndian.AppendUint32(b, uint32(s.mirrored(now)))
	}
	return b, next
}

// LoadSlots loads what AppendSlots took from a history with total slots. It refuses a history that is too large for a
// cache with the given amount of memory.
func (h *History) LoadSlots(b []byte, first, total, memory int, now Tick) (ok bool) {
	n := len(b) / slotBytes
	if n == 0 || total > memory/memoryPart/slotBytes || first < 0 || first > total-n {
		return false
	}
	if len(h.slots) != total {
		*h = History{slots: make([]slot, total)}
	}
	for i := range n {
		h.slots[first+i] = slot(binary.LittleEndian.Uint32(b[slotBytes*i:])).mirrored(now)
	}
	return true
}
