package glob

import "slices"

// directWork is the largest product of pattern length and key length that match handles itself, which takes up to 0.1
// ms.
const directWork = 64 << 10

// matchLong gives the same result as match for a nonempty key. Whatever the content, it takes at most about 2 ns per
// key byte for every 64 pattern elements (a byte, a ?, or a class), plus a little per pattern byte. With 30,000 bytes
// each, it takes 30 ms.
//
// It splits the pattern into blocks of 64 elements, and runs each block over the whole key. A block tracks all possible
// matches at once, with one bit per element. It outputs the key positions at which it matched completely, which is
// where the next block may start.
func matchLong(pattern, s []byte) bool {
	begins := make([]uint64, len(s)/64+1) // bit n is set if the block may start after n bytes of the key
	begins[0] = 1
	for {
		var b globBlock
		pattern = b.fill(pattern)
		if b.elements < 64 {
			return b.run(s, begins)>>b.elements&1 != 0
		}
		b.run(s, begins)
		if !slices.ContainsFunc(begins, func(w uint64) bool { return w != 0 }) {
			return false
		}
	}
}

// globBlock holds up to 64 elements of a pattern.
type globBlock struct {
	elements int
	bytes    [256]uint64 // for each byte, the elements that match it
	stars    uint64      // elements with a star before them; also set for a star after the last element
}

// fill consumes elements from pattern and returns the rest. If it finds fewer than 64, the pattern has ended.
func (b *globBlock) fill(pattern []byte) (rest []byte) {
	for len(pattern) > 0 && b.elements < 64 {
		bit := uint64(1) << b.elements
		n := 1
		switch c := pattern[0]; {
		case c == '*':
			b.stars |= bit
			b.elements--
		case c == '?':
			for i := range b.bytes {
				b.bytes[i] |= bit
			}
		case c == '[':
			n = b.addClass(pattern, bit)
		case c == '\\' && len(pattern) >= 2:
			b.bytes[pattern[1]] |= bit
			n = 2
		default:
			b.bytes[c] |= bit
		}
		b.elements++
		pattern = pattern[n:]
	}
	return pattern
}

// addClass adds the class at the start of a pattern and returns its length.
func (b *globBlock) addClass(pattern []byte, bit uint64) int {
	i := 1
	not := i < len(pattern) && pattern[i] == '^'
	if not {
		i++
	}
	var change [257]int // difference array for the number of parts that contain each byte
	for i < len(pattern) && pattern[i] != ']' {
		low, high, n := classPart(pattern[i:])
		change[low]++
		change[int(high)+1]--
		i += n
	}
	parts := 0
	for c := range b.bytes {
		if parts += change[c]; parts > 0 != not {
			b.bytes[c] |= bit
		}
	}
	return min(i+1, len(pattern))
}

// run matches the block against a key. On entry, begins holds the positions where this block may start, and on return,
// those where the next block may start. Bit n of state is set if the first n elements match up to the end of the key.
func (b *globBlock) run(s []byte, begins []uint64) (state uint64) {
	complete := uint64(0) // 1 if all 64 elements match up to here
	for i, begin := range begins {
		part := s[64*i : min(64*i+64, len(s))]
		next := uint64(0)
		for n, c := range part {
			state |= begin >> n & 1
			next |= complete << n
			on := state & b.bytes[c]
			state, complete = on<<1|state&b.stars, on>>63
		}
		if i == len(begins)-1 {
			state |= begin >> len(part) & 1
			next |= complete << len(part)
		}
		begins[i] = next
	}
	return state
}
