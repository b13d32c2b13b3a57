package types

import "encoding/binary"

// A Lookup can also follow the way to a map's last entry:
//
//	for all: l.ReadLast()
//	for all: l.Touch()
//	for all: more = l.DescendLast()      these three for the lookups that have more

// LookupLast begins a lookup of the last entry in a stored map. It returns false if the map has no blocks.
func (s *Store) LookupLast(l *Lookup, value []byte) bool {
	if len(value) < largeBytes || count(value) != large {
		return false
	}
	l.store, l.annex, l.block, l.height = s, annexOf(value), binary.LittleEndian.Uint32(value[4:]), int(value[2])
	return true
}

// ReadLast reads the beginning of the next block.
func (l *Lookup) ReadLast() {
	b := l.store.memories[l.annex].At(l.block)
	if l.height > 0 {
		l.wanted = b[headBytes+itemBytes*(count(b)-1):][:itemBytes]
		return
	}
	_, value := lastPair(b)
	l.wanted = value[:min(len(value), lineBytes)]
}

// DescendLast chooses the next block. It returns false at the last leaf.
func (l *Lookup) DescendLast() bool {
	if l.height == 0 {
		return false
	}
	l.height--
	l.block = binary.LittleEndian.Uint32(l.wanted[8:])
	return true
}
