package jsondoc

import (
	"fmt"
	"math"
	"unicode/utf8"
)

// Path selects values in a document. The zero value selects the root. After Parse, goroutines may share it.
//
//	path       $ step*                     a legacy path omits the $, and may omit its first dot; "." is the root
//	step       .name  .*  [selectors]      after two dots, a step also applies to all descendants
//	selectors  selector (, selector)*
//	selector   'name'  "name"  *  index  start:end:stride  ?filter
//	filter     filter || filter   filter && filter   !filter   (filter)   query   operand comparison operand
//	operand    query, string, number, true, false, null
//	query      @ step*   $ step*
//	comparison ==  !=  <  <=  >  >=  =~
type Path struct {
	legacy   bool
	first    ref    // the first step
	nodes    []node // the syntax tree, without pointers so that Parse can reuse its memory
	literals []byte // names and constants in compact form
	patterns []pattern
}

// ref is an index into Path.nodes plus 1, or 0 for none.
type ref int32

type node struct {
	op   op
	next ref // the next sibling: a step, selector or operand
	arg  ref // the first child: a step's selector, a query's step, an operator's operand, or a filter's condition

	// These hold a selector's index or slice bounds, or the range of a name or constant in Path.literals. For opMatch,
	// from is an index into Path.patterns, or -1 if the pattern comes from the document.
	from, to, stride int32
}

type op uint8

const (
	opChild op = iota // steps
	opDescend

	opName // selectors
	opAll
	opIndex
	opSlice
	opFilter

	opCurrent // operands
	opRoot
	opLiteral

	opOr // operators
	opAnd
	opNot
	opEqual
	opNotEqual
	opLess
	opLessOrEqual
	opGreater
	opGreaterOrEqual
	opMatch
)

// unbounded represents an omitted slice bound.
const unbounded = math.MinInt32

func (p *Path) node(r ref) *node { return &p.nodes[r-1] }

func (p *Path) literal(n *node) Value { return p.literals[n.from:n.to] }

// Held returns the size in bytes of the buffers that the next Parse will reuse.
func (p *Path) Held() int { return 24*cap(p.nodes) + cap(p.literals) }

// CompileEffort returns the effort that Parse has spent on regular expressions.
func (p *Path) CompileEffort() (n int) {
	for _, pattern := range p.patterns {
		n += compileEffort * pattern.size
	}
	return n
}

// IsLegacy reports whether the path uses RedisJSON 1 syntax, for which commands reply with a single value.
func (p *Path) IsLegacy() bool { return p.legacy }

// IsRoot reports whether the path has no steps.
func (p *Path) IsRoot() bool { return p.first == 0 }

// IsStatic reports whether each step is one name or index, so that the path has at most one match.
func (p *Path) IsStatic() bool {
	for r := p.first; r != 0; r = p.node(r).next {
		step := p.node(r)
		if s := p.node(step.arg); step.op == opDescend || s.next != 0 || s.op != opName && s.op != opIndex {
			return false
		}
	}
	return true
}

// MayRepeat reports whether the path can match a value more than once, which takes a list of selectors or two descents.
func (p *Path) MayRepeat() bool {
	descends := false
	for r := p.first; r != 0; r = p.node(r).next {
		step := p.node(r)
		if p.node(step.arg).next != 0 || descends && step.op == opDescend {
			return true
		}
		descends = descends || step.op == opDescend
	}
	return false
}

// LastName returns the name that the last step of a static path selects, or nil if it selects an index.
func (p *Path) LastName() Value {
	if s := p.node(p.node(p.last()).arg); s.op == opName {
		return p.literal(s)
	}
	return nil
}

func (p *Path) last() ref {
	r := p.first
	for p.node(r).next != 0 {
		r = p.node(r).next
	}
	return r
}

// IsLegacyPath is like Path.IsLegacy, but does not need to parse the path.
func IsLegacyPath(text []byte) bool {
	return string(text) != "$" && !hasPrefix(text, "$.") && !hasPrefix(text, "$[")
}

// PathError describes where and why the input is not a valid path.
type PathError struct {
	Column  int // begins at 1 and counts bytes
	Problem string
}

func (e *PathError) Error() string {
	return fmt.Sprintf("invalid JSON path: %s at column %d", e.Problem, e.Column)
}

// Parse parses text into p, keeping no reference to text. The error is a *PathError, and p must not be used after an
// error.
func (p *Path) Parse(text []byte) error {
	*p = Path{legacy: IsLegacyPath(text), nodes: p.nodes[:0], literals: p.literals[:0]}
	if len(text) == 1 && (text[0] == '$' || text[0] == '.') {
		return nil
	}
	s := pathParser{Path: p, in: text}
	switch {
	case len(text) > maxPathBytes:
		s.fail("the path is longer than 64 KiB")
	case !utf8.Valid(text):
		s.fail("the path is not valid UTF-8")
	case !p.legacy:
		s.at++
		p.first = s.steps()
	case s.peek() == '.' || s.peek() == '[':
		p.first = s.steps()
	default:
		p.first = s.add(node{op: opChild, arg: s.bareSelector()})
		rest := s.steps()
		p.node(p.first).next = rest
	}
	if s.at < len(s.in) {
		s.fail("expected '.' or '['")
	}
	return s.err
}
