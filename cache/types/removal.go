package types

import "encoding/binary"

// Removing a part of a large sorted set from its tree takes microseconds, whatever its size. Removing each member from the
// index takes half a microsecond. So for many members a new index is made from the entries of the others, which takes a
// twentieth of that for each, and needs no change of the set before the end.

// Removal is the removal of many members from a large sorted set, with the new index of the set.
type Removal struct {
	rank, n     int // all members
	first, last int // of these, the members in leaves that keep other members
	index       Container
}

// indexShare is the divisor of the size that gives the number of removed members from which on a new index is faster.
const indexShare = 32

// leafSet is a set of leaves, by number.
type leafSet []uint64

func (s *leafSet) add(leaf uint32) {
	for int(leaf/64) >= len(*s) {
		*s = append(*s, 0)
	}
	(*s)[leaf/64] |= 1 << (leaf % 64)
}

func (s leafSet) has(leaf uint32) bool {
	return int(leaf/64) < len(s) && s[leaf/64]>>(leaf%64)&1 == 1
}

// Prepare begins the removal of n members from a rank on. The set does not change before [SortedSet.Complete]. Prepare returns
// nil if Remove is fast enough. Its work may pause: see [Container.Rest].
func (z *SortedSet) Prepare(rank, n int) *Removal {
	z.flush()
	if z.index.root == 0 || n < z.s.removed || n == z.size || z.s.Pause == nil && n < z.size/indexShare {
		return nil
	}
	r := &Removal{rank: rank, n: n}
	var p path
	z.seek(&p, rank)
	if p[0].i > 0 {
		r.first = count(z.at(p[0].block)) - p[0].i
	}
	z.seek(&p, rank+n-1)
	if p[0].i+1 < count(z.at(p[0].block)) {
		r.last = p[0].i + 1
	}
	if r.first+r.last >= n {
		return nil
	}
	old := z.openIndex()
	r.index = old
	r.index.root, r.index.height, r.index.size = r.index.alloc(headBytes), 0, 0
	var gone leafSet
	r.collect(&z.Container, &gone, z.root, z.height, rank+r.first, n-r.first-r.last)
	var leaf []byte
	old.seek(&p, 0)
	for more := true; more; more = old.next(&p) {
		leaf = append(leaf[:0], old.at(p[0].block)...)
		for i := range count(leaf) {
			if e := entry(leaf, 4, i); !gone.has(binary.LittleEndian.Uint32(e)) {
				r.index.append(key(leaf, 4, i), nil, e)
			}
		}
		p[0].i = count(leaf)
		r.index.rest(count(leaf) / 2)
	}
	r.index.flush()
	return r
}

// collect adds the leaves with n members from a rank on below a block. None of them has other members.
func (r *Removal) collect(t *Container, gone *leafSet, block uint32, height, rank, n int) {
	for i := 0; n > 0; i++ {
		it := itemAt(t.at(block), i)
		size := int(it.below)
		if rank >= size {
			rank -= size
			continue
		}
		part := min(n, size-rank)
		if height == 1 {
			gone.add(it.child)
		} else {
			r.collect(t, gone, it.child, height-1, rank, part)
		}
		rank, n = 0, n-part
	}
	r.index.rest(leafWork)
}

// Complete removes the members. The set must not have changed since Prepare.
func (z *SortedSet) Complete(r *Removal) {
	pause := z.s.Pause
	z.s.Pause = nil
	old := z.openIndex()
	old.doom(old.root, old.height)
	z.index = index{}
	z.removeRange(r.rank+r.first, r.n-r.first-r.last) // only whole leaves, so that no members move between leaves
	z.index = index{r.index.root, r.index.height}
	z.removeRange(r.rank, r.first+r.last)
	z.s.Pause = pause
}
