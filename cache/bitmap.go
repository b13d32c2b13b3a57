package cache

import (
	"bytes"
	"math/bits"

	"duva/cache/internal/simdbytes"
)

// Bitmaps are strings. Bit 0 is the most significant bit of the first byte. Behind the end of a string all bits are 0.

const (
	errBitOffset = "ERR bit offset is not an integer or out of range"
	errBit       = "ERR bit is not an integer or out of range"
)

// parseBitOffset reads the position of a bit. With a width, "#n" is the position of the n-th field of that width.
func parseBitOffset(arg []byte, width int) (offset int, ok bool) {
	digits, counted := arg, false
	if width > 0 {
		digits, counted = bytes.CutPrefix(arg, []byte("#"))
	}
	n, ok := ParseInt(digits)
	if counted {
		n *= int64(width) // it may overflow, as in Redis
	}
	if !ok || n < 0 || n>>3 >= maxStringBytes {
		return 0, false
	}
	return int(n), true
}

// parseSetBit reads the arguments of SETBIT. fault is the error reply, or "".
func parseSetBit(args [][]byte) (at int, on int64, fault string) {
	at, ok := parseBitOffset(args[2], 0)
	if !ok {
		return 0, 0, errBitOffset
	}
	if on, ok = ParseInt(args[3]); !ok || on&^1 != 0 {
		return 0, 0, errBit
	}
	return at, on, ""
}

// setBitPads is Command.pads for SETBIT.
func setBitPads(args [][]byte) bool {
	_, _, fault := parseSetBit(args)
	return fault == ""
}

func runSetBit(s *Space, c *Call) {
	at, on, fault := parseSetBit(c.Args)
	if fault != "" {
		c.Reply.Error(fault)
		return
	}
	k := &c.Keys[0]
	it, ok := s.findString(c, k)
	if !ok || !c.lengthens(it, at/8+1) {
		return
	}
	var b [1]byte
	i, shift := at/8, 7-at%8
	if it.ok() {
		it.read(b[:], i)
	}
	was := int64(b[0] >> shift & 1)
	if was == on && it.ok() && i < it.length() {
		s.keep(c, k, it)
	} else {
		b[0] = b[0]&^(1<<shift) | byte(on)<<shift
		s.setRange(c, k, it, i, b[:])
		s.event(c, k, EventString, "setbit")
	}
	c.Reply.Int(was)
}

// keep is edit for a command that turns out to change nothing. As in Redis, OBJECT ENCODING is raw afterwards.
func (s *Space) keep(c *Call, k *Key, it item) {
	switch {
	case it.s.meta&(metaInt|metaRaw) == metaRaw:
		it.use(c)
	case it.d.st.compressed(it.s):
		it.markEdited(c)
	default:
		s.edit(c, k, it, 0)
	}
}

func runGetBit(s *Space, c *Call) {
	at, ok := parseBitOffset(c.Args[2], 0)
	if !ok {
		c.Reply.Error(errBitOffset)
		return
	}
	it, ok := s.readString(c, &c.Keys[0])
	if !ok {
		return
	}
	var b [1]byte
	if it.ok() {
		it.read(b[:], at/8)
	}
	c.Reply.Int(int64(b[0] >> (7 - at%8) & 1))
}

// bitSpan has the optional arguments of BITCOUNT and BITPOS. Both ends are included, and negative ones count from the end of the string.
type bitSpan struct {
	start, end int64
	unit       int // bits
}

var allBits = bitSpan{0, -1, 8}

// bitCountLevel is the OptionLevel of BITCOUNT.
func bitCountLevel(args [][]byte) (level int, option string) {
	if len(args) == 3 {
		return 4, "a start but no end"
	}
	return 0, ""
}

// parseCountSpan reads the arguments start, end and BYTE|BIT of BITCOUNT. If they are invalid, it appends the error to the reply.
func parseCountSpan(c *Call) (r bitSpan, ok bool) {
	r, legacy := allBits, c.Below(4)
	switch n := len(c.Args); {
	case n == 2:
		return r, true
	case n == 3 && !legacy:
		r.start, ok = parseInteger(c, c.Args[2])
		return r, ok
	case n == 3, n > 5:
		c.Reply.Error(ErrSyntax)
		return r, false
	}
	if r.start, r.end, ok = parseRange(c); !ok {
		return r, false
	}
	backwards := r.start < 0 && r.end < 0 && r.start > r.end
	if !backwards || !legacy { // level 3 does not look at the unit then
		r.unit, ok = bitUnit(c, 4)
	}
	if backwards { // it is empty even if both ends are before the string
		r.start, r.end = 1, 0
	}
	return r, ok
}

// parseSearchSpan is parseCountSpan for BITPOS, where Redis checks the arguments in another order.
func parseSearchSpan(c *Call) (r bitSpan, ok bool) {
	r = allBits
	if len(c.Args) == 3 {
		return r, true
	}
	if len(c.Args) > 6 {
		c.Reply.Error(ErrSyntax)
		return r, false
	}
	if r.start, ok = parseInteger(c, c.Args[3]); !ok {
		return r, false
	}
	if r.unit, ok = bitUnit(c, 5); ok && len(c.Args) > 4 {
		r.end, ok = parseInteger(c, c.Args[4])
	}
	return r, ok
}

// readBits returns the item of the call's key, and the bits from..to that its arguments select. ok is false if it has appended an error
// to the reply. On level 3 the arguments are only checked if the key holds a string.
func (s *Space) readBits(c *Call, parse func(*Call) (bitSpan, bool)) (it item, from, to int, ok bool) {
	var r bitSpan
	legacy := c.Below(4)
	if !legacy {
		if r, ok = parse(c); !ok {
			return it, 0, 0, false
		}
	}
	if it, ok = s.readString(c, &c.Keys[0]); !ok || !it.ok() {
		return it, 0, 0, ok
	}
	if legacy {
		if r, ok = parse(c); !ok {
			return it, 0, 0, false
		}
	}
	from, to = clampBits(r.start, r.end, r.unit, it.length())
	return it, from, to, true
}

// bitUnit returns the number of bits in the unit that an optional argument names.
func bitUnit(c *Call, at int) (unit int, ok bool) {
	switch {
	case len(c.Args) <= at || Is(c.Args[at], "byte"):
		return 8, true
	case Is(c.Args[at], "bit"):
		return 1, true
	}
	c.Reply.Error(ErrSyntax)
	return 0, false
}

// clampBits converts two positions in a string of n bytes, both included, to bits. Negative positions count from the end.
func clampBits(start, end int64, unit, n int) (from, to int) {
	start, end = clampRange(start, end, int64(8*n/unit))
	if start > end {
		return 0, 0
	}
	return int(start) * unit, int(end+1) * unit
}

// A command that reads long strings is a job. Reading bitmapBytes takes as long as reading an element of a container.
const bitmapBytes = 256

// nextBits returns bytes with the beginning of the bits from..to of a string, and the range of these bits within
// the bytes. See item.bytes for tmp.
func (it item) nextBits(tmp *[32]byte, from, to int) (b []byte, first, last int) {
	if b := it.fewBytes(from/8, (to+7)/8); b != nil {
		return b, from % 8, to - from&^7
	}
	b, at := it.part(tmp, from/8)
	return b, from - 8*at, min(to-8*at, 8*len(b), from-8*at+8*pieceBytes)
}

func runBitCount(s *Space, c *Call) {
	k := &c.Keys[0]
	it, from, to, ok := s.readBits(c, parseCountSpan)
	if !ok {
		return
	}
	var tmp [32]byte
	total := 0
	s.examined(c, (to-from)/bitsPerWork)
	for from < to {
		it = s.pauseWith(c, k, it, pieceBytes/bitmapBytes)
		b, first, last := it.nextBits(&tmp, from, to)
		total += countOnes(b, first, last)
		from += last - first
	}
	c.Reply.Int(int64(total))
}

// BITPOS looks at nearBits first, because a compressed string need not be decoded for them.
const nearBits = 64

func runBitPos(s *Space, c *Call) {
	bit, ok := parseInteger(c, c.Args[2])
	if !ok {
		return
	}
	if bit&^1 != 0 {
		c.Reply.Error("ERR The bit argument must be 1 or 0.")
		return
	}
	k := &c.Keys[0]
	it, from, to, ok := s.readBits(c, parseSearchSpan)
	if !ok {
		return
	}
	if !it.ok() {
		c.Reply.Int(-bit)
		return
	}
	var tmp [32]byte
	at, start := -1, from
	if bit == 0 && from < to && len(c.Args) < 5 {
		at = to // all bits behind the string are 0
	}
	for end := min(from+nearBits, to); from < to; end = to {
		it = s.pauseWith(c, k, it, pieceBytes/bitmapBytes)
		b, first, last := it.nextBits(&tmp, from, end)
		if found := findBit(b, first, last, bit == 1); found >= 0 {
			at = from + found - first
			from = at
			break
		}
		from += last - first
	}
	s.examined(c, (from-start)/bitsPerWork)
	c.Reply.Int(int64(at))
}

// countOnes returns the number of ones among the bits from..to of b. The range must not be empty.
func countOnes(b []byte, from, to int) int {
	first, last := byte(0xff)>>(from%8), byte(0xff)<<(7-(to-1)%8)
	b = b[from/8 : (to+7)/8]
	if len(b) == 1 {
		return bits.OnesCount8(b[0] & first & last)
	}
	return bits.OnesCount8(b[0]&first) + simdbytes.CountOnes(b[1:len(b)-1]) + bits.OnesCount8(b[len(b)-1]&last)
}

// findBit returns the position of the first one, or else of the first zero, among the bits from..to of b, or -1. The range must not be
// empty.
func findBit(b []byte, from, to int, one bool) int {
	flip := ^uint64(0) // turns a search for a zero into one for a one
	if one {
		flip = 0
	}
	i, last := from/8, (to-1)/8
	x := (b[i] ^ byte(flip)) & (0xff >> (from % 8))
	if x == 0 {
		i++
		for ; i+32 <= last; i += 32 {
			w := b[i : i+32]
			if (read8(w)^flip)|(read8(w[8:])^flip)|(read8(w[16:])^flip)|(read8(w[24:])^flip) != 0 {
				break
			}
		}
		for i <= last && b[i] == byte(flip) {
			i++
		}
		if i > last {
			return -1
		}
		x = b[i] ^ byte(flip)
	}
	if at := 8*i + bits.LeadingZeros8(x); at < to {
		return at
	}
	return -1
}
