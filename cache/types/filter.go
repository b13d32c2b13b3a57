package types

// When a list's leaf is compressed, it gets two Bloom filters of its entries. A search only decodes the leaf if the
// entry passes both. They are stored in bytes that would otherwise be unused, so they cost no memory:
//
//   - The first is the leaf's key in its parent, since lists don't need keys. Zero lets every entry pass. The key
//     survives decompression, so dropFilter must be called for each new entry.
//   - The second fills the rest of the leaf's cell (its allocation) after the compressed bytes, and is freed with the
//     cell.
//
// The first filter alone has a false positive rate of 1% for leaves with 3 entries, and 32% for leaves with 27.
// Snapshots include neither filter.

// probe holds two bit positions for each filter, as fractions of the filter's size.
type probe struct{ inKey, inCell [2]uint16 }

func (s *Store) probeOf(e []byte) probe {
	h := uint64(s.hash(e)) * 0x9e3779b97f4a7c15
	h ^= h >> 32
	return probe{[2]uint16{uint16(h), uint16(h >> 16)}, [2]uint16{uint16(h >> 32), uint16(h >> 48)}}
}

func (q probe) keyBits() uint64 { return 1<<(q.inKey[0]>>10) | 1<<(q.inKey[1]>>10) }

// bitOf returns the byte and the mask for a position in a non-empty filter.
func bitOf(filter []byte, position uint16) (b *byte, mask byte) {
	bit := uint(position) * uint(8*len(filter)) >> 16
	return &filter[bit/8], 1 << (bit % 8)
}

// BuildFilters must be called after compressing a list's leaf. b holds the leaf's raw bytes, and filter is the zeroed
// slice that partialCompressor.Filter returns for it.
func (s *Store) BuildFilters(l Leaf, b, filter []byte) {
	key, at := uint64(0), offset(b, 0, 0)
	for _, short := range b[headBytes:at] {
		var e []byte
		e, at = entryAt(b, short, at)
		q := s.probeOf(e)
		key |= q.keyBits()
		if len(filter) == 0 {
			continue
		}
		for _, position := range q.inCell {
			bits, mask := bitOf(filter, position)
			*bits |= mask
		}
	}
	if l.parent != 0 { // views and drafts that share the parent also share the leaf; see dropFilter
		setKey(l.Memory.At(l.parent), l.place, key)
	}
}

// dropFilter must be called when an entry is added to the leaf on a path. It edits the parent even if there is no
// filter yet, so that a view of the old leaf never sees a filter that is built later.
func (t *Container) dropFilter(p *path) {
	if t.width == 0 && t.height > 0 {
		setKey(t.edit(p[1].block), p[1].i, 0)
	}
}

// admits reports whether a leaf may contain the probe's entry.
func (l *List) admits(leaf item, q probe) bool {
	if leaf.key != 0 && q.keyBits()&^leaf.key != 0 {
		return false
	}
	if l.s.compressor == nil || l.root == 0 {
		return true
	}
	filter := l.s.compressor.Filter(l.memory(), l.resolve(leaf.child))
	if len(filter) == 0 {
		return true
	}
	for _, position := range q.inCell {
		if bits, mask := bitOf(filter, position); *bits&mask == 0 {
			return false
		}
	}
	return true
}
