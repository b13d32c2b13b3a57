package rdb

import (
	"hash/crc32"
	"io"
)

// Flip is a damaged byte of a file. Inverting the bits of Mask corrects it. The zero value changes nothing.
type Flip struct {
	Offset int64
	Mask   byte
}

// FlippedBits finds the bits of a single byte that, if flipped, would make the checksum at the end of file correct. It
// returns the zero Flip if there is no such byte. Other kinds of corruption are mistaken for this one with a
// probability of 2^-56 per byte in the file.
//
// The CRC of an intact file, including its trailing checksum, is 0, and CRCs are linear. The CRC of a corrupt file is
// therefore the CRC of the error pattern alone, and running it backwards leads to the error's position.
func FlippedBits(file io.Reader) (Flip, error) {
	w := NewWriter(io.Discard, true)
	size, err := io.Copy(w, file)
	if err != nil {
		return Flip{}, err
	}
	back := backwardTable()
	for sum, at := w.sum, size-1; sum != 0 && at >= 0; at-- {
		sum = sum<<8 ^ back[sum>>56]
		if sum < 256 {
			return Flip{at, byte(sum)}, nil
		}
	}
	return Flip{}, nil
}

// backwardTable returns the table that undoes one byte of a CRC computation. It is indexed by the CRC's high byte.
func backwardTable() (table [256]uint64) {
	for b := range uint64(len(table)) {
		sum := checksum(0, []byte{byte(b)})
		table[sum>>56] = sum<<8 | b
	}
	return table
}

// flippedBit is like FlippedBits, for a block's value of size bytes that ends at the offset end. difference is the XOR
// of its stored and computed checksums. These have only 32 bits, so it looks for a single bit: other corruption of
// 64 KiB is mistaken for that once in 8,000 times, but would be mistaken for a whole byte once in 250.
func flippedBit(difference uint32, end int64, size int) Flip {
	for back := int64(1); back <= 8*int64(size); back++ {
		high := difference >> 31
		if difference = (difference^high*crc32.Castagnoli)<<1 | high; difference == 1 {
			bit := 8*end - back
			return Flip{bit / 8, 1 << (bit % 8)}
		}
	}
	return Flip{}
}
