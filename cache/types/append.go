package types

import (
	"bytes"
	"cmp"
	"encoding/binary"
)

// Elements often arrive in their order: from a dump, or in a long RPUSH. They are collected in a leaf outside the tree,
// which joins it when it is full. This takes a fifth of the time of single insertions.

// tail is the leaf outside the tree. Its parts are separate, so that adding an element moves no other bytes.
type tail struct {
	keys, lengths, entries []byte
	last                   int // where the last entry begins
	lastKey                uint64
	leaf                   []byte
}

func (a *tail) size() int { return headBytes + len(a.keys) + len(a.lengths) + len(a.entries) }

func (a *tail) add(width int, k uint64, e []byte) {
	a.keys, a.lastKey = binary.LittleEndian.AppendUint64(a.keys, k)[:len(a.keys)+width], k
	a.lengths = append(a.lengths, byte(min(len(e), long)))
	if len(e) >= long {
		a.entries = binary.LittleEndian.AppendUint32(a.entries, uint32(len(e)))
	}
	a.last = len(a.entries)
	a.entries = append(a.entries, e...)
}

// take returns the leaf, and begins the next one.
func (a *tail) take() []byte {
	size := a.size()
	b := append(a.leaf[:0], make([]byte, headBytes)...)
	b = append(append(append(b, a.keys...), a.lengths...), a.entries...)
	setHead(b, len(a.lengths), size)
	*a = tail{keys: a.keys[:0], lengths: a.lengths[:0], entries: a.entries[:0], leaf: b}
	return b
}

// append adds an element behind all others. It returns false if the container is small, or if the element does not belong
// there: then it is still to be inserted. Other methods add the pending elements to the tree first.
func (t *Container) append(k uint64, name, e []byte) bool {
	if t.root == 0 || t.unordered {
		return false
	}
	size := cost(t.width, len(e))
	t.unordered = t.width > 0 && !t.last(k, name)
	if t.unordered || headBytes+size > t.s.leaf {
		t.flush()
		return false
	}
	if t.pending > 0 && t.s.tail.size()+size > t.s.leaf {
		t.flushTail()
	}
	if t.pending == 0 {
		t.s.tail.take() // another container may have been abandoned
	}
	t.s.tail.add(t.width, k, e)
	t.pending++
	return true
}

// last reports whether an element may follow all others.
func (t *Container) last(k uint64, name []byte) bool {
	var c int
	switch {
	case t.pending > 0:
		a := &t.s.tail
		if c = cmp.Compare(t.ordered(a.lastKey), t.ordered(k)); c == 0 && !t.keyed {
			c = bytes.Compare(t.name(a.entries[a.last:]), name)
		}
	case t.size == 0:
		return true
	default:
		var p path
		t.seek(&p, t.size-1)
		c = t.compare(t.names(p[0].block), p[0].i, k, name)
	}
	return c < 0 || c == 0 && t.keyed
}

// flush adds the pending elements to the tree, and to the index of a sorted set.
func (t *Container) flush() {
	if t.pending > 0 {
		t.flushTail()
	}
	if t.unindexed > 0 {
		t.indexTail()
	}
}

// flushTail adds the pending elements to the last leaf of the tree if they fit, or else as a new leaf.
func (t *Container) flushTail() {
	n, leaf := t.pending, t.s.tail.take()
	t.pending = 0
	var p path
	p[0].block = t.root
	if t.size > 0 {
		t.seek(&p, t.size-1)
	}
	if all := t.usedBy(p[0].block) + len(leaf) - headBytes; all <= t.s.leaf {
		t.dropFilter(&p)
		join(t.change(p[0].block, all), leaf, t.width, 0, n)
		t.add(&p, 1, n)
		return
	}
	right := t.alloc(len(leaf))
	copy(t.memory().At(right), leaf)
	t.addLeaf(right, key(leaf, t.width, 0), n)
}

// addLeaf adds a leaf with n elements behind all others. k is the key of the first.
func (t *Container) addLeaf(leaf uint32, k uint64, n int) {
	if t.size == 0 {
		t.free(t.root)
		t.root, t.size = leaf, n
		return
	}
	var p path
	t.seek(&p, t.size-1)
	t.add(&p, 1, n)
	t.follow(&p, 0, item{k, leaf, uint32(n)})
}

// insertLeaf adds a leaf with n elements behind the one on a path, which then leads to the end of the new leaf.
func (t *Container) insertLeaf(p *path, leaf []byte, n int) {
	block := t.alloc(len(leaf))
	copy(t.memory().At(block), leaf)
	t.add(p, 1, n)
	t.follow(p, 0, item{key(leaf, t.width, 0), block, uint32(n)})
	p[0].block, p[0].i = block, n
	p[1].i++
}

// Rest allows Store.Pause to use other containers of the store while this one is being built. work is the number of elements
// added since the last call. Functions that add many elements rest by themselves. A container that has grown may move
// to an annex.
func (t *Container) Rest(work int) {
	if t.weight >= t.s.annexFrom && t.weigh() {
		work = restWork // the container that Pause has received last is invalid now
	}
	t.rest(work)
}

// rest is Rest for a caller that holds numbers of blocks.
func (t *Container) rest(work int) {
	if t.s.Pause == nil {
		return
	}
	if t.s.work += work; t.s.work >= restWork {
		t.s.work = 0
		if t.pending > 0 {
			t.flushTail()
		}
		t.s.scratch = nil // it may have the entry that the caller is about to add, so others get another buffer
		t.s.Pause(*t)
	}
}

const restWork = 4000 // takes some 0.2 ms

// Append is Insert behind all elements. It is faster if many are appended one after the other.
func (l *List) Append(e []byte) {
	l.changes.note(l.Len())
	e = l.entry(e)
	if !l.append(0, nil, e) {
		var p path
		l.seekGap(&p, l.size)
		l.insert(&p, 0, e)
	}
}
