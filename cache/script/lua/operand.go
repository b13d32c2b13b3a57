package lua

import (
	"slices"
	"strconv"
)

// Site is a call site in a program. It keeps the syntax tree alive. The sites of one Outline must not be used
// concurrently.
type Site struct {
	Dropped  bool // the program ignores the result
	Returned bool // the script or registered function returns the result, and does nothing else with it

	w         *outliner
	call      *call // nil if the site is unknown
	arguments []expression
	in        *functionNode
}

// Operand lists the possible forms of a string. Values that no command accepts, such as nil, have no form.
//
//	ARGV[2] == 'x' and 'news' or 'user:' .. KEYS[1]      two forms: ['news'] and ['user:', the first key]
type Operand [][]Piece

// Piece is a part of a string.
type Piece struct {
	From  Provenance
	Index int    // 1-based index into the keys or arguments, or 0 for any
	Text  string // only with FromText

	Decoded bool // the piece is some value that cjson or cmsgpack decoded from the key or argument
}

// Provenance says where a Piece comes from.
type Provenance uint8

// The provenances.
const (
	FromAnywhere Provenance = iota
	FromText
	FromKeys
	FromArguments
)

// Limits on the search for an Operand. If one is exceeded, the operand may be anything.
const (
	maxForms       = 64
	maxPieces      = 16      // pieces per form
	maxSearchDepth = 100     // nesting of expressions, variables and callers
	maxFuel        = 200_000 // total search steps for the whole program
)

var anything = Operand{{{From: FromAnywhere}}}

// union returns the forms that either operand can have.
func (o Operand) union(other Operand) Operand {
	o = slices.Clip(o)
	for _, form := range other {
		if !slices.ContainsFunc(o, func(known []Piece) bool { return slices.Equal(known, form) }) {
			o = append(o, form)
		}
	}
	if len(o) > maxForms {
		return anything
	}
	return o
}

// concat returns the forms of a concatenation.
func (o Operand) concat(right Operand) (joined Operand) {
	for _, a := range o {
		for _, b := range right {
			if len(a)+len(b) > maxPieces || len(joined) == maxForms {
				return anything
			}
			joined = append(joined, slices.Concat(a, b))
		}
	}
	return joined
}

// Count returns the minimum number of arguments, and whether there may be more.
func (s Site) Count() (fixed int, more bool) {
	if endsOpen(s.arguments) {
		return len(s.arguments) - 1, true
	}
	return len(s.arguments), false
}

// Argument returns the forms of argument i, counting from 0.
func (s Site) Argument(i int) Operand { return s.operand(i, false) }

// ArgumentsFrom returns the forms of argument i and all later ones.
func (s Site) ArgumentsFrom(i int) Operand { return s.operand(i, true) }

func (s Site) operand(i int, later bool) (o Operand) {
	defer s.w.leave()
	if !s.w.enter() {
		return anything
	}
	fixed, more := s.Count()
	if i < fixed && !later {
		return s.w.operand(s.arguments[i])
	}
	for ; i < fixed; i++ {
		o = o.union(s.w.operand(s.arguments[i]))
	}
	if more {
		o = o.union(s.spread(s.arguments[fixed], i-fixed, later))
	}
	return o
}

// spread is like operand, but for the values that the last argument expands to.
func (s Site) spread(last expression, i int, later bool) Operand {
	switch e := last.(type) {
	case *dots:
		if s.in != nil {
			return s.w.parameter(s.in, len(s.in.parameters)+i, later)
		}
	case *call:
		switch {
		case s.w.callee(e) != "unpack" || len(e.arguments) == 0:
		case later || len(e.arguments) > 1:
			return s.w.element(e.arguments[0], 0)
		default:
			return s.w.element(e.arguments[0], i+1)
		}
	}
	return anything
}

// enter starts a step in the search for an operand, and reports whether the limits allow it. leave ends the step.
func (w *outliner) enter() bool {
	w.depth++
	w.fuel--
	return w.depth <= maxSearchDepth && w.fuel > 0
}

func (w *outliner) leave() { w.depth-- }

// operand returns the forms of an expression.
func (w *outliner) operand(e expression) Operand {
	defer w.leave()
	if !w.enter() {
		return anything
	}
	switch e := e.(type) {
	case nil:
		return nil
	case *constant:
		return constantOperand(e)
	case *localName:
		return w.solve(w.flowOf(e.variable))
	case *parens:
		return w.operand(e.inside)
	case *index:
		return w.element(e.object, ordinal(e.key))
	case elementOf:
		return w.element(e.table, 0)
	case *logic:
		if e.and { // the left side is the result only if it is false or nil
			return w.operand(e.right)
		}
		return w.operand(e.left).union(w.operand(e.right))
	case *binaryNode:
		if e.op == tokenConcat && !w.metatables {
			return w.operand(e.left).concat(w.operand(e.right))
		}
	case *call:
		switch name := w.callee(e); {
		case len(e.arguments) == 0:
		case name == "table.remove":
			return w.element(e.arguments[0], 0)
		case name == "cjson.decode", name == "cmsgpack.unpack":
			return decoded(w.operand(e.arguments[0]))
		}
	}
	return anything
}

// decoded returns the forms of the values decoded from a JSON or MessagePack string.
func decoded(text Operand) (o Operand) {
	for _, form := range text {
		p := form[0]
		if len(form) > 1 || p.Decoded || p.From != FromKeys && p.From != FromArguments {
			return anything
		}
		p.Decoded = true
		o = append(o, []Piece{p})
	}
	return o
}

func constantOperand(c *constant) Operand {
	if text, ok := c.value.Text(); ok {
		return Operand{{{From: FromText, Text: text}}}
	}
	if n := ordinal(c); n > 0 {
		return Operand{{{From: FromText, Text: strconv.Itoa(n)}}}
	}
	if _, number := c.value.Float(); number {
		return anything // it is formatted differently as an argument and in a concatenation
	}
	return nil
}

// ordinal returns the value of e if it is a small positive integer constant, and otherwise 0.
func ordinal(e expression) int {
	if c, ok := e.(*constant); ok {
		if f, ok := c.value.Float(); ok && f >= 1 && f < 1<<30 && f == float64(int(f)) {
			return int(f)
		}
	}
	return 0
}

// solve returns the forms of a variable.
func (w *outliner) solve(f *flow) (o Operand) {
	if f.solved {
		return f.operand
	}
	f.solved, f.operand = true, anything // ends the recursion if the variable depends on itself
	if f.parameterOf != nil {
		o = w.parameter(f.parameterOf, f.position, false)
	}
	for _, value := range f.values {
		o = o.union(w.operand(value))
	}
	f.operand = o
	return o
}

// parameter returns the forms of a function's parameter i, by combining Site.operand over all of its callers.
func (w *outliner) parameter(function *functionNode, i int, later bool) (o Operand) {
	routine := w.routines[function]
	if routine == nil || routine.use != inspects || routine.registered {
		return anything
	}
	for _, caller := range routine.callers {
		if w.fuel <= 0 {
			return anything
		}
		o = o.union(caller.operand(i, later))
	}
	return o
}

// element returns the forms of a table's element at the given position, or of any element if at is 0.
func (w *outliner) element(table expression, at int) Operand {
	f := w.holder(table)
	if f == nil || f.constructor == nil && w.listOf(f) == FromAnywhere {
		return w.decodedElement(table)
	}
	if w.fuel -= len(f.stored); f.use == leaks || w.opaque || w.fuel <= 0 {
		return anything
	}
	// stays is true if the element cannot have been moved or replaced. Appending only replaces nil, so it never affects
	// a string constant.
	stays := f.use == inspects || f.use == appends && f.constructor.hasLiteral(at)
	if !stays {
		at = 0
	}
	o := Operand{{{From: w.listOf(f), Index: at}}}
	if f.constructor != nil {
		o = w.item(f.constructor.items, at)
	}
	for i := 0; !stays && i < len(f.stored); i++ {
		o = o.union(w.operand(f.stored[i]))
	}
	return o
}

// decodedElement is like element, but for a table that the program didn't build itself.
func (w *outliner) decodedElement(table expression) Operand {
	o := w.operand(table)
	other := func(form []Piece) bool { return len(form) > 1 || !form[0].Decoded }
	if w.mutates || w.metatables || slices.ContainsFunc(o, other) {
		return anything
	}
	return o
}

// listOf returns FromKeys or FromArguments if a variable holds a call's keys or arguments.
func (w *outliner) listOf(f *flow) Provenance {
	routine := w.routines[f.parameterOf]
	if routine == nil || !routine.registered || routine.use != inspects || routine.callers != nil || f.position > 1 {
		return f.list
	}
	return [...]Provenance{FromKeys, FromArguments}[f.position]
}

// item is like element, but for a table that holds its constructor's items.
func (w *outliner) item(items []item, at int) Operand {
	if w.fuel -= len(items); w.fuel <= 0 {
		return anything
	}
	list := Site{w: w}
	for _, i := range items {
		list.arguments = append(list.arguments, i.value)
		if i.key != nil {
			at = 0
		}
	}
	if at == 0 {
		return list.ArgumentsFrom(0)
	}
	return list.Argument(at - 1)
}

// hasLiteral reports whether a constructor, which may be nil, is a list with a string constant at the given position.
func (t *tableNode) hasLiteral(at int) bool {
	keyed := func(i item) bool { return i.key != nil }
	if t == nil || at == 0 || at > len(t.items) || slices.ContainsFunc(t.items, keyed) {
		return false
	}
	_, ok := literal(t.items[at-1].value)
	return ok
}
