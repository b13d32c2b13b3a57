package types

// maxExpected is the number of keys whose leaves Map.Expect loads together.
const maxExpected = 16

// Expect prepares for Get of some keys without names. If their leaves are not in the processor's cache, that is much
// faster than waiting for one after another. It never changes a result.
func (m *Map) Expect(keys []uint64) {
	if m.height == 0 || m.pending > 0 {
		return
	}
	leaves := make([]uint32, 0, maxExpected)
	for _, k := range keys[:min(len(keys), maxExpected)] {
		block := m.root
		for range m.height {
			b := m.at(block)
			block = itemAt(b, lastBelow(b[headBytes:], itemBytes, count(b), k+1)).child
		}
		if leaves = append(leaves, block); m.view == nil {
			m.s.remember(m.annex, m.root, block, 0, k)
		}
	}
	for _, leaf := range leaves {
		m.at(leaf) // reads the length of the block
	}
}
