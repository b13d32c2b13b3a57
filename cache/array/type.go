package array

import (
	"bytes"
	"errors"

	"duva/cache/module"
	"duva/cache/types"
	"duva/persist/rdb"
)

// Type is the type of arrays. rdb.TypeArray describes its fields.
var Type = &module.MapType{
	Name: rdb.ArrayName, Number: module.ArrayNumber, Layout: 1, Save: save, Load: load, Check: check,
}

func save(w *module.MapWriter, m *types.Map) {
	h := parseHead(module.Head(m))
	w.Uint(h.count)
	if w.Uint(min(h.next, 1)); h.next > 0 {
		w.Uint(h.next - 1)
	}
	var room numeral
	everything.elements(m, w.Pause, func(index uint64, e element) (int, bool) {
		w.Uint(index)
		w.Bytes(e.bytes(&room))
		return 1, true
	})
}

var (
	errEmpty  = errors.New("it has no elements")
	errCursor = errors.New("its cursor is invalid")
	errOrder  = errors.New("its indexes are out of range or not in ascending order")
	errChunk  = errors.New("one of its chunks is malformed")
	errHead   = errors.New("its head does not match its elements")
)

func load(b module.Builder, r *module.Reader) error {
	h := head{count: r.Uint()}
	hasCursor := r.Uint()
	if hasCursor == 1 {
		h.next = r.Uint() + 1
	}
	if h.count == 0 {
		return errEmpty
	}
	if hasCursor != min(h.next, 1) {
		return errCursor
	}
	var d decoded
	var encoded []byte
	texts := make([]byte, 0, chunkSlots*maxShort) // the reader reuses its memory
	flush := func() {
		encoded = d.encode(encoded[:0])
		b.Add(chunkKey(h.length-1), nil, encoded)
		d.slots, texts = 0, texts[:0]
	}
	for range h.count {
		index, text := r.Uint(), r.Bytes()
		if r.Failed() || index < h.length || index > maxIndex {
			return errOrder
		}
		if d.slots != 0 && chunkKey(index) != chunkKey(h.length-1) {
			flush()
		}
		if h.length = index + 1; len(text) > maxShort {
			k, name := longKey(index)
			b.Add(k, name, text)
			h.longBytes += uint64(len(text))
		} else {
			texts = append(texts, text...)
			text = texts[len(texts)-len(text):]
		}
		d.set(slotOf(index), elementOf(text))
	}
	flush()
	var stored [headBytes]byte
	h.put(stored[:])
	b.SetHead(stored[:])
	return nil
}

func check(m *types.Map, pause module.Pause) error {
	stored := parseHead(module.Head(m))
	chunks, _ := m.Rank(longKeys, nil)
	v := validator{m: m, head: head{next: stored.next}}
	if !module.Walk(m, 0, chunks, false, pause, v.visit) {
		return errChunk
	}
	if len(module.Head(m)) != headBytes || v.head != stored || stored.count == 0 || chunks+v.longs != module.Entries(m) {
		return errHead
	}
	return nil
}

// validator checks an array's chunks, and computes the head that they call for.
type validator struct {
	head
	m       *types.Map
	longs   int
	decoded decoded
	encoded []byte
}

func (v *validator) visit(k uint64, name, value []byte) (work int, ok bool) {
	c, d := chunk(value), &v.decoded
	if len(name) > 0 || !c.wellFormed() {
		return 0, false
	}
	d.decode(c)
	v.count += uint64(d.slots.count())
	v.length = k<<slotBits + uint64(d.slots.highest()) + 1
	for rest := d.slots; rest != 0; rest &= rest - 1 {
		if slot := rest.lowest(); d.elements[slot].form == long {
			text, _ := v.m.Get(longKey(k<<slotBits + uint64(slot)))
			if len(text) <= maxShort {
				return 0, false
			}
			v.longs, v.longBytes, work = v.longs+1, v.longBytes+uint64(len(text)), work+lookupWork
		}
	}
	v.encoded = d.encode(v.encoded[:0])
	return work + chunkWork, v.length != 0 && bytes.Equal(v.encoded, c)
}

// wellFormed reports whether the chunk has elements, and exactly the bytes that they need.
func (c chunk) wellFormed() bool {
	if len(c) <= chunkHeader || c.width() > 8 {
		return false
	}
	n := c.slots().count()
	if c.width() > 0 {
		return len(c) == chunkHeader+n*c.width()
	}
	if len(c) < chunkHeader+n {
		return false
	}
	for _, length := range c.lengths() {
		if shortLength(length) > maxShort {
			return false
		}
	}
	return len(c) == c.textAt(n)
}
