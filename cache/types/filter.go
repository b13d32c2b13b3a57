package types

// When a leaf of a list is compressed, it gets two Bloom filters of its entries. A search decodes the leaf only if both
// admit the entry. They lie in bytes that would otherwise be unused, so they need no memory:
//
//   - One is the key of the leaf in its parent, since lists have no keys. Zero admits all entries. The key outlasts the
//     compression, so dropFilter must go with each new entry.
//   - The other fills the leaf's cell behind the compressed bytes, and ends with that cell.
//
// The first alone admits 1 % of the leaves with three jobs, and 32 % of those with 27 UUIDs. Snapshots have neither.

// probe has two positions for each filter, as fractions of its size.
type probe struct{ inKey, inCell [2]uint16 }

func (s *Store) probeOf(e []byte) probe {
	h := uint64(s.hash(e)) * 0x9e3779b97f4a7c15
	h ^= h >> 32
	return probe{[2]uint16{uint16(h), uint16(h >> 16)}, [2]uint16{uint16(h >> 32), uint16(h >> 48)}}
}

func (q probe) keyBits() uint64 { return 1<<(q.inKey[0]>>10) | 1<<(q.inKey[1]>>10) }

// bitOf returns the byte and the mask for a position in a filter that is not empty.
func bitOf(filter []byte, position uint16) (b *byte, mask byte) {
	bit := uint(position) * uint(8*len(filter)) >> 16
	return &filter[bit/8], 1 << (bit % 8)
}

// BuildFilters must follow the compression of a leaf of a list. b has its raw bytes, and filter has the zeros that
// partialCompressor.Filter returns for it.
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
	if l.parent != 0 { // views and drafts that share the parent also share the leaf: see dropFilter
		setKey(l.Memory.At(l.parent), l.place, key)
	}
}

// dropFilter goes with a new entry in the leaf on a path. It edits the parent even if that has no filter yet, so that a
// view with the old leaf does not see a later one.
func (t *Container) dropFilter(p *path) {
	if t.width == 0 && t.height > 0 {
		setKey(t.edit(p[1].block), p[1].i, 0)
	}
}

// admits reports whether a leaf may have the entry of a probe.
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
