package jsondoc

import "bytes"

// Match is the location of a value in a document.
type Match struct {
	lead       int32 // offset of the name for an object member; otherwise equal to start
	start, end int32
	depth      int32 // the number of arrays and objects around it
}

// In returns the value, given the document in which it was found.
func (m Match) In(doc Value) Value { return doc[m.start:m.end] }

// Find returns the values that p selects, in RFC 9535 order: a recursive descent lists the matches among a value's
// children before deeper ones. The result is valid until the next call to Find or FindParents.
//
// Begin must be called first. The error is ErrTooManyMatches or ErrTooMuchEffort.
func (w *Workspace) Find(p *Path, doc Value) ([]Match, error) { return w.find(p, doc, 0) }

// FindParents is like Find, but ignores the last step of p. p must not be the root path.
func (w *Workspace) FindParents(p *Path, doc Value) ([]Match, error) { return w.find(p, doc, p.last()) }

func (w *Workspace) find(p *Path, doc Value, until ref) ([]Match, error) {
	w.matches = w.matches[:0]
	f := finder{Workspace: w, path: p, doc: doc, until: until}
	f.follow(p.first, f.root())
	if f.overflow {
		return nil, ErrTooManyMatches
	}
	if w.exhausted() {
		return nil, ErrTooMuchEffort
	}
	return w.matches, nil
}

// finder walks a document depth first. Every step moves to a child, so the document's depth bounds the recursion for
// the path, and for each query in its filters. A Match's end may be left 0 until it is needed, because finding it
// requires a scan.
type finder struct {
	*Workspace
	path     *Path
	doc      Value
	until    ref  // stop before this step; 0 to follow the whole path
	overflow bool // there are more than MaxMatches matches, or Takes denied the memory for them

	rooted [maxRooted]rooted // see followRoot
	kept   int
}

func (f *finder) root() Match { return Match{end: int32(len(f.doc))} }

func (f *finder) stopped() bool { return f.overflow || f.exhausted() }

// follow applies a step and all later ones to a value, and appends the results to matches.
func (f *finder) follow(r ref, m Match) {
	f.Spend(valueEffort)
	if r == 0 || r == f.until {
		f.emit(m)
		return
	}
	if !isOpening(f.doc[m.start]) {
		return
	}
	step := f.path.node(r)
	for s := step.arg; s != 0 && !f.stopped(); s = f.path.node(s).next {
		f.apply(f.path.node(s), step.next, m)
	}
	if step.op == opDescend {
		for c := f.Children(f.doc[m.start:]); !f.stopped() && c.Next(); {
			f.follow(r, m.child(&c))
		}
	}
}

func (f *finder) emit(m Match) {
	const (
		part       = 1 << 10
		matchBytes = 96 // memory per match, including a splice and slack for slice growth
	)
	if n := len(f.matches); n == MaxMatches || n%part == part-1 && !f.reserve(&f.taken.matches, n*matchBytes) {
		f.overflow = true
		return
	}
	if m.end == 0 {
		m.end = int32(f.skip(f.doc, int(m.start)))
	}
	f.matches = append(f.matches, m)
}

// child returns the Match for the current position of c, a cursor over m.
func (m Match) child(c *Cursor) Match {
	return Match{
		lead:  m.start + int32(c.lead),
		start: m.start + int32(c.start),
		end:   m.start + int32(c.end),
		depth: m.depth + 1,
	}
}

// apply continues the path from each child of parent that the selector selects. The argument next is the path's next
// step.
func (f *finder) apply(selector *node, next ref, parent Match) {
	f.Spend(valueEffort)
	switch isArray := f.doc[parent.start] == '['; {
	case selector.op == opAll || selector.op == opFilter:
		for c := f.Children(f.doc[parent.start:]); !f.stopped() && c.Next(); {
			if child := parent.child(&c); selector.op == opAll || f.holds(selector.arg, child) {
				f.follow(next, child)
			}
		}
	case selector.op == opName && !isArray:
		if child, found := f.member(parent, f.path.literal(selector)); found {
			f.follow(next, child)
		}
	case selector.op == opIndex && isArray:
		if child, found := f.element(parent, int(selector.from)); found {
			f.follow(next, child)
		}
	case selector.op == opSlice && isArray:
		f.slice(selector, next, parent)
	}
}

func (f *finder) member(object Match, name Value) (Match, bool) {
	for at := int(object.start); f.doc[at] != '}' && f.doc[at+1] != '}'; {
		lead := at + 1
		start := f.skipString(f.doc, lead) + 1
		if bytes.Equal(f.doc[lead:start-1], name) {
			return Match{lead: int32(lead), start: int32(start), depth: object.depth + 1}, true
		}
		at = f.skip(f.doc, start)
	}
	return Match{}, false
}

func (f *finder) element(array Match, index int) (Match, bool) {
	if index < 0 {
		if index += f.Len(f.doc[array.start:]); !f.StrictIndexes {
			index = max(index, 0)
		}
	}
	for at := int(array.start); index >= 0 && f.doc[at] != ']' && f.doc[at+1] != ']'; index-- {
		if index == 0 {
			return elementAt(array, int32(at+1)), true
		}
		at = f.skip(f.doc, at+1)
	}
	return Match{}, false
}

func elementAt(array Match, start int32) Match {
	return Match{lead: start, start: start, depth: array.depth + 1}
}

// slice selects elements as in RFC 9535, section 2.3.4.2.
func (f *finder) slice(s *node, next ref, array Match) {
	// With a positive stride and non-negative bounds, we can stop scanning at the end of the slice.
	bounded := s.stride > 0 && s.to >= 0 && (s.from >= 0 || s.from == unbounded)
	base, n := len(f.starts), int32(0)
	for c := f.Children(f.doc[array.start:]); (!bounded || n < s.to) && c.Next(); n++ {
		f.starts = append(f.starts, array.start+int32(c.start))
	}
	from, to := bound(s.from, 0, n, 0, n), bound(s.to, n, n, 0, n)
	if s.stride < 0 {
		from, to = bound(s.from, n-1, n, -1, n-1), bound(s.to, -1, n, -1, n-1)
	}
	for i := from; (s.stride > 0 && i < to || s.stride < 0 && i > to) && !f.stopped(); i += s.stride {
		f.follow(next, elementAt(array, f.starts[base+int(i)]))
	}
	f.starts = f.starts[:base]
}

// bound resolves a slice bound for an array of n elements, and clamps it to [low, high].
func bound(given, omitted, n, low, high int32) int32 {
	switch {
	case given == unbounded:
		return omitted
	case given < 0:
		given += n
	}
	return min(max(given, low), high)
}
