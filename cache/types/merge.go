package types

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
	"strconv"
)

// Large sets have the same order in all stores, by hash and then by member. So several sets can be combined in one pass
// over each, and the result of a union or an intersection has this order, too: see Set.AddByHash.

// Union calls f for each member of at least one of the sets, once, until f returns false. f may change other containers,
// but then member is valid until the first change only. Union also calls rest, if it is not nil, with
// the work that it has done since the last call of rest, counted in members. rest may change other containers, too.
func Union(sets []Set, rest func(members int), f func(member []byte) bool) {
	h := make(merge, 0, len(sets))
	for i := range sets {
		if r := newReader(&sets[i]); r.next() {
			h = append(h, head{r.hash, r})
		}
	}
	for i := len(h)/2 - 1; i >= 0; i-- {
		h.down(i)
	}
	work := restMembers * min(1+len(sets)/setsPerWork, maxMergeWork)
	var last []byte
	var hash uint64
	for n := 0; len(h) > 0; n++ {
		if n%restMembers == restMembers-1 && rest != nil {
			rest(work)
		}
		r := h[0].reader
		member := r.member()
		isNew := n == 0 || r.hash != hash || !bytes.Equal(member, last)
		hash, last = r.hash, append(last[:0], member...)
		// The reader moves on before f runs, because it has just located its leaf.
		if r.next() {
			h[0].hash = r.hash
		} else {
			h[0] = h[len(h)-1]
			h = h[:len(h)-1]
		}
		h.down(0)
		if isNew && !r.m.s.visit(f, last) {
			return
		}
	}
}

const restMembers = 256 // between two calls of rest

// Merging many sets makes each member more expensive, because the heap is deep and the readers don't fit in the CPU's
// caches. A member counts once more for every setsPerWork sets, up to maxMergeWork times.
const setsPerWork, maxMergeWork = 128, 8

// Intersection calls f for each member that all sets have: see Union.
func Intersection(sets []Set, rest func(members int), f func(member []byte) bool) {
	Filter(sets, true, rest, f)
}

// Difference calls f for each member of the first set that no other set has: see Union.
func Difference(sets []Set, rest func(members int), f func(member []byte) bool) {
	Filter(sets, false, rest, f)
}

// Filter is Intersection if has is set, and otherwise Difference.
func Filter(sets []Set, has bool, rest func(members int), f func(member []byte) bool) (probes Probes) {
	one := 0
	for i := range sets {
		if has && sets[i].size < sets[one].size {
			one = i
		}
	}
	others := make([]finder, 0, len(sets))
	for i := range sets {
		if i != one {
			others = append(others, finder{m: &sets[i]})
		}
	}
	var sieve Sieve
	if !has {
		sieve = NewSieve(sets[0].size, len(others), func(i int) int { return others[i].m.size })
	}
	r := newReader(&sets[one])
	// The reader has sorted a set of integers, however early f ends the search.
	probes.Made = len(r.order) * min(len(sets), 2)
	probes.Plain = probes.Made
	forget := func() { // another container has changed, so blocks may have moved
		r.b = nil
		r.moves++
	}
	for n := 1; r.next(); n++ {
		if n%restMembers == 0 && rest != nil {
			rest(restMembers)
			forget()
		}
		if sieve.Due(probes.Made) {
			fillSieve(&sieve, sets, rest)
			forget()
		}
		i, passed := sieve.Skip(0, uint32(r.hash)), 0
		for ; i < len(others) && others[i].has(r) == has; passed++ {
			i = sieve.Skip(i+1, uint32(r.hash))
		}
		last := min(len(others)-i, 1) // the lookup that has ruled the member out
		probes.Add(r.memberBytes(), passed+last, i+last)
		if i < len(others) {
			continue
		}
		if !r.m.s.visit(f, r.member()) {
			break
		}
		forget()
	}
	return probes
}

// fillSieve fills the Sieve for the difference of sets. See Union for rest.
func fillSieve(sieve *Sieve, sets []Set, rest func(members int)) {
	n := 0
	sieve.Fill(func(i int, note func(uint32)) {
		for r := newReader(&sets[1+i]); r.next(); {
			if sets[0].Has(r.member()) {
				note(uint32(r.hash))
			}
			if n++; n%restMembers == 0 && rest != nil {
				rest(restMembers)
				r.b = nil
			}
		}
	})
}

// finder looks for members of a set in the order of their hashes. While they are in the same leaf, it continues where
// it has stopped.
type finder struct {
	m     *Set
	leaf  uint32
	b     []byte // the leaf; it may have moved unless moves is that of the reader
	moves int
	i     int    // the members before this one in the leaf have been passed
	last  uint64 // the hash of the last member in the leaf; 0 at first
}

// has reports whether the set has the current member of a reader.
func (s *finder) has(r *reader) bool {
	if r.hash >= s.last {
		return s.seek(r)
	}
	if s.moves != r.moves {
		s.b, s.moves = s.m.at(s.leaf), r.moves
	}
	b, i := s.b, s.i
	for hashAt(b, i) < r.hash { // both loops end at the last member at the latest
		i++
	}
	for s.i = i; hashAt(b, i) == r.hash; i++ {
		if bytes.Equal(entry(b, s.m.width, i), r.member()) {
			return true
		}
	}
	return false
}

// seek is has for a member that may be in another leaf.
func (s *finder) seek(r *reader) bool {
	m := s.m
	if m.Ascending() || m.Bare() || m.size == 0 {
		return m.Has(r.member())
	}
	var p path
	ok := m.find(&p, r.hash, r.member())
	s.leaf, s.i, s.b, s.moves = p[0].block, p[0].i, m.at(p[0].block), r.moves
	s.last = hashAt(s.b, count(s.b)-1)
	return ok
}

// hashAt is key for a leaf of a set.
func hashAt(b []byte, i int) uint64 { return uint64(binary.LittleEndian.Uint32(b[headBytes+4*i:])) }

// reader visits the members of a set in the order of a large one. After a change of another container, set b to nil.
type reader struct {
	m      *Set
	left   int
	hash   uint64
	order  []uint64 // in a set of integers: hash, place
	text   [20]byte
	length int
	path   path
	b      []byte // the leaf that next or member has read; nil: it may have moved
	at     int    // position of the entry in the leaf
	size   int    // of the entry, with its length
	moves  int    // how often blocks may have moved; see finder
}

func newReader(m *Set) *reader {
	r := &reader{m: m, left: m.size}
	if m.Ascending() {
		r.order = make([]uint64, m.size)
		for i := range r.order {
			r.order[i] = uint64(m.s.hash(strconv.AppendInt(r.text[:0], m.number(i), 10)))<<32 | uint64(i)
		}
		slices.SortFunc(r.order, func(a, b uint64) int {
			if a>>32 != b>>32 {
				return cmp.Compare(a, b)
			}
			var first, second [20]byte
			return bytes.Compare(strconv.AppendInt(first[:0], m.number(int(uint32(a))), 10), strconv.AppendInt(second[:0], m.number(int(uint32(b))), 10))
		})
	}
	return r
}

// next moves to the next member. It returns false after the last one.
func (r *reader) next() bool {
	if r.left == 0 {
		return false
	}
	first := r.left == r.m.size
	r.left--
	if r.order != nil {
		o := r.order[r.m.size-1-r.left]
		r.hash = o >> 32
		r.length = len(strconv.AppendInt(r.text[:0], r.m.number(int(uint32(o))), 10))
		return true
	}
	m, p := r.m, &r.path
	if first {
		m.seek(p, 0)
	} else {
		p[0].i++
		r.at += r.size
	}
	if r.b == nil {
		r.b = m.at(p[0].block)
	}
	if first || p[0].i == count(r.b) {
		m.next(p)
		r.b = m.at(p[0].block)
		r.at = offset(r.b, m.width, 0)
	}
	b := r.b
	if m.Bare() {
		r.hash = uint64(m.s.hash(r.member()))
	} else {
		r.hash = hashAt(b, p[0].i)
	}
	r.size = length(b, b[headBytes+m.width*count(b)+p[0].i], r.at)
	return true
}

// member returns the current member. It is valid until the next change of any container in its store.
func (r *reader) member() []byte {
	if r.order != nil {
		return r.text[:r.length]
	}
	r.b = r.m.at(r.path[0].block)
	e, _ := entryAt(r.b, r.b[headBytes+r.m.width*count(r.b)+r.path[0].i], r.at)
	return e
}

// memberBytes returns the length of the current member. It need not read a short one, whose entry has nothing else.
func (r *reader) memberBytes() int {
	if r.order == nil && r.size < long {
		return r.size
	}
	return len(r.member())
}

// merge is a heap of readers: the one with the first member is at the top.
type merge []head

// head is a reader in a merge. It repeats the reader's hash, so that most comparisons need not load the reader.
type head struct {
	hash   uint64
	reader *reader
}

func (h merge) down(i int) {
	for {
		least := i
		for child := 2*i + 1; child <= 2*i+2 && child < len(h); child++ {
			if h[child].before(h[least]) {
				least = child
			}
		}
		if least == i {
			return
		}
		h[i], h[least] = h[least], h[i]
		i = least
	}
}

func (h head) before(o head) bool {
	if h.hash != o.hash {
		return h.hash < o.hash
	}
	return bytes.Compare(h.reader.member(), o.reader.member()) < 0
}
