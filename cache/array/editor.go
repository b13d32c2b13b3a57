package array

import (
	"duva/cache/module"
	"duva/cache/types"
)

// editor changes an array that is open for writing.
type editor struct {
	head
	m       *types.Map
	scratch *[]byte
	c       *module.MapCall
}

// edit opens a value. The command must call close.
func edit(c *module.MapCall, v module.MapValue) editor {
	m := v.Write()
	return editor{head: parseHead(module.Head(m)), m: m, scratch: c.Scratch(), c: c}
}

// close stores the array, or deletes its key if it has no elements, and publishes the events.
func (e *editor) close(v module.MapValue, event string) {
	if e.count == 0 {
		e.m.Clear()
	} else if stored := e.m.EditLast(); len(stored) == headBytes {
		e.put(stored)
	} else {
		var encoded [headBytes]byte
		e.put(encoded[:])
		module.SetHead(e.m, encoded[:])
	}
	v.Close()
	v.Event(module.ArrayEvent, event)
	if e.count == 0 {
		v.Event(module.GenericEvent, "del")
	}
}

// chunkWork is the work of changing a chunk.
const chunkWork = 8

// set sets one element.
func (e *editor) set(index uint64, text []byte) {
	var header [chunkHeader]byte
	var s splice
	old, exists := e.m.Get(chunkKey(index), nil)
	if !exists {
		old = emptyFor(text, &header)
	}
	ok, isLong := s.set(old, slotOf(index), text), len(text) > maxShort
	switch wasLong := s.wasLong(old); {
	case !ok || wasLong && !isLong:
		e.setInChunk(index, [][]byte{text})
		return
	case wasLong: // the chunk stays as it is
		replaced, _ := e.m.Get(longKey(index))
		e.longBytes -= uint64(len(replaced))
	default:
		e.note(index, &s)
		*e.scratch = s.apply((*e.scratch)[:0], old)
		e.m.Set(chunkKey(index), nil, *e.scratch)
	}
	if isLong {
		e.setLong(index, text)
	}
	e.c.Pause(chunkWork)
}

// note updates the head for a splice that sets an element.
func (h *head) note(index uint64, s *splice) {
	if s.added {
		h.count, h.length = h.count+1, max(h.length, index+1)
	}
}

// setRun sets the elements from an index on.
func (e *editor) setRun(index uint64, texts [][]byte) {
	for len(texts) > 0 {
		n := min(len(texts), chunkSlots-slotOf(index))
		if n == 1 {
			e.set(index, texts[0])
		} else {
			e.setInChunk(index, texts[:n])
		}
		index, texts = index+uint64(n), texts[n:]
	}
}

// setInChunk is setRun for elements that belong to one chunk.
func (e *editor) setInChunk(index uint64, texts [][]byte) {
	var d decoded
	first := slotOf(index)
	outdated := e.open(&d, chunkKey(index), slotsBetween(first, first+len(texts)-1))
	for i, text := range texts {
		d.set(first+i, elementOf(text))
	}
	e.store(&d, chunkKey(index), outdated)
	e.length = max(e.length, index+uint64(len(texts)))
	for i, text := range texts {
		if len(text) > maxShort {
			e.setLong(index+uint64(i), text)
		}
	}
	e.c.Pause(chunkWork + len(texts))
}

// setLong stores the text of a long element.
func (e *editor) setLong(index uint64, text []byte) {
	k, name := longKey(index)
	e.m.Set(k, name, text)
	e.longBytes += uint64(len(text))
	e.c.Pause(chunkWork + len(text)/bytesPerWork)
}

// open decodes a chunk without the elements in some slots, and returns those slots that held long elements. The caller
// must call store before any other change.
func (e *editor) open(d *decoded, k uint64, without slots) (outdated slots) {
	old, _ := e.m.Get(k, nil)
	d.decode(old)
	e.count -= uint64(d.slots.count())
	for rest := d.slots & without; rest != 0; rest &= rest - 1 {
		if slot := rest.lowest(); d.elements[slot].form == long {
			outdated |= 1 << slot
		}
	}
	d.slots &^= without
	return outdated
}

// store replaces a chunk. It deletes the entries of outdated long elements, unless the caller will overwrite them.
func (e *editor) store(d *decoded, k uint64, outdated slots) {
	if e.count += uint64(d.slots.count()); d.slots == 0 {
		e.m.Delete(k, nil)
	} else {
		*e.scratch = d.encode((*e.scratch)[:0])
		e.m.Set(k, nil, *e.scratch)
	}
	for ; outdated != 0; outdated &= outdated - 1 {
		slot := outdated.lowest()
		entry, name := longKey(k<<slotBits + uint64(slot))
		text, _ := e.m.Get(entry, name)
		if e.longBytes -= uint64(len(text)); !d.slots.has(slot) || d.elements[slot].form != long {
			e.m.Delete(entry, name)
		}
	}
}

// delete removes the elements in a span.
func (e *editor) delete(s span) {
	first, last := chunkKey(s.low), chunkKey(s.high)
	e.deleteInChunk(first, s.slots(first))
	if last > first {
		e.deleteInChunk(last, s.slots(last))
	}
	if last > first+1 {
		e.deleteChunks(span{low: (first + 1) << slotBits, high: last<<slotBits - 1})
	}
	if s.high >= e.length-1 {
		e.length = 0
		span{high: s.high, back: true}.chunks(e.m, e.c.Pause, func(base uint64, _ chunk, all slots) (slots, int, bool) {
			e.length = base + uint64(all.highest()) + 1
			return 0, lookupWork, false
		})
	}
}

func (e *editor) deleteInChunk(k uint64, gone slots) {
	if old, _ := e.m.Get(k, nil); chunk(old).slots()&gone != 0 {
		var d decoded
		e.store(&d, k, e.open(&d, k, gone))
	}
	e.c.Pause(chunkWork)
}

// deleteChunks removes a span that consists of whole chunks.
func (e *editor) deleteChunks(s span) {
	e.count -= s.count(e.m, e.c.Pause, e.count)
	from, _ := longKey(s.low)
	to, _ := longKey(s.high)
	rank, n := e.ranks(from, to)
	module.Walk(e.m, rank, n, false, e.c.Pause, func(_ uint64, _, text []byte) (int, bool) {
		e.longBytes -= uint64(len(text))
		return 1, true
	})
	e.m.Remove(rank, n)
	e.m.Remove(e.ranks(chunkKey(s.low), chunkKey(s.high)))
}

// ranks returns the rank of the first entry whose key is in a range, and the number of those entries.
func (e *editor) ranks(low, high uint64) (rank, n int) {
	rank, _ = e.m.Rank(low, nil)
	end, _ := e.m.Rank(high+1, nil)
	return rank, end - rank
}
