package types

import "encoding/binary"

// Spot is the position of a value in a map. It lets a caller change part of the value without another search, and
// without copying the rest. It is valid until the next change of any container, other than by Replace.
type Spot struct {
	leaf      []byte
	i         int // the entry's position in the leaf
	at, end   int // the value's bytes in the leaf
	size      int // of the entry
	leafLimit int // Store.leaf, or 0 if the leaf is the run of a small map
}

// Locate points s to the value of a key, and reports whether there is one.
func (m *Map) Locate(s *Spot, k uint64, name []byte) bool {
	if leaf := m.leafOf(k); leaf != 0 {
		b, i := m.at(leaf), int(m.s.knownAt(k).place)
		if i < count(b) && key(b, m.width, i) == k && string(s.set(b, i, m.s.leaf)) == string(name) {
			return true
		}
	}
	var p path
	if !m.get(&p, k, name) {
		return false
	}
	if leaf := p[0].block; leaf == 0 {
		s.set(m.run, p[0].i, 0)
	} else {
		s.set(m.at(leaf), p[0].i, m.s.leaf)
	}
	return true
}

// set points s to entry i of a leaf, and returns the entry's name.
func (s *Spot) set(leaf []byte, i, leafLimit int) (name []byte) {
	e, end := entryAt(leaf, leaf[headBytes+mapWidth*count(leaf)+i], offset(leaf, mapWidth, i))
	name, value := pair(e)
	s.leaf, s.i, s.at, s.end, s.size, s.leafLimit = leaf, i, end-len(value), end, len(e), leafLimit
	return name
}

// Value returns the value.
func (s *Spot) Value() []byte { return s.leaf[s.at:s.end:s.end] }

// Allows reports whether the value can grow by some bytes, or shrink if growth is negative, without its leaf being
// resized, split or merged.
func (s *Spot) Allows(growth int) bool {
	after := used(s.leaf) + growth
	switch {
	case growth == 0:
		return true
	case s.leafLimit == 0 || (s.size < long) != (s.size+growth < long):
		return false
	case growth > 0:
		return after <= len(s.leaf) && (after <= s.leafLimit || count(s.leaf) == 1)
	}
	return after >= len(s.leaf)/8*7 && after >= s.leafLimit/3
}

// Replace replaces the value's bytes from at up to end. The spot must allow the growth, the map must not be Shared, and
// with must not alias a container.
func (s *Spot) Replace(at, end int, with []byte) {
	b, all := s.leaf, used(s.leaf)
	if growth := len(with) - (end - at); growth != 0 {
		copy(b[s.at+end+growth:], b[s.at+end:all])
		setHead(b, count(b), all+growth)
		if s.size, s.end = s.size+growth, s.end+growth; s.size < long {
			b[headBytes+mapWidth*count(b)+s.i] = byte(s.size)
		} else {
			binary.LittleEndian.PutUint32(b[s.end-s.size-4:], uint32(s.size))
		}
	}
	copy(b[s.at+at:], with)
}
