package stream

import "math/bits"

// A stream counts the nodes that the radix tree of Redis would have, so that XINFO STREAM need not visit all its nodes.
// The keys of that tree are the ids of the stream's nodes, and a depth is a number of their bytes.

const aboveRoot = -1 // the depth of the branch that leads to the whole tree

// ExactRadixNodes is RadixNodes for a stream of any length. It visits no node.
func (s *Stream) ExactRadixNodes() int { return max(s.radix, 1) }

// countAddedNode counts the node that the map has got behind all others.
func (s *Stream) countAddedNode() {
	s.Nodes++
	s.radix += s.radixNodesOf(s.Nodes, 1)
}

// removeNode removes the node with a rank.
func (s *Stream) removeNode(rank int) {
	s.radix -= s.radixNodesOf(rank, 1)
	s.m.Remove(rank, 1)
	s.Nodes--
}

// removeFirstNodes removes the n oldest nodes.
func (s *Stream) removeFirstNodes(n int) {
	for rank := 1; rank <= n; rank++ {
		s.radix -= s.radixNodesOf(rank, rank)
	}
	s.m.Remove(1, n)
	s.Nodes -= n
}

// radixNodesOf returns how many radix nodes exist only for the node with a rank, in a tree of the nodes from first on.
func (s *Stream) radixNodesOf(rank, first int) int {
	id := s.nodeID(rank)
	sharedWith := func(other int) int {
		if other < first || other > s.Nodes {
			return aboveRoot
		}
		return sharedBytes(id, s.nodeID(other))
	}
	before, behind := sharedWith(rank-1), sharedWith(rank+1)
	branch := max(before, behind) // the depth at which the id parts from all others
	own := pathNodes(branch, idBytes)
	if before == behind { // the id is alone, or the branch also parts its two neighbours
		return own
	}
	// All other ids below the branch are on one side. They have the ranks from near to far.
	step := 1
	if before > behind {
		step = -1
	}
	near := rank + step
	far := max(first, s.outermostRank(id, branch, step))
	below := sharedBytes(s.nodeID(near), s.nodeID(far))
	if below == branch { // these need the branch, too
		return own
	}
	// Without the id, one path would replace the path to the branch and that from it to the others.
	above := max(min(before, behind), sharedWith(far+step))
	return own + pathNodes(above, branch) + pathNodes(branch, below) - pathNodes(above, below)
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

// pathNodes returns the number of radix nodes on the way from a branch to the next branch, or to the end of an id.
// One is at the end of the way, and another one has the bytes between the two, if there are any.
func pathNodes(from, to int) int { return min(to-from, 2) }

// sharedBytes returns the length of the common prefix of two ids.
func sharedBytes(a, b ID) int {
	if a.Ms != b.Ms {
		return bits.LeadingZeros64(a.Ms^b.Ms) / 8
	}
	return 8 + bits.LeadingZeros64(a.Seq^b.Seq)/8
}
