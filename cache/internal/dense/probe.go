package dense

import "math/bits"

const probedBytes = 96

// Promising reports from a few bytes whether a value is worth an attempt. Values that clients have compressed or
// encrypted are not. Nor are sparse bitmaps, because their commands want single bytes.
func Promising(value []byte) bool {
	if len(value) < probedBytes {
		return true
	}
	var seen [4]uint64
	sparse, stride := 0, len(value)/(probedBytes/8)
	for i := range probedBytes / 8 {
		word := load(value, i*stride)
		if ones := bits.OnesCount64(word); ones <= 12 || ones >= 52 {
			sparse++
		}
		for range 8 {
			seen[word>>6&3] |= 1 << (word & 63)
			word >>= 8
		}
	}
	different := 0
	for _, set := range seen {
		different += bits.OnesCount64(set)
	}
	// So many random bytes have 80 different ones, give or take 3. Text in many languages has up to 65.
	random, bitmap := different >= 72, len(value) >= 4<<10 && sparse >= probedBytes/8*3/4
	return !random && !bitmap
}
