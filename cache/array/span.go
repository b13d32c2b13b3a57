package array

import (
	"bytes"

	"duva/cache/module"
	"duva/cache/types"
)

// span is a range of indexes with a direction.
type span struct {
	low, high uint64 // inclusive
	back      bool
}

// between returns the span that runs from start to end.
func between(start, end uint64) span { return span{min(start, end), max(start, end), start > end} }

var everything = span{high: maxIndex}

func (s span) size() uint64 { return s.high - s.low + 1 }

// slots returns the span's part of a chunk, which it must overlap.
func (s span) slots(k uint64) slots {
	first := k << slotBits
	return slotsBetween(slotOf(max(s.low, first)), slotOf(min(s.high, first+chunkSlots-1)))
}

// batchWork is the work after which a walk pauses.
const batchWork = module.SliceWork / 4

// visitChunk reads the wanted elements of a chunk whose first index is base. It returns the slots that it has left for
// the next call, and its work. It returns false to end the walk.
type visitChunk func(base uint64, c chunk, wanted slots) (left slots, work int, more bool)

// chunks visits the chunks with elements in the span, in its direction, and pauses between them.
func (s span) chunks(m *types.Map, pause module.Pause, visit visitChunk) {
	for resume := true; resume; {
		resume = false
		done, start := 0, s.low
		if s.back {
			start = s.high
		}
		m.EachFrom(chunkKey(start), nil, s.back, func(k uint64, _, c []byte) bool {
			if k < chunkKey(s.low) || k > chunkKey(s.high) {
				return !s.back && k < chunkKey(s.low) // EachFrom may start at the chunk before the span
			}
			base, left := k<<slotBits, chunk(c).slots()&s.slots(k)
			if left != 0 && done < batchWork {
				var work int
				var more bool
				left, work, more = visit(base, c, left)
				if done += work; !more {
					return false
				}
			}
			if resume = left != 0; resume && s.back {
				s.high = base + uint64(left.highest())
			} else if resume {
				s.low = base + uint64(left.lowest())
			}
			return !resume
		})
		pause(done)
	}
}

// elements visits the elements in the span, in its direction, until visit returns false. It pauses between them.
// Elements of any form come with their content.
func (s span) elements(m *types.Map, pause module.Pause, visit func(index uint64, e element) (work int, more bool)) {
	s.chunks(m, pause, func(base uint64, c chunk, wanted slots) (slots, int, bool) {
		return c.elements(m, base, wanted, s.back, visit)
	})
}

// elements is a visitChunk that passes each wanted element to visit. It adds the work for the elements' bytes.
func (c chunk) elements(m *types.Map, base uint64, wanted slots, back bool,
	visit func(index uint64, e element) (work int, more bool),
) (left slots, done int, more bool) {
	var positions [chunkSlots]uint16
	var longs *longTexts
	all, holdsTexts := c.slots(), c.width() == 0
	if holdsTexts {
		at := chunkHeader + all.count()
		for i, length := range c.lengths() {
			positions[i] = uint16(at)
			at += shortLength(length)
		}
		if bytes.IndexByte(c.lengths(), longMark) >= 0 {
			longs = new(longTexts)
			longs.find(m, base, wanted)
		}
	}
	for more = true; wanted != 0 && more && done < batchWork; {
		slot := wanted.first(back)
		wanted &^= 1 << slot
		i, index, e := all.before(slot), base+uint64(slot), element{form: integer}
		if !holdsTexts {
			e.number = c.integer(i)
		} else if e = c.text(int(positions[i]), c[chunkHeader+i]); e.form == long {
			e.text = longs[slot]
			done += lookupWork + len(e.text)/bytesPerWork
		}
		var work int
		work, more = visit(index, e)
		done += work
	}
	return wanted, done, more
}

// longTexts holds the texts of a chunk's long elements by their slots.
type longTexts [chunkSlots][]byte

// find finds the wanted texts of the chunk whose first index is base. They are consecutive entries, so one search is
// enough.
func (t *longTexts) find(m *types.Map, base uint64, wanted slots) {
	first, name := longKey(base + uint64(wanted.lowest()))
	last, _ := longKey(base + uint64(wanted.highest()))
	m.EachFrom(first, name, false, func(k uint64, name, text []byte) bool {
		if first <= k && k <= last { // EachFrom may start at the entry before
			t[slotOf(2*(k-longKeys)+uint64(name[0]))] = text
		}
		return k <= last
	})
}

// lookupWork is the work of finding an entry.
const lookupWork = 3

// count returns the number of elements in the span, but at most limit.
func (s span) count(m *types.Map, pause module.Pause, limit uint64) (n uint64) {
	s.chunks(m, pause, func(_ uint64, _ chunk, wanted slots) (slots, int, bool) {
		n += uint64(wanted.count())
		return 0, 1, n < limit
	})
	return min(n, limit)
}

// occupied reports whether the span has an element.
func (s span) occupied(m *types.Map, pause module.Pause) bool {
	if k := chunkKey(s.low); k == chunkKey(s.high) {
		c, _ := m.Get(k, nil)
		return chunk(c).slots()&s.slots(k) != 0
	}
	return s.count(m, pause, 1) > 0
}

// get returns the element at an index, with its content.
func get(m *types.Map, index uint64) element {
	c, _ := m.Get(chunkKey(index), nil)
	e := chunk(c).get(slotOf(index))
	if e.form == long {
		e.text, _ = m.Get(longKey(index))
	}
	return e
}
