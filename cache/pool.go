package cache

import (
	"math/bits"
	"unsafe"
)

// pool stores values of one type (pages, deadlines, blobs) in arrays of 8 or 64 and refers to them by number. The
// garbage collector does not scan types without pointers. Growth copies only the list of arrays. Large values have
// short arrays, because each owner has a partly used one. take always returns the lowest free number, and an array
// without values in use is returned to the heap. So when a pool shrinks, the values in use move to the low arrays over
// time.
//
// The zero value is an empty pool.
type pool[T any, A [8]struct{} | [64]struct{}] struct {
	each     A        // has the length of an array, which is thus a constant for the compiler
	arrays   []*T     // their first values; the nil check of a pointer to an array would cost each lookup a cache miss
	free     []uint64 // one bit for each free number; all bits of an array are set if it does not exist
	full     []uint64 // one bit for each word of free that is 0, so that take skips 4,096 numbers at once
	room     int      // all bits are set in the words of full before this one
	live     int
	existing int // number of arrays that exist
	spare    int // number of the one array without values in use, + 1; 0: none
}

type (
	pagePool     = pool[page, [8]struct{}]
	deadlinePool = pool[deadlines, [8]struct{}]
	blobPool     = pool[blob, [64]struct{}]
	refPool      = pool[ref, [64]struct{}]
)

// at returns the value with this number, which must be in use.
func (p *pool[T, A]) at(n uint32) *T {
	first := p.arrays[n/uint32(len(p.each))]
	return (*T)(unsafe.Add(unsafe.Pointer(first), uintptr(n)%uintptr(len(p.each))*unsafe.Sizeof(*first)))
}

// inUse reports whether a number is in use.
func (p *pool[T, A]) inUse(n uint32) bool {
	return int(n>>6) < len(p.free) && p.free[n>>6]>>(n&63)&1 == 0
}

// take returns a number that was free. Its value is zero or left over from the previous use.
func (p *pool[T, A]) take() uint32 {
	n := p.lowestFree()
	word, a := n>>6, n/len(p.each)
	if a == len(p.arrays) {
		p.arrays = append(p.arrays, nil)
	}
	if p.arrays[a] == nil {
		p.arrays[a] = &make([]T, len(p.each))[0]
		p.existing++
	}
	if p.spare == a+1 {
		p.spare = 0
	}
	p.free[word] &^= 1 << (n & 63)
	if p.free[word] == 0 {
		p.full[word>>6] |= 1 << (word & 63)
	}
	p.live++
	return uint32(n)
}

// lowestFree returns the lowest free number, and extends free and full to it.
func (p *pool[T, A]) lowestFree() int {
	for p.room < len(p.full) && p.full[p.room] == ^uint64(0) {
		p.room++
	}
	if p.room == len(p.full) {
		p.full = append(p.full, 0)
	}
	word := p.room<<6 | bits.TrailingZeros64(^p.full[p.room])
	if word == len(p.free) {
		p.free = append(p.free, ^uint64(0))
	}
	return word<<6 | bits.TrailingZeros64(p.free[word])
}

// give frees a number. It keeps one array without values in use: otherwise a value that comes and goes would
// allocate an array each time.
func (p *pool[T, A]) give(n uint32) {
	word, a := int(n>>6), int(n)/len(p.each)
	p.free[word] |= 1 << (n & 63)
	p.full[word>>6] &^= 1 << (word & 63)
	p.live--
	p.room = min(p.room, word>>6)
	ofArray := (uint64(1)<<len(p.each) - 1) << (a * len(p.each) & 63)
	if p.free[word]&ofArray != ofArray {
		return
	}
	if p.spare != 0 {
		drop := max(a, p.spare-1)
		a = min(a, p.spare-1)
		p.arrays[drop] = nil
		p.existing--
	}
	p.spare = a + 1
}

// bytes returns the memory of the arrays.
func (p *pool[T, A]) bytes() int {
	return p.existing*len(p.each)*int(unsafe.Sizeof(*new(T))) + 8*(cap(p.arrays)+cap(p.free)+cap(p.full))
}

// idleBytes returns the part of bytes that holds no value in use.
func (p *pool[T, A]) idleBytes() int { return p.bytes() - p.live*int(unsafe.Sizeof(*new(T))) }
