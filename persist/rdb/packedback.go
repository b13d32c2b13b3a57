package rdb

import "encoding/binary"

// leastPadded is the size of the smallest entry of a listpack that appendBack follows with a needless byte.
const leastPadded = 1<<14 - 1

// withShortBacks returns a valid listpack in the form of Redis 8.8, which has no needless byte in the size behind an entry. That server
// misreads the form of appendBack, and all earlier ones misread its form. The result is b itself if both are equal.
func withShortBacks(b []byte) []byte {
	var p packed
	if len(b) < leastPadded || p.open(listpack, b) != nil {
		return b
	}
	var short []byte
	copied := 0 // bytes of b
	for {
		e, ok, _ := p.next()
		if !ok {
			break
		}
		const head = 5 // of a long string
		if back := p.last + head + len(e.text); head+len(e.text) >= leastPadded && b[back] == 0 {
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
