package types

import "strconv"

// integer returns the number whose decimal text is the member, if there is one.
func integer(member []byte) (n int64, ok bool) {
	negative := len(member) > 0 && member[0] == '-'
	digits := member
	if negative {
		digits = member[1:]
	}
	if len(digits) == 0 || len(digits) > 19 || digits[0] == '0' && len(member) > 1 {
		return 0, false
	}
	for _, c := range digits {
		if c < '0' || c > '9' {
			return 0, false
		}
		n = n*10 + int64(c-'0')
	}
	if negative {
		n = -n
	}
	return n, n < 0 == negative // an overflow of 19 digits changes the sign
}

// Elements of lists that are integers are stored as numbers. An entry of a list is one of these:
//
//	| 0x80 + number - 10 |                         numbers from 10 to 137
//	| 10xxxxxx | 1 to 8 bytes |                    other numbers, n as 2n and -n as 2n-1, the highest bits first
//	| 0xc0 | element |                             elements that begin like these, which no UTF-8 text does
//	| element |
const (
	packedMark  = 0x80
	escapeMark  = 0xc0
	firstPacked = 10
	lastPacked  = firstPacked + 127
)

// appendPacked appends the entry for an element.
func appendPacked(dst, e []byte) []byte {
	n, ok := integer(e)
	switch {
	case len(e) < 2 && (len(e) == 0 || e[0] < packedMark):
	case ok && n >= firstPacked && n <= lastPacked:
		return append(dst, byte(packedMark+n-firstPacked))
	case ok:
		u, size := uint64(n)<<1^uint64(n>>63), 1
		for size < 8 && u>>(6+8*size) > 0 {
			size++
		}
		if size+1 > len(e) {
			break
		}
		dst = append(dst, packedMark|byte(u>>(8*size))) // nothing is left of u if size is 8
		for size > 0 {
			size--
			dst = append(dst, byte(u>>(8*size)))
		}
		return dst
	case e[0] >= packedMark && (e[0] <= escapeMark || len(e) == 1):
		dst = append(dst, escapeMark)
	}
	return append(dst, e...)
}

// unpack returns the element of an entry. It uses the buffer if the element is a number.
func unpack(buf *[]byte, entry []byte) []byte {
	if len(entry) == 0 || entry[0] < packedMark {
		return entry
	}
	n := int64(entry[0]) - packedMark + firstPacked
	if len(entry) > 1 {
		if entry[0] == escapeMark {
			return entry[1:]
		}
		if entry[0] > escapeMark {
			return entry
		}
		u := uint64(entry[0] - packedMark)
		for _, b := range entry[1:] {
			u = u<<8 | uint64(b)
		}
		n = int64(u>>1) ^ -int64(u&1)
	}
	*buf = strconv.AppendInt((*buf)[:0], n, 10)
	return *buf
}
