package types

import "encoding/binary"

// Most lists are queues: elements arrive at one end and leave at the other. The functions here change a stored value without
// opening it, and visit each block on the way to an end once. They only work if no block has to be split, merged or kept for a
// view, which are most cases. The leaf at an end has up to half of its memory in reserve, because resizing it for every few
// elements takes longer than all other work.

// end is the way to the first or the last leaf of a large list.
type end struct {
	memory Memory
	block  uint32 // the leaf
	leaf   []byte
	height int
	items  [len(path{})][]byte // of the inner blocks on the way, from the root down
}

// seekEnd finds the first or the last leaf. It returns false if the list is small, if a view may need its blocks,
// or if the leaf is compressed.
func (s *Store) seekEnd(p *end, value []byte, first bool) bool {
	if len(value) != largeBytes || count(value) != large {
		return false
	}
	if history := binary.LittleEndian.Uint32(value[8:]); history != 0 && s.histories[history].newest() != nil {
		return false
	}
	p.memory, p.height = s.memories[annexOf(value)], int(value[2])
	p.block = binary.LittleEndian.Uint32(value[4:])
	for l := range p.height {
		inner, at := p.memory.At(p.block), headBytes
		if !first {
			at += itemBytes * (count(inner) - 1)
		}
		p.items[l] = inner[at:][:itemBytes]
		p.block = binary.LittleEndian.Uint32(p.items[l][8:])
	}
	if s.compressor != nil && s.isCompressed(p.memory, p.block) {
		return false
	}
	p.leaf = p.memory.At(p.block)
	return true
}

// grow changes the numbers of elements in the value and on the way. It returns that of the list.
func (p *end) grow(value []byte, d int) (size int) {
	for _, it := range p.items[:p.height] {
		b := it[12:]
		binary.LittleEndian.PutUint32(b, uint32(int(binary.LittleEndian.Uint32(b))+d))
	}
	size = int(binary.LittleEndian.Uint32(value[12:])) + d
	binary.LittleEndian.PutUint32(value[12:], uint32(size))
	return size
}

// PushEnd adds an element before or behind all others of a list. It changes the stored value in place, and returns the new
// number of elements. If it returns 0, the element is still to be inserted.
func (s *Store) PushEnd(value, e []byte, first bool) (size int) {
	var p end
	if len(e) >= long || !s.seekEnd(&p, value, first) { // before the copy: only numbers get shorter when packed
		return 0
	}
	s.scratch = appendPacked(s.buffer(), e)
	e = s.scratch
	all := used(p.leaf) + 1 + len(e)
	if len(e) >= long || all > s.leaf {
		return 0
	}
	if all > len(p.leaf) {
		p.memory.Resize(p.block, min(all+all/2, s.leaf))
		s.seekEnd(&p, value, first)
	}
	b := p.leaf
	n := count(b)
	entries, end := headBytes+n, used(b)
	if first {
		copy(b[entries+1+len(e):], b[entries:end])
		copy(b[headBytes+1:], b[headBytes:entries])
		copy(b[entries+1:], e)
		b[headBytes] = byte(len(e))
	} else {
		copy(b[entries+1:], b[entries:end])
		copy(b[end+1:], e)
		b[entries] = byte(len(e))
	}
	setHead(b, n+1, all)
	if p.height > 0 {
		binary.LittleEndian.PutUint64(p.items[p.height-1], 0) // as dropFilter does
	}
	return p.grow(value, 1)
}

// TakeEnd calls f for the first or the last element of a list, and then removes it. It changes the stored value in place. If it
// returns false, it has done neither. f must not change the list.
func (s *Store) TakeEnd(value []byte, first bool, f func(e []byte)) bool {
	var p end
	if !s.seekEnd(&p, value, first) {
		return false
	}
	b := p.leaf
	n := count(b)
	entries, end := headBytes+n, used(b)
	size := int(b[entries-1])
	if first {
		size = int(b[headBytes])
	}
	all := end - 1 - size
	if n == 1 || size == long || all < len(b)/2 {
		return false
	}
	if first {
		f(unpack(&s.number, b[entries:entries+size]))
		copy(b[headBytes:], b[headBytes+1:entries])
		copy(b[entries-1:], b[entries+size:end])
	} else {
		f(unpack(&s.number, b[end-size:end]))
		copy(b[entries-1:], b[entries:end-size])
	}
	setHead(b, n-1, all)
	p.grow(value, -1)
	return true
}
