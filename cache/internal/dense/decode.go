package dense

import "encoding/binary"

// Slack is the room that Decode needs behind a value.
const Slack = shortMatch

// step tells the decoder what a code means:
//
//	| offset 18 | repeats 1 | length 8 | bits 5 |
//
// bits counts the code and the position or distance behind it. These bits as a number, plus the offset, are the
// position or the distance, modulo 2^18. So the decoder need not take the code and its field apart.
type step uint32

const (
	lengthShift = 5
	repeats     = 1 << 13
	offsetShift = 14
	offsetMask  = 1<<(32-offsetShift) - 1

	// With these lengths, further bits have the true one.
	mediumLength = 254
	longLength   = 255
)

// Decode returns the value at the start of a buffer that is Slack bytes longer. Any bytes may follow the compressed
// value in src, and eight of them make Decode faster. ok is false if src cannot be a value of that length.
func (d *Dictionary) Decode(buffer, src []byte) (value []byte, ok bool) {
	end := len(buffer) - Slack
	at, bit, next := 0, uint(0), peek(src, 0)
	for at < end {
		// next has at least codeBits valid bits, so the two loads need not wait for each other.
		s, word := d.steps[next>>(64-codeBits)], peek(src, bit)
		used, length := uint(s&31), int(uint8(s>>lengthShift))
		position := int((uint32(word>>((64-used)&63)) + uint32(s>>offsetShift)) & offsetMask)
		bit, next = bit+used, word<<used

		source, from, most := d.text, position, Slack
		if s&repeats != 0 {
			source, from, most = buffer, at-position, min(position, Slack)
		}
		if from < 0 || from+Slack > len(source) {
			return nil, false
		}
		if length <= most {
			in, out := (*[Slack]byte)(source[from:from+Slack]), (*[Slack]byte)(buffer[at:at+Slack])
			low, high := [16]byte(in[:16]), [16]byte(in[16:]) // halves fit into registers
			*(*[16]byte)(out[:16]), *(*[16]byte)(out[16:]) = low, high
			at += length
			continue
		}

		if length >= mediumLength {
			used = mediumBits + uint(length-mediumLength)*(longBits-mediumBits)
			length, bit, next = shortMatch+1+int(next>>(64-used)), bit+used, next<<used
		}
		stop := at + length
		switch {
		case stop > end || from+length > len(source) || most == 0:
			return nil, false
		case s&repeats == 0:
			at += copy(buffer[at:stop], source[from:])
		}
		for at < stop { // a repeat may need the bytes that it has just written
			at += copy(buffer[at:stop], buffer[from:at])
		}
	}
	return buffer[:at:at], at == end && bit <= 8*uint(len(src))
}

// peek returns at least 57 bits from a position on. Zeros follow the end of src.
func peek(src []byte, bit uint) uint64 {
	at := bit >> 3
	if at+8 <= uint(len(src)) {
		return binary.BigEndian.Uint64(src[at:at+8]) << (bit & 7)
	}
	var word uint64
	for i := at; i < uint(len(src)); i++ {
		word |= uint64(src[i]) << (56 - 8*(i-at))
	}
	return word << (bit & 7)
}
