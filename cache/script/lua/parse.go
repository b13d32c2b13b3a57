package lua

import (
	"fmt"
	"strings"
)

// Limits of Lua 5.1 for one function, and for the depth of the tree.
const (
	maxLocals   = 200
	maxUpvalues = 60
	maxLevels   = 200
)

// maxHeight limits chains like a+b+c and a.b.c. The parser reads them in a loop, but each link makes the tree deeper, and the code
// that walks the tree is recursive.
const maxHeight = 10_000

// parser builds the tree of a text. After an error the lexer returns only tokenEnd, so all its loops end.
type parser struct {
	lexer
	function *functionNode
	active   []*variable // the variables that are visible, of all open functions
	loops    int         // open loops of the current function
	levels   int
	height   int // the most links on a path down from the current statement or expression
}

// parse returns the tree of a text.
func parse(chunk, text string) (*functionNode, *Error) {
	p := &parser{lexer: lexer{chunk: chunk, text: text, line: 1}}
	main := &functionNode{vararg: true}
	p.function = main
	if strings.HasPrefix(text, "\x1b") {
		p.fail("bad header in precompiled chunk", "")
	}
	p.advance()
	main.body = p.block()
	if p.kind != tokenEnd {
		p.expected(tokenEnd)
	}
	main.last = p.line
	if p.err != nil {
		return nil, p.err
	}
	return main, nil
}

func (p *parser) expected(t token) { p.failHere("'" + t.String() + "' expected") }

// accept skips the token if it is t. It reports whether it is.
func (p *parser) accept(t token) bool {
	if p.kind != t {
		return false
	}
	p.advance()
	return true
}

func (p *parser) want(t token) {
	if !p.accept(t) {
		p.expected(t)
	}
}

// close expects the end of something that opened at a line.
func (p *parser) close(t, opened token, line int) {
	switch {
	case p.accept(t):
	case line == p.line:
		p.expected(t)
	default:
		p.failHere(fmt.Sprintf("'%v' expected (to close '%v' at line %d)", t, opened, line))
	}
}

func (p *parser) name() string {
	name := p.word
	p.want(tokenName)
	return name
}

// enter counts the depth of the tree. The caller calls leave later.
func (p *parser) enter() {
	if p.levels++; p.levels > maxLevels {
		p.fail("chunk has too many syntax levels", "")
	}
}

func (p *parser) leave() { p.levels-- }

// link counts a node that has the current expression as its child.
func (p *parser) link() {
	if p.height++; p.height > maxHeight {
		p.fail("chunk has too many syntax levels", "")
	}
}

// branch begins a part of the tree, whose height does not add to that of its siblings. The caller passes the result to join later.
func (p *parser) branch() (siblings int) {
	siblings, p.height = p.height, 0
	return siblings
}

func (p *parser) join(siblings int) { p.height = max(p.height, siblings) }

// tooMany fails because a function has more of something than Lua allows.
func (p *parser) tooMany(limit int, what string) {
	where := "main function"
	if p.function.line > 0 {
		where = fmt.Sprintf("function at line %d", p.function.line)
	}
	p.fail(fmt.Sprintf("%s has more than %d %s", where, limit, what), "")
}

func (p *parser) declare(name string) *variable {
	return &variable{name: name, owner: p.function}
}

// show makes variables visible.
func (p *parser) show(vars ...*variable) {
	p.active = append(p.active, vars...)
	n := 0
	for i := len(p.active) - 1; i >= 0 && p.active[i].owner == p.function; i-- {
		n++
	}
	if n > maxLocals {
		p.tooMany(maxLocals, "local variables")
	}
}

// resolve returns the variable with a name, or the global variable.
func (p *parser) resolve(name string) expression {
	for i := len(p.active) - 1; i >= 0; i-- {
		if v := p.active[i]; v.name == name {
			v.used = true
			for f := p.function; f != v.owner; f = f.parent {
				v.captured = true
				if f.outer == nil {
					f.outer = map[*variable]bool{}
				}
				if f.outer[v] = true; len(f.outer) > maxUpvalues {
					p.fail(fmt.Sprintf("function at line %d has more than %d upvalues", f.line, maxUpvalues), "")
				}
			}
			return &localName{v}
		}
	}
	return &global{newString(name), p.before}
}

// block parses statements up to a token that ends a block. Their variables are not visible afterwards.
func (p *parser) block() []statement {
	visible := len(p.active)
	body := p.statements()
	p.active = p.active[:visible]
	return body
}

func (p *parser) statements() (body []statement) {
	p.enter()
	defer p.leave()
	for {
		switch p.kind {
		case tokenElse, tokenElseif, tokenEndWord, tokenEnd, tokenUntil:
			return body
		}
		last := p.kind == tokenReturn || p.kind == tokenBreak
		if s := p.statement(); s != nil {
			body = append(body, s)
		}
		p.accept(';')
		if last {
			return body
		}
	}
}

func (p *parser) statement() statement {
	defer p.join(p.branch())
	line := p.line
	switch p.kind {
	case tokenIf:
		return p.ifStatement(line)
	case tokenWhile:
		p.advance()
		s := &whileLoop{condition: p.expression(), line: line}
		p.want(tokenDo)
		s.body = p.loop()
		p.close(tokenEndWord, tokenWhile, line)
		return s
	case tokenDo:
		p.advance()
		s := &block{p.block()}
		p.close(tokenEndWord, tokenDo, line)
		return s
	case tokenFor:
		return p.forLoop(line)
	case tokenRepeat:
		p.advance()
		visible := len(p.active)
		p.loops++
		s := &repeatLoop{body: p.statements(), line: line}
		p.loops--
		p.close(tokenUntil, tokenRepeat, line)
		s.condition = p.expression() // it sees the variables of the body
		p.active = p.active[:visible]
		return s
	case tokenFunction:
		return p.functionStatement(line)
	case tokenLocal:
		p.advance()
		if p.accept(tokenFunction) {
			v := p.declare(p.name())
			p.show(v)
			return &localFunction{v, p.functionBody(false, p.line)}
		}
		return p.localStatement(line)
	case tokenReturn:
		p.advance()
		s := &returnStatement{line: line}
		switch p.kind {
		case tokenElse, tokenElseif, tokenEndWord, tokenEnd, tokenUntil, ';':
		default:
			s.values = p.expressions()
		}
		return s
	case tokenBreak:
		p.advance()
		if p.loops == 0 {
			p.failHere("no loop to break")
		}
		return &breakStatement{line}
	}
	return p.expressionStatement(line)
}

// loop parses the body of a loop.
func (p *parser) loop() []statement {
	p.loops++
	defer func() { p.loops-- }()
	return p.block()
}

func (p *parser) ifStatement(line int) statement {
	s := &ifStatement{line: line}
	for p.kind == tokenIf || p.kind == tokenElseif {
		p.advance()
		s.conditions = append(s.conditions, p.expression())
		p.want(tokenThen)
		s.bodies = append(s.bodies, p.block())
	}
	if p.accept(tokenElse) {
		s.bodies = append(s.bodies, p.block())
	}
	p.close(tokenEndWord, tokenIf, line)
	return s
}

func (p *parser) forLoop(line int) (s statement) {
	p.advance()
	visible := len(p.active)
	first := p.declare(p.name())
	switch p.kind {
	case '=':
		p.advance()
		l := &countLoop{variable: first, line: line, from: p.expression()}
		p.want(',')
		l.to = p.expression()
		if p.accept(',') {
			l.step = p.expression()
		}
		p.want(tokenDo)
		p.show(first)
		l.body = p.loop()
		s = l
	case ',', tokenIn:
		l := &eachLoop{variables: []*variable{first}, line: line}
		for p.accept(',') {
			l.variables = append(l.variables, p.declare(p.name()))
		}
		p.want(tokenIn)
		l.values = p.expressions()
		p.want(tokenDo)
		p.show(l.variables...)
		l.body = p.loop()
		s = l
	default:
		p.failHere("'=' or 'in' expected")
	}
	p.active = p.active[:visible]
	p.close(tokenEndWord, tokenFor, line)
	return s
}

func (p *parser) functionStatement(line int) statement {
	p.advance()
	target := p.resolve(p.name())
	method := false
	for p.kind == '.' || p.kind == ':' {
		method = p.kind == ':'
		p.advance()
		target = &index{target, &constant{newString(p.name())}, p.before}
		p.link()
		if method {
			break
		}
	}
	p.assigned(target)
	return &assignment{targets: []expression{target}, values: []expression{p.functionBody(method, line)}, line: line}
}

// assigned notes that the value of an expression changes.
func (p *parser) assigned(target expression) {
	if n, ok := target.(*localName); ok {
		n.variable.assigned = true
	}
}

func (p *parser) localStatement(line int) statement {
	s := &localStatement{line: line}
	for {
		s.variables = append(s.variables, p.declare(p.name()))
		if !p.accept(',') {
			break
		}
	}
	if p.accept('=') {
		s.values = p.expressions()
	}
	p.show(s.variables...)
	return s
}

func (p *parser) expressionStatement(line int) statement {
	e := p.primary()
	if c, ok := e.(*call); ok {
		return &callStatement{c}
	}
	s := &assignment{line: line}
	for {
		switch e.(type) {
		case *localName, *global, *index:
		default:
			p.failHere("syntax error")
			return nil
		}
		p.assigned(e)
		s.targets = append(s.targets, e)
		if !p.accept(',') {
			break
		}
		if len(s.targets) > maxLevels-p.levels {
			p.tooMany(maxLevels-p.levels, "variables in assignment")
		}
		e = p.primary()
	}
	p.want('=')
	s.values = p.expressions()
	return s
}

func (p *parser) expressions() []expression {
	list := []expression{p.expression()}
	for p.accept(',') {
		list = append(list, p.expression())
	}
	return list
}

// functionBody parses the parameters and the body of a function.
func (p *parser) functionBody(method bool, line int) *functionNode {
	f := &functionNode{parent: p.function, line: line}
	visible, loops := len(p.active), p.loops
	p.function, p.loops = f, 0
	if method {
		f.parameters = append(f.parameters, p.declare("self"))
	}
	p.want('(')
	for p.kind != ')' && !f.vararg {
		switch p.kind {
		case tokenName:
			f.parameters = append(f.parameters, p.declare(p.name()))
		case tokenDots:
			p.advance()
			f.vararg = true
			f.arg = p.declare("arg")
		default:
			p.failHere("<name> or '...' expected")
			return f
		}
		if !p.accept(',') {
			break
		}
	}
	p.show(f.parameters...)
	if f.vararg {
		p.show(f.arg)
	}
	p.want(')')
	f.body = p.block()
	f.last = p.line
	p.close(tokenEndWord, tokenFunction, line)
	p.function, p.loops, p.active = f.parent, loops, p.active[:visible]
	return f
}

// primary parses a name or an expression in parentheses, with the indexes and calls after it.
func (p *parser) primary() (e expression) {
	line := p.line
	switch p.kind {
	case tokenName:
		e = p.resolve(p.name())
	case '(':
		p.advance()
		e = &parens{p.expression()}
		p.close(')', '(', line)
	default:
		p.failHere("unexpected symbol")
		return &constant{}
	}
	for {
		switch p.kind {
		case '.':
			p.advance()
			name := p.name()
			e = &index{e, &constant{newString(name)}, p.before}
		case '[':
			p.advance()
			key := p.expression()
			p.want(']')
			e = &index{e, key, p.before}
		case ':':
			p.advance()
			name := p.name()
			e = p.call(e, name)
		case '(', tokenString, '{':
			e = p.call(e, "")
		default:
			return e
		}
		p.link()
	}
}

func (p *parser) call(function expression, method string) expression {
	c := &call{function: function, method: method, line: p.line}
	switch p.kind {
	case tokenString:
		c.arguments = []expression{p.simple()}
	case '{':
		c.arguments = []expression{p.table()}
	case '(':
		if p.line != p.before {
			p.failHere("ambiguous syntax (function call x new statement)")
		}
		p.advance()
		if p.kind != ')' {
			c.arguments = p.expressions()
		}
		p.close(')', '(', c.line)
	default:
		p.failHere("function arguments expected")
	}
	return c
}

func (p *parser) table() expression {
	t := &tableNode{line: p.line}
	p.want('{')
	for p.kind != '}' && p.err == nil {
		var i item
		switch p.kind {
		case '[':
			p.advance()
			i.key = p.expression()
			p.want(']')
			p.want('=')
		case tokenName:
			after := p.lexer
			if after.advance(); after.kind == '=' {
				i.key = &constant{newString(p.name())}
				p.want('=')
			}
		}
		i.value = p.expression()
		i.line = p.before
		t.items = append(t.items, i)
		if !p.accept(',') && !p.accept(';') {
			break
		}
	}
	p.close('}', '{', t.line)
	return t
}

// simple parses an expression without operators.
func (p *parser) simple() (e expression) {
	switch p.kind {
	case tokenNumber:
		e = &constant{Number(p.number)}
	case tokenString:
		e = &constant{newString(p.word)}
	case tokenNil:
		e = &constant{Nil}
	case tokenTrue:
		e = &constant{True}
	case tokenFalse:
		e = &constant{False}
	case tokenDots:
		if !p.function.vararg {
			p.failHere("cannot use '...' outside a vararg function")
		}
		p.function.dots = true
		e = &dots{}
	case '{':
		return p.table()
	case tokenFunction:
		line := p.line
		p.advance()
		return p.functionBody(false, line)
	default:
		return p.primary()
	}
	p.advance()
	return e
}

// priority has the strength with which an operator binds its left and its right side.
var priority = map[token]struct{ left, right int }{
	tokenOr: {1, 1}, tokenAnd: {2, 2},
	'<': {3, 3}, '>': {3, 3}, tokenLE: {3, 3}, tokenGE: {3, 3}, tokenNE: {3, 3}, tokenEq: {3, 3},
	tokenConcat: {5, 4}, '+': {6, 6}, '-': {6, 6}, '*': {7, 7}, '/': {7, 7}, '%': {7, 7}, '^': {10, 9},
}

const unaryPriority = 8

func (p *parser) expression() expression { return p.operators(0) }

// operators parses an expression with all operators that bind more strongly than the one before it.
func (p *parser) operators(before int) (e expression) {
	p.enter()
	defer p.leave()
	defer p.join(p.branch())
	switch p.kind {
	case tokenNot, '-', '#':
		op := p.kind
		p.advance()
		e = fold(&unary{op: op, value: p.operators(unaryPriority), line: p.before})
	default:
		e = p.simple()
	}
	for {
		op := p.kind
		strength, ok := priority[op]
		if !ok || strength.left <= before {
			return e
		}
		p.advance()
		right := p.operators(strength.right)
		p.link()
		switch op {
		case tokenAnd, tokenOr:
			if c, ok := inside(e).(*constant); ok && c.value.truth() == (op == tokenAnd) {
				e = &parens{right} // the left side does not matter
			} else {
				e = &logic{op == tokenAnd, e, right}
			}
		case '>':
			e = &binaryNode{op: '<', left: right, right: e, line: p.before, exchanged: true}
		case tokenGE:
			e = &binaryNode{op: tokenLE, left: right, right: e, line: p.before, exchanged: true}
		default:
			e = foldBinary(&binaryNode{op: op, left: e, right: right, line: p.before})
		}
	}
}

// inside returns an expression without its parentheses.
func inside(e expression) expression {
	for {
		p, ok := e.(*parens)
		if !ok {
			return e
		}
		e = p.inside
	}
}

// foldBinary computes an operation on two constant numbers, unless the result is NaN, as Lua does.
func foldBinary(b *binaryNode) expression {
	left, ok := inside(b.left).(*constant)
	right, both := inside(b.right).(*constant)
	if op := arithmetic[b.op]; op != 0 && ok && both && left.value.isNumber() && right.value.isNumber() {
		if f := compute(op, left.value.num(), right.value.num()); f == f && (right.value.num() != 0 || op != opDivide && op != opModulo) {
			return &constant{Number(f)}
		}
	}
	return b
}

// fold computes the negative of a constant number.
func fold(u *unary) expression {
	if c, ok := u.value.(*constant); ok && u.op == '-' && c.value.isNumber() {
		return &constant{Number(-c.value.num())}
	}
	return u
}
