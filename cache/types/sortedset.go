package types

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
	"sort"
)

// SortedSet has members with scores, ordered by score and then by member.
//
// A large one has an index, to find a member without its score: a second tree with the hash of each member and the
// number of its leaf. When members move to another leaf, their entries in the index change.
type SortedSet struct{ Container }

var sortedSetForm = form{small: fewBytes, large: 8, scores: true, most: smallBytes}

// fewBytes is the width of the keys in a small sorted set whose scores are not negative and have up to 37 significant bits, like
// the integers below 2^37. The last two bytes of such keys are zero and not stored. The value of another small set has one byte
// more than its run, by which Container.as recognizes it.
const fewBytes = 6

// widen makes room for all bytes of the keys in a small set.
func (z *SortedSet) widen() {
	const more = 8 - fewBytes
	n, end := z.size, used(z.run)
	b := z.change(0, end+more*n)
	keys := headBytes + fewBytes*n
	copy(b[keys+more*n:], b[keys:end])
	for i := n - 1; i >= 0; i-- {
		putKey(b, 8, i, key(b, fewBytes, i))
	}
	setHead(b, n, end+more*n)
	z.width = 8
}

// The keys of the scores -0 and 0.
const (
	negativeZeroKey = zeroKey - 1
	zeroKey         = 1 << 63
)

// ordered returns the number by which a key is ordered. The scores -0 and 0 have neighbouring keys, but are equal, so
// their members are mixed. A search for the lower key finds the first of them.
func (t *Container) ordered(k uint64) uint64 {
	if k == zeroKey && t.scores {
		return negativeZeroKey
	}
	return k
}

// scoreKey returns a number with the order of the scores: see Container.ordered.
func scoreKey(score float64) uint64 {
	k := math.Float64bits(score)
	if k>>63 == 1 {
		return ^k
	}
	return k | 1<<63
}

func keyScore(k uint64) float64 {
	if k>>63 == 1 {
		return math.Float64frombits(k &^ (1 << 63))
	}
	return math.Float64frombits(^k)
}

// entryOf finds the entry of the index for a hash and a leaf.
func (t *Container) entryOf(p *path, hash uint32, leaf uint32) {
	for ok := t.find(p, uint64(hash), nil); ok; ok = t.next(p) {
		b := t.at(p[0].block)
		if key(b, 4, p[0].i) != uint64(hash) {
			break
		}
		if leafAt(b, p[0].i) == leaf {
			return
		}
		p[0].i++
	}
	panic("types: a member is missing in the index")
}

// moved updates the index after members have moved from one leaf to another. They begin at i there.
func (t *Container) moved(from, to uint32, i int) {
	if t.index.root == 0 {
		return
	}
	x := t.openIndex()
	b, hashes := t.at(to), t.s.hashes[:0]
	n := count(b)
	for lengths, at := b[headBytes+t.width*n:][:n], offset(b, t.width, i); i < n; i++ {
		var member []byte
		member, at = entryAt(b, lengths[i], at)
		hashes = append(hashes, t.s.secret(member))
	}
	t.s.hashes = hashes
	for j, leaf := range x.leavesOf(hashes) {
		k := uint64(hashes[j])
		b := x.edit(leaf)
		n := count(b)
		i := firstFrom(b, 4, n, k)
		for i < n && key(b, 4, i) == k && leafAt(b, i) != from {
			i++
		}
		if i == n || key(b, 4, i) != k { // equal hashes may continue in the next leaf
			var p path
			x.entryOf(&p, hashes[j], from)
			b, i = x.edit(p[0].block), p[0].i
		}
		setLeaf(b, i, to)
	}
}

// gone removes n members at a path from the index, before they are removed from the tree.
func (t *Container) gone(p *path, n int) {
	if t.index.root == 0 {
		return
	}
	x := t.openIndex()
	for i := range n {
		var at path
		x.entryOf(&at, t.s.secret(entry(t.at(p[0].block), t.width, p[0].i+i)), p[0].block)
		x.remove(&at, 1)
	}
	t.closeIndex(&x)
}

// in returns the position of a member in a leaf, or -1.
func (z *SortedSet) in(b, member []byte) int { return search(b, z.width, 0, count(b), member) }

// spot is the place of a member: a leaf, the position in it, and in a large set the path to its entry in the index. For a
// missing member, the path leads to the place for an entry.
type spot struct {
	leaf  uint32
	i     int
	entry path
}

// locate finds a member.
func (z *SortedSet) locate(s *spot, member []byte) (ok bool) {
	if z.root == 0 {
		s.i = z.in(z.run, member)
		return s.i >= 0
	}
	x := z.openIndex()
	k := uint64(z.s.secret(member))
	if !x.find(&s.entry, k, nil) {
		return false
	}
	p := s.entry
	for more := true; more; more = x.next(&p) {
		b := x.at(p[0].block)
		if key(b, 4, p[0].i) != k {
			break
		}
		s.leaf = leafAt(b, p[0].i)
		if s.i = z.in(z.at(s.leaf), member); s.i >= 0 {
			s.entry = p
			return true
		}
		p[0].i++
	}
	return false
}

// Score returns the score of a member.
func (z *SortedSet) Score(member []byte) (score float64, ok bool) {
	k, ok := z.keyOf(member)
	if !ok {
		return 0, false
	}
	return keyScore(k), true
}

// keyOf returns the key of a member.
func (z *SortedSet) keyOf(member []byte) (k uint64, ok bool) {
	var s spot
	ok, sure := z.peekIndex(&s, member)
	if !sure {
		ok = z.locate(&s, member)
	}
	if !ok {
		return 0, false
	}
	return key(z.at(s.leaf), z.width, s.i), true
}

// peekIndex is a faster locate, which sets no path. sure is false if the member may have its entry in the next leaf of the
// index.
func (z *SortedSet) peekIndex(s *spot, member []byte) (ok, sure bool) {
	if z.root == 0 || z.unindexed > 0 || z.view != nil {
		return false, false
	}
	k, block := uint64(z.s.secret(member)), z.index.root
	for range z.index.height {
		b := z.at(block)
		block = itemAt(b, lastBelow(b[headBytes:], itemBytes, count(b), k)).child
	}
	b := z.at(block)
	i, n := firstFrom(b, 4, count(b), k), count(b)
	for ; i < n && key(b, 4, i) == k; i++ {
		s.leaf = leafAt(b, i)
		if s.i = z.in(z.at(s.leaf), member); s.i >= 0 {
			return true, true
		}
	}
	return false, i < n
}

// Set gives a member a score, which is not NaN.
func (z *SortedSet) Set(member []byte, score float64) {
	z.Update(member, func(float64, bool) (float64, bool) { return score, true })
}

// Update adds a member or changes its score. choose receives the present score, and whether the member exists. It returns the
// new score, which is not NaN, or false to leave the set as it is.
func (z *SortedSet) Update(member []byte, choose func(old float64, exists bool) (score float64, ok bool)) {
	var s spot
	exists, old := z.locate(&s, member), uint64(0)
	if exists {
		old = key(z.at(s.leaf), z.width, s.i)
	}
	score, ok := choose(keyScore(old), exists)
	k := scoreKey(score)
	if !ok || exists && score == keyScore(old) {
		return
	}
	member = z.s.keep(member)
	if z.width == fewBytes && k<<(8*fewBytes) != 0 {
		z.widen()
	}
	if !exists {
		z.add(&s, k, member)
	} else if !z.shift(&s, k, member) {
		z.relocate(&s, old, k, member)
	}
}

// add adds a new member. s is its place.
func (z *SortedSet) add(s *spot, k uint64, member []byte) {
	if z.root == 0 && (z.size >= z.s.members || used(z.run)+cost(z.width, len(member)) > smallBytes) {
		z.enlarge(z.addNew)
		z.locate(s, member)
	}
	var p path
	z.find(&p, k, member)
	z.insert(&p, k, member)
	if z.root != 0 {
		z.indexed(&s.entry, p[0].block, member)
	}
}

// indexed adds a member to the index, at a path. The tree has the member already.
func (z *SortedSet) indexed(at *path, leaf uint32, member []byte) {
	x := z.openIndex()
	x.size--
	x.insert(at, uint64(z.s.secret(member)), binary.LittleEndian.AppendUint32(make([]byte, 0, 4), leaf))
	z.closeIndex(&x)
}

// shift changes the key of a member if it can stay in its leaf. Otherwise shift returns false.
func (z *SortedSet) shift(s *spot, k uint64, member []byte) bool {
	b := z.at(s.leaf)
	n, up := count(b), k > key(b, z.width, s.i)
	to := sort.Search(n, func(i int) bool { return z.compare(b, i, k, member) >= 0 })
	if up {
		to-- // the member itself comes before this place
	}
	if z.height > 0 && (to == 0 && !up || to == n-1 && up) {
		return false // perhaps its place is in another leaf
	}
	b = z.change(s.leaf, used(b))
	cut(b, z.width, s.i, s.i+1)
	put(b, z.width, to, k, member)
	return true
}

// relocate moves a member from one place in the tree to another. Its entry in the index stays, and names the new leaf in the
// end. Meanwhile other members with the same hash may exchange their entries with it.
func (z *SortedSet) relocate(s *spot, old, k uint64, member []byte) {
	var p path
	z.find(&p, old, member)
	z.remove(&p, 1)
	z.find(&p, k, member)
	z.insert(&p, k, member)
	x := z.openIndex()
	if leafAt(x.at(s.entry[0].block), s.entry[0].i) != s.leaf {
		x.entryOf(&s.entry, z.s.secret(member), s.leaf)
	}
	setLeaf(x.edit(s.entry[0].block), s.entry[0].i, p[0].block)
}

// addNew is add for a member whose place is not known.
func (z *SortedSet) addNew(k uint64, member []byte) {
	var s spot
	z.locate(&s, member)
	z.add(&s, k, member)
}

// enlarge gives the set blocks and an index, to which add has to add the members.
func (z *SortedSet) enlarge(add func(k uint64, member []byte)) {
	old := Container{s: z.s, run: bytes.Clone(z.run), size: z.size, width: z.width}
	z.reset()
	z.root, z.index.root, z.width = z.alloc(headBytes), z.alloc(headBytes), int(z.large)
	old.each(0, old.size, false, func(k uint64, member []byte) bool {
		add(k, member)
		return true
	})
}

// Delete removes a member, and reports whether it was there.
func (z *SortedSet) Delete(member []byte) bool {
	var s spot
	if !z.locate(&s, member) {
		return false
	}
	p := path{{i: s.i}}
	if z.root != 0 {
		z.find(&p, key(z.at(s.leaf), z.width, s.i), member)
		x := z.openIndex()
		x.remove(&s.entry, 1)
		z.closeIndex(&x)
	}
	z.remove(&p, 1)
	return true
}

// DeleteAll removes members, and returns how many of them were there.
func (z *SortedSet) DeleteAll(members [][]byte) (deleted int) {
	if z.root != 0 && len(members) >= manyNames {
		return z.deleteMembers(members)
	}
	for _, member := range members {
		if z.Delete(member) {
			deleted++
		}
	}
	return deleted
}

// Rank returns the number of members before a member.
func (z *SortedSet) Rank(member []byte) (rank int, ok bool) {
	score, ok := z.Score(member)
	if !ok {
		return 0, false
	}
	var p path
	z.find(&p, scoreKey(score), member)
	return z.rank(&p), true
}

// Below returns the number of members with a lower score, or with through set one that is not higher. So members with
// scores from a to b have the ranks from Below(a, false) to Below(b, true).
func (z *SortedSet) Below(score float64, through bool) int {
	k := scoreKey(score)
	if score == 0 {
		k = zeroKey
	}
	if through {
		k++
	}
	var p path
	z.find(&p, k, nil)
	return z.rank(&p)
}

// BelowMember returns the number of members before a text in the order of their bytes, or with through set one that is
// not after it. The order of the scores must not contradict this order, as in a set whose members have equal scores.
func (z *SortedSet) BelowMember(text []byte, through bool) (rank int) {
	limit := 0
	if through {
		limit = 1
	}
	before := func(b []byte, i int) bool { return bytes.Compare(entry(b, z.width, i), text) < limit }
	block := z.root
	for l := z.height; l > 0; l-- {
		b := z.at(block)
		i := sort.Search(count(b)-1, func(i int) bool { return !before(z.firstLeaf(itemAt(b, i+1).child, l-1), 0) })
		for j := range i {
			rank += below(b, j)
		}
		block = itemAt(b, i).child
	}
	b := z.at(block)
	return rank + sort.Search(count(b), func(i int) bool { return !before(b, i) })
}

// Remove deletes n members from a rank on. The index of a large set changes, too, unless these are all members.
func (z *SortedSet) Remove(rank, n int) {
	pause := z.s.Pause
	z.s.Pause = nil
	if r := z.Prepare(rank, n); r != nil {
		z.Complete(r)
	} else {
		z.removeRange(rank, n)
	}
	z.s.Pause = pause
}

// Each calls f for n members from a rank on, or backwards from it, until f returns false. f must not change the set.
func (z *SortedSet) Each(rank, n int, back bool, f func(member []byte, score float64) bool) {
	z.each(rank, n, back, func(k uint64, e []byte) bool { return f(e, keyScore(k)) })
}

// Scan calls f for at least n members from a cursor on, at first 0. It returns the next cursor, 0 at the end. Members
// that are present from the first call to the last are passed exactly once, even if their scores change. The cursor is
// a place in the index, so it is valid for stores with the same secret hash. Members with equal hashes are passed by name.
func (z *SortedSet) Scan(cursor uint64, n int, f func(member []byte, score float64)) (next uint64) {
	if z.root == 0 {
		z.Each(0, z.size, false, func(member []byte, score float64) bool { f(member, score); return true })
		return 0
	}
	x := z.openIndex()
	var few [8]uint32
	last, leaves := uint64(1<<63), few[:0] // the leaves that were searched for this hash
	type scored struct {
		member []byte
		key    uint64
	}
	found := make([]scored, 0, 4) // with this hash
	pass := func() {
		slices.SortFunc(found, func(a, b scored) int { return bytes.Compare(a.member, b.member) })
		z.s.visits++
		for _, s := range found {
			f(s.member, keyScore(s.key))
		}
		z.s.visits--
		found = found[:0]
	}
	defer pass()
	return x.scan(cursor, n, func(k uint64, e []byte) {
		if k != last {
			pass()
			last, leaves = k, leaves[:0]
		}
		leaf := binary.LittleEndian.Uint32(e)
		if slices.Contains(leaves, leaf) {
			return
		}
		leaves = append(leaves, leaf)
		b := z.at(leaf)
		at := offset(b, 8, 0)
		for i, short := range b[headBytes+8*count(b):][:count(b)] {
			var member []byte
			member, at = entryAt(b, short, at)
			if uint64(z.s.secret(member)) == k {
				found = append(found, scored{member, key(b, 8, i)})
			}
		}
	})
}
