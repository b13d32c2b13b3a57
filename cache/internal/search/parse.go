package search

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
)

// parser converts the text of a query to nodes: see the grammar in doc.go. After the first error it is at the end of the text, and its
// methods return nodes that are not used.
type parser struct {
	q     *request
	text  []byte
	at    int
	err   error
	depth int
	terms int
	bytes int // of the text and the parameters that it has named

	ignored int // calls of ignore
}

func (p *parser) fail(text string) *node {
	if p.err == nil {
		near := "its end"
		if p.at < len(p.text) {
			near = quoted(p.text[p.at:])
		}
		p.err = Error(fmt.Sprintf("ERR Syntax error at offset %d of the query, near %s: %s", p.at, near, text))
	}
	p.at = len(p.text)
	return &node{}
}

// peek skips white space and returns the next byte, or 0 at the end.
func (p *parser) peek() byte {
	for p.at < len(p.text) && p.text[p.at] <= ' ' {
		p.at++
	}
	return p.next()
}

// next returns the next byte, or 0 at the end.
func (p *parser) next() byte {
	if p.at == len(p.text) {
		return 0
	}
	return p.text[p.at]
}

func (p *parser) sees(token string) bool {
	p.peek()
	return len(p.text)-p.at >= len(token) && bytes.EqualFold(p.text[p.at:p.at+len(token)], []byte(token))
}

// take skips a token, and reports whether it was there.
func (p *parser) take(token string) bool {
	seen := p.sees(token)
	if seen {
		p.at += len(token)
	}
	return seen
}

// takeAdjacent is take for one byte without white space before it.
func (p *parser) takeAdjacent(b byte) bool {
	seen := p.next() == b
	if seen {
		p.at++
	}
	return seen
}

func (p *parser) expect(token string) {
	if !p.take(token) {
		p.fail("expected " + token)
	}
}

// takeArrow skips => and the bracket after it, and reports whether they were there.
func (p *parser) takeArrow(bracket string) bool {
	from := p.at
	if p.take("=>") && p.take(bracket) {
		return true
	}
	p.at = from
	return false
}

// countTerm enforces maxTerms.
func (p *parser) countTerm() {
	p.terms++
	if p.terms > maxTerms {
		p.fail(fmt.Sprintf("a query has at most %d terms", maxTerms))
	}
}

// query parses the whole text. As in Redis, a query that is empty or has only separators matches nothing.
func (p *parser) query() *node {
	if p.skipSeparators() == 0 {
		return &node{op: opOr}
	}
	n := p.union(p.q.textFields)
	if n.stop {
		n = &node{op: opOr}
	}
	if p.takeArrow("[") {
		p.nearest()
	}
	p.peek()
	if p.at < len(p.text) {
		p.fail("expected the end of the query")
	}
	return n
}

// ambiguous is the error for a query that has another meaning in dialect 1 than in the later ones.
const ambiguous = "dialect 1 has an unusual precedence of spaces, | and -, which is not supported; add parentheses or DIALECT 2"

// union parses operands with | between them. Words are searched in the fields of scope.
func (p *parser) union(scope []int) *node {
	var operands []*node
	mixed := false
	for more := true; more; more = p.take("|") {
		n, several := p.intersection(&scope)
		operands, mixed = append(operands, n), mixed || several
	}
	if p.q.dialect == 1 && mixed && len(operands) > 1 {
		return p.fail(ambiguous)
	}
	return p.combine(opOr, operands)
}

// intersection parses operands with nothing between them, and reports whether there were several.
func (p *parser) intersection(scope *[]int) (n *node, several bool) {
	var operands []*node
	var prefix byte // of the last operand
	for outer := *scope; p.seesOperand(); {
		next := p.prefix()
		if prefix != 0 && p.q.dialect == 1 { // there it extends up to the same prefix, or up to ~
			if next != prefix && next != '~' {
				return p.fail(ambiguous), false
			}
			*scope = outer
		}
		prefix, outer = next, *scope
		operands = append(operands, p.operand(scope))
	}
	if len(operands) == 0 {
		return p.fail("expected a word, a field or *"), false
	}
	return p.combine(opAnd, operands), len(operands) > 1
}

// prefix returns the operator - or ~ if one comes next, and otherwise 0.
func (p *parser) prefix() byte {
	if p.next() == '-' && !p.seesSign() || p.next() == '~' {
		return p.next()
	}
	return 0
}

// prefixed applies opNot or opOptional. A stop word is ignored together with its operator, as in "check-in".
func (p *parser) prefixed(op operator, operand *node) *node {
	if operand.stop {
		return p.ignore()
	}
	return &node{op: op, operands: []*node{operand}}
}

// ignore returns a node that counts as a stop word even if its field has nothing else.
func (p *parser) ignore() *node {
	p.ignored++
	p.q.revised = true
	return &node{op: opOr, stop: true}
}

// separators is the punctuation that means nothing between operands.
const separators = ".,/?!&#+^`=<>"

// skipSeparators is like peek, but also skips separators and the apostrophe after a word. It stops at the arrow =>.
func (p *parser) skipSeparators() byte {
	for {
		b := p.peek()
		apostrophe := b == '\'' && p.at > 0 && isWordByte(p.text[p.at-1])
		if !apostrophe && strings.IndexByte(separators, b) < 0 || p.sees("=>") {
			return b
		}
		p.at++
	}
}

// seesOperand skips separators, and reports whether an operand follows.
func (p *parser) seesOperand() bool {
	b := p.skipSeparators()
	return b != 0 && b != ')' && b != '|' && !p.sees("=>")
}

// seesSign reports whether a hyphen and a digit follow. As in Redis, they begin a negative number and negate nothing.
func (p *parser) seesSign() bool {
	return p.sees("-") && p.at+1 < len(p.text) && '0' <= p.text[p.at+1] && p.text[p.at+1] <= '9'
}

// combine joins operands. It leaves out stop words unless there is nothing else. Then the result counts as a stop word.
func (p *parser) combine(op operator, operands []*node) *node {
	stop := len(operands) > 0 && !slices.ContainsFunc(operands, func(n *node) bool { return !n.stop })
	if !stop {
		operands = slices.DeleteFunc(operands, func(n *node) bool { return n.stop })
	}
	if len(operands) == 1 {
		return operands[0]
	}
	return &node{op: op, operands: operands, stop: stop}
}

// operand parses one operand with its attributes. In dialect 1 a text field also applies to the words after it, so it changes scope.
func (p *parser) operand(scope *[]int) (n *node) {
	p.depth++
	if p.depth > maxDepth {
		return p.fail(fmt.Sprintf("a query has at most %d levels", maxDepth))
	}
	p.countTerm()
	p.skipSeparators()
	switch {
	case !p.seesSign() && p.take("-"):
		n = p.prefixed(opNot, p.operand(scope))
	case p.take("~"): // an optional operand only affects ranks
		n = p.prefixed(opOptional, p.operand(scope))
	case p.take("("):
		n = p.union(*scope)
		if p.takeArrow("[") {
			p.fail("KNN must be the last part of the query, outside all parentheses")
		}
		p.expect(")")
	case p.take("ismissing("):
		p.expect("@")
		n = &node{op: opMissing, field: p.field()}
		p.expect(")")
	case p.take("@"):
		n = p.condition(scope)
	default:
		n = p.words(*scope)
	}
	if p.takeArrow("{") {
		n = p.attributes(n)
	}
	p.depth--
	return n
}

// word returns the next bytes that belong to a word, with their backslashes.
func (p *parser) word() []byte {
	from := p.at
	for ; p.at < len(p.text); p.at++ {
		if p.text[p.at] == '\\' && p.at+1 < len(p.text) && p.text[p.at+1] >= ' ' {
			p.at++
		} else if !isWordByte(p.text[p.at]) {
			break
		}
	}
	return p.text[from:p.at]
}

// name parses the name of a field, a parameter or an attribute.
func (p *parser) name() string {
	word := p.word()
	if len(word) == 0 {
		p.fail("expected a name")
	}
	name := make([]byte, 0, len(word))
	for i := 0; i < len(word); i++ {
		if word[i] == '\\' {
			i++
		}
		name = append(name, word[i])
	}
	return string(name)
}

// field parses the name of a field, and returns its number.
func (p *parser) field() int {
	from := p.at
	name := p.name()
	i := p.q.def.field(name)
	if p.err == nil && i < 0 {
		p.at = from
		p.fail("Unknown field " + quoted(name) + ": FT.INFO shows the fields of the index")
	}
	return max(i, 0)
}

// parameter parses a name after $, and returns its value.
func (p *parser) parameter() []byte {
	name := p.name()
	value, ok := p.q.parameters[name]
	if !ok {
		p.fail(noParameter(name))
	}
	return value
}

// textParameter is parameter for a value that the query copies.
func (p *parser) textParameter() []byte {
	value := p.parameter()
	p.bytes += len(value)
	if p.bytes > maxQueryBytes {
		p.fail(fmt.Sprintf("a query has at most %d bytes, with its parameters", maxQueryBytes))
		return nil
	}
	return value
}

// string parses a text in the quotes that come next, and returns it with its backslashes.
func (p *parser) string() []byte {
	quote, from := p.next(), p.at+1
	for end := from; end < len(p.text); end++ {
		switch p.text[end] {
		case '\\':
			end++
		case quote:
			p.at = end + 1
			return p.text[from:end]
		}
	}
	p.fail("the quote is not closed")
	return nil
}

// words parses a word, a phrase, a part of a word with *, or * alone.
func (p *parser) words(scope []int) *node {
	if p.peek() == '\'' && p.q.dialect == 1 && !p.q.literal && !p.sees("''") {
		return p.looseWords(scope, p.string())
	}
	if b := p.peek(); b == '"' || b == '\'' {
		return p.inFields(scope, appendWords(nil, p.string()), false)
	}
	var text []byte
	if p.seesSign() && p.take("-") {
		text = []byte(`\-`)
	}
	anyStart := p.takeAdjacent('*')
	plain := !p.takeAdjacent('$')
	if plain {
		text = append(text, p.word()...)
	} else {
		text = p.textParameter()
	}
	switch {
	case plain && len(text) == 0 && anyStart:
		return &node{op: opAll}
	case plain && len(text) == 0 && p.next() == '%':
		return p.fuzzy(scope)
	case plain && len(text) == 0:
		return p.fail("expected a word, a field or *; a backslash makes punctuation part of a word")
	}
	anyEnd := p.takeAdjacent('*')
	if anyEnd && isWordByte(p.next()) || string(text) == "w" && p.next() == '\'' {
		return p.fail(wildcards)
	}
	return p.wordIn(scope, pattern{text, anyStart, anyEnd}, plain)
}

// wordIn returns the node for a word or a part of one. plain is false for a parameter, which is never a stop word.
func (p *parser) wordIn(scope []int, word pattern, plain bool) *node {
	words, anyStart, anyEnd := appendWords(nil, word.text), word.anyStart, word.anyEnd
	stop := plain && len(words) > 1 && !anyStart && !anyEnd && !p.q.keepsStopWords && p.q.def.isStopWord(words[1:len(words)-1])
	if anyStart && len(words) > 2 {
		words = words[1:]
	}
	if anyEnd && len(words) > 1 {
		words = words[:len(words)-1]
	}
	n := p.inFields(scope, words, true)
	n.stop = n.stop || stop
	return n
}

const wildcards = "wildcards are not supported, except for * at the start or the end of a word or tag"

func noParameter(name string) string {
	return "No such parameter " + quoted(name) + ": give it a value with PARAMS"
}
