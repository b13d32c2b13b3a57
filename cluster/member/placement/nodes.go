package placement

import "math/bits"

// nodes is a bit set in which bit i represents the topology's member i. It has room for raft.MaxMembers. It is a struct
// because the compiler keeps structs in registers, but not arrays.
type nodes struct{ a, b, c, d uint64 }

// only returns the set that contains just node. It relies on shifts by 64 or more yielding 0, which includes the shifts
// whose unsigned count has wrapped around.
func only(node int) nodes {
	i := uint(node)
	return nodes{1 << i, 1 << (i - 64), 1 << (i - 128), 1 << (i - 192)}
}

func (n nodes) or(o nodes) nodes     { return nodes{n.a | o.a, n.b | o.b, n.c | o.c, n.d | o.d} }
func (n nodes) and(o nodes) nodes    { return nodes{n.a & o.a, n.b & o.b, n.c & o.c, n.d & o.d} }
func (n nodes) except(o nodes) nodes { return nodes{n.a &^ o.a, n.b &^ o.b, n.c &^ o.c, n.d &^ o.d} }
func (n nodes) with(i int) nodes     { return n.or(only(i)) }
func (n nodes) without(i int) nodes  { return n.except(only(i)) }
func (n nodes) has(i int) bool       { return !n.and(only(i)).empty() }
func (n nodes) empty() bool          { return n.a|n.b|n.c|n.d == 0 }

func (n nodes) len() int {
	return bits.OnesCount64(n.a) + bits.OnesCount64(n.b) + bits.OnesCount64(n.c) + bits.OnesCount64(n.d)
}

// all yields the nodes in ascending order.
func (n nodes) all(yield func(int) bool) {
	for i, word := range [...]uint64{n.a, n.b, n.c, n.d} {
		for ; word != 0; word &= word - 1 {
			if !yield(64*i + bits.TrailingZeros64(word)) {
				return
			}
		}
	}
}
