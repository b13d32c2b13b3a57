package stream

import (
	"math/bits"
	"slices"
)

// radixCount counts the nodes that the radix tree of Redis would have, so that XINFO STREAM need not visit all nodes of
// the stream. The keys of that tree are the ids of these nodes, and a depth is a number of their bytes.
//
// The count leaves out a few nodes at both ends. So XADD and XTRIM change it only once for a whole batch of nodes.
type radixCount struct {
	nodes       int // of the tree without both ends
	front, back int // nodes of the stream that are left out; each fits into a byte
}

const radixBatch = 64

// ranks is a range of nodes, with both ends included.
type ranks struct{ first, last int }

// ExactRadixNodes is RadixNodes for a stream of any length. It visits only a few batches of nodes.
func (s *Stream) ExactRadixNodes() int {
	counted := s.counted()
	front := s.radixNodesOf(ranks{1, counted.first - 1}, ranks{1, counted.last})
	back := s.radixNodesOf(ranks{counted.last + 1, s.Nodes}, ranks{1, s.Nodes})
	return max(front+s.radix.nodes+back, 1)
}

func (s *Stream) counted() ranks { return ranks{s.radix.front + 1, s.Nodes - s.radix.back} }

// countAddedNode counts the node that the map has got behind all others.
func (s *Stream) countAddedNode() {
	s.Nodes++
	s.radix.back++
	if s.radix.back >= radixBatch {
		counted := s.counted()
		s.radix.nodes += s.radixNodesOf(ranks{counted.last + 1, s.Nodes}, ranks{counted.first, s.Nodes})
		s.radix.back = 0
	}
}

// removeNode removes the node with a rank.
func (s *Stream) removeNode(rank int) {
	if rank <= radixBatch { // a queue will soon remove the next ones, too
		s.leaveOutFirst(rank)
	}
	switch counted := s.counted(); {
	case rank < counted.first:
		s.radix.front--
	case rank > counted.last:
		s.radix.back--
	default:
		s.radix.nodes -= s.radixNodesOf(ranks{rank, rank}, counted)
	}
	s.m.Remove(rank, 1)
	s.Nodes--
}

// removeFirstNodes removes the n oldest nodes.
func (s *Stream) removeFirstNodes(n int) {
	s.leaveOutFirst(n)
	ofFront := min(n, s.radix.front)
	s.radix.front -= ofFront
	s.radix.back -= n - ofFront
	s.m.Remove(1, n)
	s.Nodes -= n
}

// leaveOutFirst takes batches out of the count until it has none of the first n nodes.
func (s *Stream) leaveOutFirst(n int) {
	for counted := s.counted(); counted.first <= min(n, counted.last); counted = s.counted() {
		s.radix.front = min(s.radix.front+radixBatch, counted.last)
		s.radix.nodes -= s.radixNodesOf(ranks{counted.first, s.radix.front}, counted)
	}
}

// radixNodesOf returns how many nodes the tree of whole has only because of a part of it. That part touches only the
// paths to its two neighbours, so a small tree with the branches of these paths gives the same difference.
func (s *Stream) radixNodesOf(part, whole ranks) int {
	n := part.last + 1 - part.first
	if n == 0 {
		return 0
	}
	ids := s.appendBranches(s.memory.radixIDs[:0], part.first-1, -1, whole)
	slices.Reverse(ids)
	before := len(ids)
	s.m.Each(part.first, n, false, func(k uint64, name, _ []byte) bool {
		ids = append(ids, bytesOf(idOf(k, name, idBits, seqBits)))
		return true
	})
	ids = s.appendBranches(ids, part.last+1, 1, whole)
	s.memory.radixIDs = ids
	with := radixNodes(ids, 0)
	if len(ids) == n {
		return with
	}
	return with - radixNodes(slices.Delete(ids, before, before+n), 0)
}

// appendBranches appends the id with a rank, and one id for each branch that leaves its path in the direction step.
func (s *Stream) appendBranches(ids [][idBytes]byte, rank, step int, whole ranks) [][idBytes]byte {
	var path ID
	for start := rank; whole.first <= rank && rank <= whole.last; {
		id := s.nodeID(rank)
		if rank == start {
			path = id
		}
		ids = append(ids, bytesOf(id))
		rank = s.outermostRank(path, sharedBytes(path, id), step) + step
	}
	return ids
}

// outermostRank returns the rank of the last node whose id begins with depth bytes of id, or that of the first one
// if step is negative.
func (s *Stream) outermostRank(id ID, depth, step int) int {
	rest := ID{MaxID.Ms >> (8 * depth), MaxID.Seq >> (8 * max(0, depth-8))}
	if step > 0 {
		return min(s.Nodes, s.locate(ID{id.Ms | rest.Ms, id.Seq | rest.Seq}))
	}
	k := nodeKey(ID{id.Ms &^ rest.Ms, id.Seq &^ rest.Seq})
	rank, _ := s.m.Rank(k.k, k.name())
	return rank
}

func (s *Stream) nodeID(rank int) ID {
	k, name, _ := s.m.At(rank)
	return idOf(k, name, idBits, seqBits)
}

func bytesOf(id ID) (b [idBytes]byte) {
	appendID(b[:0], id)
	return b
}

// sharedBytes returns the length of the common prefix of two ids.
func sharedBytes(a, b ID) int {
	if a.Ms != b.Ms {
		return bits.LeadingZeros64(a.Ms^b.Ms) / 8
	}
	return 8 + bits.LeadingZeros64(a.Seq^b.Seq)/8
}
