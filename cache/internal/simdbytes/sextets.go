package simdbytes

import "encoding/binary"

// A sextet is a 6-bit number. In packed form, four sextets take three bytes, with the lowest bits first.

// RaiseSextets sets each byte of dst to the maximum of itself and the corresponding sextet in packed. dst must hold one
// sextet per byte, and its length must be a multiple of 8.
func RaiseSextets(dst, packed []byte) {
	if n := vectored(len(dst), 32); n > 0 {
		raiseSextetsAVX2(dst[:n], packed[:n/4*3])
		dst, packed = dst[n:], packed[n/4*3:]
	}
	const highBits = 0x8080808080808080
	for ; len(dst) >= 8; dst, packed = dst[8:], packed[6:] {
		x := uint64(binary.LittleEndian.Uint32(packed)) | uint64(binary.LittleEndian.Uint32(packed[2:])>>8)<<32
		x = x&0x00000fff00000fff | x<<4&0x0fff00000fff0000
		x = x&0x003f003f003f003f | x<<2&0x3f003f003f003f00
		excess := (x | highBits) - load(dst) // a byte keeps its high bit unless dst has the greater sextet
		kept := excess & highBits
		store(dst, load(dst)+excess&(kept-kept>>7))
	}
}

// tallied is the number of bytes that tallyAVX2 processes. Its 8-bit counters allow at most 255 vectors.
const tallied = 4096

// TallySextets adds a histogram of the low six bits of b's bytes to counts. It is fastest for small values.
func TallySextets(counts *[64]int, b []byte) {
	for ; avx2 && len(b) >= tallied; b = b[tallied:] {
		for first, left := 0, tallied; left > 0; first += 4 {
			four := tallyAVX2((*[tallied]byte)(b), byte(first))
			for value := first; four != 0; value, four = value+1, four>>16 {
				counts[value&63] += int(uint16(four))
				left -= int(uint16(four))
			}
		}
	}
	var parts [4][64]int // separate counters, so an increment need not wait for the previous one
	for ; len(b) >= 4; b = b[4:] {
		parts[0][b[0]&63]++
		parts[1][b[1]&63]++
		parts[2][b[2]&63]++
		parts[3][b[3]&63]++
	}
	for _, value := range b {
		counts[value&63]++
	}
	for value := range counts {
		counts[value] += parts[0][value] + parts[1][value] + parts[2][value] + parts[3][value]
	}
}
