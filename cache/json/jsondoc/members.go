package jsondoc

import (
	"bytes"
	"cmp"
	"math/bits"
	"slices"
)

// member is the location of an object member. Its name starts at lead, and its value starts at start, just after the
// colon.
type member struct {
	lead, start, end int32
	marked           bool // for use by the caller
}

func (m member) name(text []byte) Value  { return text[m.lead : m.start-1] }
func (m member) value(text []byte) Value { return text[m.start:m.end] }

// memberIndex looks up one object's members by name. It occupies the top of the Workspace.members and Workspace.order
// stacks until it is released, so indexes of nested objects need no allocations. It uses sorting instead of hashing,
// because a client could choose names that collide.
type memberIndex struct {
	w       *Workspace
	text    []byte
	members []member // in document order
	order   []int32  // positions in members, sorted by name and then by position
}

// index returns an index of the members of an object.
func (w *Workspace) index(object Value) memberIndex {
	first := len(w.members)
	for c := w.Children(object); c.Next(); {
		w.members = append(w.members, member{lead: int32(c.lead), start: int32(c.start), end: int32(c.end)})
	}
	return w.indexFrom(object, first)
}

// indexFrom returns an index of w.members[first:].
func (w *Workspace) indexFrom(text []byte, first int) memberIndex {
	members, base := w.members[first:], len(w.order)
	for i := range members {
		w.order = append(w.order, int32(i))
	}
	order := w.order[base:]
	slices.SortFunc(order, func(a, b int32) int {
		w.Elapse(valueEffort)
		return cmp.Or(compareNames(members[a].name(text), members[b].name(text)), int(a-b))
	})
	w.spent += int64(valueEffort * len(order) * bits.Len(uint(len(order))))
	return memberIndex{w: w, text: text, members: members, order: order}
}

// compareNames orders names by length first, which is faster than a purely lexicographic order.
func compareNames(a, b Value) int {
	if len(a) != len(b) {
		return len(a) - len(b)
	}
	return bytes.Compare(a, b)
}

// find returns the member with the given name, or nil.
func (x *memberIndex) find(name Value) *member {
	x.w.Spend(valueEffort * bits.Len(uint(len(x.order))))
	i, found := slices.BinarySearchFunc(x.order, name, func(at int32, name Value) int {
		return compareNames(x.members[at].name(x.text), name)
	})
	if !found {
		return nil
	}
	return &x.members[x.order[i]]
}

// release removes the index and its members from the stacks.
func (x *memberIndex) release() {
	w := x.w
	w.members, w.order = w.members[:len(w.members)-len(x.members)], w.order[:len(w.order)-len(x.order)]
}
