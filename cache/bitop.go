package cache

import (
	"crypto/subtle"
	"encoding/binary"

	"duva/cache/internal/simdbytes"
)

// BITOP combines strings bit by bit.

type bitOperation uint8

const (
	bitAnd bitOperation = iota
	bitOr
	bitXor
	bitNot

	// These need level 4.

	bitDiff  // the bits of the first string that no other has
	bitDiff1 // the bits of the others that the first one lacks
	bitAndOr // the bits of the first one that another has, too
	bitOne   // the bits that exactly one string has
)

var bitOperations = [...]string{bitAnd: "AND", bitOr: "OR", bitXor: "XOR", bitNot: "NOT",
	bitDiff: "DIFF", bitDiff1: "DIFF1", bitAndOr: "ANDOR", bitOne: "ONE"}

func bitOperationNamed(name []byte) (op bitOperation, ok bool) {
	for op, known := range &bitOperations {
		if Is(name, known) {
			return bitOperation(op), true
		}
	}
	return 0, false
}

// bitOpLevel is the OptionLevel of BITOP.
func bitOpLevel(args [][]byte) (level int, option string) {
	if op, _ := bitOperationNamed(args[1]); op > bitNot {
		return 4, bitOperations[op]
	}
	return 0, ""
}

// stepBytes is the length of the parts in which BITOP combines strings, so that the result stays in the cache of the processor.
const stepBytes = 16 << 10

func runBitOp(s *Space, c *Call) {
	op, ok := bitOperationNamed(c.Args[1])
	if !ok || op > bitNot && c.Below(4) {
		c.Reply.Error(ErrSyntax)
		return
	}
	to, sources := &c.Keys[0], c.Keys[1:]
	if op == bitNot && len(sources) > 1 {
		c.Reply.Error("ERR BITOP NOT must be called with a single source key.")
		return
	}
	if op > bitNot && op != bitOne && len(sources) < 2 {
		c.Reply.Error("ERR BITOP " + bitOperations[op] + " must be called with at least two source keys.")
		return
	}
	length := 0
	var few [4]item
	items := few[:0]
	for i := range sources {
		it, ok := s.readString(c, &sources[i])
		if !ok {
			return
		}
		if it.ok() {
			length = max(length, it.length())
		}
		items = append(items, it)
	}
	if length == 0 {
		s.ready(c)
		s.delete(c, to)
		c.Reply.Int(0)
		return
	}
	if !c.needs(0, length) {
		return
	}
	st := s.store(to)
	result := st.lend(length)[:length]
	for from := 0; from < length; from += stepBytes {
		if from > 0 && c.Job != nil {
			s.pause(c, len(sources)*stepBytes/bitmapBytes)
			for i := range sources { // other calls may have moved them
				items[i], _ = s.find(c, &sources[i])
			}
		}
		combineBits(op, result[from:min(length, from+stepBytes)], items, from)
	}
	s.ready(c)
	old := result
	if !inCell(len(to.Bytes), length) {
		old = s.unshared(c, to)
	}
	s.overwrite(c, to, value{b: result, flags: metaRaw, own: true}, 0)
	st.reuse(old)
	s.event(c, to, EventString, "set")
	c.Reply.Int(int64(length))
}

// unshared returns the memory of a large string that is about to be replaced, or nil if others refer to it or it
// belongs to the recycler.
func (s *Space) unshared(c *Call, k *Key) []byte {
	it, ok := s.find(c, k)
	if !ok || it.kind() != KindString || it.s.meta&metaBlob == 0 {
		return nil
	}
	it.d.touchItem(it.pn, it.i) // a cut may share the string now
	if b := it.d.st.valueBlob(it.s); !b.shared && b.patches == nil && b.recycled == nil {
		return b.b
	}
	return nil
}

// mostSpare limits the memory that a store keeps for the next value of BITOP or PFADD.
const mostSpare = 2 << 20

// lend returns an empty slice with room for n bytes, perhaps the spare memory. There is rubbish behind its end. The caller may return it, or
// another slice, to reuse.
func (st *store) lend(n int) []byte {
	b := st.spare
	if cap(b) < n || !inCell(0, n) && cap(b) > n+n/4 { // a string must not waste memory
		return make([]byte, 0, n)
	}
	st.spare = nil
	return b[:0]
}

// reuse keeps a slice to which nobody refers any more.
func (st *store) reuse(b []byte) {
	if b != nil && cap(b) <= mostSpare {
		st.spare = b
	}
}

// combineBits writes a part of the result of BITOP, which begins at the offset from.
func combineBits(op bitOperation, part []byte, sources []item, from int) {
	var tmp [32]byte
	switch op {
	case bitOne:
		combineOnce(part, sources, from)
		return
	case bitDiff, bitDiff1, bitAndOr: // the first string and the union of the others
		combineBits(bitOr, part, sources[1:], from)
		first := sources[0].window(&tmp, from, len(part))
		if op == bitDiff1 { // x &^ y is (x | y) ^ y
			simdbytes.Or(part, part, first)
			subtle.XORBytes(part, part, first)
			return
		}
		simdbytes.And(part, part, first)
		clear(part[len(first):])
		if op == bitDiff { // y &^ x is (x & y) ^ y
			subtle.XORBytes(part, part, first)
		}
		return
	}
	var first [32]byte
	sofar := sources[0].window(&first, from, len(part)) // zeros follow it
	switch {
	case op == bitNot:
		simdbytes.Not(part, sofar)
	case len(sources) == 1:
		copy(part, sofar)
	}
	for _, it := range sources[1:] {
		sofar = combineTwo(op, part, sofar, it.window(&tmp, from, len(part)))
	}
	clear(part[len(sofar):])
}

// combineTwo writes AND, OR or XOR of two strings to dst, which may begin with one of them. It returns the beginning of
// dst behind which the result has only zeros.
func combineTwo(op bitOperation, dst, a, b []byte) []byte {
	if len(a) < len(b) {
		a, b = b, a
	}
	switch op {
	case bitAnd:
		return dst[:simdbytes.And(dst, a, b)]
	case bitOr:
		simdbytes.Or(dst, a, b)
	case bitXor:
		subtle.XORBytes(dst, a, b)
	}
	copy(dst[len(b):], a[len(b):])
	return dst[:len(a)]
}

// combineOnce is combineBits for ONE.
func combineOnce(part []byte, sources []item, from int) {
	if len(sources) <= 2 {
		combineBits(bitXor, part, sources, from)
		return
	}
	const step = 1 << 10
	var tmp [32]byte
	var seen [step]byte // the bits that any of the strings so far has
	for ; len(part) > 0; part, from = part[min(step, len(part)):], from+step {
		once := part[:min(step, len(part))]
		clear(once[copy(once, sources[0].window(&tmp, from, len(once))):])
		copy(seen[:], once)
		for _, it := range sources[1:] {
			onceBits(once, seen[:], it.window(&tmp, from, len(once)))
		}
	}
}

// onceBits adds the string b to the bits that were seen exactly once, and to those that were seen at all. b is not longer than these.
func onceBits(once, seen, b []byte) {
	once, seen = once[:len(b)], seen[:len(b)]
	at := 0
	for ; at+16 <= len(b); at += 16 {
		o, s, next := once[at:at+16:at+16], seen[at:at+16:at+16], b[at:at+16:at+16]
		x, y, seenX, seenY := read8(next), read8(next[8:]), read8(s), read8(s[8:])
		write8(o, read8(o)&^x|x&^seenX)
		write8(o[8:], read8(o[8:])&^y|y&^seenY)
		write8(s, seenX|x)
		write8(s[8:], seenY|y)
	}
	for ; at < len(b); at++ {
		once[at] = once[at]&^b[at] | b[at]&^seen[at]
		seen[at] |= b[at]
	}
}

// window returns up to n bytes of a string from an offset on, which do not cross a multiple of stepBytes. The zero item has none. See
// item.bytes for tmp.
func (it item) window(tmp *[32]byte, from, n int) []byte {
	if !it.ok() {
		return nil
	}
	b, at := it.part(tmp, from)
	return b[min(from-at, len(b)):min(from-at+n, len(b))]
}

func write8(b []byte, x uint64) { binary.LittleEndian.PutUint64(b, x) }
