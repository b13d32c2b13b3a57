package types

// Compressor lets a store's memories keep the leaves of lists and hashes compressed. For such a leaf, Memory.At returns
// a read-only decoded copy. The leaf keeps its number, so the container's views (read-only snapshots) and drafts
// (unpublished changes) are unaffected.
type Compressor interface {
	// Measure returns a compressed block's sizes without decoding it: the bytes in use, the size of the block before
	// compression, and its size now. It returns zeros for an uncompressed (raw) block.
	Measure(m Memory, block uint32) (used, raw, stored int)

	// Expand decompresses a block in place, and reports whether it was compressed.
	Expand(m Memory, block uint32) bool

	// Copy copies a block in its compressed form, and returns the new block, or 0 if the caller has to copy the raw
	// bytes.
	Copy(to, from Memory, block uint32) uint32
}

// partialCompressor is a Compressor that spares most commands from decoding a whole leaf.
type partialCompressor interface {
	Compressor

	// Prefix decodes the start of a compressed leaf. It calls need with the bytes decoded so far, and need returns how
	// many are required in total. The result is valid until the next call. The caller may modify it, unless it is the
	// whole leaf.
	Prefix(m Memory, block uint32, need func(prefix []byte) int) []byte

	// Filter returns the filter that Store.BuildFilters built for a leaf. A raw leaf has none.
	Filter(m Memory, block uint32) []byte

	// Fit lowers a compressed leaf's raw size to the size that a new block with the same bytes would have.
	Fit(m Memory, block uint32)
}

// wholeLeaves adapts any Compressor to partialCompressor.
type wholeLeaves struct{ Compressor }

func (wholeLeaves) Prefix(m Memory, block uint32, _ func([]byte) int) []byte { return m.At(block) }
func (wholeLeaves) Filter(Memory, uint32) []byte                             { return nil }
func (wholeLeaves) Fit(Memory, uint32)                                       {}

// UseCompressor must be called once the store contains a compressed leaf.
func (s *Store) UseCompressor(c Compressor) {
	partial, ok := c.(partialCompressor)
	if !ok && c != nil {
		partial = wholeLeaves{c}
	}
	s.compressor = partial
}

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

// sizesOf returns a block's uncompressed size and its actual size.
func (s *Store) sizesOf(m Memory, block uint32) (raw, stored int) {
	if _, raw, stored = s.measure(m, block); raw != 0 {
		return raw, stored
	}
	raw = len(m.At(block))
	return raw, raw
}

// copyCompressed calls Compressor.Copy, or returns 0 if the store has no Compressor.
func (s *Store) copyCompressed(to, from Memory, block uint32) uint32 {
	if s.compressor == nil {
		return 0
	}
	return s.compressor.Copy(to, from, block)
}

// expand decompresses a block before it is changed. The store must have a Compressor.
func (t *Container) expand(block uint32) {
	if t.s.compressor.Expand(t.memory(), block) {
		t.changes.Raw, t.changes.Expanded = true, true
	}
}

// compressedLength returns a compressed leaf's used bytes, or 0 if the leaf is not compressed.
func (t *Container) compressedLength(block uint32) int {
	if t.s.compressor == nil {
		return 0
	}
	return t.measureLength(block)
}

// measureLength is separate from compressedLength so that the latter can be inlined.
func (t *Container) measureLength(block uint32) (used int) {
	if block != 0 && (t.width == 0 || t.pairs) {
		used, _, _ = t.s.compressor.Measure(t.memory(), t.resolve(block))
	}
	return used
}

// decodePrefix calls partialCompressor.Prefix on one of the container's blocks.
func (t *Container) decodePrefix(block uint32, need func(prefix []byte) int) []byte {
	return t.s.compressor.Prefix(t.memory(), t.resolve(block), need)
}

// usedBy returns the used bytes of a block without decoding it.
func (t *Container) usedBy(block uint32) int {
	if n := t.compressedLength(block); n != 0 {
		return n
	}
	return used(t.at(block))
}

// head returns the number of elements and the used bytes of the leaf on a path, without decoding it.
func (t *Container) head(p *path) (n, bytes int) {
	if bytes = t.compressedLength(p[0].block); bytes != 0 {
		return int(t.leafItem(p).below), bytes
	}
	b := t.at(p[0].block)
	return count(b), used(b)
}

// leafItem returns the parent's item for the leaf on a path. A leaf without a parent has key 0.
func (t *Container) leafItem(p *path) item {
	if t.height == 0 {
		return item{child: t.root, below: uint32(t.size)}
	}
	return itemAt(t.at(p[1].block), p[1].i)
}

// keyFor returns the key that the leaf on a path needs if it moves to another position in its parent.
func (t *Container) keyFor(p *path) uint64 {
	if t.width == 0 {
		return t.leafItem(p).key
	}
	return key(t.outline(p[0].block), t.width, 0)
}

// splitAtEdge is like split, but for a path to the start or end of a compressed leaf, which stays compressed.
// Afterwards, the path leads to the new empty leaf.
func (t *Container) splitAtEdge(p *path, k uint64) {
	old, empty := t.leafItem(p), t.alloc(headBytes)
	if p[0].i > 0 {
		t.follow(p, 0, item{key: k, child: empty})
		p[1].i++
	} else {
		t.s.compressor.Fit(t.memory(), t.resolve(old.child)) // Bytes must not depend on compression
		t.follow(p, 0, item{t.keyFor(p), old.child, old.below})
		setItem(t.edit(p[1].block), p[1].i, item{key: old.key, child: empty})
	}
	p[0].block, p[0].i = empty, 0
}

// Changes describes which leaves may be worth compressing after a container has changed.
type Changes struct {
	From, To uint32 // the range of ranks that changed in a list; a removal at either end doesn't start a range
	Raw      bool   // the container may have new uncompressed leaves
	Expanded bool
}

// Changes returns the changes since the container was opened.
func (t *Container) Changes() Changes { return t.changes }

// note adds a rank to the range. To always increases, because an insertion shifts the elements after it.
func (c *Changes) note(rank int) {
	if c.To == 0 {
		c.From = uint32(rank)
	}
	c.From, c.To = min(c.From, uint32(rank)), max(c.To, uint32(rank))+1
}

// noteRemoval must be called before removing n elements starting at rank.
func (l *List) noteRemoval(rank, n int) {
	if inside := rank > 0 && rank+n < l.Len(); inside || l.changes.To != 0 {
		l.changes.note(rank)
	}
}

// Leaf is a block that holds a large container's elements from rank From up to To.
type Leaf struct {
	Memory   Memory
	Block    uint32
	From, To int

	parent uint32 // 0 if the leaf is the root
	place  int    // the leaf's position in its parent
}

// Bytes returns the used part of the leaf, which must not be modified.
func (l Leaf) Bytes() []byte {
	b := l.Memory.At(l.Block)
	return b[:used(b)]
}

// LeafAt returns the leaf that holds the element at rank, without decoding it. The container must be large.
func (t *Container) LeafAt(rank int) Leaf {
	var p path
	t.seek(&p, rank)
	return t.leafOn(&p, rank-p[0].i)
}

// leafOn returns the leaf on a path. rank is the rank of the leaf's first element.
func (t *Container) leafOn(p *path, rank int) Leaf {
	end := rank + int(t.leafItem(p).below)
	return Leaf{t.memory(), t.resolve(p[0].block), rank, end, t.resolve(p[1].block), p[1].i}
}

// RawLeaves calls f for each uncompressed leaf of a large container. It returns the total uncompressed size of all
// leaves.
func (t *Container) RawLeaves(f func(Leaf)) (bytes int) {
	var p path
	t.seek(&p, 0)
	m := t.memory()
	for more := true; more; more = t.nextLeaf(&p) {
		_, raw, _ := t.s.measure(m, t.resolve(p[0].block))
		if raw == 0 {
			raw = len(t.at(p[0].block))
			f(t.leafOn(&p, t.rank(&p)))
		}
		bytes += raw
	}
	return bytes
}
