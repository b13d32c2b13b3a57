package types

import (
	"bytes"
	"math"
)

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
	if n == 0 {
		return
	}
	e = l.entry(e)
	q, step, more := l.s.probeOf(e), 1, true
	if back {
		step = -1
	}
	var p path
	for l.seek(&p, rank); more; more = more && n > 0 && l.neighbour(&p, back) {
		leaf, start := l.leafItem(&p), p[0].i
		from, to := start, min(int(leaf.below), start+n)
		if back {
			from, to = max(start+1-n, 0), start+1
		}
		at := rank
		rank, n = rank+step*(to-from), n-(to-from)
		if !l.admits(leaf, q) {
			continue
		}
		first := search(l.searched(leaf.child), 0, from, to, e)
		if first < 0 {
			continue
		}
		if !back {
			p[0].i, at = first, at+first-start
		}
		// A new search after each of many matches would be slower.
		l.eachFrom(&p, to-first, back, func(_ uint64, other []byte) bool {
			more = !bytes.Equal(e, other) || f(at)
			at += step
			return more
		})
	}
}

// neighbour moves a path to the nearest element of the next leaf, or of the one before.
func (l *List) neighbour(p *path, back bool) bool {
	if back {
		return l.before(p)
	}
	return l.nextLeaf(p)
}

// searched returns a leaf until the next call. So a search through many short compressed leaves makes no garbage.
func (l *List) searched(block uint32) []byte {
	if n := l.compressedLength(block); n == 0 || n > l.s.leaf {
		return l.at(block)
	}
	return l.decodePrefix(block, func([]byte) int { return math.MaxInt })
}
