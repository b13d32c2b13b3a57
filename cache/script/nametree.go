package script

// named are the values of a nameTree.
type named interface{ *Library | *Function }

// nameTree is an AVL tree of values by their names, which never changes. A new version shares all nodes with the old
// one, but for those on the path to the change. nil is the empty tree.
type nameTree[V named] struct {
	name        string
	value       V
	left, right *nameTree[V]
	levels      int
}

// get returns the value with a name, or nil.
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

// with returns the tree in which a name has a value.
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

// without returns the tree without a name.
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

// balanced is between for subtrees whose heights may differ by two.
func (t *nameTree[V]) balanced(left, right *nameTree[V]) *nameTree[V] {
	switch excess := left.height() - right.height(); {
	case excess > 1 && left.left.height() >= left.right.height():
		return left.between(left.left, t.between(left.right, right))
	case excess > 1:
		top := left.right
		return top.between(left.between(left.left, top.left), t.between(top.right, right))
	case excess < -1 && right.right.height() >= right.left.height():
		return right.between(t.between(left, right.left), right.right)
	case excess < -1:
		top := right.left
		return top.between(t.between(left, top.left), right.between(top.right, right.right))
	}
	return t.between(left, right)
}

// between returns a copy of the node t with other subtrees.
func (t *nameTree[V]) between(left, right *nameTree[V]) *nameTree[V] {
	return &nameTree[V]{t.name, t.value, left, right, 1 + max(left.height(), right.height())}
}

func (t *nameTree[V]) height() int {
	if t == nil {
		return 0
	}
	return t.levels
}
