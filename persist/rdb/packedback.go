package rdb

import "encoding/binary"

// minPaddedEntry is the size of the smallest listpack entry for which appendBack writes a redundant byte.
const minPaddedEntry = 1<<14 - 1

// withShortBacks converts a valid listpack to the Redis 8.8 encoding, in which the back length that follows each entry
// has no redundant byte. Redis 8.8 misreads the encoding that appendBack writes, and all earlier versions misread the
// 8.8 encoding. If the two encodings are identical, withShortBacks returns b itself.
func withShortBacks(b []byte) []byte {
	var p packed
	if len(b) < minPaddedEntry || p.open(listpack, b) != nil {
		return b
	}
	var short []byte
	copied := 0 // bytes of b copied so far
	for {
		e, ok, _ := p.next()
		if !ok {
			break
		}
		const head = 5 // header size of a long string
		if back := p.last + head + len(e.text); head+len(e.text) >= minPaddedEntry && b[back] == 0 {
			short = append(append(short, b[copied:back]...), b[back+1]&^128)
			copied = back + 2
		}
	}
	if copied == 0 {
		return b
	}
	short = append(short, b[copied:]...)
	binary.LittleEndian.PutUint32(short, uint32(len(short)))
	return short
}
