package types

import (
	"encoding/binary"
	"slices"
)

// Annexes allocates annexes. An annex is a per-container arena: a Memory that holds only the blocks of one container
// and its views, so that it can be handed to another store as a whole. It wastes more space than memory that many
// containers share. So a container only moves into an annex when it is so large that copying it would soon be slow, and
// moves back when it has shrunk.
type Annexes interface {
	New() Memory
	Bytes(annex Memory) int // the uncompressed size of its blocks

	// Take moves a large block to another memory without copying it, and returns its new number. The old block is then
	// empty, but must still be freed. Take returns 0 if the block has to be copied.
	Take(to, from Memory, block uint32) uint32
}

// UseAnnexes enables annexes. A container is measured whenever its estimated size reaches bytes, and gets an annex if
// its real size is at least three quarters of that.
func (s *Store) UseAnnexes(a Annexes, bytes int) { s.annexes, s.annexFrom = a, uint32(bytes) }

// DropAnnex forgets an annex that has no blocks left.
func (s *Store) DropAnnex(annex Memory) { s.memories[slices.Index(s.memories, annex)] = nil }

// addAnnex adds an annex to the store, and returns its number.
func (s *Store) addAnnex(annex Memory) uint32 {
	i := slices.Index(s.memories, nil)
	if i < 0 {
		i, s.memories = len(s.memories), append(s.memories, nil)
	}
	s.memories[i] = annex
	return uint32(i)
}

// A large container's value has a 32-bit word called its place, at offset largeBytes-4: inAnnex plus the annex's number
// if it has an annex, and otherwise its weight (see gain).
const inAnnex = 1 << 31

func (t *Container) appendPlace(value []byte) []byte {
	if t.annex != 0 {
		return binary.LittleEndian.AppendUint32(value, inAnnex|t.annex)
	}
	return binary.LittleEndian.AppendUint32(value, t.weight)
}

func placeOf(value []byte) (annex, weight uint32) {
	place := binary.LittleEndian.Uint32(value[largeBytes-4:])
	if place&inAnnex != 0 {
		return place &^ inAnnex, 0
	}
	return 0, place
}

func annexOf(value []byte) uint32 {
	annex, _ := placeOf(value)
	return annex
}

func (t *Container) memory() Memory { return t.s.memories[t.annex] }

// gain adds to the weight, which is an upper estimate of the size of a container without an annex. Removing elements
// doesn't lower the weight.
func (t *Container) gain(bytes int) {
	t.weight = uint32(min(int64(t.weight)+int64(bytes), inAnnex-1))
	t.changes.Raw = true
}

// weigh measures a container whose weight has reached the limit, and moves it to an annex if its real size is close to
// the limit.
func (t *Container) weigh() (moved bool) {
	if t.view != nil || t.annex != 0 {
		return false
	}
	t.weight = 0
	t.gain(t.Bytes())
	if s := t.s; t.weight >= s.annexFrom/4*3 {
		t.moveBlocks(s, s.addAnnex(s.annexes.New()))
	}
	return t.annex != 0
}

// Settle is like Value, but for a container that has changed. It first moves the container into or out of an annex if
// its size requires that.
func (t *Container) Settle() []byte {
	t.flush()
	if s := t.s; t.weight >= s.annexFrom {
		t.weigh()
	} else if t.annex != 0 && s.annexes.Bytes(t.memory()) < int(s.annexFrom/4) {
		t.moveBlocks(s, 0)
		t.weight = uint32(t.Bytes())
	}
	value := t.Value()
	if d := t.derivation(); d != nil {
		d.follow(value)
	}
	return value
}

// MoveTo moves a large container to another store, which must use the same hash functions and annex settings. It
// returns the annex that was handed over to that store, or nil if it copied the blocks. It has to copy if the container
// has no annex, has views (read-only snapshots), has drafts (unpublished changes), or has old blocks that still count
// toward [Store.Held]. Only the caller knows about drafts, so it passes that in.
func (t *Container) MoveTo(to *Store, drafts bool) (annex Memory) {
	from, old := t.s, t.annex
	switch {
	case old == 0:
		t.moveBlocks(to, 0)
		return nil
	case drafts || t.newest() != nil || slices.ContainsFunc(from.ended, func(e ended) bool { return e.holds(old) }):
		t.moveBlocks(to, to.addAnnex(to.annexes.New()))
		return nil
	}
	t.dropHistory()
	annex, from.memories[old] = from.memories[old], nil
	t.s, t.annex = to, to.addAnnex(annex)
	to.version++
	from.doomed = slices.DeleteFunc(from.doomed, func(d doomed) bool {
		if d.annex == old {
			to.doomed = append(to.doomed, doomed{annex: t.annex, block: d.block, height: d.height})
		}
		return d.annex == old
	})
	from.ended = slices.DeleteFunc(from.ended, func(e ended) bool {
		if e.annex == old {
			to.ended = append(to.ended, ended{annex: t.annex, saved: e.saved})
		}
		return e.annex == old
	})
	return annex
}

// holds reports whether e has blocks in the given annex that count toward Store.held.
func (e ended) holds(annex uint32) bool { return e.annex == annex && e.held && len(e.saved) > 0 }

// moveBlocks copies all blocks to another memory. Views keep the old ones.
func (t *Container) moveBlocks(to *Store, annex uint32) {
	m := mover{source: t.s, from: t.memory(), to: to.memories[annex]}
	if t.newest() == nil {
		m.annexes = to.annexes
	}
	if t.index.root != 0 {
		m.leaves = map[uint32]uint32{}
	}
	t.doomAll()
	t.root = m.tree(t.root, t.height, m.leaf)
	if t.index.root != 0 {
		t.index.root = m.tree(t.index.root, t.index.height, m.indexLeaf)
	}
	t.s, t.annex = to, annex
	to.version++
}

// mover copies trees from one memory to another. Its methods return the block's new number.
type mover struct {
	source   *Store
	from, to Memory
	annexes  Annexes           // moves large leaves without copying; if nil, they are copied too
	leaves   map[uint32]uint32 // for a sorted set: maps old leaf numbers to new ones
}

func (m *mover) tree(block uint32, height int, leaf func(uint32) uint32) uint32 {
	if height == 0 {
		return leaf(block)
	}
	copied := m.copy(block)
	for i := range count(m.to.At(copied)) {
		it := itemAt(m.to.At(copied), i)
		it.child = m.tree(it.child, height-1, leaf)
		setItem(m.to.At(copied), i, it)
	}
	return copied
}

func (m *mover) leaf(block uint32) (moved uint32) {
	if m.annexes != nil {
		moved = m.annexes.Take(m.to, m.from, block)
	}
	if moved == 0 {
		moved = m.copy(block)
	}
	if m.leaves != nil {
		m.leaves[block] = moved
	}
	return moved
}

func (m *mover) indexLeaf(block uint32) uint32 {
	copied := m.copy(block)
	b := m.to.At(copied)
	for i := range count(b) {
		setLeaf(b, i, m.leaves[leafAt(b, i)])
	}
	return copied
}

func (m *mover) copy(block uint32) uint32 { return m.source.copyBlock(m.to, m.from, block) }
