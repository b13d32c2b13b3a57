package posixre

import (
	"bytes"
	"strconv"
)

// Error is a mistake in a pattern. The texts are those that Redis's clients see.
type Error string

func (e Error) Error() string { return string(e) }

// ErrBackreference means that the pattern is valid, but refers to an earlier group.
const ErrBackreference Error = "Backreferences are not supported"

const (
	errPattern    Error = "Invalid regexp"
	errCollating  Error = "Unknown collating element"
	errClass      Error = "Unknown character class name"
	errBackslash  Error = "Trailing backslash"
	errGroup      Error = "Invalid back reference"
	errBracket    Error = "Missing ']'"
	errParen      Error = "Missing ')'"
	errBrace      Error = "Missing '}'"
	errBound      Error = "Invalid contents of {}"
	errRange      Error = "Invalid character range"
	errRepetition Error = "Invalid use of repetition operators"
	errMaxBound   Error = "Maximum repetition in {} larger than 255"
	errSize       Error = "Its repetitions make it too large"
)

type nodeKind uint8

const (
	sequence nodeKind = iota
	choice
	repetition
	oneByte
	condition
)

// node is a part of a parsed pattern.
type node struct {
	kind      nodeKind
	assertion assertion // for a condition
	set       byteSet   // for oneByte
	parts     []*node   // a repetition has one
	min, max  int       // for a repetition; max may be unbounded
}

const (
	unbounded = -1
	maxBound  = 255
)

// flags can be changed within a pattern, as in (?i).
type flags struct {
	fold  bool // i: ASCII letters match in either case
	lines bool // n: a newline ends a line for ^ and $, and . and [^x] don't match it
}

// parser stops at the first error, after which its results are meaningless.
type parser struct {
	rest []byte
	flags
	depth, groups int
	reference     int // the highest group number in a backreference, or -1
	err           error
}

func parse(pattern []byte, fold bool) (*node, error) {
	p := parser{rest: pattern, fold: fold, reference: -1}
	root := p.choice()
	switch {
	case p.err != nil:
		return nil, p.err
	case p.reference > p.groups:
		return nil, errGroup
	case p.reference >= 0:
		return nil, ErrBackreference
	}
	return root, nil
}

func (p *parser) fail(err Error) *node {
	if p.rest = nil; p.err == nil {
		p.err = err
	}
	return new(node)
}

// at reports whether the next byte is one of the given ones.
func (p *parser) at(set string) bool {
	return len(p.rest) > 0 && bytes.IndexByte([]byte(set), p.rest[0]) >= 0
}

// skip consumes prefix if it comes next, and reports whether it did.
func (p *parser) skip(prefix string) (ok bool) {
	p.rest, ok = bytes.CutPrefix(p.rest, []byte(prefix))
	return ok
}

func (p *parser) next() byte {
	b := p.rest[0]
	p.rest = p.rest[1:]
	return b
}

func (p *parser) choice() *node {
	first := p.sequence()
	if !p.at("|") {
		return first
	}
	n := &node{kind: choice, parts: []*node{first}}
	for p.skip("|") {
		n.parts = append(n.parts, p.sequence())
	}
	return n
}

func (p *parser) sequence() *node {
	n := new(node)
	for len(p.rest) > 0 && !p.at("|") && !(p.depth > 0 && p.at(")")) {
		if p.skip(`\Q`) {
			var quoted []byte
			quoted, p.rest, _ = bytes.Cut(p.rest, []byte(`\E`))
			for _, b := range quoted {
				n.parts = append(n.parts, p.literal(b))
			}
			continue
		}
		n.parts = append(n.parts, p.repeated(p.atom()))
	}
	return n
}

// repeated applies the repetition operators that follow an atom.
func (p *parser) repeated(n *node) *node {
	for p.at("*+?{") {
		n = &node{kind: repetition, parts: []*node{n}, max: unbounded}
		switch p.next() {
		case '+':
			n.min = 1
		case '?':
			n.max = 1
		case '{':
			p.bound(n)
		}
		if !p.skip("?") && p.at("*+") { // a lazy repetition matches the same texts
			return p.fail(errRepetition)
		}
	}
	return n
}

// bound parses the rest of {min,max}.
func (p *parser) bound(n *node) {
	if len(p.rest) == 0 {
		p.fail(errBrace)
		return
	}
	before := len(p.rest)
	n.min = p.count()
	if n.max = n.min; p.skip(",") {
		n.max = p.count()
	}
	switch {
	case n.max >= 0 && n.min > n.max:
		p.fail(errBound)
	case max(n.min, n.max) > maxBound:
		p.fail(errMaxBound)
	case len(p.rest) == 0:
		p.fail(errBrace)
	case len(p.rest) == before || !p.skip("}"):
		p.fail(errBound)
	}
	n.min = max(n.min, 0)
}

const decimalDigits = "0123456789"

// count parses a number, or returns unbounded if there is none.
func (p *parser) count() int {
	n := unbounded
	for p.at(decimalDigits) {
		n = min(10*max(n, 0)+int(p.next()-'0'), 1<<20)
	}
	return n
}

func (p *parser) atom() *node {
	if p.at("*+?{") { // the operator repeats the empty string
		return new(node)
	}
	switch b := p.next(); {
	case b == '(':
		return p.group()
	case b == '[':
		return p.bracket()
	case b == '\\':
		return p.escape()
	case b == '.':
		return p.oneOf(byteSet{}, true)
	case b == '^' && p.lines:
		return &node{kind: condition, assertion: lineStart}
	case b == '^':
		return &node{kind: condition, assertion: textStart}
	case b == '$' && p.lines:
		return &node{kind: condition, assertion: lineEnd}
	case b == '$':
		return &node{kind: condition, assertion: textEnd}
	default:
		return p.literal(b)
	}
}

func (p *parser) literal(b byte) *node {
	var set byteSet
	set.add(b, b)
	return p.oneOf(set, false)
}

// oneOf returns a node that matches a byte in a set, or if negated, any other byte.
func (p *parser) oneOf(set byteSet, negated bool) *node {
	if p.fold {
		set.fold()
	}
	if negated && p.lines {
		set.add('\n', '\n')
	}
	if negated {
		set.invert()
	}
	return &node{kind: oneByte, set: set}
}

// group parses what follows an opening parenthesis.
func (p *parser) group() *node {
	outer := p.flags
	defer func() { p.flags = outer }()
	if !p.skip("?") {
		p.groups++
	} else if n := p.modifiers(); n != nil {
		return n
	}
	p.depth++
	n := p.choice()
	if p.depth--; !p.skip(")") {
		return p.fail(errParen)
	}
	return n
}

// modifiers parses the flags after "(?". It returns nil if a colon ends them, so that a group follows. Otherwise they
// apply to the rest of the enclosing group, which it returns.
func (p *parser) modifiers() *node {
	for on := true; len(p.rest) > 0; {
		switch p.next() {
		case 'i':
			p.fold = on
		case 'n':
			p.lines = on
		case 'r', 'U': // these only affect the position of a match
		case '-':
			on = false
		case ':':
			return nil
		case '#':
			var closed bool
			if _, p.rest, closed = bytes.Cut(p.rest, []byte(")")); closed {
				return p.choice()
			}
		case ')':
			return p.choice()
		default:
			return p.fail(errPattern)
		}
	}
	return p.fail(errPattern)
}

var (
	escapedBytes      = map[byte]byte{'a': '\a', 'e': 0x1b, 'f': '\f', 'n': '\n', 'r': '\r', 't': '\t'}
	escapedClasses    = map[byte]byteSet{'d': classes["digit"], 's': classes["space"], 'w': wordBytes}
	escapedAssertions = map[byte]assertion{'b': wordBorder, 'B': noWordBorder, '<': wordStart, '>': wordEnd}
)

// escape parses what follows a backslash.
func (p *parser) escape() *node {
	if len(p.rest) == 0 {
		return p.fail(errBackslash)
	}
	b := p.next()
	if meant, ok := escapedBytes[b]; ok {
		return p.literal(meant)
	}
	if set, ok := escapedClasses[b|0x20]; ok {
		return p.oneOf(set, b < 'a')
	}
	if a, ok := escapedAssertions[b]; ok {
		return &node{kind: condition, assertion: a}
	}
	switch {
	case b == 'x':
		return p.hexadecimal()
	case b-'0' <= 9:
		p.reference = max(p.reference, int(b-'0'))
	}
	return p.literal(b)
}

// hexadecimal parses the rest of \x41 or \x{41}.
func (p *parser) hexadecimal() *node {
	braced, digits := p.skip("{"), []byte{'0'}
	for (braced || len(digits) < 3) && p.at(decimalDigits+"abcdefABCDEF") {
		digits = append(digits, p.next())
	}
	if braced && !p.skip("}") {
		return p.fail(errBrace)
	}
	b, err := strconv.ParseUint(string(digits), 16, 8)
	if err != nil { // no byte has that value
		return p.oneOf(byteSet{}, false)
	}
	return p.literal(byte(b))
}

// bracket parses what follows an opening bracket.
func (p *parser) bracket() *node {
	var set byteSet
	negated := p.skip("^")
	for first := true; first || !p.skip("]"); first = false {
		switch rest := p.rest; {
		case len(rest) == 0:
			return p.fail(errBracket)
		case len(rest) > 2 && rest[1] == '-' && rest[2] != ']':
			if rest[0] > rest[2] {
				return p.fail(errRange)
			}
			set.add(rest[0], rest[2])
			p.rest = rest[3:]
		case p.skip("[.") || p.skip("[="):
			return p.fail(errCollating)
		case p.skip("[:"):
			name, after, _ := bytes.Cut(p.rest, []byte(":]"))
			class, ok := classes[string(name)]
			if !ok {
				return p.fail(errClass)
			}
			set.addAll(class)
			p.rest = after
		case !first && rest[0] == '-' && len(rest) > 1 && rest[1] != ']':
			return p.fail(errRange)
		default:
			b := p.next()
			set.add(b, b)
		}
	}
	return p.oneOf(set, negated)
}
