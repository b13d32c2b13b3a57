package jsondoc

import (
	"cmp"
	"slices"
)

// splice replaces doc[from:to] with Workspace.pieces[start:end].
type splice struct {
	from, to   int32
	start, end int32
	removes    bool // the range consists of whole children, so an adjacent comma must be removed too
	separates  bool // a comma follows the new text
}

// Piece is replacement text for a document. It is valid until the next call to Apply or Begin.
type Piece struct{ start, end int32 }

// Piece stores the concatenation of parts. Any number of changes can then use the result.
func (w *Workspace) Piece(parts ...[]byte) Piece {
	start := len(w.pieces)
	for _, part := range parts {
		w.pieces = w.Append(w.pieces, part)
	}
	return Piece{int32(start), int32(len(w.pieces))}
}

func (p Piece) withoutComma() Piece { return Piece{p.start + 1, p.end} }

func (w *Workspace) splice(from, to int32, p Piece) {
	w.Spend(valueEffort)
	w.splices = append(w.splices, splice{from: from, to: to, start: p.start, end: p.end})
}

// Replace records that m is to be replaced with value. Like all changes, it takes effect in Apply.
func (w *Workspace) Replace(m Match, value Piece) { w.splice(m.start, m.end, value) }

// Remove records that a member or element is to be removed.
func (w *Workspace) Remove(m Match) { w.RemoveRange(m, m) }

// RemoveRange records that the siblings from first through last are to be removed.
func (w *Workspace) RemoveRange(first, last Match) {
	w.Spend(valueEffort)
	w.splices = append(w.splices, splice{from: first.lead, to: last.end, removes: true})
}

// Extend records that content is to be appended to the string at m.
func (w *Workspace) Extend(m Match, content Piece) { w.splice(m.end-1, m.end-1, content) }

// AtEnd is the index that makes Insert append.
const AtEnd = -1

// Insert records that children are to be inserted into an array or object, before the child at index. Each child in the
// piece must be preceded by a comma.
func (w *Workspace) Insert(doc Value, parent Match, index int, children Piece) {
	at := parent.end - 1
	switch {
	case parent.In(doc).IsEmpty():
		children = children.withoutComma()
	case index == 0:
		w.splice(parent.start+1, parent.start+1, children.withoutComma())
		w.splices[len(w.splices)-1].separates = true
		return
	case index > 0:
		at = w.Child(doc, parent, index-1).end
	}
	w.splice(at, at, children)
}

// Child returns the child of an array or object at the given index, which must exist.
func (w *Workspace) Child(doc Value, parent Match, index int) Match {
	c := w.Children(parent.In(doc))
	for range index + 1 {
		c.Next()
	}
	return parent.child(&c)
}

// Depth returns how many levels of arrays and objects a value has.
func (w *Workspace) Depth(v Value) (deepest int) {
	for at, depth := 0, 0; at < len(v); at++ {
		w.Spend(1)
		switch b := v[at]; {
		case b == '"':
			at = w.skipString(v, at) - 1
		case isOpening(b):
			depth++
			deepest = max(deepest, depth)
		case isClosing(b):
			depth--
		}
	}
	return deepest
}

// CanHold reports whether m can be replaced by a value of the given depth without exceeding MaxDepth.
func (m Match) CanHold(depth int) bool { return int(m.depth)+depth <= MaxDepth }

// Changes returns how many of the recorded changes will take effect. Duplicate changes count once, and a change inside
// a value that is replaced or removed has no effect.
func (w *Workspace) Changes() int {
	slices.SortFunc(w.splices, func(a, b splice) int {
		w.Elapse(valueEffort)
		return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(b.to, a.to))
	})
	kept := w.splices[:0]
	for _, s := range w.splices {
		w.Elapse(1)
		if n := len(kept); n == 0 || s.from >= kept[n-1].to && s.from != kept[n-1].from {
			kept = append(kept, s)
		}
	}
	w.splices = kept
	return len(kept)
}

// Apply appends doc with the recorded changes applied, and clears the changes. The only possible error is ErrTooLarge.
func (w *Workspace) Apply(dst []byte, doc Value) (Value, error) {
	w.Changes()
	splices, pieces := w.splices, w.pieces
	w.splices, w.pieces = w.splices[:0], w.pieces[:0]
	size := int64(len(doc))
	for _, s := range splices {
		size += int64(s.end-s.start) - int64(s.to-s.from)
		if s.separates {
			size++
		}
	}
	if size > MaxBytes || !w.reserve(&w.taken.output, int(size)) {
		return dst, ErrTooLarge
	}
	dst = Grow(dst, int(size))
	at := int32(0)
	for _, s := range splices {
		w.Spend(valueEffort)
		dst = w.Append(w.Append(dst, doc[at:s.from]), pieces[s.start:s.end])
		at = s.to
		switch {
		case s.separates:
			dst = append(dst, ',')
		case s.removes && doc[at] == ',':
			at++
		case s.removes && dst[len(dst)-1] == ',':
			dst = dst[:len(dst)-1]
		}
	}
	return w.Append(dst, doc[at:]), nil
}
