package posixre

import "math/bits"

// byteSet has a bit for each value of a byte.
type byteSet [4]uint64

// setOf returns the union of ranges, each given as its first and last byte.
func setOf(ranges string) (s byteSet) {
	for ; ranges != ""; ranges = ranges[2:] {
		s.add(ranges[0], ranges[1])
	}
	return s
}

var (
	wordBytes = setOf("09AZaz__")
	classes   = map[string]byteSet{
		"alnum": setOf("09AZaz"), "alpha": setOf("AZaz"), "ascii": setOf("\x00\x7f"), "blank": setOf("  \t\t"),
		"cntrl": setOf("\x00\x1f\x7f\x7f"), "digit": setOf("09"), "graph": setOf("!~"), "lower": setOf("az"),
		"print": setOf(" ~"), "punct": setOf("!/:@[`{~"), "space": setOf("  \t\r"), "upper": setOf("AZ"),
		"xdigit": setOf("09AFaf"),
	}
)

func (s *byteSet) has(b byte) bool { return s[b/64]>>(b%64)&1 != 0 }

func (s *byteSet) add(first, last byte) {
	for b := int(first); b <= int(last); b++ {
		s[b/64] |= 1 << (b % 64)
	}
}

func (s *byteSet) addAll(other byteSet) {
	for i := range s {
		s[i] |= other[i]
	}
}

func (s *byteSet) invert() {
	for i := range s {
		s[i] = ^s[i]
	}
}

// fold adds the other case of each letter.
func (s *byteSet) fold() {
	const capitals = (1<<26 - 1) << ('A' % 64) // the small letters are 32 bits higher
	letters := (s[1] | s[1]>>32) & capitals
	s[1] |= letters | letters<<32
}

// only returns the set's byte if it has exactly one.
func (s *byteSet) only() (b byte, ok bool) {
	n := 0
	for i, word := range s {
		if n += bits.OnesCount64(word); word != 0 {
			b = byte(64*i + bits.TrailingZeros64(word))
		}
	}
	return b, n == 1
}

// borders returns the bytes that are in the set unlike the byte before them, or the reverse.
func (s *byteSet) borders() (b byteSet) {
	carry := s[0] & 1
	for i, word := range s {
		b[i], carry = word^(word<<1|carry), word>>63
	}
	return b
}
