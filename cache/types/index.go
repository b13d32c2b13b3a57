package types

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// The index of a large sorted set is a tree, too. Its elements are entries: the hash of a member and the number of its leaf,
// which are the halves of an uint64 here. Many entries are changed together, because searching for each takes a microsecond.

// openIndex returns the index as a tree. Its changes take effect with closeIndex.
func (t *Container) openIndex() Container {
	if t.unindexed > 0 {
		t.flush()
	}
	x := Container{s: t.s, root: t.index.root, height: t.index.height, size: t.size, width: 4, form: form{small: 4, large: 4, keyed: true}}
	x.annex = t.annex
	if t.view != nil {
		x.view = t.view.index
	}
	return x
}

// leafAt returns the number in entry i of a leaf of the index. All these entries have 4 bytes.
func leafAt(b []byte, i int) uint32 { return binary.LittleEndian.Uint32(b[headBytes+5*count(b)+4*i:]) }

func setLeaf(b []byte, i int, leaf uint32) {
	binary.LittleEndian.PutUint32(b[headBytes+5*count(b)+4*i:], leaf)
}

// leavesOf returns for each hash the leaf of the index that should have it. It takes all of them down the tree together, so that the
// processor waits for the memory of many blocks at once. The result is valid until the next call.
func (t *Container) leavesOf(hashes []uint32) []uint32 {
	leaves := t.s.leaves[:0]
	for range hashes {
		leaves = append(leaves, t.root)
	}
	for range t.height {
		for i, k := range hashes {
			b := t.at(leaves[i])
			leaves[i] = itemAt(b, lastBelow(b[headBytes:], itemBytes, count(b), uint64(k))).child
		}
	}
	for _, leaf := range leaves {
		b := t.at(leaf)
		for at := 0; at < headBytes+4*count(b); at += lineBytes {
			t.s.read += b[at]
		}
	}
	t.s.leaves = leaves
	return leaves
}

func (t *Container) closeIndex(x *Container) {
	t.index = index{x.root, x.height}
	t.gain(int(x.weight))
	x.weight = 0
}

// Append is Set for a member that the set does not have. It is faster if many are appended in their order. It returns false if it
// notices that the set has the member. Twice finds the other cases.
func (z *SortedSet) Append(member []byte, score float64) (added bool) {
	if z.root == 0 && z.size >= z.s.members && z.in(z.run, member) < 0 {
		member = bytes.Clone(member) // it may be in a block
		z.enlarge(z.appendKey)
	}
	member = z.s.keep(member)
	if k := scoreKey(score); z.append(k, member, member) {
		z.unindexed++
		return true
	}
	size := z.Len()
	z.Set(member, score)
	return z.Len() > size
}

func (z *SortedSet) appendKey(k uint64, member []byte) { z.Append(member, keyScore(k)) }

// Fill gives an empty set n members, which are distinct and in their order. They must not be elements of containers.
// It may ask for a member twice, and may pause: see [Container.Rest].
func (z *SortedSet) Fill(n int, at func(rank int) (member []byte, score float64)) {
	if n <= z.s.members && z.fillRun(n, at) {
		return
	}
	z.enlarge(z.appendKey)
	for rank := range n {
		z.Append(at(rank))
		z.Rest(1)
	}
}

// fillRun is Fill for a small set. It returns false if the members are too long for one.
func (z *SortedSet) fillRun(n int, at func(rank int) (member []byte, score float64)) bool {
	size, width := headBytes, fewBytes
	for rank := range n {
		member, score := at(rank)
		size += cost(0, min(len(member), smallBytes))
		if scoreKey(score)<<(8*fewBytes) != 0 {
			width = int(z.large)
		}
	}
	size += n * width
	if size > smallBytes {
		return false
	}
	b := z.change(0, size)[:headBytes+(width+1)*n]
	setHead(b, n, size)
	for rank := range n {
		member, score := at(rank)
		putKey(b, width, rank, scoreKey(score))
		b[headBytes+width*n+rank] = byte(min(len(member), long))
		if len(member) >= long {
			b = binary.LittleEndian.AppendUint32(b, uint32(len(member)))
		}
		b = append(b, member...)
	}
	z.size, z.width = n, width
	return true
}

// Twice reports whether SortedSet.Append has added a member twice. Such a set must be discarded.
func (t *Container) Twice() bool {
	t.flush()
	return t.twice
}

// indexTail adds the last members of a sorted set to its index.
func (t *Container) indexTail() {
	n := t.unindexed
	t.unindexed = 0
	if t.size-n <= n { // making a new index is faster
		n = t.size
	}
	entries := t.appendEntries(make([]uint64, 0, n), t.size-n, n)
	entries = t.sortEntries(entries)
	if n == t.size {
		t.replaceIndex(entries)
		for i := 1; i < n; i++ {
			if hash := entries[i] >> 32; hash == entries[i-1]>>32 && (i == n-1 || hash != entries[i+1]>>32) {
				t.checkMembers(hash)
			}
		}
		return
	}
	x := t.openIndex()
	x.size -= n
	var shared []uint64 // hashes of several members
	for _, e := range entries {
		var p path
		if x.find(&p, e>>32, nil) {
			shared = append(shared, e>>32)
		}
		x.insert(&p, e>>32, binary.LittleEndian.AppendUint32(make([]byte, 0, 4), uint32(e)))
	}
	t.closeIndex(&x)
	for _, hash := range slices.Compact(shared) {
		t.checkMembers(hash)
	}
}

// checkMembers sets twice if the index has more entries with a hash than their leaves have different members with it.
func (t *Container) checkMembers(hash uint64) {
	x, members, entries := t.openIndex(), map[string]bool{}, 0
	var p path
	for ok := !t.twice && x.find(&p, hash, nil); ok && !t.twice && key(x.at(p[0].block), 4, p[0].i) == hash; ok = x.next(&p) {
		b := t.at(leafAt(x.at(p[0].block), p[0].i))
		for i := range count(b) {
			if member := entry(b, t.width, i); uint64(t.s.secret(member)) == hash {
				members[string(member)] = true
			}
		}
		entries++
		t.twice = len(members) < entries
		p[0].i++
	}
}

// appendEntries appends the entries of n members from a rank on.
func (t *Container) appendEntries(entries []uint64, rank, n int) []uint64 {
	end := len(entries) + n
	t.eachLeaf(rank, n, func(block uint32, b []byte, i int) {
		all := count(b)
		lengths, at := b[headBytes+t.width*all:][:all], offset(b, t.width, i)
		for ; i < all && len(entries) < end; i++ {
			var member []byte
			member, at = entryAt(b, lengths[i], at)
			entries = append(entries, uint64(t.s.secret(member))<<32|uint64(block))
		}
	})
	return entries
}

const restEntries = 1 << 10 // entries that are changed without a rest

// eachLeaf calls f for the leaves with n elements from a rank on. i is the place of the first of them in its leaf. f must not
// change the container.
func (t *Container) eachLeaf(rank, n int, f func(block uint32, b []byte, i int)) {
	var p path
	t.seek(&p, rank)
	for n > 0 {
		b := t.at(p[0].block)
		f(p[0].block, b, p[0].i)
		n -= count(b) - p[0].i
		p[0].i = count(b)
		t.next(&p)
		t.rest(leafWork)
	}
}

// replaceIndex makes a new index of entries, which are sorted by hash.
func (t *Container) replaceIndex(entries []uint64) {
	x := t.openIndex()
	x.doom(x.root, x.height)
	x.root, x.height, x.size = x.alloc(headBytes), 0, 0
	for i, e := range entries {
		var leaf [4]byte
		binary.LittleEndian.PutUint32(leaf[:], uint32(e))
		x.append(e>>32, nil, leaf[:])
		if i%restEntries == 0 {
			x.flush()
			t.closeIndex(&x)
			t.rest(restEntries / 2)
		}
	}
	x.flush()
	t.closeIndex(&x)
}

// sortEntries sorts numbers by their upper half, perhaps to another slice.
func (t *Container) sortEntries(entries []uint64) (sorted []uint64) {
	const digit = 11 // bits
	if len(entries) < 1<<digit/4 {
		slices.Sort(entries)
		return entries
	}
	other := make([]uint64, len(entries))
	for shift := 32; shift < 64; shift += digit {
		var ends [1 << digit]int
		for part := range slices.Chunk(entries, restEntries) {
			for _, e := range part {
				ends[e>>shift&(1<<digit-1)]++
			}
			t.rest(restEntries / 16)
		}
		sum := 0
		for i, n := range ends {
			ends[i] = sum
			sum += n
		}
		for part := range slices.Chunk(entries, restEntries) {
			for _, e := range part {
				at := &ends[e>>shift&(1<<digit-1)]
				other[*at] = e
				*at++
			}
			t.rest(restEntries / 8)
		}
		entries, other = other, entries
	}
	return entries
}
