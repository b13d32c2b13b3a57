package types

import (
	"bytes"
	"cmp"
	"math"
	"sort"
)

// These functions find elements, and visit them in their order.

// seek finds the element with a rank.
func (t *Container) seek(p *path, rank int) {
	if t.pending > 0 {
		t.flush()
	}
	block, total := t.root, t.size
	for l := t.height; l > 0; l-- {
		b := t.at(block)
		i := 0
		if rank <= total/2 {
			for rank >= below(b, i) {
				rank -= below(b, i)
				i++
			}
		} else {
			i = count(b) - 1
			start := total - below(b, i)
			for rank < start {
				i--
				start -= below(b, i)
			}
			rank -= start
		}
		p[l].block, p[l].i = block, i
		it := itemAt(b, i)
		block, total = it.child, int(it.below)
	}
	p[0].block, p[0].i = block, rank
}

// seekGap finds the place for a new element with a rank. Between two leaves it is the end of the first.
func (t *Container) seekGap(p *path, rank int) {
	t.seek(p, max(rank-1, 0))
	if rank > 0 {
		p[0].i++
	}
}

// rank returns the number of elements before a path.
func (t *Container) rank(p *path) int {
	rank := p[0].i
	for l := 1; l <= t.height; l++ {
		b := t.at(p[l].block)
		for i := range p[l].i {
			rank += below(b, i)
		}
	}
	return rank
}

// next moves a path from the end of a leaf to the start of the next one. It returns false at the end of the tree.
func (t *Container) next(p *path) bool {
	n, _ := t.head(p)
	return p[0].i < n || t.nextLeaf(p)
}

// nextLeaf is next from any place in a leaf.
func (t *Container) nextLeaf(p *path) bool {
	for l := 1; l <= t.height; l++ {
		b := t.at(p[l].block)
		if p[l].i+1 == count(b) {
			continue
		}
		p[l].i++
		p[l-1].block, p[l-1].i = itemAt(b, p[l].i).child, 0
		for l--; l > 0; l-- {
			p[l-1].block, p[l-1].i = itemAt(t.at(p[l].block), p[l].i).child, 0
		}
		return true
	}
	return false
}

// before moves a path to the last element of the leaf before. It returns false at the start of the tree.
func (t *Container) before(p *path) bool {
	for l := 1; l <= t.height; l++ {
		if p[l].i == 0 {
			continue
		}
		p[l].i--
		for ; l > 1; l-- {
			child := itemAt(t.at(p[l].block), p[l].i).child
			p[l-1].block, p[l-1].i = child, count(t.at(child))-1
		}
		leaf := t.leafItem(p)
		p[0].block, p[0].i = leaf.child, int(leaf.below)-1
		return true
	}
	return false
}

// name returns the part of an entry by which it is found.
func (t *Container) name(e []byte) []byte {
	if t.pairs {
		e, _ = pair(e)
	}
	return e
}

// compare compares element i of a leaf with a key and a name.
func (t *Container) compare(b []byte, i int, k uint64, name []byte) int {
	if c := cmp.Compare(t.ordered(key(b, t.width, i)), t.ordered(k)); c != 0 || t.keyed {
		return c
	}
	return bytes.Compare(t.name(entry(b, t.width, i)), name)
}

// find finds the first element that is not below a key and a name, and reports whether it is equal. If it is not, the
// path leads to the place for such an element.
//
// Keys may be equal, and the elements that the keys of inner blocks were taken from may have been removed. So among children
// with an equal key the present first element of each decides.
func (t *Container) find(p *path, k uint64, name []byte) bool {
	if t.pending > 0 {
		t.flush()
	}
	if t.Bare() {
		return t.findBare(p, k, name)
	}
	k = t.ordered(k)
	block, tie := t.root, false
	for l := t.height; l > 0; l-- {
		b := t.at(block)
		low := lastBelow(b[headBytes:], itemBytes, count(b), k)
		if low+1 < count(b) && t.ordered(itemAt(b, low+1).key) == k {
			tie = true
			low += sort.Search(count(b)-1-low, func(i int) bool {
				it := itemAt(b, low+1+i)
				if t.ordered(it.key) > k {
					return true
				}
				return t.compare(t.firstLeaf(it.child, l-1), 0, k, name) >= 0
			})
		}
		p[l].block, p[l].i = block, low
		block = itemAt(b, low).child
	}
	b := t.names(block)
	n := count(b)
	i := firstFrom(b, t.width, n, k)
	order := 1
	if i < n {
		order = t.compare(b, i, k, name)
	}
	if order < 0 { // it has the same key
		i += sort.Search(n-i, func(j int) bool { return t.compare(b, i+j, k, name) >= 0 })
		if i < n {
			order = t.compare(b, i, k, name)
		}
	}
	p[0].block, p[0].i = block, i
	if i < n {
		return order == 0
	}
	if tie {
		next := *p
		if t.nextLeaf(&next) && t.compare(t.names(next[0].block), 0, k, name) == 0 {
			*p = next
			return true
		}
	}
	return false
}

// firstLeaf returns the first leaf of the subtree that begins at a block of some height, as names does.
func (t *Container) firstLeaf(block uint32, height int) []byte {
	for range height {
		block = itemAt(t.at(block), 0).child
	}
	return t.names(block)
}

// bound returns the key from which on find chooses a leaf behind the one on a path. If there is none, bound returns the greatest key.
func (t *Container) bound(p *path) uint64 {
	for l := 1; l <= t.height; l++ {
		if b, next := t.at(p[l].block), p[l].i+1; next < count(b) {
			return itemAt(b, next).key
		}
	}
	return math.MaxUint64
}

// scan calls f for at least n elements from a cursor on, and returns the cursor at which to continue, 0 at the end. A
// cursor is a key + 1, so it stays valid whatever else is inserted or removed. Equal keys are never separated.
func (t *Container) scan(cursor uint64, n int, f func(k uint64, e []byte)) (next uint64) {
	if t.root == 0 && !t.outgrown {
		n, cursor = t.size, 0
	}
	rank := 0
	if cursor > 0 {
		var p path
		t.find(&p, cursor-1, nil)
		rank = t.rank(&p)
	}
	last := uint64(0)
	t.each(rank, t.size-rank, false, func(k uint64, e []byte) bool {
		if t.outgrown {
			k = uint64(t.s.hash(e))
		}
		if n <= 0 && k != last {
			next = k + 1
			return false
		}
		f(k, e)
		last = k
		n--
		return true
	})
	return next
}

// each calls f for n elements from a rank on, or backwards from it, until f returns false. f must not change the
// container.
func (t *Container) each(rank, n int, back bool, f func(k uint64, e []byte) bool) {
	if n > 0 {
		var p path
		t.seek(&p, rank)
		t.eachFrom(&p, n, back, f)
	}
}

// eachFrom is each for elements from a path on.
func (t *Container) eachFrom(p *path, n int, back bool, f func(k uint64, e []byte) bool) {
	t.s.visits++
leaves:
	for more := true; more; {
		b, i := t.visited(p[0].block), p[0].i
		if back {
			for ; i >= 0; i-- {
				if !f(key(b, t.width, i), entry(b, t.width, i)) {
					break leaves
				}
				if n--; n == 0 {
					break leaves
				}
			}
			more = t.before(p)
			continue
		}
		all := count(b)
		lengths := b[headBytes+t.width*all:][:all]
		at := offset(b, t.width, i)
		for ; i < all; i++ {
			var e []byte
			e, at = entryAt(b, lengths[i], at)
			if !f(key(b, t.width, i), e) {
				break leaves
			}
			if n--; n == 0 {
				break leaves
			}
		}
		p[0].i = all
		more = t.nextLeaf(p)
	}
	t.s.visits--
}
