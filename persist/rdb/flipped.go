package rdb

import (
	"io"
	"math/bits"
)

// FlippedBit finds the one bit whose change would make the checksum at the end of a file right. It returns the offset
// of its byte and a mask, which is 0 if there is no such bit. Other damage looks like such a bit with a probability of
// 2^-64 for each bit of the file.
//
// The checksum of a whole intact file is 0, and checksums are linear. So that of a damaged file is the checksum of the
// damage alone, and computing it backwards leads to the place.
func FlippedBit(file io.Reader) (offset int64, mask byte, err error) {
	w := NewWriter(io.Discard, true)
	size, err := io.Copy(w, file)
	if err != nil {
		return 0, 0, err
	}
	back := backwardTable()
	for sum, at := w.sum, size-1; sum != 0 && at >= 0; at-- {
		sum = sum<<8 ^ back[sum>>56]
		if sum < 256 && bits.OnesCount64(sum) == 1 {
			return at, byte(sum), nil
		}
	}
	return 0, 0, nil
}

// backwardTable returns the table that undoes one byte of a checksum. Its index is the highest byte of that checksum.
func backwardTable() (table [256]uint64) {
	for b := range uint64(len(table)) {
		sum := checksum(0, []byte{byte(b)})
		table[sum>>56] = sum<<8 | b
	}
	return table
}
