package jsondoc

import (
	"bytes"
	"cmp"
	"math/bits"
	"slices"
)

// member says where a member lies in a text: its name starts at lead, and a colon precedes start.
type member struct {
	lead, start, end int32
	marked           bool // the meaning is up to the user of the index
}

func (m member) name(text []byte) Value  { return text[m.lead : m.start-1] }
func (m member) value(text []byte) Value { return text[m.start:m.end] }

// memberIndex finds the members of one object by name. It lies on top of the stacks Workspace.members and Workspace.order
// until it is released, so the indexes of nested objects need no memory of their own. It sorts, because a client could
// choose names that collide in a hash table.
type memberIndex struct {
	w       *Workspace
	text    []byte
	members []member // in the order of the text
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

// compareNames orders names by their length first, which is faster than by the alphabet.
func compareNames(a, b Value) int {
	if len(a) != len(b) {
		return len(a) - len(b)
	}
	return bytes.Compare(a, b)
}

// find returns the member with a name, or nil.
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
