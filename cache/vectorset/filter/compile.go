package filter

import (
	"bytes"
	"errors"
)

// These limits bound the time that one call to Match can take.
const (
	maxBytes  = 1 << 20
	maxTokens = 10_000 // a list counts as one
)

var errTooLong = errors.New(
	"the FILTER expression has more than 1 MiB or 10000 operands and operators; use fewer terms, or a list with 'in'")

// Compile parses an expression. The text of an error is meant for clients.
func Compile(expression []byte) (*Filter, error) {
	if len(expression) > maxBytes {
		return nil, errTooLong
	}
	c := compiler{Filter: &Filter{selectors: map[string]int{}}, rest: bytes.Clone(expression)}
	wantsOperand, wellFormed := true, true
	for tokens := 0; c.skipSpace(); tokens++ {
		if tokens == maxTokens {
			return nil, errTooLong
		}
		s, ok := c.token(wantsOperand)
		if !ok && len(c.rest) > 0 {
			return nil, syntaxError(c.rest)
		}
		startsOperand := s.op <= opOpen || s.op == opNot
		wellFormed = wellFormed && ok && startsOperand == wantsOperand && c.place(s)
		wantsOperand = s.op > opField && s.op != opClose
	}
	if c.emitFrom(0); !wellFormed || wantsOperand || len(c.waiting) > 0 {
		return nil, syntaxError(expression)
	}
	c.fields = make([]value, len(c.selectors))
	return c.Filter, nil
}

func syntaxError(near []byte) error {
	return errors.New("syntax error in FILTER expression near: " + string(near))
}

// compiler converts an expression to postfix order with the shunting-yard algorithm, so deep nesting needs no recursion.
type compiler struct {
	*Filter
	rest    []byte   // the text that has not been read
	waiting []opcode // open parentheses, and operators whose right operand is incomplete
}

var operators = map[string]opcode{
	"(": opOpen, ")": opClose, "!": opNot, "not": opNot, "**": opPower, "*": opTimes, "/": opDivide, "%": opRemainder,
	"+": opPlus, "-": opMinus, "<": opLess, "<=": opAtMost, ">": opGreater, ">=": opAtLeast, "==": opEqual,
	"!=": opUnequal, "in": opIn, "and": opAnd, "&&": opAnd, "or": opOr, "||": opOr,
}

var precedence = [...]int{
	opOpen: -1, opNot: 6, opPower: 5, opTimes: 4, opDivide: 4, opRemainder: 4, opPlus: 3, opMinus: 3,
	opLess: 2, opAtMost: 2, opGreater: 2, opAtLeast: 2, opEqual: 2, opUnequal: 2, opIn: 2, opAnd: 1, opOr: 0,
}

// place handles the next token. It returns false for a closing parenthesis that has no opening one.
func (c *compiler) place(s step) bool {
	switch s.op {
	case opLiteral, opField:
		c.program = append(c.program, s)
		return true
	case opClose:
		if c.emitFrom(0); len(c.waiting) == 0 {
			return false
		}
		c.waiting = c.waiting[:len(c.waiting)-1]
		return true
	case opOpen, opNot:
	case opPower:
		c.emitFrom(precedence[opPower] + 1)
	default:
		c.emitFrom(precedence[s.op])
	}
	c.waiting = append(c.waiting, s.op)
	return true
}

// emitFrom moves waiting operators to the program until it meets one with a lower precedence, or an open parenthesis.
func (c *compiler) emitFrom(lowest int) {
	for n := len(c.waiting); n > 0 && precedence[c.waiting[n-1]] >= lowest; n-- {
		c.program, c.waiting = append(c.program, step{op: c.waiting[n-1]}), c.waiting[:n-1]
	}
}

// skipSpace reports whether any text remains.
func (c *compiler) skipSpace() bool {
	c.rest = trimSpace(c.rest)
	return len(c.rest) > 0
}

// take consumes and returns n bytes.
func (c *compiler) take(n int) (taken []byte) {
	taken, c.rest = c.rest[:n], c.rest[n:]
	return taken
}

// token reads the next token. signed means that a minus sign before a digit belongs to the number.
func (c *compiler) token(signed bool) (s step, ok bool) {
	first := c.rest[0]
	if first == '.' {
		return c.selector()
	}
	if signed && first == '-' && span(c.rest[1:], isDigit) > 0 {
		return c.constant(c.literal())
	}
	length := span(c.rest, isLetter)
	for _, n := range [...]int{length, min(max(length, 2), len(c.rest)), max(length, 1)} {
		if op, ok := operators[string(c.rest[:n])]; ok {
			c.take(n)
			return step{op: op}, true
		}
	}
	switch first {
	case '[':
		return c.constant(c.list())
	case '=', '&', '|':
		c.take(1)
		return s, false
	}
	return c.constant(c.literal())
}

func (c *compiler) selector() (s step, ok bool) {
	n := span(c.rest[1:], func(b byte) bool { return isLetter(b) || isDigit(b) || b == '_' || b == '-' })
	if n == 0 {
		return s, false
	}
	name := string(c.take(1 + n)[1:])
	if _, known := c.selectors[name]; !known {
		c.selectors[name] = len(c.selectors)
	}
	return step{opField, c.selectors[name]}, true
}

func (c *compiler) constant(v value) (s step, ok bool) {
	c.literals = append(c.literals, v)
	return step{opLiteral, len(c.literals) - 1}, v.kind != missing
}

// literal reads a number, a string or a keyword.
func (c *compiler) literal() value {
	switch first := c.rest[0]; {
	case first == '"' || first == '\'':
		n := quotedLength(c.rest)
		if n == 0 {
			c.rest = nil
			return value{}
		}
		return value{kind: text, text: bytes.ReplaceAll(c.take(n)[1:n-1], []byte{'\\', first}, []byte{first})}
	case first == '-' || isDigit(first):
		previous := byte('e') // a sign may come first, or after the e of an exponent
		return numeral(c.take(span(c.rest, func(b byte) bool {
			sign := (b == '-' || b == '+') && previous == 'e'
			previous = b | 0x20
			return sign || isDigit(b) || b == '.' || previous == 'e'
		})))
	}
	return keyword(c.take(span(c.rest, isLetter)))
}

// list reads literals in brackets. A comma may follow the last one.
func (c *compiler) list() value {
	v := value{kind: list}
	for c.take(1); c.skipSpace(); {
		if c.rest[0] == ']' {
			c.take(1)
			return v
		}
		item := c.literal()
		if item.kind == missing || !c.skipSpace() {
			break
		}
		if v.items = append(v.items, item); c.rest[0] == ',' {
			c.take(1)
		} else if c.rest[0] != ']' {
			break
		}
	}
	return value{}
}

// span returns the number of leading bytes that satisfy in.
func span(b []byte, in func(byte) bool) int {
	for i, c := range b {
		if !in(c) {
			return i
		}
	}
	return len(b)
}

func isDigit(b byte) bool  { return b-'0' <= 9 }
func isLetter(b byte) bool { return b|0x20-'a' <= 'z'-'a' }
func isSpace(b byte) bool  { return b == ' ' || '\t' <= b && b <= '\r' }

// trimSpace removes leading white space.
func trimSpace(b []byte) []byte { return b[span(b, isSpace):] }

// quotedLength returns the length of the string at the start of b, with its quotes, or 0 if it doesn't end.
func quotedLength(b []byte) int {
	for i := 1; i < len(b); i++ {
		switch b[i] {
		case '\\':
			i++
		case b[0]:
			return i + 1
		}
	}
	return 0
}
