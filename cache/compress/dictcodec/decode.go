package dictcodec

import (
	"encoding/binary"

	"duva/cache/internal/prefetch"
)

// Slack is the number of spare bytes that Decode needs after the end of a value.
const Slack = shortMatch

// prefetchFrom is the raw length from which a value uses so much of the decoding table that prefetching all of it pays.
// Each symbol's lookup depends on the one before, so their CPU cache misses can't otherwise overlap.
const prefetchFrom = 768

// step is an entry in the decoding table, which tells the decoder what a code means. copy_amd64.s depends on the order
// of its fields.
type step struct {
	bits   uint8 // width of the code plus its position or distance field, ORed with the repeats flag
	length uint8
	offset uint16
}

const (
	repeats = 1 << 7

	// These step lengths mean that the real length follows in additional bits.
	mediumLength = 254
	longLength   = 255
)

// field extracts the position or distance from a word that starts with the step's code. It shifts out only the bits
// that follow the field. Adding s.offset then cancels the code, which saves masking it off.
func (s *step) field(word uint64) uint { return uint(uint16(word>>(-s.bits&63)) + s.offset) }

// Decode decompresses src into the start of buffer, which must be exactly Slack bytes longer than the value. Any bytes
// may follow the compressed data in src, and having eight of them makes Decode faster. ok is false if src can't be a
// value of that length.
func (d *Dictionary) Decode(buffer, src []byte) (value []byte, ok bool) {
	return d.decode(buffer, src, len(src))
}

// decode is like Decode, but fails if the compressed value takes more than maxLen bytes of src.
func (d *Dictionary) decode(buffer, src []byte, maxLen int) (value []byte, ok bool) {
	end := uint(len(buffer) - Slack)
	if end >= prefetchFrom {
		prefetch.Value(&d.steps)
	}
	at, bit := copyShort(d, buffer, src, 0, 0)
	for at < end {
		word := peek(src, bit)
		s := &d.steps[word>>(64-codeBits)]
		field, length := s.field(word), uint(s.length)
		if bit += uint(s.bits & 63); length >= mediumLength {
			width := mediumBits + (length-mediumLength)*(longBits-mediumBits)
			length, bit = shortestMatch+uint(word<<(s.bits&63)>>(-width&63)), bit+width
		}
		switch stop := at + length; {
		case stop <= end && s.bits < repeats && field+length <= uint(len(d.text)):
			at += uint(copy(buffer[at:stop], d.text[field:]))
		case stop <= end && s.bits >= repeats && field-1 < at:
			for from := at - field; at < stop; { // a repeat may overlap its own output
				at += uint(copy(buffer[at:stop], buffer[from:at]))
			}
		default:
			return nil, false
		}
		at, bit = copyShort(d, buffer, src, at, bit)
	}
	return buffer[:at:at], at == end && bit <= 8*uint(maxLen)
}

// copyShortPortable decodes symbols until it reaches one longer than Slack or gets near the end of a buffer. It makes
// no calls, so its variables stay in registers. The uint32 conversions let the compiler eliminate bounds checks.
func copyShortPortable(d *Dictionary, buffer, src []byte, at, bit uint) (newAt, newBit uint) {
	for {
		to := uint(uint32(at))
		if bit>>3+8 > uint(len(src)) || to+Slack >= uint(len(buffer)) {
			return at, bit
		}
		word := wordAt(src, bit)
		s := &d.steps[word>>(64-codeBits)]
		source, from, length, used := d.text, s.field(word), uint(s.length), uint(s.bits)
		if used >= repeats {
			source, from, used = buffer, to-from, used-repeats
		}
		if from = uint(uint32(from)); length > Slack || from+Slack > uint(len(source)) {
			return at, bit
		}
		in, out := (*[Slack]byte)(source[from:from+Slack]), (*[Slack]byte)(buffer[to:to+Slack])
		low, high := [16]byte(in[:16]), [16]byte(in[16:]) // each half fits in a register
		*(*[16]byte)(out[:16]), *(*[16]byte)(out[16:]) = low, high
		at, bit = to+length, bit+used
	}
}

// wordAt is like peek, but requires eight bytes at the position.
func wordAt(src []byte, bit uint) uint64 {
	return binary.BigEndian.Uint64(src[bit>>3:bit>>3+8]) << (bit & 7)
}

// peek returns at least 57 bits starting at the given bit position, padding with zeros past the end of src.
func peek(src []byte, bit uint) uint64 {
	at := bit >> 3
	if at+8 <= uint(len(src)) {
		return wordAt(src, bit)
	}
	var word uint64
	for i := at; i < uint(len(src)); i++ {
		word |= uint64(src[i]) << (56 - 8*(i-at))
	}
	return word << (bit & 7)
}
