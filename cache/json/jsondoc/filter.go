package jsondoc

import "bytes"

// holds reports whether a value satisfies the condition of a filter.
func (f *finder) holds(r ref, current Match) bool {
	f.Spend(valueEffort)
	n := f.path.node(r)
	switch n.op {
	case opOr, opAnd:
		decisive := n.op == opOr
		for r := n.arg; r != 0 && !f.stopped(); r = f.path.node(r).next {
			if f.holds(r, current) == decisive {
				return decisive
			}
		}
		return !decisive
	case opNot:
		return !f.holds(n.arg, current)
	case opCurrent, opRoot:
		base := len(f.matches)
		found := f.push(n, current) > 0
		f.matches = f.matches[:base]
		return found
	case opNotEqual:
		return !f.anyPair(n, current)
	}
	return f.anyPair(n, current)
}

// push appends an operand's matches to f.matches, and returns how many there are. A constant pushes one placeholder.
func (f *finder) push(operand *node, current Match) int {
	base := len(f.matches)
	switch operand.op {
	case opLiteral:
		f.emit(f.root())
	case opRoot:
		f.followRoot(operand.arg)
	default:
		f.follow(operand.arg, current)
	}
	return len(f.matches) - base
}

// rooted is the cached result of a filter operand that starts with $ and has at most one match.
type rooted struct {
	step  ref
	match Match
	found bool
}

// maxRooted is the number of results that followRoot caches. Any others are evaluated again for every value that their
// filter tests.
const maxRooted = 8

// followRoot calls follow from the document's root. The result is the same for all candidates of a filter and may
// require scanning the whole document, so followRoot caches up to maxRooted results that have at most one match.
func (f *finder) followRoot(step ref) {
	for _, r := range f.rooted[:f.kept] {
		if r.step == step {
			if r.found {
				f.emit(r.match)
			}
			return
		}
	}
	base := len(f.matches)
	f.follow(step, f.root())
	if found := f.matches[base:]; len(found) <= 1 && f.kept < maxRooted {
		r := rooted{step: step, found: len(found) == 1}
		if r.found {
			r.match = found[0]
		}
		f.rooted[f.kept] = r
		f.kept++
	}
}

// anyPair reports whether any value of the left operand and any value of the right operand satisfy the comparison, so
// it returns false if either has no value. It treats != as ==, and the caller negates the result.
func (f *finder) anyPair(comparison *node, current Match) (found bool) {
	left := f.path.node(comparison.arg)
	right := f.path.node(left.next)
	base := len(f.matches)
	middle := base + f.push(left, current)
	end := middle + f.push(right, current)
	for i := base; i < middle && !found && !f.stopped(); i++ {
		for j := middle; j < end && !found && !f.stopped(); j++ {
			found = f.compare(comparison, f.operand(left, i), f.operand(right, j))
		}
	}
	f.matches = f.matches[:base]
	return found
}

func (f *finder) operand(n *node, match int) Value {
	if n.op == opLiteral {
		return f.path.literal(n)
	}
	return f.matches[match].In(f.doc)
}

func (f *finder) compare(comparison *node, a, b Value) bool {
	f.Spend(valueEffort)
	kind := a.Kind()
	switch {
	case kind != b.Kind():
		return false
	case comparison.op == opEqual || comparison.op == opNotEqual:
		return f.equal(a, b, false)
	case comparison.op == opMatch:
		return kind == String && f.matchesPattern(comparison, a, b)
	}
	var order int
	switch {
	case kind == Number:
		order = f.compareNumbers(a, b)
	case kind == String:
		order = bytes.Compare(f.decode(a, &f.text[0]), f.decode(b, &f.text[1]))
	case kind == Boolean:
		order = bytes.Compare(a, b)
	case !f.equal(a, b, false):
		return false
	}
	switch comparison.op {
	case opLess:
		return order < 0
	case opLessOrEqual:
		return order <= 0
	case opGreater:
		return order > 0
	}
	return order >= 0
}

// matchesPattern evaluates =~. An invalid pattern from the document matches nothing.
func (f *finder) matchesPattern(comparison *node, text, source Value) bool {
	if comparison.from >= 0 {
		return f.contains(text, f.path.patterns[comparison.from])
	}
	p, err := compilePattern(f.Text(source), maxPatternSize)
	f.Spend(compileEffort * max(p.size, min(len(source), maxPatternSize)))
	return err == nil && f.contains(text, p)
}

// Equal reports whether two values are equal. The order of members does not matter, and 1.0 equals 1.00 but not the
// integer 1. The result is meaningless if Err returns an error afterwards.
func (w *Workspace) Equal(a, b Value) bool { return w.equal(a, b, true) }

// equal implements Equal. If strict is false, 1.0 also equals 1.
func (w *Workspace) equal(a, b Value, strict bool) bool {
	w.Spend(valueEffort + min(len(a), len(b))>>copyShift)
	switch kind := a.Kind(); {
	case bytes.Equal(a, b):
		return true
	case kind != b.Kind() || w.exhausted():
		return false
	case kind == Number:
		return w.compareNumbers(a, b) == 0 && (!strict || a.isInteger() == b.isInteger())
	case kind == Array:
		return w.equalArrays(a, b, strict)
	case kind == Object:
		return w.equalObjects(a, b, strict)
	}
	return false
}

func (w *Workspace) compareNumbers(a, b Value) int {
	w.Spend(4 * (len(a) + len(b)))
	return compareNumbers(a, b)
}

func (w *Workspace) equalArrays(a, b Value, strict bool) bool {
	x, y := w.Children(a), w.Children(b)
	for x.Next() {
		if !y.Next() || !w.equal(x.Value(), y.Value(), strict) {
			return false
		}
	}
	return !y.Next()
}

func (w *Workspace) equalObjects(a, b Value, strict bool) bool {
	index := w.index(b)
	defer index.release()
	n := 0
	for c := w.Children(a); c.Next(); n++ {
		m := index.find(c.Name())
		if m == nil || !w.equal(c.Value(), m.value(b), strict) {
			return false
		}
	}
	return n == len(index.members)
}
