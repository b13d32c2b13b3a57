package types

import "encoding/binary"

// LookupEdge begins a lookup of a container's first or last leaf, whose only step is DescendEdge. It returns false if
// the container has no blocks.
func (s *Store) LookupEdge(l *Lookup, value []byte) bool {
	if len(value) < largeBytes || count(value) != large {
		return false
	}
	*l = Lookup{store: s, annex: annexOf(value), block: binary.LittleEndian.Uint32(value[4:]), height: int(value[2])}
	return true
}

// DescendEdge chooses the first or last child of the next block. It returns false at a leaf.
func (l *Lookup) DescendEdge(last bool) bool {
	if l.height == 0 {
		return false
	}
	b, i := l.store.memories[l.annex].At(l.block), 0
	if last {
		i = count(b) - 1
	}
	l.block, l.height = itemAt(b, i).child, l.height-1
	return true
}
