package stream

import (
	"math/bits"
	"slices"
)

// radixCount tracks how many nodes Redis's radix tree would have, so that XINFO STREAM doesn't have to visit every node
// of the stream. The tree's keys are the ids of the stream's nodes, and depth is measured in bytes of those ids.
//
// The count excludes a few stream nodes at each end, so XADD and XTRIM only have to update it once per batch of nodes.
type radixCount struct {
	nodes       int // nodes in the radix tree of the stream nodes that are not excluded
	front, back int // stream nodes excluded at each end; each count fits in a byte
}

const radixBatch = 64

// ranks is an inclusive range of stream nodes, which are numbered from 1.
type ranks struct{ first, last int }

// ExactRadixNodes is like RadixNodes, but exact for a stream of any length. It only visits a few batches of nodes.
func (s *Stream) ExactRadixNodes() int {
	counted := s.counted()
	front := s.radixNodesOf(ranks{1, counted.first - 1}, ranks{1, counted.last})
	back := s.radixNodesOf(ranks{counted.last + 1, s.Nodes}, ranks{1, s.Nodes})
	return max(front+s.radix.nodes+back, 1)
}

func (s *Stream) counted() ranks { return ranks{s.radix.front + 1, s.Nodes - s.radix.back} }

// countAddedNode counts a node that was just appended to the map.
func (s *Stream) countAddedNode() {
	s.Nodes++
	s.radix.back++
	if s.radix.back >= radixBatch {
		counted := s.counted()
		s.radix.nodes += s.radixNodesOf(ranks{counted.last + 1, s.Nodes}, ranks{counted.first, s.Nodes})
		s.radix.back = 0
	}
}

// removeNode removes the node at rank.
func (s *Stream) removeNode(rank int) {
	// A stream that is used as a queue will soon remove the following nodes too, so exclude a whole batch.
	if rank <= radixBatch {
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

// leaveOutFirst excludes batches from the count until none of the first n nodes is counted.
func (s *Stream) leaveOutFirst(n int) {
	for counted := s.counted(); counted.first <= min(n, counted.last); counted = s.counted() {
		s.radix.front = min(s.radix.front+radixBatch, counted.last)
		s.radix.nodes -= s.radixNodesOf(ranks{counted.first, s.radix.front}, counted)
	}
}

// radixNodesOf returns how many tree nodes the stream nodes in part add to the radix tree of those in whole. They only
// affect the paths to the ids just before and after them. So it is enough to build a small tree from the branches along
// those two paths, and to count its nodes with and without part.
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

// appendBranches appends the id at rank, plus one id for each subtree that branches off the tree's path to that id. It
// looks at lower ids if step is -1, and at higher ids if step is 1.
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

// outermostRank returns the rank of the last node whose id shares its first depth bytes with id, or of the first such
// node if step is negative.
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
