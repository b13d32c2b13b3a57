package types

import (
	"bytes"
	"cmp"
	"math/bits"
	"slices"
	"sort"
)

// Functions that remove many elements bring them into the order of the tree first. Then they visit each leaf once and remove
// all its elements together. This takes a tenth of the time of single removals.

// places is a set of places in a leaf.
type places [1 << 10 / 64]uint64 // a leaf has fewer elements

func (s *places) add(i int)      { s[i/64] |= 1 << (i % 64) }
func (s *places) has(i int) bool { return s[i/64]>>(i%64)&1 == 1 }

func (s *places) count() (n int) {
	for _, w := range s {
		n += bits.OnesCount64(w)
	}
	return n
}

// next returns the first place from i on, or n if there is none below n.
func (s *places) next(i, n int) int {
	above := ^uint64(0) << (i % 64)
	for w := i / 64; w*64 < n; w++ {
		if found := s[w] & above; found != 0 {
			return min(w*64+bits.TrailingZeros64(found), n)
		}
		above = ^uint64(0)
	}
	return n
}

// removeSome deletes elements of the leaf on a path. The path is invalid afterwards.
func (t *Container) removeSome(p *path, gone *places) {
	n := gone.count()
	if n == 0 {
		return
	}
	b := t.edit(p[0].block)
	if n == 1 || n == count(b) {
		first := gone.next(0, count(b))
		cut(b, t.width, first, first+n)
	} else {
		t.s.sifted = append(t.s.sifted[:0], b[:used(b)]...)
		sift(b, t.s.sifted, t.width, gone, n)
	}
	t.fit(p[0].block)
	t.add(p, 1, -n)
	t.shrink(p, 0)
}

// sift copies a leaf without n of its elements.
func sift(b, old []byte, width int, gone *places, n int) {
	all := count(old)
	left := all - n
	keys, lengths, entries := headBytes, headBytes+width*left, headBytes+(width+1)*left
	at := headBytes + (width+1)*all
	short := old[headBytes+width*all:][:all]
	for i := 0; i < all; i++ {
		j := gone.next(i, all)
		end := skip(old, short[i:j], at)
		keys += copy(b[keys:], old[headBytes+width*i:headBytes+width*j])
		lengths += copy(b[lengths:], short[i:j])
		entries += copy(b[entries:], old[at:end])
		if i, at = j, end; i < all {
			at += length(old, short[i], at)
		}
	}
	setHead(b, left, entries)
}

// TakeAll removes the members with some ranks, which are ascending and distinct. It calls f for each of them before. f must not
// change the set.
func (m *Set) TakeAll(ranks []uint32, f func(member []byte)) {
	if m.Ascending() {
		for i, rank := range ranks {
			m.Take(int(rank)-i, f)
		}
		return
	}
	for taken := 0; taken < len(ranks); {
		var p path
		var gone places
		m.seek(&p, int(ranks[taken])-taken)
		b := m.at(p[0].block)
		n, first := count(b), int(ranks[taken])-p[0].i // the rank of the leaf before the removals
		lengths, at, i := b[headBytes+m.width*n:][:n], headBytes+(m.width+1)*n, 0
		for ; taken < len(ranks) && int(ranks[taken])-first < n; taken++ {
			for ; i < int(ranks[taken])-first; i++ {
				at += length(b, lengths[i], at)
			}
			gone.add(i)
			member, _ := entryAt(b, lengths[i], at)
			f(member)
		}
		m.removeSome(&p, &gone)
	}
}

// manyNames is the number of names from which on sorting them takes less time than it saves.
const manyNames = 64

// byHash returns the hashes of names, each with the place of the name in the lower half. They have the order of a large hash or
// set. Of equal names, the result has the last.
func (t *Container) byHash(names [][]byte, hash func([]byte) uint32) []uint64 {
	sorted := make([]uint64, len(names))
	for i, name := range names {
		sorted[i] = uint64(hash(name))<<32 | uint64(i)
		if i%restEntries == 0 {
			t.rest(restEntries / 2)
		}
	}
	sorted = t.sortEntries(sorted)
	distinct := sorted[:0]
	for len(sorted) > 0 {
		if len(distinct)%restEntries == 0 {
			t.rest(restEntries / 8)
		}
		n := 1
		for n < len(sorted) && sorted[n]>>32 == sorted[0]>>32 {
			n++
		}
		same := sorted[:n]
		sorted = sorted[n:]
		if n > 1 {
			slices.SortFunc(same, func(a, b uint64) int {
				return cmp.Or(bytes.Compare(names[uint32(a)], names[uint32(b)]), cmp.Compare(b, a))
			})
			same = slices.CompactFunc(same, func(a, b uint64) bool { return bytes.Equal(names[uint32(a)], names[uint32(b)]) })
		}
		distinct = append(distinct, same...)
	}
	return distinct
}

// takeAll removes all elements of a large container, and returns copies of their entries. If many others are to be added, it is
// faster to add all of them in their order.
func (t *Container) takeAll() (entries [][]byte) {
	t.flush()
	entries, all := make([][]byte, 0, t.size), make([]byte, 0, t.Bytes())
	t.each(0, t.size, false, func(_ uint64, e []byte) bool {
		from := len(all)
		all = append(all, e...)
		entries = append(entries, all[from:])
		return true
	})
	t.Clear()
	return entries
}

// deleteNames removes elements of a large hash or set, and returns how many of them were there.
func (t *Container) deleteNames(names [][]byte) (deleted int) {
	size := t.Len()
	for sorted := t.byHash(names, t.s.hash); len(sorted) > 0 && t.size > 0; {
		t.rest(2 * leafWork)
		var p path
		var gone places
		if t.find(&p, sorted[0]>>32, names[uint32(sorted[0])]) {
			gone.add(p[0].i)
		}
		sorted = sorted[1:]
		b := t.at(p[0].block)
		n := count(b)
		for first, last := key(b, t.width, 0), key(b, t.width, n-1); len(sorted) > 0; sorted = sorted[1:] {
			k := sorted[0] >> 32
			if k <= first || k >= last {
				break // it may be in another leaf
			}
			for i := firstFrom(b, t.width, n, k); key(b, t.width, i) == k; i++ {
				if bytes.Equal(t.name(entry(b, t.width, i)), names[uint32(sorted[0])]) {
					gone.add(i)
				}
			}
		}
		t.removeSome(&p, &gone)
	}
	return size - t.size
}

// deleteMembers is deleteNames for a large sorted set. It reads the index in the order of the hashes, then the tree in that of
// the scores, and removes the entries from the index at last.
func (z *SortedSet) deleteMembers(members [][]byte) (deleted int) {
	type spot struct{ key, hash uint64 }
	spots, byScore := make([]spot, len(members)), make([]uint64, 0, len(members))
	for _, o := range z.byHash(members, z.s.secret) {
		z.rest(leafWork)
		if k, ok := z.keyOf(members[uint32(o)]); ok {
			spots[uint32(o)] = spot{k, o >> 32}
			byScore = append(byScore, k>>32<<32|o&(1<<32-1))
		}
	}
	byScore = z.sortEntries(byScore)
	entries := make([]uint64, 0, len(byScore))
	for len(byScore) > 0 {
		z.rest(2 * leafWork)
		var p path
		var gone places
		o := uint32(byScore[0])
		z.find(&p, spots[o].key, members[o])
		b := z.at(p[0].block)
		for i, same := p[0].i, true; same; {
			gone.add(i)
			entries = append(entries, spots[o].hash<<32|uint64(p[0].block))
			if byScore = byScore[1:]; len(byScore) == 0 {
				break
			}
			o = uint32(byScore[0])
			i = sort.Search(count(b), func(i int) bool { return z.compare(b, i, spots[o].key, members[o]) >= 0 })
			same = i < count(b) && z.compare(b, i, spots[o].key, members[o]) == 0
		}
		z.removeSome(&p, &gone)
	}
	z.unindex(entries)
	return len(entries)
}

// unindex removes the entries of members that the tree has lost.
func (t *Container) unindex(entries []uint64) {
	if t.root == 0 {
		return // the whole index has been deleted
	}
	entries = t.sortEntries(entries)
	x := t.openIndex()
	x.size += len(entries)
	for len(entries) > 0 {
		t.closeIndex(&x)
		t.rest(2 * leafWork)
		var p path
		var gone places
		x.entryOf(&p, uint32(entries[0]>>32), uint32(entries[0]))
		gone.add(p[0].i)
		b := x.at(p[0].block)
		n := count(b)
		for first, last := key(b, 4, 0), key(b, 4, n-1); ; {
			if entries = entries[1:]; len(entries) == 0 || entries[0]>>32 <= first || entries[0]>>32 >= last {
				break // it may be in another leaf
			}
			i := firstFrom(b, 4, n, entries[0]>>32)
			for gone.has(i) || leafAt(b, i) != uint32(entries[0]) {
				i++
			}
			gone.add(i)
		}
		x.removeSome(&p, &gone)
	}
	t.closeIndex(&x)
}
