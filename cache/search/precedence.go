package search

import "bytes"

// Dialect 1 has the operators of the later dialects, but Redis gives them a different precedence. From the tightest
// binding to the loosest:
//
//	operator                  example          meaning
//	a run of plain words      a b|c d          (a b) | (c d)
//	|                         a|b c*           (a | b) c*
//	any other space           "a" "b"|"c"      "a" ("b" | "c")
//
// The prefix operators differ in how far they extend:
//
//	@f:  over a run of words and its alternatives    @f:a b|c "d"    @f:((a b) | c) "d"
//	-    up to the next -, ~ or double quote         -a b -c         -(a b) -c
//	~    up to the next ~                            ~a -b ~c        ~(a -b) ~c
//
// The order follows the grammar in RediSearch's src/query_parser/v1.

// binding says how strongly an operator holds on to its operand. An operand continues over the next token only if that
// token's binding is greater than its operator's.
type binding uint8

const (
	bindsNothing  binding = iota // the end of a query or a group
	bindsOptional                // ~
	bindsNot                     // - and a double quote
	bindsField                   // a field, and any other start of an operand
	bindsAnd
	bindsOr
)

// chain is a sequence of operands that more operands with the same operator can still join.
type chain struct {
	op       operator
	operands []*node
}

// operandOf parses the operand of a prefix operator or a field. In later dialects, that is always a single operand.
func (p *parser) operandOf(operator binding, scope []int) *node {
	if p.q.dialect > 1 {
		return p.operand(scope)
	}
	c := p.expression(operator, scope)
	return p.combine(c.op, c.operands)
}

// expression parses operands for as long as they bind more strongly than outer.
func (p *parser) expression(outer binding, scope []int) chain {
	left := p.run(scope)
	for next := p.binding(); next > outer; next = p.binding() {
		op, inner := opAnd, bindsAnd
		if next == bindsOr {
			if outer == bindsField && p.seesOtherField() {
				break
			}
			p.expect("|")
			op, inner = opOr, bindsOr
		}
		right := p.expression(inner, scope)
		left = chain{op, append(p.operandsFor(op, left), p.operandsFor(op, right)...)}
	}
	return left
}

// operandsFor returns what c contributes to a chain with the operator op.
func (p *parser) operandsFor(op operator, c chain) []*node {
	if c.op == op {
		return c.operands
	}
	return []*node{p.combine(c.op, c.operands)}
}

// binding returns the binding of the next token.
func (p *parser) binding() binding {
	switch more := p.seesOperand(); {
	case p.next() == '|':
		return bindsOr
	case !more:
		return bindsNothing
	case p.next() == '~':
		return bindsOptional
	case p.next() == '"', p.next() == '-' && !p.seesSign():
		return bindsNot
	}
	return bindsField
}

// seesOtherField reports whether | and a TEXT field come next. That field ends the previous one, so @a:x|@b:y finds
// either. Redis would search for y only in fields that are both a and b, and so never find it.
func (p *parser) seesOtherField() bool {
	ahead := *p
	if !ahead.take("|") || !ahead.take("@") {
		return false
	}
	field := ahead.field()
	return p.q.def.fields[field].typ == textField
}

// run parses a run of plain words, or else one operand. A stop word ends a run. So does a number, unless it is the
// run's first or second word.
func (p *parser) run(scope []int) chain {
	c := chain{op: opAnd}
	for p.depth < maxDepth && p.seesPlainWord(len(c.operands) < 2) {
		p.countTerm()
		c.operands = append(c.operands, p.words(scope))
	}
	switch {
	case len(c.operands) > 0 && p.takeArrow("{"):
		c.operands = []*node{p.attributes(p.combine(opAnd, c.operands))}
	case len(c.operands) > 0:
	case p.seesOperand():
		c.operands = []*node{p.operand(scope)}
	default:
		c.operands = []*node{p.fail(wantOperand)}
	}
	return c
}

// seesPlainWord reports whether a word or parameter without wildcards comes next that is not a stop word. A number
// counts only if numbers is true.
func (p *parser) seesPlainWord(numbers bool) bool {
	if !p.seesOperand() || p.sees("ismissing(") {
		return false
	}
	ahead := *p
	if p.seesSign() {
		ahead.at++
	}
	parameter := ahead.takeAdjacent('$')
	word := ahead.word()
	switch {
	case len(word) == 0 || ahead.next() == '*':
		return false
	case parameter:
		return true
	case len(bytes.TrimLeft(word, "0123456789")) == 0:
		return numbers
	}
	return !p.isStopWord(appendWords(nil, word))
}
