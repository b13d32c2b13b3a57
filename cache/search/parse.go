package search

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
)

// parser converts a query string to a tree of nodes. See doc.go for the grammar. After the first error it skips to the
// end of the input, and its methods return placeholder nodes.
type parser struct {
	q     *request
	text  []byte
	at    int
	err   error
	depth int
	terms int
	bytes int // size of the query plus the parameters substituted so far

	ignored int // number of nodes that parser.ignore has returned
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

// take consumes token if it comes next, and reports whether it did.
func (p *parser) take(token string) bool {
	seen := p.sees(token)
	if seen {
		p.at += len(token)
	}
	return seen
}

// takeAdjacent consumes b if it comes next, without skipping white space, and reports whether it did.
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

// takeArrow consumes => followed by bracket if they come next, and reports whether it did.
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

const wantOperand = "expected a word, a field or *"

// union parses operands separated by |. scope lists the fields in which to search for words.
func (p *parser) union(scope []int) *node {
	if p.q.dialect == 1 {
		return p.operandOf(bindsNothing, scope)
	}
	var operands []*node
	for more := true; more; more = p.take("|") {
		operands = append(operands, p.intersection(scope))
	}
	return p.combine(opOr, operands)
}

// intersection parses a sequence of adjacent operands.
func (p *parser) intersection(scope []int) *node {
	var operands []*node
	for p.seesOperand() {
		operands = append(operands, p.operand(scope))
	}
	if len(operands) == 0 {
		return p.fail(wantOperand)
	}
	return p.combine(opAnd, operands)
}

// prefixed applies opNot or opOptional. A stop word is ignored together with its operator, such as the "-in" of
// "check-in".
func (p *parser) prefixed(op operator, operand *node) *node {
	if operand.stop {
		return p.ignore()
	}
	return &node{op: op, operands: []*node{operand}}
}

// ignore returns a node that is dropped like a stop word. Unlike a real stop word, it is dropped even if it is a
// field's only operand, as in @title:-the.
func (p *parser) ignore() *node {
	p.ignored++
	p.q.revised = true
	return &node{op: opOr, stop: true}
}

// separators lists the punctuation that is ignored between operands.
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

// seesSign reports whether a hyphen followed by a digit comes next. As in Redis, that is a negative number and not a
// negation.
func (p *parser) seesSign() bool {
	return p.sees("-") && p.at+1 < len(p.text) && '0' <= p.text[p.at+1] && p.text[p.at+1] <= '9'
}

// combine joins operands with op, dropping stop words. If all operands are stop words, it keeps them and marks the
// result as a stop word.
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

// operand parses one operand and its attributes.
func (p *parser) operand(scope []int) (n *node) {
	p.depth++
	if p.depth > maxDepth {
		return p.fail(fmt.Sprintf("a query has at most %d levels", maxDepth))
	}
	p.countTerm()
	p.skipSeparators()
	switch {
	case !p.seesSign() && p.take("-"):
		n = p.prefixed(opNot, p.operandOf(bindsNot, scope))
	case p.take("~"): // an optional operand affects only the score
		n = p.prefixed(opOptional, p.operandOf(bindsOptional, scope))
	case p.take("("):
		n = p.union(scope)
		if p.takeArrow("[") {
			p.fail("KNN must be the last part of the query, outside all parentheses")
		}
		p.expect(")")
	case p.take("ismissing("):
		p.expect("@")
		n = &node{op: opMissing, field: p.field()}
		p.expect(")")
	case p.take("@"):
		n = p.condition()
	default:
		n = p.words(scope)
	}
	if p.takeArrow("{") {
		n = p.attributes(n)
	}
	p.depth--
	return n
}

// word consumes and returns the next word, with its backslashes intact.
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

// field parses a field name and returns the field's index.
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

// textParameter is like parameter, but counts the value toward maxQueryBytes, because the query copies it.
func (p *parser) textParameter() []byte {
	value := p.parameter()
	p.bytes += len(value)
	if p.bytes > maxQueryBytes {
		p.fail(fmt.Sprintf("a query has at most %d bytes, with its parameters", maxQueryBytes))
		return nil
	}
	return value
}

// string parses the quoted string that comes next, and returns its contents with the backslashes intact.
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

// words parses a word or parameter with optional * wildcards, a quoted phrase, a fuzzy word, or a lone *.
func (p *parser) words(scope []int) *node {
	if p.peek() == '\'' && p.q.dialect == 1 && !p.sees("''") {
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

// wordIn returns the node for a word, which may have wildcards. plain is false for a parameter, which is never treated
// as a stop word.
func (p *parser) wordIn(scope []int, word pattern, plain bool) *node {
	words, anyStart, anyEnd := appendWords(nil, word.text), word.anyStart, word.anyEnd
	stop := plain && !anyStart && !anyEnd && p.isStopWord(words)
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

// isStopWord reports whether the query ignores words, which is the output of appendWords for one word.
func (p *parser) isStopWord(words []byte) bool {
	return len(words) > 1 && !p.q.keepsStopWords && p.q.def.isStopWord(words[1:len(words)-1])
}

const wildcards = "wildcards are not supported, except for * at the start or the end of a word or tag"

func noParameter(name string) string {
	return "No such parameter " + quoted(name) + ": give it a value with PARAMS"
}
