package types

import "bytes"

// List is a list of byte strings, each with a rank from 0. LPUSH is Insert(0, e), RPUSH is Insert(l.Len(), e), and a
// pop is Take. Store.PushEnd and Store.TakeEnd do the same in half the time, but not always.
type List struct{ Container }

// Get returns the element with a rank below Len. It is valid until the next call for any container.
func (l *List) Get(rank int) []byte {
	var p path
	l.seek(&p, rank)
	return unpack(&l.s.number, entry(l.at(p[0].block), 0, p[0].i))
}

// Insert adds an element before the one with the rank, or at the end if the rank is Len.
func (l *List) Insert(rank int, e []byte) {
	l.changes.note(rank)
	e = l.entry(e)
	var p path
	l.seekGap(&p, rank)
	l.insert(&p, 0, e)
}

func (l *List) entry(e []byte) []byte {
	l.s.scratch = appendPacked(l.s.buffer(), e)
	return l.s.scratch
}

// Set replaces the element with a rank.
func (l *List) Set(rank int, e []byte) {
	l.changes.note(rank)
	var p path
	l.seek(&p, rank)
	l.replace(&p, 0, l.entry(e))
}

// Take calls f for the element with a rank, and then removes it. f must not change the list.
func (l *List) Take(rank int, f func(e []byte)) {
	l.noteRemoval(rank, 1)
	var p path
	l.seek(&p, rank)
	f(unpack(&l.s.number, entry(l.at(p[0].block), 0, p[0].i)))
	l.remove(&p, 1)
}

// Remove deletes n elements from a rank on. The time hardly depends on n.
func (l *List) Remove(rank, n int) {
	l.noteRemoval(rank, n)
	l.removeRange(rank, n)
}

// Each calls f for n elements from a rank on, or backwards from it, until f returns false. f must not change the
// list, and e is valid until it returns.
func (l *List) Each(rank, n int, back bool, f func(e []byte) bool) {
	l.each(rank, n, back, func(_ uint64, e []byte) bool { return f(unpack(&l.s.number, e)) })
}

// Search calls f with the rank of each element that equals e, until f returns false. It compares n elements from a rank on,
// or backwards from it. f must not change the list.
func (l *List) Search(e []byte, rank, n int, back bool, f func(rank int) bool) {
	e = l.entry(e)
	step := 1
	if back {
		step = -1
	} else if n > 0 { // only up to the first match, because a new search after each of many would be slower
		skipped := l.unequal(e, rank, n)
		rank, n = rank+skipped, n-skipped
	}
	l.each(rank, n, back, func(_ uint64, other []byte) bool {
		ok := !bytes.Equal(e, other) || f(rank)
		rank += step
		return ok
	})
}

// unequal returns how many of n entries from a rank on precede the first one that equals e.
func (l *List) unequal(e []byte, rank, n int) (passed int) {
	var p path
	for l.seek(&p, rank); passed < n && l.next(&p); {
		b, from := l.at(p[0].block), p[0].i
		to := min(count(b), from+n-passed)
		if i := search(b, l.width, from, to, e); i >= 0 {
			return passed + i - from
		}
		p[0].i, passed = to, passed+to-from
	}
	return passed
}
