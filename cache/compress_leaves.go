package cache

import (
	"bytes"
	"slices"

	"duva/cache/internal/dictcodec"
	"duva/cache/internal/dictcodec/training"
	"duva/cache/types"
)

// Large containers are compressed leaf by leaf: all leaves of a hash with few fields, and those of a list except for
// the first and the last. This file decides when; compress_blocks.go has the bytes.
const (
	fewFields    = 512 // as many as a small hash can have
	shortestLeaf = 256
	longestLeaf  = longestCompressed + 4<<10 // with the name of a field

	// mostLeafSweeps limits the containers that wait for their compression. Beyond it, a sweep has to find them.
	mostLeafSweeps = 64
)

// leafChanges describes the last container that a command has changed or built.
type leafChanges struct {
	types.Changes
	expandedBy int // bytes
}

func (z *compression) takeChanges() leafChanges {
	changes := z.changes
	z.changes = leafChanges{}
	return changes
}

// hasFewFields reports whether a large hash is to be compressed.
func hasFewFields(v *types.Container) bool { return visitIfFewFields(v, func(types.Leaf) {}) }

// visitIfFewFields is hasFewFields for a caller that also needs the raw leaves, which saves a pass over all leaves. It
// may visit some even if it returns false.
func visitIfFewFields(v *types.Container, visit func(types.Leaf)) bool {
	return v.Len() <= fewFields && v.RawLeaves(visit) <= longestLeaf
}

// coversLeaves reports whether the raw leaves of a large hash or list are to be compressed. Lists have no least length,
// because one that has been drained would then need more memory after a restart.
func (it item) coversLeaves(v *types.Container) bool { return it.kind() == KindList || hasFewFields(v) }

// isEnd reports whether pushes and pops work on a leaf.
func isEnd(leaf types.Leaf, list *types.Container) bool {
	return leaf.From == 0 || leaf.To == list.Len()
}

// compressNewLeaf is compressLeaf for a leaf that is raw, and has not been tried since its size last changed.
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

// endFieldEdit is endEdit for a hash, which may be large or have got field TTLs.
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

// keepRawLeaves makes a large hash warm. Only its raw leaves take room in the pool.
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
	if e.dictionary != nil || it.beginWarmth(0) {
		e.length, e.memory = 0, 0
		it.keepEdit(memory, min(max(int(e.spared)+expandedBy, 0), memory))
	}
}

// compressChanges compresses the leaves of a list that a command has added or expanded.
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
	// The leaves on both sides may have been split off, or have been an end until now.
	rank := max(v.LeafAt(min(int(changes.From), v.Len()-1)).From-1, 0)
	for work, behind := 0, false; rank < v.Len() && !behind; {
		if work > longestCompressed && !changes.Expanded { // the budget of the command has counted new leaves raw
			it.sweepLeaves(rank)
			return
		}
		leaf := v.LeafAt(rank)
		if !isEnd(leaf, v) {
			length := compressNewLeaf(KindList, leaf, d)
			work += length
			z.learning.written += length
		}
		rank, behind = leaf.To, leaf.From >= int(changes.To)
	}
}

// leafSweep gives the leaves of a container the dictionary of the plan, in slices.
type leafSweep struct {
	itemName
	rank   int
	gained bool // in this pass; pops shift the ranks, so another pass has to follow
}

// sweepLeaves leaves the compression of a large container from a rank on to the next slices.
func (it item) sweepLeaves(rank int) {
	z := it.d.st.compression
	i := slices.IndexFunc(z.leafSweeps, func(s leafSweep) bool { return s.is(it) })
	switch {
	case i >= 0:
		z.leafSweeps[i].gained = true
	case len(z.leafSweeps) < mostLeafSweeps:
		name := itemName{it.s.hash, it.d, bytes.Clone(it.key())}
		z.leafSweeps = append(z.leafSweeps, leafSweep{itemName: name, rank: rank})
	default:
		it.d.st.beginCompressionSweep(false)
	}
}

// continueLeaves takes the first leafSweep a slice further, and returns that work.
func (st *store) continueLeaves() (work int) {
	z, s := st.compression, &st.compression.leafSweeps[0]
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
			s.rank, s.gained = leaf.To, s.gained || m.dictionary(leaf.Block) != had
		}
		z.takeChanges()
		if s.rank >= v.Len() && s.gained && form == training.List {
			s.rank, s.gained = 0, false
		}
		if s.rank < v.Len() {
			return work
		}
	}
	z.leafSweeps = slices.Delete(z.leafSweeps, 0, 1)
	return work
}

// leafDictionary returns the dictionary of one of the first leaves of a large hash or list, or nil.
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

// containerSizes returns about the memory of a container's blocks without compression, and as they are.
func (it item) containerSizes() (raw, stored int) {
	v := it.container()
	// The leaves of a hash that wraps a page differ too much for an estimate from one of them.
	if it.d.st.compression != nil && it.kind() == KindHash && v.Len() <= wrapperFields {
		return v.Sizes()
	}
	return v.RoughSizes()
}

const wrapperFields = 32
