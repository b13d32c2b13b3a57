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
//	for all: l.Touch()
//	for all: more = l.Descend() || more       these three until it returns false for all
//	for all: l.Find()
//	for all: l.Touch()
type Lookup struct {
	store  *Store
	annex  uint32
	root   uint32
	key    uint64
	block  uint32
	height int
	sorted bool   // the container is a sorted set
	wide   bool   // it is an ExpiringHash
	inMap  bool   // it is a Map
	index  bool   // the lookup is in its index, whose leaf names the leaf with the member
	b      []byte // the last block
	sum    byte   // of the bytes read, so that the compiler does not remove the reads

	low, high uint64 // the range of hashes that the block covers
	guess     int    // the item of an inner block that should be near the key
	wanted    []byte // the part of b that the next step needs
}

// lowest is the height from which on a tree is so large that the processor has to wait for its memory: that of some 3000
// elements.
const lowest = 2

const (
	hashes     = 1 << 32 // the number of different hashes
	guessError = 2       // items by which a guess is usually wrong at most
)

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
	*l = Lookup{store: s, annex: annexOf(value), root: root, block: root, height: int(value[2]), high: hashes}
	if index := binary.LittleEndian.Uint32(value[16:]); index != 0 {
		l.block, l.height, l.key = index, int(value[3]), uint64(s.secret(element))
		l.sorted, l.index = true, true
	} else {
		l.key, l.wide = uint64(s.hash(element)), len(value) == largeBytes+summaryBytes
	}
	return true
}

// mapKeys is above all keys that LookupInMap may look for.
const mapKeys = 1 << 62

// LookupInMap is like Lookup for a key of a map, which must be below 2^62.
func (s *Store) LookupInMap(l *Lookup, value []byte, k uint64) bool {
	if len(value) < largeBytes || count(value) != large || value[2] < lowest {
		return false
	}
	root := binary.LittleEndian.Uint32(value[4:])
	*l = Lookup{store: s, annex: annexOf(value), root: root, block: root, height: int(value[2]), key: k, inMap: true,
		high: mapKeys}
	return true
}

// Next returns the block that Read will read, so that the owner of the memory can fetch those of all lookups together.
func (l *Lookup) Next() (Memory, uint32) { return l.store.memories[l.annex], l.block }

// Read reads the beginning of the next block.
func (l *Lookup) Read() {
	b := l.store.memories[l.annex].At(l.block)
	l.b = b
	n := count(b)
	if l.height == 0 {
		l.wanted = b[:min(len(b), headBytes+(l.width()+1)*n)]
		return
	}
	if l.high == mapKeys { // the range of keys is unknown, but the blocks on the right edge are usually cached
		l.guess, l.wanted = lastBelow(b[headBytes:], itemBytes, n, l.key), nil
		return
	}
	// Hashes are spread evenly, so the place of the key follows from its value. A binary search would wait for one line
	// of the block after the other.
	share := float32(int64(l.key-l.low)) / float32(int64(l.high-l.low))
	l.guess = min(int(share*float32(n)), n-1)
	l.wanted = b[headBytes:][itemBytes*max(l.guess-guessError, 0) : itemBytes*min(l.guess+guessError+2, n)]
}

// Descend chooses the next block. It returns false at the leaf that should have the element.
func (l *Lookup) Descend() bool {
	b := l.b
	switch {
	case l.height > 0:
		l.height--
		l.block = l.child()
		return true
	case l.index:
		l.index = false
		if i := min(firstFrom(b, 4, count(b), l.key), count(b)-1); i >= 0 {
			l.block = leafAt(b, i)
			return true
		}
	}
	return false
}

// child returns the last child of an inner block whose key is not above that of the lookup, and narrows the range to it.
func (l *Lookup) child() uint32 {
	b, i := l.b, l.guess
	for i > 0 && itemAt(b, i).key > l.key {
		i--
	}
	for ; i+1 < count(b); i++ {
		if next := itemAt(b, i+1).key; next > l.key {
			if l.high = min(next, mapKeys); !l.inMap {
				l.high = min(next, hashes) // an ExpiringHash also has keys that are no hashes
			}
			break
		}
	}
	it := itemAt(b, i)
	if i > 0 {
		l.low = it.key
	}
	return it.child
}

// Touch reads the bytes that the next step needs: some items of an inner block, the keys and the lengths of a leaf, or
// after Find the element. It does nothing else, because the processor looks only some 200 instructions ahead.
func (l *Lookup) Touch() {
	for at := 0; at < len(l.wanted); at += lineBytes {
		l.sum += l.wanted[at]
	}
	if n := len(l.wanted); n > 0 {
		l.sum += l.wanted[n-1]
	}
}

// Find finds the place of the element in its leaf.
func (l *Lookup) Find() {
	l.wanted = nil
	if l.sorted {
		return
	}
	b, width, n := l.b, l.width(), count(l.b)
	i := firstFrom(b, width, n, l.key)
	l.store.remember(l.annex, l.root, l.block, i, l.key)
	if i < n {
		from := min(offset(b, width, i), len(b))
		// The length byte suffices, because the processor prefetches the rest of a long entry by itself.
		l.wanted = b[from:min(from+int(b[headBytes+width*n+i]), len(b))]
	}
}

// width returns the bytes of a key in the leaf.
func (l *Lookup) width() int {
	if l.sorted || l.wide || l.inMap {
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

// With 32 lookups running together, about 6% of them displace another one.
const (
	knownBits   = 8
	knownLeaves = 1 << knownBits
)

// knownAt returns where the store remembers the leaf of a key. Many keys of maps differ in their upper bits only.
func (s *Store) knownAt(k uint64) *knownLeaf { return &s.known[k*0x9e3779b97f4a7c15>>(64-knownBits)] }

// remember notes the leaf of a key, and its place there.
func (s *Store) remember(annex, root, leaf uint32, place int, k uint64) {
	known := s.knownAt(k)
	known.version, known.annex, known.root, known.leaf, known.place, known.key = s.version, annex, root, leaf, uint32(place), k
}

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
