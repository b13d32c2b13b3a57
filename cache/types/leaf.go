package types

import (
	"bytes"
	"encoding/binary"
)

// A leaf holds n elements, each with a key of 0, 1, 4, 6 or 8 bytes (the width):
//
//	| n 2 | bytes 4 | keys width x n | lengths 1 x n | entries |
//
// bytes is the size of the whole leaf. An entry of 255 bytes or more has the length 255 and begins with its true
// length in 4 bytes. The position of an entry is the sum of the lengths before it, which are added eight at a time.
const (
	headBytes = 6
	long      = 255
)

const (
	lowBytes  = 0x00ff00ff00ff00ff
	lowBits   = 0x0101010101010101
	highBits  = 0x8080808080808080
	addsWords = 0x0001000100010001
)

func count(b []byte) int { return int(binary.LittleEndian.Uint16(b)) }
func used(b []byte) int  { return int(binary.LittleEndian.Uint32(b[2:])) }
func setHead(b []byte, n, used int) {
	binary.LittleEndian.PutUint16(b, uint16(n))
	binary.LittleEndian.PutUint32(b[2:], uint32(used))
}

// cost returns the bytes that an entry adds to a leaf.
func cost(width, entry int) int {
	if entry >= long {
		entry += 4
	}
	return width + 1 + entry
}

// length returns the bytes of the entry at a position, including the true length of a long one.
func length(b []byte, short byte, at int) int {
	if short == long {
		return 4 + int(binary.LittleEndian.Uint32(b[at:]))
	}
	return int(short)
}

// offset returns the position of entry i, or the end of the last one if i is n.
func offset(b []byte, width, i int) int {
	n := count(b)
	if i == 0 {
		return headBytes + (width+1)*n
	}
	lengths := b[headBytes+width*n:][:n]
	if n-i < i {
		if size, ok := sum(lengths[i:]); ok {
			return used(b) - size
		}
	}
	return skip(b, lengths[:i], headBytes+(width+1)*n)
}

// skip returns the end of the entries with some lengths, which begin at a position.
func skip(b, lengths []byte, at int) int {
	if size, ok := sum(lengths); ok {
		return at + size
	}
	for _, short := range lengths {
		at += length(b, short, at)
	}
	return at
}

// sum adds lengths. It returns false if one of them is that of a long entry.
func sum(lengths []byte) (size int, ok bool) {
	for ; len(lengths) >= 8; lengths = lengths[8:] {
		w := binary.LittleEndian.Uint64(lengths)
		if (^w-lowBits)&w&highBits != 0 {
			return 0, false
		}
		size += int((w&lowBytes + w>>8&lowBytes) * addsWords >> 48)
	}
	for _, short := range lengths {
		if short == long {
			return 0, false
		}
		size += int(short)
	}
	return size, true
}

// entryAt returns the entry with the given position and length byte, and the position of the next one.
func entryAt(b []byte, short byte, at int) (e []byte, next int) {
	next = at + length(b, short, at)
	if short == long {
		at += 4
	}
	return b[at:next:next], next
}

func entry(b []byte, width, i int) []byte {
	e, _ := entryAt(b, b[headBytes+width*count(b)+i], offset(b, width, i))
	return e
}

// search returns the first of the entries from i to j that equals e, or -1. The entries of a container often begin
// alike, so it compares their last four bytes first.
func search(b []byte, width, i, j int, e []byte) int {
	var ending, mask uint32
	for _, c := range e[max(len(e)-4, 0):] {
		ending, mask = ending>>8|uint32(c)<<24, mask>>8|0xff<<24
	}
	at := offset(b, width, i)
	for n, short := range b[headBytes+width*count(b):][i:j] {
		end := at + length(b, short, at)
		if binary.LittleEndian.Uint32(b[end-4:end])&mask == ending { // the head precedes even a short entry
			if other, _ := entryAt(b, short, at); bytes.Equal(other, e) {
				return i + n
			}
		}
		at = end
	}
	return -1
}

func key(b []byte, width, i int) uint64 {
	at := b[headBytes+width*i:]
	switch width {
	case 0:
		return 0
	case 1:
		return uint64(at[0])
	case 4:
		return uint64(binary.LittleEndian.Uint32(at))
	case fewBytes:
		return uint64(binary.LittleEndian.Uint32(at))<<16 | uint64(binary.LittleEndian.Uint16(at[4:]))<<48
	}
	return binary.LittleEndian.Uint64(at)
}

func putKey(b []byte, width, i int, key uint64) {
	at := b[headBytes+width*i:]
	switch width {
	case 0:
	case 1:
		at[0] = byte(key)
	case 4:
		binary.LittleEndian.PutUint32(at, uint32(key))
	case fewBytes:
		binary.LittleEndian.PutUint32(at, uint32(key>>16))
		binary.LittleEndian.PutUint16(at[4:], uint16(key>>48))
	default:
		binary.LittleEndian.PutUint64(at, key)
	}
}

// put inserts an element at i. The block has room for it: see cost.
func put(b []byte, width, i int, k uint64, e []byte) {
	n, end := count(b), used(b)
	at := end
	if i < n {
		at = offset(b, width, i)
	}
	lengths, entries := headBytes+width*n, headBytes+(width+1)*n
	size := cost(width, len(e))
	copy(b[at+size:], b[at:end])
	copy(b[entries+width+1:], b[entries:at])
	copy(b[lengths+i+width+1:], b[lengths+i:entries])
	copy(b[lengths+width:], b[lengths:lengths+i])
	copy(b[headBytes+width*(i+1):], b[headBytes+width*i:lengths])
	setHead(b, n+1, end+size)
	putKey(b, width, i, k)
	at += width + 1
	short := &b[lengths+width+i]
	if *short = byte(min(len(e), long)); *short == long {
		binary.LittleEndian.PutUint32(b[at:], uint32(len(e)))
		at += 4
	}
	copy(b[at:], e)
}

// cut removes the elements from i to j.
func cut(b []byte, width, i, j int) {
	n, end := count(b), used(b)
	lengths, d := headBytes+width*n, j-i
	from := offset(b, width, i)
	to := skip(b, b[lengths+i:lengths+j], from)
	at := headBytes + width*i
	at += copy(b[at:], b[headBytes+width*j:lengths+i])
	at += copy(b[at:], b[lengths+j:from])
	at += copy(b[at:], b[to:end])
	if at != end-(width+1)*d-(to-from) {
		panic("types: a leaf has a wrong size")
	}
	setHead(b, n-d, at)
}

// join appends the elements of another leaf from i to j. The block has room for them.
func join(b, other []byte, width, i, j int) {
	n, end, d := count(b), used(b), j-i
	from, to := offset(other, width, i), offset(other, width, j)
	lengths, entries := headBytes+width*n, headBytes+(width+1)*n
	copy(b[entries+(width+1)*d:], b[entries:end])
	copy(b[lengths+width*d:], b[lengths:entries])
	copy(b[lengths:], other[headBytes+width*i:headBytes+width*j])
	otherLengths := headBytes + width*count(other)
	copy(b[entries+width*d:], other[otherLengths+i:otherLengths+j])
	copy(b[end+(width+1)*d:], other[from:to])
	setHead(b, n+d, end+(width+1)*d+to-from)
}

// An inner block holds n items, one for each child:
//
//	| n 2 | bytes 4 | { key 8 | child 4 | elements below 4 } x n |
//
// The key is at most the key of each element in the child, and at least that of each element before. The key of the
// first child has no meaning. Lists use the keys of their leaves otherwise: see filter.go.
const itemBytes = 16

type item struct {
	key   uint64
	child uint32
	below uint32 // elements
}

func itemAt(b []byte, i int) item {
	at := b[headBytes+itemBytes*i:][:itemBytes]
	return item{binary.LittleEndian.Uint64(at), binary.LittleEndian.Uint32(at[8:]), binary.LittleEndian.Uint32(at[12:])}
}

func below(b []byte, i int) int {
	return int(binary.LittleEndian.Uint32(b[headBytes+itemBytes*i+12:]))
}

func addBelow(b []byte, i, d int) {
	at := b[headBytes+itemBytes*i+12:]
	binary.LittleEndian.PutUint32(at, uint32(int(binary.LittleEndian.Uint32(at))+d))
}

func setItem(b []byte, i int, it item) {
	at := b[headBytes+itemBytes*i:][:itemBytes]
	binary.LittleEndian.PutUint64(at, it.key)
	binary.LittleEndian.PutUint32(at[8:], it.child)
	binary.LittleEndian.PutUint32(at[12:], it.below)
}

func setKey(b []byte, i int, key uint64) {
	binary.LittleEndian.PutUint64(b[headBytes+itemBytes*i:], key)
}

func putItem(b []byte, i int, it item) {
	n, at := count(b), headBytes+itemBytes*i
	copy(b[at+itemBytes:], b[at:used(b)])
	setHead(b, n+1, headBytes+itemBytes*(n+1))
	setItem(b, i, it)
}

func cutItems(b []byte, i, j int) {
	n := count(b)
	copy(b[headBytes+itemBytes*i:], b[headBytes+itemBytes*j:used(b)])
	setHead(b, n-(j-i), headBytes+itemBytes*(n-(j-i)))
}
