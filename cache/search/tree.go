package search

import (
	"math"
	"slices"
	"unsafe"
)

// entry maps a key (such as a term, a number or an expiration time) to a document. The key is split into two halves so
// that an entry takes only 12 bytes.
type entry struct{ high, low, doc uint32 }

func entryOf(key uint64, doc uint32) entry { return entry{uint32(key >> 32), uint32(key), doc} }

func (e entry) key() uint64 { return uint64(e.high)<<32 | uint64(e.low) }

func (e entry) less(o entry) bool { return e.key() < o.key() || e.key() == o.key() && e.doc < o.doc }

// noDoc is greater than every document number.
const noDoc = math.MaxUint32

// tree is an ordered set of entries, implemented as a B+ tree in which each node counts the entries in its subtree. The
// zero value is empty.
type tree struct {
	root  treeNode
	bytes int
}

// treeNode is a node in a tree. It is a leaf if it has no children.
type treeNode struct {
	// lowerBound is less than or equal to every entry in this node, and greater than every entry in the previous node.
	// It is meaningless in the first node of a level.
	lowerBound entry
	count      int
	entries    []entry
	children   []treeNode
}

// fanOut is the maximum number of entries or children in a node. A full leaf takes 1,536 bytes, which is one of Go's
// allocation size classes.
const fanOut = 128

func (n *treeNode) width() int { return len(n.entries) + len(n.children) }

func (n *treeNode) bytes() int {
	return cap(n.entries)*int(unsafe.Sizeof(entry{})) + cap(n.children)*int(unsafe.Sizeof(treeNode{}))
}

// position returns the number of entries in a leaf that are less than e.
func (n *treeNode) position(e entry) int {
	low, high := 0, len(n.entries)
	for low < high {
		if middle := (low + high) / 2; n.entries[middle].less(e) {
			low = middle + 1
		} else {
			high = middle
		}
	}
	return low
}

// child returns the index of the child to which e belongs.
func (n *treeNode) child(e entry) int {
	low, high := 1, len(n.children)
	for low < high {
		if middle := (low + high) / 2; e.less(n.children[middle].lowerBound) {
			high = middle
		} else {
			low = middle + 1
		}
	}
	return low - 1
}

// from returns the entries starting at the first one that is not less than e, up to the end of that entry's leaf. They
// are valid until the tree changes.
func (t *tree) from(e entry) []entry { return t.root.from(e) }

func (n *treeNode) from(e entry) []entry {
	if n.children == nil {
		return n.entries[n.position(e):]
	}
	for i := n.child(e); i < len(n.children); i++ {
		if entries := n.children[i].from(e); len(entries) > 0 {
			return entries
		}
	}
	return nil
}

// between returns the number of entries in the range [from, to). To save work, it first descends to the node where the
// paths to the two bounds diverge.
func (t *tree) between(from, to entry) int {
	n := &t.root
	for n.children != nil {
		first, last := n.child(from), n.child(to)
		if first < last {
			count := n.children[last].rank(to) - n.children[first].rank(from)
			for i := first; i < last; i++ {
				count += n.children[i].count
			}
			return count
		}
		n = &n.children[first]
	}
	return n.position(to) - n.position(from)
}

// rank returns the number of entries in the subtree that are less than e.
func (n *treeNode) rank(e entry) (rank int) {
	for n.children != nil {
		i := n.child(e)
		for j := range i {
			rank += n.children[j].count
		}
		n = &n.children[i]
	}
	return rank + n.position(e)
}

// insert adds an entry, which must not be in the tree.
func (t *tree) insert(e entry) {
	if t.root.width() == fanOut {
		t.root = treeNode{count: t.root.count, children: []treeNode{t.root}}
		t.bytes += t.root.bytes()
	}
	n := &t.root
	for n.count++; n.children != nil; n.count++ {
		i := n.child(e)
		if n.children[i].width() == fanOut {
			t.split(n, i, e)
			i = n.child(e)
		}
		n = &n.children[i]
	}
	t.bytes -= n.bytes()
	n.entries = slices.Insert(withRoom(n.entries, 1), n.position(e), e)
	t.bytes += n.bytes()
}

// capacities lists the allowed node capacities. For entries, each one fills a Go size class, and they are closely
// spaced so that leaves waste little memory.
var capacities = []int{4, 8, 16, 32, 64, 85, 106, fanOut}

// withRoom returns s with capacity for n more elements. The total must not exceed fanOut.
func withRoom[T entry | treeNode](s []T, n int) []T {
	if len(s)+n <= cap(s) {
		return s
	}
	i, _ := slices.BinarySearch(capacities, len(s)+n)
	return append(make([]T, 0, capacities[i]), s...)
}

// spareEntries is the spare capacity that a leaf keeps after a deletion, so that it does not alternately shrink and
// grow.
const spareEntries = 8

// shrink reallocates a leaf with a smaller capacity, if there is one that holds n entries.
func (t *tree) shrink(leaf *treeNode, n int) {
	i, _ := slices.BinarySearch(capacities, min(n, fanOut))
	if capacities[i] < cap(leaf.entries) {
		t.bytes -= leaf.bytes()
		leaf.entries = append(make([]entry, 0, capacities[i]), leaf.entries...)
		t.bytes += leaf.bytes()
	}
}

// split splits child i of parent before e is inserted. If e belongs at the end of a leaf, the leaf is left nearly full,
// because timestamps and document numbers mostly arrive in ascending order.
func (t *tree) split(parent *treeNode, i int, e entry) {
	left, at := &parent.children[i], fanOut/2
	var right treeNode
	if left.children == nil {
		if left.position(e) == fanOut {
			at = fanOut - 1
		}
		right.entries = append(withRoom(right.entries, fanOut/2), left.entries[at:]...)
		right.lowerBound, right.count = right.entries[0], len(right.entries)
		left.entries = left.entries[:at]
		t.shrink(left, at)
	} else {
		right.children = append(make([]treeNode, 0, fanOut), left.children[at:]...)
		right.lowerBound, left.children = right.children[0].lowerBound, slices.Delete(left.children, at, fanOut)
		for j := range right.children {
			right.count += right.children[j].count
		}
	}
	left.count -= right.count
	t.bytes += right.bytes() - parent.bytes()
	parent.children = slices.Insert(withRoom(parent.children, 1), i+1, right)
	t.bytes += parent.bytes()
}

// delete removes an entry, which must be in the tree.
func (t *tree) delete(e entry) {
	t.deleteBelow(&t.root, e)
	for len(t.root.children) == 1 {
		t.bytes -= t.root.bytes()
		t.root = t.root.children[0]
	}
	if t.root.count == 0 {
		*t = tree{}
	}
}

func (t *tree) deleteBelow(n *treeNode, e entry) {
	n.count--
	if n.children == nil {
		i := n.position(e)
		n.entries = slices.Delete(n.entries, i, i+1)
		t.shrink(n, len(n.entries)+spareEntries)
		return
	}
	i := n.child(e)
	t.deleteBelow(&n.children[i], e)
	if n.children[i].width() < fanOut/2 && !t.merge(n, i) {
		t.merge(n, i-1)
	}
}

// merge merges children i and i+1 of parent, and reports whether it did. It does nothing if one of them does not exist,
// or if both are non-empty and the merged node would be nearly full.
func (t *tree) merge(parent *treeNode, i int) bool {
	if i < 0 || i+1 == len(parent.children) {
		return false
	}
	left, right := &parent.children[i], &parent.children[i+1]
	if left.width()+right.width() > fanOut*7/8 && min(left.width(), right.width()) > 0 {
		return false
	}
	t.bytes -= left.bytes() + right.bytes()
	left.entries = append(withRoom(left.entries, len(right.entries)), right.entries...)
	left.children = append(withRoom(left.children, len(right.children)), right.children...)
	left.count += right.count
	t.bytes += left.bytes()
	parent.children = slices.Delete(parent.children, i+1, i+2)
	return true
}
