package script

// named is the set of value types for a nameTree.
type named interface{ *Library | *Function }

// nameTree is a persistent (immutable) AVL tree keyed by name. An update copies the path to the changed node and shares
// all other nodes with the old version. nil is the empty tree.
type nameTree[V named] struct {
	name        string
	value       V
	left, right *nameTree[V]
	levels      int
}

// get returns the value for name, or nil.
func (t *nameTree[V]) get(name []byte) V {
	for t != nil {
		switch {
		case string(name) == t.name:
			return t.value
		case string(name) < t.name:
			t = t.left
		default:
			t = t.right
		}
	}
	return nil
}

// appendTo appends all values in the order of their names.
func (t *nameTree[V]) appendTo(all []V) []V {
	if t == nil {
		return all
	}
	return t.right.appendTo(append(t.left.appendTo(all), t.value))
}

// with returns a copy of t in which name maps to value.
func (t *nameTree[V]) with(name string, value V) *nameTree[V] {
	switch {
	case t == nil:
		return &nameTree[V]{name: name, value: value, levels: 1}
	case name < t.name:
		return t.balanced(t.left.with(name, value), t.right)
	case name > t.name:
		return t.balanced(t.left, t.right.with(name, value))
	}
	return &nameTree[V]{name, value, t.left, t.right, t.levels}
}

// without returns a copy of t without name.
func (t *nameTree[V]) without(name string) *nameTree[V] {
	switch {
	case t == nil:
		return nil
	case name < t.name:
		return t.balanced(t.left.without(name), t.right)
	case name > t.name:
		return t.balanced(t.left, t.right.without(name))
	case t.right == nil:
		return t.left
	}
	next := t.right
	for next.left != nil {
		next = next.left
	}
	return next.balanced(t.left, t.right.without(next.name))
}

// balanced is like withChildren, but rotates if the heights of left and right differ by two.
func (t *nameTree[V]) balanced(left, right *nameTree[V]) *nameTree[V] {
	switch excess := left.height() - right.height(); {
	case excess > 1 && left.left.height() >= left.right.height():
		return left.withChildren(left.left, t.withChildren(left.right, right))
	case excess > 1:
		top := left.right
		return top.withChildren(left.withChildren(left.left, top.left), t.withChildren(top.right, right))
	case excess < -1 && right.right.height() >= right.left.height():
		return right.withChildren(t.withChildren(left, right.left), right.right)
	case excess < -1:
		top := right.left
		return top.withChildren(t.withChildren(left, top.left), right.withChildren(top.right, right.right))
	}
	return t.withChildren(left, right)
}

// withChildren returns a copy of the node t with the given subtrees.
func (t *nameTree[V]) withChildren(left, right *nameTree[V]) *nameTree[V] {
	return &nameTree[V]{t.name, t.value, left, right, 1 + max(left.height(), right.height())}
}

func (t *nameTree[V]) height() int {
	if t == nil {
		return 0
	}
	return t.levels
}
