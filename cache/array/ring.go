package array

import (
	"encoding/binary"

	"duva/cache/module"
	"duva/cache/types"
	"duva/resp"
)

// This file has the commands that use the cursor.

// Insert implements ARINSERT key value [value ...].
func Insert(c *module.MapCall) {
	v, ok := c.Open(0, Type)
	if !ok || takesLong(c) {
		return
	}
	next, texts := parseHead(v.Head()).next, c.Args[2:]
	if !fits(next, len(texts)) {
		c.Reply.Error("ERR insert index overflow")
		return
	}
	if insertInPlace(c, v, next, texts, "arinsert") {
		return
	}
	e := edit(c, v)
	e.setRun(e.next, texts)
	e.next += uint64(len(texts))
	e.close(v, "arinsert")
	replyUnsigned(c.Reply, e.next-1)
}

// insertInPlace completes a command that stores one text at the cursor, if setInPlace can do that.
func insertInPlace(c *module.MapCall, v module.MapValue, index uint64, texts [][]byte, event string) (ok bool) {
	if len(texts) == 1 {
		_, ok = setInPlace(c, v, index, texts[0])
	}
	if ok {
		setNext(v, index+1)
		v.Event(module.ArrayEvent, event)
		replyUnsigned(c.Reply, index)
	}
	return ok
}

// Next implements ARNEXT key.
func Next(c *module.MapCall) {
	v, ok := c.Open(0, Type)
	if !ok {
		return
	}
	if next := parseHead(v.Head()).next; next > maxIndex {
		c.Reply.Null()
	} else {
		replyUnsigned(c.Reply, next)
	}
}

// Seek implements ARSEEK key index. The index may be 2^64 - 1, which is the state after the last possible insert.
func Seek(c *module.MapCall) {
	next, ok := parseUnsigned(c.Args[2])
	if !ok {
		c.Reply.Error(errIndex)
		return
	}
	v, ok := c.Open(0, Type)
	if !ok {
		return
	}
	if !v.Exists() {
		c.Reply.Int(0)
		return
	}
	setNext(v, next)
	v.Event(module.ArrayEvent, "arseek")
	c.Reply.Int(1)
}

func setNext(v module.MapValue, next uint64) {
	stored := v.EditHead()
	h := parseHead(stored)
	h.next = next
	h.put(stored)
}

// Ring implements ARRING key size value [value ...].
func Ring(c *module.MapCall) {
	signed, ok := resp.ParseInt(c.Args[2])
	if !ok {
		c.Reply.Error("ERR invalid size")
		return
	}
	if signed <= 0 {
		c.Reply.Error("ERR size must be positive")
		return
	}
	v, ok := c.Open(0, Type)
	if !ok || takesLong(c) {
		return
	}
	h, size, texts := parseHead(v.Head()), uint64(signed), c.Args[3:]
	resizes := size < h.length || size > h.length && 0 < h.next && h.next < h.length
	if !resizes && insertInPlace(c, v, h.next%size, texts, "arring") {
		return
	}
	var kept backlog
	if resizes && (h.work(size) > module.SliceWork && c.TakesLong() || !kept.collect(c, v.Map(), &h, size)) {
		return
	}
	e := edit(c, v)
	if resizes {
		e.repack(&kept)
	}
	for len(texts) > 0 {
		at := e.next % size
		n := min(uint64(len(texts)), size-at)
		e.setRun(at, texts[:n])
		e.next, texts = at+n, texts[n:]
	}
	e.close(v, "arring")
	c.Reply.Int(int64(e.next - 1))
}

// recent returns the n positions that end at anchor, newest first. They wrap around at index 0, so they take two spans,
// of which only the first may be used. n must be from 1 to the array's length.
func (h *head) recent(anchor, n uint64) (spans [2]span, used int) {
	if n-1 <= anchor {
		return [2]span{{anchor - (n - 1), anchor, true}}, 1
	}
	return [2]span{{0, anchor, true}, {h.length - (n - 1 - anchor), h.length - 1, true}}, 2
}

// backlog holds the elements that a ring keeps when its size changes, newest first. Each text is followed by its length
// (4 bytes).
type backlog struct{ pieces [][]byte }

const backlogPiece = 64 << 10

// collect copies up to size elements, from the cursor back to the first hole. It returns false if there is no memory
// for them.
func (b *backlog) collect(c *module.MapCall, m *types.Map, h *head, size uint64) (fits bool) {
	anchor := h.length - 1
	if h.next > 0 {
		anchor = (h.next - 1) % h.length
	}
	spans, used := h.recent(anchor, min(size, h.length))
	for _, s := range spans[:used] {
		expected, ok := s.high, true
		s.elements(m, c.Pause, func(index uint64, e element) (int, bool) {
			if index != expected {
				return 1, false
			}
			var room numeral
			text := e.bytes(&room)
			if ok = c.Takes(len(text)+4, 0); ok {
				b.add(text)
			}
			expected--
			return 1, ok
		})
		if !ok || expected != s.low-1 {
			return ok
		}
	}
	return true
}

func (b *backlog) add(text []byte) {
	if n := len(b.pieces); n == 0 {
		b.pieces = append(b.pieces, nil) // most rings are small, so the first piece grows on demand
	} else if len(b.pieces[n-1])+len(text)+4 > backlogPiece {
		b.pieces = append(b.pieces, make([]byte, 0, max(backlogPiece, len(text)+4)))
	}
	last := &b.pieces[len(b.pieces)-1]
	*last = binary.LittleEndian.AppendUint32(append(*last, text...), uint32(len(text)))
}

// repack replaces the array's content with a backlog, oldest first.
func (e *editor) repack(b *backlog) {
	e.m.Remove(0, module.Entries(e.m))
	e.head = head{}
	var texts [][]byte
	for i := len(b.pieces) - 1; i >= 0; i-- {
		texts = texts[:0]
		for piece := b.pieces[i]; len(piece) > 0; {
			end := len(piece) - 4
			start := end - int(binary.LittleEndian.Uint32(piece[end:]))
			texts, piece = append(texts, piece[start:end]), piece[:start]
		}
		e.setRun(e.next, texts)
		e.next, b.pieces[i] = e.next+uint64(len(texts)), nil
	}
}

// LastItems implements ARLASTITEMS key count [REV].
func LastItems(c *module.MapCall) {
	count, ok := resp.ParseInt(c.Args[2])
	switch {
	case !ok:
		c.Reply.Error("ERR invalid COUNT")
		return
	case count <= 0:
		c.Reply.Array(0)
		return
	case len(c.Args) > 4:
		c.WrongArity("arlastitems")
		return
	case len(c.Args) == 4 && !module.Is(c.Args[3], "rev"):
		c.Reply.Error(module.ErrSyntax)
		return
	}
	v, ok := c.Open(0, Type)
	if !ok {
		return
	}
	h := parseHead(v.Head())
	n := min(uint64(count), h.count)
	if c.Reply.Array(int(n)); n == 0 {
		return
	}
	var p positions
	if h.next > 0 {
		p.spans, p.used = h.recent(h.next-1, n)
	} else {
		p.spans, p.used = h.recent(h.length-1, n)
	}
	if len(c.Args) == 3 { // oldest first
		p.spans[0], p.spans[p.used-1] = p.spans[p.used-1], p.spans[0]
		p.spans[0].back, p.spans[1].back = false, false
	}
	run(c, v, h.work(n), p)
}
