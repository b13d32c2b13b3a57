package types

import (
	"bytes"
	"encoding/binary"
	"math/bits"
)

// Lookup follows the way to one element of a large container before the command that needs it. If a caller takes the lookups
// of several commands through each step together, the processor waits for the memory of all of them at once, not for one
// after the other. Afterwards the leaves are in the processor's cache, and the store remembers them: see leafOf.
//
//	for all: l.Read()
//	for all: more = l.Descend() || more       until it returns false for all
//	for all: l.Touch()
//	for all: l.Find()
type Lookup struct {
	store  *Store
	annex  uint32
	root   uint32
	key    uint64
	block  uint32
	height int
	sorted bool   // the container is a sorted set
	wide   bool   // it is an ExpiringHash
	index  bool   // the lookup is in its index, whose leaf names the leaf with the member
	b      []byte // the last block
	sum    byte   // of the bytes read, so that the compiler does not remove the reads
}

// lowest is the height from which on a tree is so large that the processor has to wait for its memory: that of some 3000
// elements.
const lowest = 2

// Lookup begins a lookup in a container with a stored value. It returns false if the container has few elements, so that a
// lookup ahead would take more time than it saves.
func (s *Store) Lookup(l *Lookup, value, element []byte) bool {
	if len(value) < largeBytes || count(value) != large || value[2] < lowest {
		return false
	}
	if s.compressor != nil && int(binary.LittleEndian.Uint32(value[12:])) <= s.fields { // a leaf may have to be decoded
		return false
	}
	root := binary.LittleEndian.Uint32(value[4:])
	*l = Lookup{store: s, annex: annexOf(value), root: root, block: root, height: int(value[2])}
	if index := binary.LittleEndian.Uint32(value[16:]); index != 0 {
		l.block, l.height, l.key = index, int(value[3]), uint64(s.secret(element))
		l.sorted, l.index = true, true
	} else {
		l.key, l.wide = uint64(s.hash(element)), len(value) == largeBytes+summaryBytes
	}
	return true
}

// Read reads the beginning of the next block.
func (l *Lookup) Read() {
	l.b = l.store.memories[l.annex].At(l.block)
	l.sum += l.b[0]
}

// Descend chooses the next block. It returns false at the leaf that should have the element.
func (l *Lookup) Descend() bool {
	b := l.b
	switch {
	case l.height > 0:
		l.height--
		l.block = itemAt(b, lastBelow(b[headBytes:], itemBytes, count(b), l.key)).child
		return true
	case l.index:
		l.index = false
		if i := min(lastBelow(b[headBytes:], 4, count(b), l.key)+1, count(b)-1); i >= 0 {
			l.block = leafAt(b, i)
			return true
		}
	}
	return false
}

// Touch reads the keys and the lengths of the leaf.
func (l *Lookup) Touch() {
	for at := lineBytes; at < min(len(l.b), headBytes+(l.width()+1)*count(l.b)); at += lineBytes {
		l.sum += l.b[at]
	}
}

// Find reads the beginning of the element.
func (l *Lookup) Find() {
	if b := l.b; !l.sorted {
		*l.store.knownAt(l.key) = knownLeaf{l.store.version, l.annex, l.root, l.block, 0, l.key}
		i := min(lastBelow(b[headBytes:], l.width(), count(b), l.key)+1, count(b))
		l.sum += b[min(offset(b, l.width(), i), len(b)-1)]
	}
}

// width returns the bytes of a key in the leaf.
func (l *Lookup) width() int {
	if l.sorted || l.wide {
		return 8
	}
	return 4
}

const lineBytes = 64 // of the processor's cache

// lastBelow returns the last of n ascending keys that is below k, or 0 if there is none. The keys are width bytes apart. It
// has no branches that the processor could predict wrongly.
func lastBelow(b []byte, width, n int, k uint64) int {
	at := 0
	for n > 1 {
		half := n / 2
		var key uint64
		switch width {
		case 4:
			key = uint64(binary.LittleEndian.Uint32(b[4*(at+half):]))
		case fewBytes:
			key = binary.LittleEndian.Uint64(b[fewBytes*(at+half):]) << 16 // at least two bytes follow the last key
		default:
			key = binary.LittleEndian.Uint64(b[width*(at+half):])
		}
		// The compiler turns no condition into a conditional move if an address depends on it.
		_, isBelow := bits.Sub64(key, k, 0)
		at += half & -int(isBelow)
		n -= half
	}
	return at
}

// knownLeaf says in which leaf of a tree the elements with a key are. It is valid until a tree of the store gets or loses a
// block.
type knownLeaf struct {
	version uint64 // of the store
	annex   uint32
	root    uint32
	leaf    uint32
	place   uint32 // where Map.get last found the key in the leaf; it may have moved since
	key     uint64
}

const knownLeaves = 1 << 6 // twice as many as lookups run together

// knownAt returns where the store remembers the leaf of a key. Many keys of maps differ in their upper bits only.
func (s *Store) knownAt(k uint64) *knownLeaf { return &s.known[k*0x9e3779b97f4a7c15>>58] }

// leafOf returns the leaf in which a lookup has ended for this key, or 0.
func (t *Container) leafOf(k uint64) uint32 {
	known := t.s.knownAt(k)
	sameTree := known.root == t.root && known.annex == t.annex
	if known.key == k && sameTree && known.version == t.s.version && t.view == nil {
		return known.leaf
	}
	return 0
}

// peek finds an element. p has only its leaf and its place there, which suffices for reading it and for replacing it by one of
// equal length.
func (t *Container) peek(p *path, k uint64, name []byte) bool {
	if leaf := t.leafOf(k); leaf != 0 {
		b := t.at(leaf)
		n := count(b)
		first := firstFrom(b, t.width, n, k)
		i := first
		for ; i < n && key(b, t.width, i) == k; i++ {
			if bytes.Equal(t.name(entry(b, t.width, i)), name) {
				p[0].block, p[0].i = leaf, i
				return true
			}
		}
		if 0 < first && i < n {
			return false
		}
	}
	return t.find(p, k, name) // the leaves beside it may have equal keys, too
}

// firstFrom returns the first element of a leaf whose key is at least k, or n.
func firstFrom(b []byte, width, n int, k uint64) int {
	i := lastBelow(b[headBytes:], width, n, k)
	if i < n && key(b, width, i) < k {
		i++
	}
	return i
}
