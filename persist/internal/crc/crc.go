package crc

import "encoding/binary"

const (
	blockBytes   = 64
	minFoldBytes = 4 * blockBytes // table lookup is faster for shorter inputs
	stepBytes    = 1 << 20        // maximum bytes per call to fold, which the scheduler cannot preempt
)

// Table holds the precomputed constants for one polynomial.
type Table struct {
	sums    [8][256]uint64 // sums[k][b] is the checksum of b followed by k zero bytes
	factors [2]uint64      // multipliers that advance each half of a 16-byte lane by one block
}

// NewTable returns the table for a polynomial, which is given in bit-reversed form.
func NewTable(polynomial uint64) *Table {
	shift := func(crc uint64, bits int) uint64 {
		for range bits {
			crc = crc>>1 ^ crc&1*polynomial
		}
		return crc
	}
	// The product of two bit-reversed numbers is off by one bit position, so distance is one bit short of a block.
	const one, distance = 1 << 63, 8*blockBytes - 1
	t := &Table{factors: [2]uint64{shift(one, distance+64), shift(one, distance)}}
	for b := range t.sums[0] {
		crc := uint64(b)
		for k := range t.sums {
			crc = shift(crc, 8)
			t.sums[k][b] = crc
		}
	}
	return t
}

// Update adds p to a checksum.
func (t *Table) Update(crc uint64, p []byte) uint64 {
	for canFold && len(p) >= minFoldBytes {
		block, n := [blockBytes]byte(p), min(len(p), stepBytes)/blockBytes*blockBytes
		binary.LittleEndian.PutUint64(block[:], binary.LittleEndian.Uint64(p)^crc)
		fold(&block, &t.factors, p[blockBytes:n])
		crc, p = t.lookUp(0, block[:]), p[n:]
	}
	return t.lookUp(crc, p)
}

// lookUp implements Update by table lookup, eight bytes at a time.
func (t *Table) lookUp(crc uint64, p []byte) uint64 {
	s := &t.sums
	for ; len(p) >= 8; p = p[8:] {
		crc ^= binary.LittleEndian.Uint64(p)
		crc = s[7][byte(crc)] ^ s[6][byte(crc>>8)] ^ s[5][byte(crc>>16)] ^ s[4][byte(crc>>24)] ^
			s[3][byte(crc>>32)] ^ s[2][byte(crc>>40)] ^ s[1][byte(crc>>48)] ^ s[0][crc>>56]
	}
	for _, b := range p {
		crc = crc>>8 ^ s[0][byte(crc)^b]
	}
	return crc
}
