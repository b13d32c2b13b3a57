package dictcodec

import "math/bits"

const probedBytes = 96

// Promising samples a few bytes of a value, and reports whether it is worth trying to compress. It rejects values that
// look random, such as those that clients have already compressed or encrypted. It also rejects large sparse bitmaps,
// because bitmap commands access single bytes.
func Promising(value []byte) bool {
	if len(value) < probedBytes {
		return true
	}
	var seen [256]byte // not a bitset, where each update would wait for the previous store
	sparse, stride := 0, len(value)/(probedBytes/8)
	for i := range probedBytes / 8 {
		word := load(value, i*stride)
		if ones := bits.OnesCount64(word); ones <= 12 || ones >= 52 {
			sparse++
		}
		seen[byte(word)], seen[byte(word>>8)], seen[byte(word>>16)], seen[byte(word>>24)] = 1, 1, 1, 1
		seen[byte(word>>32)], seen[byte(word>>40)], seen[byte(word>>48)], seen[byte(word>>56)] = 1, 1, 1, 1
	}
	var sums uint64 // eight partial sums, one per byte
	for at := 0; at < len(seen); at += 8 {
		sums += load(seen[:], at)
	}
	different := sums * 0x0101010101010101 >> 56 // the top byte of the product is their total
	// A random sample of this size has 80 distinct bytes, give or take 3. Text in many languages has up to 65.
	random, bitmap := different >= 72, len(value) >= 4<<10 && sparse >= probedBytes/8*3/4
	return !random && !bitmap
}
