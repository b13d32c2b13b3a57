package cache

import (
	"bytes"
	"slices"

	"duva/cache/compress/dictcodec"
	"duva/cache/compress/training"
	"duva/cache/types"
)

// A large container is a tree whose leaves hold the elements, and it is compressed leaf by leaf. Only lists and hashes
// with few fields are eligible, and a list's first and last leaves are skipped. This file decides when to compress, and
// compress_blocks.go defines the format.
const (
	fewFields    = 512 // a hash with more fields is not eligible
	shortestLeaf = 256
	longestLeaf  = longestCompressed + 4<<10 // the extra 4 KiB is for a field name

	// maxLeafPasses limits the queue of containers waiting to be compressed. When it is full, a recompression pass over
	// the whole store finds the rest.
	maxLeafPasses = 64
)

// leafChanges describes the container that a command most recently changed or built.
type leafChanges struct {
	types.Changes
	expandedBy int // bytes added by decompressing leaves
}

func (z *compression) takeChanges() leafChanges {
	changes := z.changes
	z.changes = leafChanges{}
	return changes
}

// hasFewFields reports whether a large hash has few enough fields and bytes to be eligible for compression.
func hasFewFields(v *types.Container) bool { return visitIfFewFields(v, func(types.Leaf) {}) }

// visitIfFewFields is like hasFewFields, but also calls visit for each raw leaf, which saves the caller a second pass.
// It may visit some leaves even if it returns false.
func visitIfFewFields(v *types.Container, visit func(types.Leaf)) bool {
	return v.Len() <= fewFields && v.RawLeaves(visit) <= longestLeaf
}

// coversLeaves reports whether the raw leaves of a large hash or list should be compressed. Lists have no minimum
// length. If they did, a mostly drained list would be raw after a restart, and need more memory than before.
func (it item) coversLeaves(v *types.Container) bool { return it.kind() == KindList || hasFewFields(v) }

// isEnd reports whether leaf is the first or last in its list, where pushes and pops happen.
func isEnd(leaf types.Leaf, list *types.Container) bool {
	return leaf.From == 0 || leaf.To == list.Len()
}

// compressNewLeaf calls compressLeaf if the leaf is raw and has not been tried since its size last changed.
func compressNewLeaf(kind Kind, leaf types.Leaf, d *dictcodec.Dictionary) (work int) {
	if _, vlen := blocksOf(leaf.Memory).header(leaf.Block); vlen&(isCompressed|blockTried) != 0 {
		return 0
	}
	return compressLeaf(kind, leaf, d)
}

// compressFields compresses the raw leaves of a large hash.
func (it item) compressFields(d *dictcodec.Dictionary) {
	v := it.container()
	raw := make([]types.Leaf, 0, wrapperFields)
	if it.kind() != KindHash || d == nil || !visitIfFewFields(&v, func(leaf types.Leaf) { raw = append(raw, leaf) }) {
		return
	}
	for _, leaf := range raw {
		it.d.st.compression.learning.written += compressNewLeaf(KindHash, leaf, d)
	}
}

// endFieldEdit is the variant of endEdit for hashes, which may be large or may have gained field TTLs.
func (it item) endFieldEdit(v *types.Container) {
	switch changes := it.d.st.compression.takeChanges(); {
	case it.kind() != KindHash:
		it.d.st.forgetEdit()
	case !v.Large():
		it.endEdit()
	case changes.Raw:
		it.keepRawLeaves(v, changes.expandedBy)
	}
}

// keepRawLeaves makes a large hash warm, so that its edited leaves stay decompressed for a while (see
// compress_warm.go). Only those raw leaves are charged to the warm pool.
func (it item) keepRawLeaves(v *types.Container, expandedBy int) {
	z, memory := it.d.st.compression, 0
	if !visitIfFewFields(v, func(leaf types.Leaf) { memory += len(leaf.Memory.At(leaf.Block)) }) {
		it.d.st.forgetEdit()
		return
	}
	e := &z.edit
	if e.dictionary == nil {
		e.warmValue = warmValue{dictionary: z.leafDictionary}
	}
	if e.dictionary != nil || it.prepareWarm(0) {
		e.length, e.memory = 0, 0
		it.keepEdit(memory, min(max(int(e.spared)+expandedBy, 0), memory))
	}
}

// compressChanges compresses the leaves of a list that a command has added or decompressed.
func (it item) compressChanges(v *types.Container) {
	z := it.d.st.compression
	changes := z.takeChanges()
	if !changes.Raw || changes.To == 0 || !v.Large() {
		return
	}
	d := z.plan.For(training.List, it.key())
	if changes.Expanded && z.leafDictionary != nil && !z.plan.Retires(z.leafDictionary) {
		d = z.leafDictionary
	}
	if d == nil {
		return
	}
	// Include the neighboring leaves, which may have been split off or may have been at an end of the list until now.
	rank := max(v.LeafAt(min(int(changes.From), v.Len()-1)).From-1, 0)
	for work, done := 0, false; rank < v.Len() && !done; {
		// The rest can safely be deferred, because the command's memory budget counted new leaves as raw.
		if work > longestCompressed && !changes.Expanded {
			it.queueLeafPass(rank)
			return
		}
		leaf := v.LeafAt(rank)
		if !isEnd(leaf, v) {
			length := compressNewLeaf(KindList, leaf, d)
			work += length
			z.learning.written += length
		}
		rank, done = leaf.To, leaf.From >= int(changes.To)
	}
}

// leafPass recompresses a container's leaves a few at a time, using the dictionary from the current plan.
type leafPass struct {
	itemName
	rank int
	// needsRepeat is set if the pass has changed a leaf, or the container was queued again. A list then gets another
	// pass, because pops shift its ranks (element indexes), which can make a pass skip leaves.
	needsRepeat bool
}

// queueLeafPass queues a large container to be compressed in the background, starting at the element with the given
// rank.
func (it item) queueLeafPass(rank int) {
	z := it.d.st.compression
	i := slices.IndexFunc(z.leafPasses, func(s leafPass) bool { return s.is(it) })
	switch {
	case i >= 0:
		z.leafPasses[i].needsRepeat = true
	case len(z.leafPasses) < maxLeafPasses:
		name := itemName{it.s.hash, it.d, bytes.Clone(it.key())}
		z.leafPasses = append(z.leafPasses, leafPass{itemName: name, rank: rank})
	default:
		it.d.st.beginRecompression(false)
	}
}

// continueLeaves runs one slice of the first leafPass, and returns the work done.
func (st *store) continueLeaves() (work int) {
	z, s := st.compression, &st.compression.leafPasses[0]
	if it, form, ok := s.find(); ok && it.large() && it.rawWarm() == nil {
		v := it.container()
		covered, d := it.coversLeaves(&v), z.plan.For(form, s.key)
		for ; s.rank < v.Len() && work < compressionSlice; work += visitWork {
			leaf := v.LeafAt(s.rank)
			m := blocksOf(leaf.Memory)
			had := m.dictionary(leaf.Block)
			if z.keeps(had) {
				s.rank = leaf.To
				continue
			}
			if z.plan.Retires(had) {
				leafCompressor{}.Expand(leaf.Memory, leaf.Block)
			}
			eligible := covered && (form == training.Hash || !isEnd(leaf, &v))
			if had != nil || eligible {
				work += compressLeaf(it.kind(), leaf, d)
			}
			s.rank, s.needsRepeat = leaf.To, s.needsRepeat || m.dictionary(leaf.Block) != had
		}
		z.takeChanges()
		if s.rank >= v.Len() && s.needsRepeat && form == training.List {
			s.rank, s.needsRepeat = 0, false
		}
		if s.rank < v.Len() {
			return work
		}
	}
	z.leafPasses = slices.Delete(z.leafPasses, 0, 1)
	return work
}

// leafDictionary returns the dictionary used by one of the first few leaves of a large hash or list, or nil.
func (it item) leafDictionary() (d *dictcodec.Dictionary) {
	if _, ok := it.form(); !ok || !it.large() {
		return nil
	}
	v := it.container()
	for rank, left := 0, 4; rank < v.Len() && left > 0 && d == nil; left-- {
		leaf := v.LeafAt(rank)
		d, rank = blocksOf(leaf.Memory).dictionary(leaf.Block), leaf.To
	}
	return d
}

// containerSizes estimates the memory of a container's blocks, both uncompressed and as stored.
func (it item) containerSizes() (raw, stored int) {
	v := it.container()
	// A hash with few fields often holds a whole web page and some short metadata. Its leaves vary too much in size to
	// extrapolate from one of them.
	if it.d.st.compression != nil && it.kind() == KindHash && v.Len() <= wrapperFields {
		return v.Sizes()
	}
	return v.RoughSizes()
}

const wrapperFields = 32
