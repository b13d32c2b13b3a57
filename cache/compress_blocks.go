package cache

import (
	"bytes"
	"encoding/binary"
	"math"

	"duva/cache/compress/dictcodec"
	"duva/cache/internal/slab"
	"duva/cache/types"
)

// A leaf is a block that holds some of a large container's elements. A compressed leaf has the same vlen word as a
// compressed record (see compress.go), where the raw length is that of the leaf's used part:
//
//	+------------+----------------------+-----------+------------+===========================================+========+
//	| number (4) | blockMark | vlen (4) | bytes (3) | length (1) | compressed bytes, or the number of a blob | filter |
//	+------------+----------------------+-----------+------------+===========================================+========+
//
// "number" is the block's number, "bytes" is the size of the raw block, and "length" is the length of the filter. The
// filter is a Bloom filter of the leaf's elements. Only list leaves have one, and it gets up to 255 of the bytes that
// are left in the cell. Each annex (per-container arena) numbers its own dictionaries, so that it can be handed to
// another shard actor.
const (
	leafHeader     = blockHeader + 4
	filterLengthAt = leafHeader - 1
	rawBytesMask   = 1<<24 - 1
)

// sharedLeaf is the maximum length of a leaf that holds more than one element.
const sharedLeaf = 1 << 10

// home returns the store that owns the blocks.
func (m *containers) home() *store {
	if m.annex != nil {
		return m.annex.owner.home.st
	}
	return m.st
}

func (m *containers) cellID(r ref) cellID {
	if m.annex != nil {
		return cellID(m.annex.id)<<32 | cellID(r)
	}
	return cellID(r)
}

// header returns a block's cell, and the header word that contains blockMark.
func (m *containers) header(block uint32) (r ref, vlen uint32) {
	r = *m.cells.at(block - 1)
	return r, binary.LittleEndian.Uint32(m.st.slabs.At(r)[4:])
}

// rawBytes returns the size of a compressed leaf's block before it was compressed.
func (m *containers) rawBytes(r ref) int {
	return int(binary.LittleEndian.Uint32(m.st.slabs.At(r)[blockHeader:]) & rawBytesMask)
}

// dictionary returns the dictionary of a leaf, or nil if it is raw.
func (m *containers) dictionary(block uint32) *dictcodec.Dictionary {
	if _, vlen := m.header(block); vlen&isCompressed != 0 {
		return m.leaves.slotOf(vlen).dictionary
	}
	return nil
}

// filter returns the filter that is stored at the end of a compressed leaf's cell.
func (m *containers) filter(r ref) []byte {
	cell := m.st.slabs.At(r)[:m.st.slabs.Size(r)]
	return cell[len(cell)-int(cell[filterLengthAt]):]
}

// readCell returns a reference to a compressed leaf, and records that the current call is decoding it.
func (m *containers) readCell(block uint32) compressedCell {
	r, vlen := m.header(block)
	z := m.home().compression
	z.leafDictionary, z.begun = m.leaves.slotOf(vlen).dictionary, true
	// The name identifies the leaf in access counts. A list that is used as a queue quickly reuses block numbers and
	// cells, so mix in some of the leaf's content.
	name := block + vlen*binary.LittleEndian.Uint32(m.st.slabs.At(r)[leafHeader:])
	return compressedCell{m.st, &m.leaves, m.cellID(r), vlen, name}
}

// decode implements At for a compressed leaf.
func (m *containers) decode(block uint32) []byte {
	home, c := m.home(), m.readCell(block)
	home.containers.decoded += c.length()
	return home.decode(&c)
}

// compressLeaf compresses a leaf with d, unless that would save too little. It returns the work done, which is the
// leaf's length if the encoder ran.
func compressLeaf(kind Kind, leaf types.Leaf, d *dictcodec.Dictionary) (work int) {
	m := blocksOf(leaf.Memory)
	if d == nil || m.dictionary(leaf.Block) == d {
		return 0
	}
	z, value := m.home().compression, leaf.Bytes()
	if len(value) > longestLeaf || len(value) < shortestLeaf && z.mode != CompressAll {
		return 0
	}
	r, vlen := m.header(leaf.Block)
	raw, maxLen := len(m.At(leaf.Block)), z.maxCompressedLen(len(value))
	if vlen&isCompressed != 0 {
		raw = m.rawBytes(r)
		_, maxLen = m.st.payload(r, vlen)
	} else {
		binary.LittleEndian.PutUint32(m.st.slabs.At(r)[4:], vlen|blockTried)
	}
	if z.mode != CompressAll && !dictcodec.Promising(value) {
		return visitWork
	}
	if compressed, ok := z.needEncoder(m.st.recycler).Encode(d, value, maxLen); ok {
		replaceLeaf(kind, leaf, d, compressed, value, raw)
	}
	return len(value)
}

// replaceLeaf replaces a leaf with compressed, which is the encoding of value. It does nothing if no dictionary slot is
// free.
func replaceLeaf(kind Kind, leaf types.Leaf, d *dictcodec.Dictionary, compressed, value []byte, raw int) {
	m := blocksOf(leaf.Memory)
	old, _ := m.header(leaf.Block)
	if !m.placeCompressed(leaf.Block, d, compressed, len(value), raw) {
		return
	}
	if kind == KindList {
		r, vlen := m.header(leaf.Block)
		if vlen&isExternal == 0 {
			m.st.slabs.At(r)[filterLengthAt] = byte(min(m.st.slabs.Size(r)-leafHeader-len(compressed), math.MaxUint8))
		}
		m.home().containers.BuildFilters(leaf, value, m.filter(r))
	}
	m.release(old)
}

// placeCompressed points a block at a new cell that holds compressed. It returns false if no dictionary slot is free.
func (m *containers) placeCompressed(block uint32, d *dictcodec.Dictionary, compressed []byte, length, raw int) bool {
	number, ok := m.leaves.numberOf(d)
	if !ok {
		return false
	}
	st, vlen := m.st, blockMark|isCompressed|uint32(number<<dictionaryShift|length)
	if !inCell(leafHeader-blockHeader, len(compressed)) {
		vlen |= isExternal
		compressed = binary.LittleEndian.AppendUint32(st.digits[:0], st.newBlob(blob{b: bytes.Clone(compressed)}))
	}
	r := st.slabs.Alloc(leafHeader + len(compressed))
	cell := st.slabs.At(r)
	binary.LittleEndian.PutUint32(cell, block)
	binary.LittleEndian.PutUint32(cell[4:], vlen)
	binary.LittleEndian.PutUint32(cell[blockHeader:], uint32(raw))
	st.fillCell(r, leafHeader, compressed)
	*m.cells.at(block - 1) = r
	m.countCompressed(r, vlen, 1)
	m.home().containers.UseCompressor(leafCompressor{})
	return true
}

// countCompressed adds a leaf to the statistics, or subtracts it if sign is -1.
func (m *containers) countCompressed(r ref, vlen uint32, sign int) {
	if m.annex != nil {
		m.annex.change()
	}
	if _, memory := m.st.payload(r, vlen); m.leaves.add(vlen, memory, sign) {
		m.home().compression.learning.changed = true
	}
}

// releaseCompressed frees everything that belongs to a compressed leaf except its cell.
func (m *containers) releaseCompressed(r ref, vlen uint32) {
	m.countCompressed(r, vlen, -1)
	if vlen&isExternal != 0 {
		m.st.freeBlob(binary.LittleEndian.Uint32(m.st.slabs.At(r)[leafHeader:]))
	}
	m.home().compression.forgetDecoded()
	m.home().forgetWarm(m.cellID(r))
}

// leafCompressor implements types.Compressor.
type leafCompressor struct{}

func (leafCompressor) Measure(memory types.Memory, block uint32) (used, raw, stored int) {
	m := blocksOf(memory)
	r, vlen := m.header(block)
	if vlen&isCompressed == 0 {
		return 0, 0, 0
	}
	_, stored = m.st.payload(r, vlen)
	return int(vlen & rawLengthMask), m.rawBytes(r), stored + leafHeader - blockHeader
}

func (c leafCompressor) Expand(memory types.Memory, block uint32) bool {
	_, raw, stored := c.Measure(memory, block)
	if raw == 0 {
		return false
	}
	m := blocksOf(memory)
	r, value := *m.cells.at(block - 1), m.decode(block)
	m.place(block, raw)
	copy(m.At(block), value)
	m.release(r)
	m.home().compression.changes.expandedBy += raw - stored
	return true
}

func (leafCompressor) Copy(to, from types.Memory, block uint32) uint32 {
	source, target := blocksOf(from), blocksOf(to)
	r, vlen := source.header(block)
	if vlen&isCompressed == 0 || target.home().compression == nil {
		return 0
	}
	compressed, memory := source.st.payload(r, vlen)
	compressed = compressed[:min(memory, len(compressed))]
	copied := target.cells.take() + 1
	length := int(vlen & rawLengthMask)
	if !target.placeCompressed(copied, source.dictionary(block), compressed, length, source.rawBytes(r)) {
		target.cells.give(copied - 1)
		return 0
	}
	target.st.slabs.At(*target.cells.at(copied - 1))[filterLengthAt] = byte(len(source.filter(r)))
	return copied
}

func (leafCompressor) Prefix(memory types.Memory, block uint32, need func([]byte) int) []byte {
	m := blocksOf(memory)
	home, c := m.home(), m.readCell(block)
	// A longer leaf holds a single long value, and reading just its field name should not count as an access.
	if c.length() <= sharedLeaf {
		if whole := home.warmCopy(&c); whole != nil {
			home.containers.decoded += len(whole)
			return whole
		}
	}
	compressed, _ := m.st.payload(ref(c.id), c.vlen)
	prefix := m.leaves.slotOf(c.vlen).dictionary.DecodePrefix(home.containers.prefix, compressed, c.length(), need)
	if cap(prefix) <= arenaBytes {
		home.containers.prefix = prefix
	}
	home.containers.decoded += len(prefix)
	return prefix
}

func (leafCompressor) Filter(memory types.Memory, block uint32) []byte {
	m := blocksOf(memory)
	if r, vlen := m.header(block); vlen&isCompressed != 0 {
		return m.filter(r)
	}
	return nil
}

func (leafCompressor) Fit(memory types.Memory, block uint32) {
	m := blocksOf(memory)
	r, vlen := m.header(block)
	raw := int(vlen & rawLengthMask)
	if blockHeader+raw <= slab.MaxCell {
		raw = slab.CellFor(blockHeader+raw) - blockHeader
	}
	word := m.st.slabs.At(r)[blockHeader:]
	binary.LittleEndian.PutUint32(word, binary.LittleEndian.Uint32(word)&^rawBytesMask|uint32(raw))
}
