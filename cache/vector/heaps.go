package vector

import (
	"cmp"
	"slices"
)

// candidate is a vector or a cell that a search may look at.
type candidate struct {
	id    uint32
	bound float32 // the least distance that it is likely to have
	visit int32   // for a vector, the number of cells that the search had entered when it found it

	// suspect is 1 plus the vector's position in Search.suspects, or 0 if its bound cannot be refined further.
	suspect int32
}

// candidates is a min-heap by bound, once heapify has been called.
type candidates []candidate

func (h candidates) heapify() {
	for i := len(h)/2 - 1; i >= 0; i-- {
		h.sink(i, h[i])
	}
}

func (h *candidates) pop() candidate {
	top, last := (*h)[0], (*h)[len(*h)-1]
	if *h = (*h)[:len(*h)-1]; len(*h) > 0 {
		h.sink(0, last)
	}
	return top
}

// replace removes the first candidate, and adds c.
func (h candidates) replace(c candidate) { h.sink(0, c) }

// sink stores c at position i or below.
func (h candidates) sink(i int, c candidate) {
	for child := 2*i + 1; child < len(h); i, child = child, 2*child+1 {
		if child+1 < len(h) && h[child+1].bound < h[child].bound {
			child++
		}
		if c.bound <= h[child].bound {
			break
		}
		h[i] = h[child]
	}
	h[i] = c
}

// Match is a vector with its exact distance from the query.
type Match struct {
	ID       uint32
	Distance float32
}

// nearest keeps the k nearest matches.
type nearest struct {
	k       int
	less    func(a, b uint32) bool
	matches []Match // becomes a max-heap once there are k
	limit   float32 // no further match is farther than this
	final   bool    // matches is sorted
}

// offer keeps m if it is among the nearest so far, and reports whether it did.
func (n *nearest) offer(m Match) bool {
	switch {
	case !(m.Distance <= n.limit):
		return false
	case len(n.matches) < n.k:
		if n.matches = append(n.matches, m); len(n.matches) < n.k {
			return true
		}
		for i := n.k/2 - 1; i >= 0; i-- {
			n.sink(i)
		}
	case n.compare(m, n.matches[0]) < 0:
		n.matches[0] = m
		n.sink(0)
	default:
		return false
	}
	n.limit = n.matches[0].Distance
	return true
}

// sorted returns the matches in order. It drops less, which may keep the owner's vectors alive.
func (n *nearest) sorted() []Match {
	if !n.final {
		slices.SortFunc(n.matches, n.compare)
		n.final, n.less = true, nil
	}
	return n.matches
}

func (n *nearest) compare(a, b Match) int {
	switch {
	case a.Distance != b.Distance:
		return cmp.Compare(a.Distance, b.Distance)
	case n.less == nil || a.ID == b.ID:
		return cmp.Compare(a.ID, b.ID)
	case n.less(a.ID, b.ID):
		return -1
	}
	return 1
}

func (n *nearest) sink(i int) {
	h := n.matches
	for child := 2*i + 1; child < len(h); i, child = child, 2*child+1 {
		if child+1 < len(h) && n.compare(h[child+1], h[child]) > 0 {
			child++
		}
		if n.compare(h[child], h[i]) <= 0 {
			return
		}
		h[i], h[child] = h[child], h[i]
	}
}
