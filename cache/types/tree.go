package types

import (
	"bytes"
	"encoding/binary"
)

// Container is an open container: a run of bytes if it is small, which is a leaf, or else a tree of blocks. The code does
// not distinguish them, since the run is block 0.
type Container struct {
	s       *Store
	run     []byte
	view    *view  // the tree is read as this view, or changed as this draft; nil: as it is now
	root    uint32 // 0: the run
	history uint32 // number of its views in the store; 0: none was ever taken
	annex   uint32 // number of the memory with its blocks; 0: that of the store
	weight  uint32 // see gain
	size    int    // elements
	height  int
	form
	width int   // of keys
	index index // of a large sorted set

	pending   int  // elements in Store.tail: see append
	unindexed int  // last members of a sorted set that are not in its index yet
	unordered bool // an element has not arrived in its order, so append does not try again
	twice     bool // a sorted set has a member twice: see Twice
	summed    bool // run ends with the right summary of a large ExpiringHash
	outgrown  bool // a bare set would be large if it had keys
	mayBeBare bool // see Set.AllowBare

	skipsValues bool // see Hash.SkipValues

	saved int16 // bytes that a small hash saves by packing its entries

	changes Changes
}

// form says how the elements of a type lie in leaves.
type form struct {
	small, large uint8 // width of keys in a small container, and in a large one
	pairs        bool  // an entry is a name with a value: see pair
	packed       bool  // the entries of a small container are packed instead: see packed.go
	keyed        bool  // only the keys of elements are compared, so elements may be equal
	scores       bool  // the keys are scores: see Container.ordered
	runs         bool  // many elements arrive directly behind the one before, also in the middle: a full leaf is split there
	expiring     bool  // the value ends with a summary: see ExpiringHash
	most         int32 // bytes of a small container; 0: those of a leaf
}

// index says where the index of a sorted set begins: see SortedSet.
type index struct {
	root   uint32
	height int
}

// path leads from a leaf (0) to the root (height): a block and the position in it.
//
// A tree with 2^32 elements has at most 8 levels of inner blocks, because each has 20 children or more.
type path [10]struct {
	block uint32
	i     int
}

const (
	large      = 0xffff // instead of the number of elements of a leaf
	largeBytes = 24     // of the value of a large container
)

// open reads a value. An empty value is an empty container.
func (t *Container) open(s *Store, value []byte, f form) {
	t.read(s, value)
	t.as(&f)
}

// read is like open, but leaves the container without a form.
func (t *Container) read(s *Store, value []byte) {
	*t = Container{} // a literal with all fields would be made elsewhere and copied
	t.s, t.run = s, value
	switch {
	case len(value) == 0:
		t.reset()
	case count(value) == large:
		t.height, t.index.height = int(value[2]), int(value[3])
		t.root = binary.LittleEndian.Uint32(value[4:])
		t.history = binary.LittleEndian.Uint32(value[8:])
		t.size = int(binary.LittleEndian.Uint32(value[12:]))
		t.index.root = binary.LittleEndian.Uint32(value[16:])
		t.annex, t.weight = placeOf(value)
	case count(value) == integers:
		t.size = (len(value) - integersHead) / int(value[2])
	default:
		t.size = count(value)
	}
}

// Value returns the bytes to store for the container, in the memory that was given to Open, or longer memory if it
// did not suffice.
func (t *Container) Value() []byte {
	t.flush()
	if t.root == 0 {
		if t.small == fewBytes && t.width > fewBytes {
			return append(t.run, 0) // as looks for this byte
		}
		if t.outgrown {
			return append(t.run, 1)
		}
		if t.Bare() {
			return append(t.run, 0)
		}
		if t.saved != 0 {
			return binary.LittleEndian.AppendUint16(t.run, uint16(t.saved))
		}
		if t.expiring {
			return t.appendSummary(t.run)
		}
		return t.run
	}
	b := append(t.run[:0], large&0xff, large>>8, byte(t.height), byte(t.index.height))
	b = binary.LittleEndian.AppendUint32(b, t.root)
	b = binary.LittleEndian.AppendUint32(b, t.history)
	b = binary.LittleEndian.AppendUint32(b, uint32(t.size))
	b = binary.LittleEndian.AppendUint32(b, t.index.root)
	t.run = t.appendPlace(b)
	if t.summed {
		t.run = t.run[:largeBytes+summaryBytes]
	} else if t.expiring {
		return t.appendSummary(t.run)
	}
	return t.run
}

// Len returns the number of elements.
func (t *Container) Len() int { return t.size + t.pending }

// Bytes returns the memory that the container takes outside its value, as if no leaf were compressed. It reads inner
// blocks only, so it takes some nanoseconds for each leaf.
func (t *Container) Bytes() int {
	raw, _ := t.Sizes()
	return raw
}

// Sizes returns Bytes, and the memory that the blocks take with their compression.
func (t *Container) Sizes() (raw, stored int) {
	if t.root == 0 {
		return 0, 0
	}
	raw, stored = t.blockSizes(t.root, t.height)
	if t.index.root == 0 {
		return raw, stored
	}
	index, _ := t.blockSizes(t.index.root, t.index.height)
	return raw + index, stored + index
}

// Growth returns by how many bytes the value is longer than it would be without annexes and packed hashes.
func (t *Container) Growth(isHash bool) int {
	const placeBytes, savedBytes = 4, 2
	switch {
	case t.root != 0:
		return placeBytes
	case isHash && t.AsHash().saved != 0:
		return savedBytes - int(t.saved)
	}
	return 0
}

// RoughBytes estimates Bytes from one path to a leaf. It is exact if all blocks of a level are alike.
func (t *Container) RoughBytes() int {
	raw, _ := t.RoughSizes()
	return raw
}

// RoughSizes estimates Sizes in the same way.
func (t *Container) RoughSizes() (raw, stored int) {
	if t.root == 0 {
		return 0, 0
	}
	block, leaves := t.root, 1
	for range t.height {
		b := t.at(block)
		leaves *= count(b)
		block = itemAt(b, (count(b)-1)/2).child
	}
	if t.index.root != 0 {
		leaves *= 2
	}
	raw, stored = t.blockSizes(block, 0)
	return leaves * raw, leaves * stored
}

func (t *Container) blockSizes(block uint32, height int) (raw, stored int) {
	if height == 0 {
		return t.s.sizesOf(t.memory(), t.resolve(block))
	}
	b := t.at(block)
	raw, stored = len(b), len(b)
	for i := range count(b) {
		childRaw, childStored := t.blockSizes(itemAt(b, i).child, height-1)
		raw, stored = raw+childRaw, stored+childStored
	}
	return raw, stored
}

// Clear removes all elements in constant time. [Store.Free] frees their memory. A draft becomes an empty container that is no draft.
func (t *Container) Clear() {
	if t.view != nil {
		t.view.drop(t.s)
	} else {
		t.doomAll()
	}
	t.reset()
}

// doomAll leaves all blocks to [Store.Free], and to the views.
func (t *Container) doomAll() {
	if t.root != 0 {
		t.s.doomed = append(t.s.doomed, doomed{t.annex, t.root, t.height, t.s.histories[t.history]})
	}
	if t.index.root != 0 {
		t.s.doomed = append(t.s.doomed, doomed{t.annex, t.index.root, t.index.height, nil})
	}
	t.dropHistory()
}

func (t *Container) dropHistory() {
	if t.history != 0 {
		if d := t.derivation(); d != nil {
			t.s.derived.drop(d)
		}
		t.s.histories[t.history] = nil
		t.s.free = append(t.s.free, t.history)
		t.history = 0
	}
}

func (t *Container) reset() {
	t.run = append(t.run[:0], 0, 0, headBytes, 0, 0, 0)
	*t = Container{s: t.s, run: t.run, form: t.form, width: int(t.small), mayBeBare: t.mayBeBare}
}

// Pin returns the container as it is now, for reading. The caller must store the Value of t again, and call Release on
// the returned container. A view of a large sorted set has no index.
func (t *Container) Pin() Container {
	t.flush()
	p := *t
	if t.root == 0 {
		p.run = bytes.Clone(t.run)
		return p
	}
	h := t.needHistory()
	p.run, p.summed, p.view = nil, false, t.newView(h)
	h.views = append(h.views, p.view)
	return p
}

// needHistory returns the history of a large container, and creates it if necessary.
func (t *Container) needHistory() *history {
	if t.history == 0 {
		if n := len(t.s.free); n > 0 {
			t.history, t.s.free = t.s.free[n-1], t.s.free[:n-1]
		} else {
			t.history = uint32(len(t.s.histories))
			t.s.histories = append(t.s.histories, nil)
		}
		t.s.histories[t.history] = &history{}
	}
	return t.s.histories[t.history]
}

// Release ends a view. It does nothing if the container is not a view.
func (t *Container) Release() {
	if t.view != nil {
		t.view.end(t.s)
		t.view = nil
	}
}

// at returns a block for reading.
func (t *Container) at(block uint32) []byte {
	if block == 0 {
		return t.run
	}
	if t.view != nil {
		block = t.view.find(block)
	}
	return t.memory().At(block)
}

// resolve returns the block that has the content of another one for a view or a draft.
func (t *Container) resolve(block uint32) uint32 {
	if t.view != nil {
		return t.view.find(block)
	}
	return block
}

// change returns a block for writing, with room for the given number of bytes.
func (t *Container) change(block uint32, size int) []byte {
	if block == 0 {
		if cap(t.run) < size {
			t.run = append(t.run[:cap(t.run)], make([]byte, size-cap(t.run))...)
		}
		t.run = t.run[:size]
		return t.run
	}
	m := t.memory()
	if t.view != nil {
		block = t.own(block)
	} else if v := t.newest(); v != nil {
		if _, ok := v.saved[block]; !ok {
			v.save(t.s, block, t.clone(block))
		}
	}
	if t.s.compressor != nil {
		t.expand(block)
	}
	b := m.At(block)
	if size > len(b) || size < len(b)/8*7 {
		m.Resize(block, size)
		b = m.At(block)
	}
	return b
}

// edit returns a block for a change that does not make it longer.
func (t *Container) edit(block uint32) []byte {
	if block != 0 && (t.history != 0 || t.view != nil) {
		return t.change(block, used(t.at(block)))
	}
	if block != 0 && t.s.compressor != nil {
		t.expand(block)
	}
	return t.at(block)
}

func (t *Container) newest() *view {
	if t.history == 0 {
		return nil
	}
	return t.s.histories[t.history].newest()
}

func (t *Container) alloc(size int) uint32 {
	t.s.version++
	t.gain(max(size, t.s.leaf))
	block := t.memory().Alloc(size)
	setHead(t.memory().At(block), 0, headBytes)
	if t.view != nil {
		t.view.saved[block] = block
	} else if v := t.newest(); v != nil {
		if _, ok := v.saved[block]; !ok {
			v.saved[block] = 0
		}
	}
	return block
}

func (t *Container) free(block uint32) {
	if t.view != nil {
		t.doom(block, 0)
	} else {
		t.s.release(t.s.histories[t.history], t.annex, block)
	}
}

// doom leaves a part of the tree to [Store.Free].
func (t *Container) doom(block uint32, height int) {
	if d := (doomed{t.annex, block, height, t.s.histories[t.history]}); t.view != nil {
		t.view.gone = append(t.view.gone, d)
	} else {
		t.s.doomed = append(t.s.doomed, d)
	}
}

// fit gives back the memory that a block does not use any more.
func (t *Container) fit(block uint32) {
	b := t.at(block)
	if n := used(b); block == 0 || n < len(b)/8*7 {
		t.change(block, n)
	}
}
