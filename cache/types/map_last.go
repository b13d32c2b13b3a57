package types

// These methods reach a map's last entry along the right edge of its tree, without comparing keys. The map must not be
// empty.

// lastLeaf returns the number of the last leaf.
func (m *Map) lastLeaf() uint32 {
	m.flush()
	if m.height == 0 {
		return m.root
	}
	known := &m.s.last
	if m.view == nil && known.root == m.root && known.annex == m.annex && known.version == m.s.version {
		return known.leaf
	}
	block := m.root
	for range m.height {
		b := m.at(block)
		block = itemAt(b, count(b)-1).child
	}
	if m.view == nil {
		*known = knownLeaf{version: m.s.version, annex: m.annex, root: m.root, leaf: block}
	}
	return block
}

func lastPair(leaf []byte) (name, value []byte) {
	return pair(entry(leaf, mapWidth, count(leaf)-1))
}

// Last returns the name and value of the last entry.
func (m *Map) Last() (name, value []byte) { return lastPair(m.at(m.lastLeaf())) }

// LastKey returns the key of the last entry.
func (m *Map) LastKey() uint64 {
	leaf := m.at(m.lastLeaf())
	return key(leaf, m.width, count(leaf)-1)
}

// Shared reports whether a view or a draft may need the map's blocks. If not, the value from Last may be modified.
func (m *Map) Shared() bool { return m.view != nil || m.newest() != nil }

// EditLast returns the value of the last entry, for a caller that changes its bytes.
func (m *Map) EditLast() []byte {
	_, value := lastPair(m.edit(m.lastLeaf()))
	return value
}
