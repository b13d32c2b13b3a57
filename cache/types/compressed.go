package types

// Compressor lets the memories of a store keep leaves of lists and hashes compressed. Memory.At returns a decoded copy
// of such a leaf, which is only for reading. The leaf keeps its number, so views and drafts notice nothing.
type Compressor interface {
	// Measure returns the sizes of a block without decoding it. It returns zeros for a raw block.
	Measure(m Memory, block uint32) (used, raw, stored int)

	// Expand makes a block raw, and reports whether it was compressed.
	Expand(m Memory, block uint32) bool

	// Copy returns a new block with the compressed bytes of another one, or 0 if the caller has to copy raw bytes.
	Copy(to, from Memory, block uint32) uint32
}

// UseCompressor must be called when the store gets a compressed leaf.
func (s *Store) UseCompressor(c Compressor) { s.compressor = c }

func (s *Store) measure(m Memory, block uint32) (used, raw, stored int) {
	if s.compressor == nil {
		return 0, 0, 0
	}
	return s.compressor.Measure(m, block)
}

func (s *Store) isCompressed(m Memory, block uint32) bool {
	_, raw, _ := s.measure(m, block)
	return raw != 0
}

// sizesOf returns the memory of a block without compression, and as it is.
func (s *Store) sizesOf(m Memory, block uint32) (raw, stored int) {
	if _, raw, stored = s.measure(m, block); raw != 0 {
		return raw, stored
	}
	raw = len(m.At(block))
	return raw, raw
}

// copyCompressed is Compressor.Copy for a store that may have no Compressor.
func (s *Store) copyCompressed(to, from Memory, block uint32) uint32 {
	if s.compressor == nil {
		return 0
	}
	return s.compressor.Copy(to, from, block)
}

// expand precedes a change of a block. The store must have a Compressor.
func (t *Container) expand(block uint32) {
	if t.s.compressor.Expand(t.memory(), block) {
		t.changes.Raw, t.changes.Expanded = true, true
	}
}

// usedBy returns the used bytes of a block without decoding it.
func (t *Container) usedBy(block uint32) int {
	if n, _, _ := t.s.measure(t.memory(), t.resolve(block)); n != 0 {
		return n
	}
	return used(t.at(block))
}

// Changes says which leaves may be worth compressing after a container has changed.
type Changes struct {
	From, To uint32 // the changed elements of a list lie between these ranks; removals at its ends do not count
	Raw      bool   // a leaf is new, has got a long element, or has been expanded
	Expanded bool
}

// Changes returns the changes since the container was opened.
func (t *Container) Changes() Changes { return t.changes }

// note adds a rank. An insertion moves the elements behind it, so the range always grows.
func (c *Changes) note(rank int) {
	if c.To == 0 {
		c.From = uint32(rank)
	}
	c.From, c.To = min(c.From, uint32(rank)), max(c.To, uint32(rank))+1
}

// noteRemoval precedes the removal of n elements from a rank on.
func (l *List) noteRemoval(rank, n int) {
	if inside := rank > 0 && rank+n < l.Len(); inside || l.changes.To != 0 {
		l.changes.note(rank)
	}
}

// Leaf is a block with the elements of a large container from one rank up to another.
type Leaf struct {
	Memory   Memory
	Block    uint32
	From, To int
}

// Bytes returns the used part of the leaf, for reading.
func (l Leaf) Bytes() []byte {
	b := l.Memory.At(l.Block)
	return b[:used(b)]
}

// LeafAt returns the leaf of the element with a rank, without decoding it. The container must be large.
func (t *Container) LeafAt(rank int) Leaf {
	var p path
	t.seek(&p, rank)
	from, n := rank-p[0].i, t.size
	if t.height > 0 {
		n = below(t.at(p[1].block), p[1].i)
	}
	return Leaf{t.memory(), t.resolve(p[0].block), from, from + n}
}
