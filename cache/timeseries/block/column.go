package block

import (
	"encoding/binary"
	"math/bits"
	"slices"
)

// groupSize is the number of integers that share a bit width, so that an outlier widens only its own group.
const groupSize = 32

// The forms of a column.
const (
	plainForm = iota
	differenceForm
)

// appendColumn appends integers or their differences, whichever takes fewer bits.
func (c *Codec) appendColumn(dst []byte, x []int64) []byte {
	plain := packedBits(x)
	if plain == 0 {
		return appendPacked(append(dst, plainForm), x)
	}
	differences := c.differences[:len(x)-1]
	for i := range differences {
		differences[i] = x[i+1] - x[i]
	}
	if plain <= packedBits(differences) {
		return appendPacked(append(dst, plainForm), x)
	}
	return appendPacked(binary.AppendVarint(append(dst, differenceForm), x[0]), differences)
}

// packedBits estimates the size of the packed integers, without regard to a common divisor.
func packedBits(x []int64) (n int) {
	previous := x[0]
	for group := range slices.Chunk(x, groupSize) {
		low, high := bounds(group)
		n += len(group)*bits.Len64(uint64(high-low)) + bits.Len64(uint64(low^previous))
		previous = low
	}
	return n
}

func bounds(x []int64) (low, high int64) {
	low, high = x[0], x[0]
	for _, v := range x {
		low, high = min(low, v), max(high, v)
	}
	return low, high
}

// commonStep returns the greatest common divisor of the integers' distances from low, or 0 if they all equal low.
func commonStep(x []int64, low int64) (step uint64) {
	for _, v := range x {
		for a := uint64(v - low); a != 0 && a != step; {
			step, a = a, step%a
		}
		if step == 1 {
			break
		}
	}
	return step
}

func appendPacked(dst []byte, x []int64) []byte {
	low := slices.Min(x)
	step := commonStep(x, low)
	dst = binary.AppendUvarint(binary.AppendVarint(dst, low), step)
	if step == 0 {
		return dst
	}
	for group := range slices.Chunk(x, groupSize) {
		base, high := bounds(group)
		width := uint(bits.Len64(uint64(high-base) / step))
		if width > 56 { // an integer must lie within one load of 8 bytes
			width = 64
		}
		dst = append(binary.AppendUvarint(dst, uint64(base-low)/step), byte(width))
		var word uint64
		var pending uint
		for _, v := range group {
			u := uint64(v - base)
			if step > 1 {
				u /= step
			}
			word |= u << pending
			if pending += width; pending >= 64 {
				dst = binary.LittleEndian.AppendUint64(dst, word)
				pending -= 64
				word = u >> (width - pending)
			}
		}
		dst = binary.LittleEndian.AppendUint64(dst, word)[:len(dst)+int(pending+7)/8]
	}
	return dst
}

// readColumn fills x from the column at the start of b, and returns the bytes that follow the column.
func readColumn(b []byte, x []int64) []byte {
	if b[0] == plainForm {
		return readPacked(b[1:], x, 0, 0)
	}
	first, n := binary.Varint(b[1:])
	x[0] = first
	return readPacked(b[1+n:], x[1:], first, -1)
}

// readPacked fills x with packed integers, adding to each one the bits of its predecessor that are set in carry.
func readPacked(b []byte, x []int64, previous, carry int64) []byte {
	low, n := binary.Varint(b)
	step, m := binary.Uvarint(b[n:])
	if b = b[n+m:]; step == 0 {
		v, rise := previous&carry+low, low&carry
		for i := range x {
			x[i] = v
			v += rise
		}
		return b
	}
	var padded [groupSize*8 + 8]byte
	for ; len(x) > 0; x = x[min(groupSize, len(x)):] {
		group := x[:min(groupSize, len(x))]
		base, n := binary.Uvarint(b)
		width := uint(b[n])
		size := (len(group)*int(width) + 7) / 8
		copy(padded[:], b[n+1:][:size])
		b = b[n+1+size:]
		previous = unpack(group, &padded, width, low+int64(base*step), int64(step), previous, carry)
	}
	return b
}

// unpack decodes one group and returns its last integer. It is a function of its own so that the loop's variables stay
// in registers.
//
//go:noinline
func unpack(group []int64, b *[groupSize*8 + 8]byte, width uint, base, step, previous, carry int64) int64 {
	mask, bit := uint64(1)<<width-1, uint(0)
	for i := range group {
		at := uint(uint8(bit / 8))
		previous = previous&carry + (base + int64(binary.LittleEndian.Uint64(b[at:at+8])>>(bit%8)&mask)*step)
		group[i] = previous
		bit += width
	}
	return previous
}
