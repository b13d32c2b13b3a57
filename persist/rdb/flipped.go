package rdb

import "io"

// FlippedBits finds the bits of a single byte that, if flipped, would make the checksum at the end of file correct. It
// returns the byte's offset and a bit mask, which is 0 if there is no such byte. Other kinds of corruption are mistaken
// for this one with a probability of 2^-56 per byte in the file.
//
// The CRC of an intact file, including its trailing checksum, is 0, and CRCs are linear. The CRC of a corrupt file is
// therefore the CRC of the error pattern alone, and running it backwards leads to the error's position.
func FlippedBits(file io.Reader) (offset int64, mask byte, err error) {
	w := NewWriter(io.Discard, true)
	size, err := io.Copy(w, file)
	if err != nil {
		return 0, 0, err
	}
	back := backwardTable()
	for sum, at := w.sum, size-1; sum != 0 && at >= 0; at-- {
		sum = sum<<8 ^ back[sum>>56]
		if sum < 256 {
			return at, byte(sum), nil
		}
	}
	return 0, 0, nil
}

// backwardTable returns the table that undoes one byte of a CRC computation. It is indexed by the CRC's high byte.
func backwardTable() (table [256]uint64) {
	for b := range uint64(len(table)) {
		sum := checksum(0, []byte{byte(b)})
		table[sum>>56] = sum<<8 | b
	}
	return table
}
