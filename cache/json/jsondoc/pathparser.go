package jsondoc

import (
	"math"
	"strings"
)

// pathParser is a recursive descent parser for the grammar documented on Path. After an error it skips to the end of
// its input, so loops terminate without checking for errors.
type pathParser struct {
	*Path
	in          []byte
	at          int
	depth       int // nesting of filters, parentheses and negations
	patternSize int // total size of the regular expressions so far
	err         error
}

func (s *pathParser) fail(problem string) {
	if s.err == nil {
		s.err = &PathError{Column: s.at + 1, Problem: problem}
	}
	s.at = len(s.in)
}

// peek returns the next byte, or 0 at the end.
func (s *pathParser) peek() byte {
	if s.at == len(s.in) {
		return 0
	}
	return s.in[s.at]
}

func (s *pathParser) accept(token string) bool {
	found := hasPrefix(s.in[s.at:], token)
	if found {
		s.at += len(token)
	}
	return found
}

func (s *pathParser) skipSpace() {
	for isSpace(s.peek()) {
		s.at++
	}
}

// acceptSpaced is like accept, but skips white space first.
func (s *pathParser) acceptSpaced(token string) bool {
	s.skipSpace()
	return s.accept(token)
}

func (s *pathParser) add(n node) ref {
	s.nodes = append(s.nodes, n)
	return ref(len(s.nodes))
}

// list is a linked list of nodes, chained through their next fields.
type list struct{ first, last ref }

func (s *pathParser) link(l *list, r ref) {
	if l.first == 0 {
		l.first = r
	} else {
		s.node(l.last).next = r
	}
	l.last = r
}

func (s *pathParser) steps() ref {
	var steps list
	for s.skipSpace(); s.peek() == '.' || s.peek() == '['; s.skipSpace() {
		step := node{op: opChild}
		if s.accept("..") {
			step.op = opDescend
		} else {
			s.accept(".") // RedisJSON allows a dot before a bracket
		}
		if s.accept("[") {
			step.arg = s.selectors()
		} else {
			step.arg = s.bareSelector()
		}
		s.link(&steps, s.add(step))
	}
	return steps.first
}

// bareSelector reads a * or an unquoted name.
func (s *pathParser) bareSelector() ref {
	if s.accept("*") {
		return s.add(node{op: opAll})
	}
	stops := `.[]()*'"`
	if s.depth > 0 {
		stops = `.[]()*'",=!<>&|+`
	}
	start := s.at
	for s.peek() > ' ' && strings.IndexByte(stops, s.peek()) < 0 {
		s.at++
	}
	if s.at == start {
		s.fail("expected a name")
	}
	from := len(s.literals)
	s.literals = AppendString(s.literals, s.in[start:s.at])
	return s.addLiteral(opName, from)
}

// addLiteral adds a node that refers to s.literals[from:].
func (s *pathParser) addLiteral(op op, from int) ref {
	return s.add(node{op: op, from: int32(from), to: int32(len(s.literals))})
}

// selectors reads a comma-separated list of selectors and the closing bracket.
func (s *pathParser) selectors() ref {
	var selectors list
	for more := true; more; more = s.acceptSpaced(",") {
		s.link(&selectors, s.selector())
	}
	if !s.accept("]") {
		s.fail("expected ',' or ']'")
	}
	return selectors.first
}

func (s *pathParser) selector() ref {
	switch {
	case s.acceptSpaced("*"):
		return s.add(node{op: opAll})
	case s.accept("?"):
		s.enter()
		defer s.leave()
		return s.add(node{op: opFilter, arg: s.or()})
	case s.peek() == '\'' || s.peek() == '"':
		return s.quoted(opName)
	}
	n := node{op: opIndex, from: s.integer(), stride: 1}
	if !s.acceptSpaced(":") {
		if n.from == unbounded {
			s.fail("expected a name in quotes, an index, a slice, '*' or a filter")
		}
		return s.add(n)
	}
	n.op, n.to = opSlice, s.integer()
	if s.acceptSpaced(":") {
		if stride := s.integer(); stride != unbounded {
			n.stride = stride
		}
	}
	if n.stride == 0 {
		s.fail("the step of a slice must not be 0")
	}
	return s.add(n)
}

// integer reads an index, or returns unbounded if there is none. It clamps values that are larger than any array could
// be.
func (s *pathParser) integer() int32 {
	s.skipSpace()
	negative := s.accept("-")
	if !isDigit(s.peek()) {
		if negative {
			s.fail("expected a digit")
		}
		return unbounded
	}
	var n int64
	for ; isDigit(s.peek()); s.at++ {
		n = min(10*n+int64(s.peek()-'0'), math.MaxInt32/2)
	}
	if negative {
		n = -n
	}
	return int32(n)
}

// quoted reads a string in single or double quotes. A backslash that does not start a valid escape is kept literally,
// which regular expressions rely on.
func (s *pathParser) quoted(op op) ref {
	quote, from := s.peek(), len(s.literals)
	s.literals = append(s.literals, '"')
	for s.at++; s.at < len(s.in) && s.peek() != quote; {
		if s.accept(`\'`) {
			s.literals = append(s.literals, '\'')
		} else if r, size := unescape(s.in[s.at:]); s.peek() == '\\' && size > 0 {
			s.literals = appendRune(s.literals, r)
			s.at += size
		} else {
			s.literals = appendByte(s.literals, s.peek())
			s.at++
		}
	}
	if s.at == len(s.in) {
		s.fail("expected the closing quote")
	} else {
		s.at++
	}
	s.literals = append(s.literals, '"')
	return s.addLiteral(op, from)
}

func (s *pathParser) or() ref {
	var operands list
	for more := true; more; more = s.acceptSpaced("||") {
		s.link(&operands, s.and())
	}
	return s.join(opOr, operands)
}

func (s *pathParser) and() ref {
	var operands list
	for more := true; more; more = s.acceptSpaced("&&") {
		s.link(&operands, s.condition())
	}
	return s.join(opAnd, operands)
}

func (s *pathParser) join(op op, operands list) ref {
	if operands.first == operands.last {
		return operands.first
	}
	return s.add(node{op: op, arg: operands.first})
}

// enter begins a nested part of a filter, and leave ends it.
func (s *pathParser) enter() {
	if s.depth++; s.depth > maxFilterDepth {
		s.fail("filters are nested more than 32 levels deep")
	}
}

func (s *pathParser) leave() { s.depth-- }

// comparisons lists the comparison operators. Each token must come before any token that is a prefix of it.
var comparisons = [...]struct {
	token string
	op    op
}{
	{"==", opEqual}, {"!=", opNotEqual},
	{"<=", opLessOrEqual}, {">=", opGreaterOrEqual}, {"<", opLess}, {">", opGreater},
	{"=~", opMatch},
}

func (s *pathParser) condition() ref {
	switch {
	case s.acceptSpaced("!"):
		s.enter()
		defer s.leave()
		return s.add(node{op: opNot, arg: s.condition()})
	case s.accept("("):
		s.enter()
		defer s.leave()
		inner := s.or()
		if !s.acceptSpaced(")") {
			s.fail("expected a comparison, '&&', '||' or ')'")
		}
		return inner
	}
	left := s.operand()
	for _, c := range comparisons {
		if s.acceptSpaced(c.token) {
			right := s.operand()
			s.node(left).next = right
			n := node{op: c.op, arg: left}
			if c.op == opMatch {
				n.from = s.pattern(s.node(right))
			}
			return s.add(n)
		}
	}
	if s.node(left).op == opLiteral {
		s.fail("expected a comparison")
	}
	return left
}

func (s *pathParser) operand() ref {
	switch {
	case s.acceptSpaced("@"):
		return s.add(node{op: opCurrent, arg: s.steps()})
	case s.accept("$"):
		return s.add(node{op: opRoot, arg: s.steps()})
	case s.peek() == '\'' || s.peek() == '"':
		return s.quoted(opLiteral)
	}
	rest, problem := s.in[s.at:], "expected '@', '$', a string, a number, true, false or null"
	n := scanWord(rest)
	if s.peek() == '-' || isDigit(s.peek()) {
		n, problem = scanNumber(rest)
	}
	if n == 0 {
		s.fail(problem)
	}
	from := len(s.literals)
	s.literals = append(s.literals, rest[:n]...)
	s.at += n
	return s.addLiteral(opLiteral, from)
}

// pattern compiles the right operand of =~ and returns its index in Path.patterns. It returns -1 if the operand is a
// query, whose value is not known yet.
func (s *pathParser) pattern(operand *node) int32 {
	if operand.op != opLiteral || s.err != nil {
		return -1
	}
	if s.literal(operand).Kind() != String {
		s.fail("expected a regular expression in quotes")
		return -1
	}
	compiled, err := compilePattern(new(Workspace).Text(s.literal(operand)), maxPatternSize-s.patternSize)
	if err != nil {
		s.fail(err.Error())
	}
	s.patternSize += compiled.size
	s.patterns = append(s.patterns, compiled)
	return int32(len(s.patterns) - 1)
}
