package aggregate

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Names resolves the column and parameter names in an expression.
type Names struct {
	Column    func(name string) (int, error)
	Parameter func(name string) ([]byte, error) // the expression retains the returned bytes
}

// Parse parses an expression: see the grammar in doc.go. It keeps no reference to the text.
func Parse(text []byte, names Names) (*Expression, error) {
	if len(text) > maxExpressionBytes {
		return nil, fmt.Errorf("the expression has %d bytes; the limit is %d", len(text), maxExpressionBytes)
	}
	p := parser{names: names, rest: string(text), size: len(text)}
	e := p.expression(0)
	if p.skipSpace() {
		p.fail("expected an operator")
	}
	return e, p.err
}

// parser reads an expression from left to right. After the first error it skips to the end of the input.
type parser struct {
	names           Names
	rest            string
	size            int // length of the whole input
	depth, operands int
	err             error
}

func (p *parser) check(err error) {
	if p.err == nil && err != nil {
		p.err, p.rest = err, ""
	}
}

func (p *parser) fail(text string) *Expression {
	p.check(fmt.Errorf("syntax error at offset %d of the expression: %s", p.size-len(p.rest), text))
	return nil
}

// skipSpace skips white space, and reports whether any input remains.
func (p *parser) skipSpace() bool {
	p.rest = strings.TrimLeft(p.rest, " \t\r\n")
	return p.rest != ""
}

func (p *parser) take(token string) (found bool) {
	p.skipSpace()
	p.rest, found = strings.CutPrefix(p.rest, token)
	return found
}

func (p *parser) expect(token string) {
	if !p.take(token) {
		p.fail("expected " + token)
	}
}

// expression parses operands joined by operators with a higher precedence than the given one.
func (p *parser) expression(above int) *Expression {
	left := p.operand()
	for more := true; more; {
		more = false
		for _, op := range operators {
			if op.precedence > above && p.take(op.token) {
				right := p.expression(min(op.precedence, powerPrecedence-1))
				left, more = &Expression{function: op.function, operands: []*Expression{left, right}}, true
				break
			}
		}
	}
	return left
}

func (p *parser) operand() *Expression {
	p.operands++
	p.depth++
	defer func() { p.depth-- }()
	switch {
	case p.depth > maxDepth || p.operands > maxOperands:
		return p.fail(fmt.Sprintf("an expression has at most %d levels and %d operands", maxDepth, maxOperands))
	case !p.skipSpace():
		return p.fail("expected a value")
	case p.take("("):
		defer p.expect(")")
		return p.expression(0)
	case p.take("@"):
		column, err := p.names.Column(p.name())
		p.check(err)
		return &Expression{column: column}
	case p.take("$"):
		text, err := p.names.Parameter(p.name())
		p.check(err)
		return &Expression{constant: TextOf(text)}
	}
	switch b := p.rest[0]; {
	case signs[b] != nil:
		p.rest = p.rest[1:]
		return &Expression{function: signs[b], operands: []*Expression{p.operand()}}
	case b == '"' || b == '\'':
		p.rest = p.rest[1:]
		defer p.expect(string(b))
		return &Expression{constant: TextOf(p.unescape(func(next byte) bool { return next != b }))}
	case isDigit(b) || b == '.':
		return p.number()
	}
	return p.named(strings.ToLower(p.name()))
}

func isDigit(b byte) bool { return '0' <= b && b <= '9' }

func isNameByte(b byte) bool {
	return 'a' <= b|0x20 && b|0x20 <= 'z' || isDigit(b) || b == '_' || b >= utf8.RuneSelf
}

func (p *parser) name() string { return string(p.unescape(isNameByte)) }

// unescape consumes and returns bytes for as long as the callback accepts them. Punctuation or a space that is escaped
// with a backslash is always accepted.
func (p *parser) unescape(belongs func(byte) bool) (text []byte) {
	for ; p.rest != ""; p.rest = p.rest[1:] {
		if p.rest[0] == '\\' && len(p.rest) > 1 && !isNameByte(p.rest[1]) {
			p.rest = p.rest[1:]
		} else if !belongs(p.rest[0]) {
			break
		}
		text = append(text, p.rest[0])
	}
	return text
}

func (p *parser) number() *Expression {
	n := 1
	for ; n < len(p.rest); n++ {
		b := p.rest[n]
		signsExponent := (b == '-' || b == '+') && p.rest[n-1]|0x20 == 'e'
		if !isDigit(b) && b != '.' && b|0x20 != 'e' && !signsExponent {
			break
		}
	}
	x, err := strconv.ParseFloat(p.rest[:n], 64)
	if err != nil {
		return p.fail("expected a number")
	}
	p.rest = p.rest[n:]
	return &Expression{constant: NumberOf(x)}
}

// named parses the rest of a named constant or function call, after its name.
func (p *parser) named(name string) *Expression {
	e := &Expression{function: functions[name]}
	switch {
	case name == "null":
		return &Expression{constant: Value{Kind: Null}}
	case name == "inf":
		return &Expression{constant: NumberOf(math.Inf(1))}
	case !p.take("("):
		return p.fail("expected a value; a field begins with @, and a text is written in quotes")
	case e.function == nil:
		return p.fail(fmt.Sprintf("the function %.64q is not supported: compute it in the application", name))
	}
	for more := true; more; more = p.take(",") {
		e.operands = append(e.operands, p.expression(0))
	}
	if len(e.operands) < e.function.minArgs || len(e.operands) > e.function.maxArgs {
		return p.fail(fmt.Sprintf("%s cannot take %d arguments", name, len(e.operands)))
	}
	p.expect(")")
	return e
}
