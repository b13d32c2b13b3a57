package lua

import (
	"math"
	"strconv"
)

// coder translates one function. Registers are used like a stack: first the variables, then the values of the expression at hand.
type coder struct {
	parent  *coder
	node    *functionNode
	to      *prototype
	free    int // the first free register
	strings map[string]int
	numbers map[float64]int // 0 and -0 are one constant, as in Lua 5.1
	others  [kindString]int // nil, false and true, plus 1
	outer   map[*variable]int
	breaks  [][]int // for each open loop, the jumps to its end
	run     int     // the most instructions that may run between the last step and the next instruction
	runs    []int   // for each instruction, run after it
	err     *Error
}

// translate translates a tree. source is the name of the text.
func translate(source string, node *functionNode) (*prototype, *Error) {
	c := newCoder(nil, source, node)
	c.function()
	return c.to, c.err
}

func newCoder(parent *coder, source string, node *functionNode) *coder {
	return &coder{parent: parent, node: node, strings: map[string]int{}, numbers: map[float64]int{}, outer: map[*variable]int{},
		to: &prototype{source: source, chunk: chunkName(source, runtimeNameSize), line: node.line, parameters: len(node.parameters), vararg: node.vararg}}
}

func (c *coder) fail(line int, text string) {
	if c.err == nil {
		c.err = &Error{Value: newString(c.to.chunk + ":" + strconv.Itoa(line) + ": " + text)}
	}
}

// function translates the whole function.
func (c *coder) function() {
	for _, v := range c.node.parameters {
		c.declare(v, c.reserve(1))
	}
	if v := c.node.arg; v != nil && v.used {
		r := c.reserve(1)
		if c.node.dots {
			c.emit(c.node.line, instruction{op: opNil, a: uint8(r), b: uint16(r)})
		} else {
			c.emit(c.node.line, instruction{op: opArg, a: uint8(r)})
		}
		c.declare(v, r)
	}
	c.block(c.node.body)
	c.emit(c.node.last, instruction{op: opReturn, b: 1})
}

// maxRun is the number of instructions that may run without a step.
const maxRun = 16

// emit appends an instruction and returns its position.
func (c *coder) emit(line int, i instruction) int {
	c.to.code = append(c.to.code, i)
	c.to.lines = append(c.to.lines, int32(line))
	if c.run++; i.op == opStep || i.op == opRepeat || i.op == opCall || i.op == opEach {
		c.run = 0
	}
	c.runs = append(c.runs, c.run)
	at := c.here() - 1
	c.stepAfter(maxRun)
	return at
}

// stepAfter appends a step if n instructions may have run since the last one.
func (c *coder) stepAfter(n int) {
	if c.run >= n {
		c.emit(0, instruction{op: opStep})
	}
}

func (c *coder) here() int { return len(c.to.code) }

// patch lets jumps continue at the next instruction.
func (c *coder) patch(jumps []int) {
	for _, j := range jumps {
		c.to.code[j].d = int32(c.here())
		c.run = max(c.run, c.runs[j])
	}
	c.stepAfter(maxRun)
}

// named records the name of an operand of the next instruction.
func (c *coder) named(operand int, e expression) {
	n := operandName{at: c.here(), operand: operand}
	switch e := e.(type) {
	case *localName:
		n.kind, n.name = "local", e.variable.name
		if e.variable.owner != c.node {
			n.kind = "upvalue"
		}
	case *global:
		n.kind, n.name = "global", e.name.str().s
	case *index:
		n.kind, n.name = "field", "?"
		if k, ok := inside(e.key).(*constant); ok && k.value.n == kindString {
			n.name = k.value.str().s
		}
	case *parens:
		c.named(operand, e.inside)
		return
	case *logic:
		if passes(e.left, e.and) {
			c.named(operand, e.right)
		}
		return
	default:
		return
	}
	c.to.names = append(c.to.names, n)
}

// passes reports whether Lua, which looks for the name of a value, passes a condition. It does not know whether the condition is true, and follows
// the first jump: away from the condition, or to the end of its inner part. want is the truth that leads to the value.
func passes(e expression, want bool) bool {
	switch e := e.(type) {
	case *parens:
		return passes(e.inside, want)
	case *constant:
		return e.value.truth() == want
	case *unary:
		return e.op == tokenNot && passes(e.value, !want)
	case *logic:
		if passes(e.left, e.and) {
			return passes(e.right, want)
		}
		return e.and != want
	}
	return false
}

// reserve takes n registers and returns the first.
func (c *coder) reserve(n int) int {
	r := c.free
	c.free += n
	if c.free > maxRegister {
		c.fail(c.node.line, "function or expression too complex")
		c.free, r = 0, 0
	}
	c.to.registers = max(c.to.registers, c.free)
	return r
}

// declare gives a variable the register in which its value already is.
func (c *coder) declare(v *variable, r int) {
	v.register = r
	if v.boxed() {
		c.emit(c.node.line, instruction{op: opBox, a: uint8(r)})
	}
}

// constant returns the index of a constant.
func (c *coder) constant(v Value) int {
	next := len(c.to.constants)
	switch {
	case v.n == kindString:
		s := v.str()
		if i, ok := c.strings[s.s]; ok {
			return i
		}
		v = String(s.s)
		c.strings[s.s] = next
	case v.isNumber():
		if i, ok := c.numbers[v.num()]; ok {
			return i
		}
		c.numbers[v.num()] = next
	case c.others[v.n] > 0:
		return c.others[v.n] - 1
	default:
		c.others[v.n] = next + 1
	}
	c.to.constants = append(c.to.constants, v)
	return next
}

// outerIndex returns the index of a variable of an outer function in this one.
func (c *coder) outerIndex(v *variable) int {
	if i, ok := c.outer[v]; ok {
		return i
	}
	from := outerVariable{register: v.owner == c.parent.node, index: v.register}
	if !from.register {
		from.index = c.parent.outerIndex(v)
	}
	i := len(c.to.outer)
	c.outer[v] = i
	c.to.outer = append(c.to.outer, from)
	return i
}

// block translates statements. Afterwards the registers of their variables are free.
func (c *coder) block(body []statement) {
	free := c.free
	for _, s := range body {
		c.statement(s)
	}
	c.free = free
}

func (c *coder) statement(s statement) {
	switch s := s.(type) {
	case *localStatement:
		r := c.values(s.values, len(s.variables), s.line)
		for i, v := range s.variables {
			c.declare(v, r+i)
		}
	case *localFunction:
		r := c.reserve(1)
		s.variable.register = r
		if s.variable.boxed() {
			c.emit(s.function.line, instruction{op: opNil, a: uint8(r), b: uint16(r)})
			c.declare(s.variable, r)
			c.store(&localName{s.variable}, s.function, s.function.last)
			return
		}
		c.into(s.function, r)
	case *assignment:
		c.assignment(s)
	case *callStatement:
		free := c.free
		c.call(s.call, 0)
		c.free = free
	case *block:
		c.block(s.body)
	case *whileLoop:
		c.stepAfter(1) // a short loop then needs no step in its body
		start := c.here()
		c.loop(c.jumps(s.condition, false), func() {
			c.block(s.body)
			c.emit(s.line, instruction{op: opRepeat, d: int32(start)})
		})
	case *repeatLoop:
		c.stepAfter(1) // a short loop then needs no step in its body
		start := c.here()
		free := c.free
		c.loop(nil, func() {
			for _, s := range s.body {
				c.statement(s)
			}
			end := c.jumps(s.condition, true)
			c.emit(s.line, instruction{op: opRepeat, d: int32(start)})
			c.patch(end)
		})
		c.free = free
	case *ifStatement:
		var ends []int
		for i, condition := range s.conditions {
			next := c.jumps(condition, false)
			c.block(s.bodies[i])
			if i < len(s.bodies)-1 {
				ends = append(ends, c.emit(s.line, instruction{op: opJump}))
			}
			c.patch(next)
		}
		if len(s.bodies) > len(s.conditions) {
			c.block(s.bodies[len(s.conditions)])
		}
		c.patch(ends)
	case *countLoop:
		c.countLoop(s)
	case *eachLoop:
		free := c.free
		r := c.values(s.values, 3, s.line)
		first := c.reserve(max(len(s.variables), 3)) // a call of the iterator needs three registers
		test := c.emit(s.line, instruction{op: opJump})
		start := c.here()
		c.run = 0 // only the jump backwards leads here
		c.free = first + len(s.variables)
		c.loop(nil, func() {
			for i, v := range s.variables {
				c.declare(v, first+i)
			}
			c.block(s.body)
			c.patch([]int{test})
			c.emit(s.line, instruction{op: opEach, a: uint8(r), b: uint16(len(s.variables))})
			c.emit(s.line, instruction{op: opAgain, a: uint8(r), d: int32(start)})
		})
		c.free = free
	case *returnStatement:
		c.returnValues(s)
	case *breakStatement:
		last := len(c.breaks) - 1
		c.breaks[last] = append(c.breaks[last], c.emit(s.line, instruction{op: opJump}))
	}
}

// loop calls body, which translates a loop. The jumps in end, and those of break, continue after the loop.
func (c *coder) loop(end []int, body func()) {
	c.breaks = append(c.breaks, end)
	body()
	last := len(c.breaks) - 1
	c.patch(c.breaks[last])
	c.breaks = c.breaks[:last]
}

func (c *coder) countLoop(s *countLoop) {
	free := c.free
	r := c.next(s.from)
	c.next(s.to)
	if s.step != nil {
		c.next(s.step)
	} else {
		c.next(&constant{Number(1)})
	}
	variable := c.reserve(1)
	prepare := c.emit(s.line, instruction{op: opPrepare, a: uint8(r)})
	start := c.here()
	c.run = 0 // only the jump backwards leads here
	c.loop(nil, func() {
		c.declare(s.variable, variable)
		c.block(s.body)
		c.patch([]int{prepare})
		c.emit(s.line, instruction{op: opCount, a: uint8(r), d: int32(start)})
	})
	c.free = free
}

func (c *coder) returnValues(s *returnStatement) {
	free := c.free
	defer func() { c.free = free }()
	if len(s.values) == 1 {
		if e, ok := s.values[0].(*call); ok {
			c.call(e, -1)
			i := &c.to.code[c.here()-1]
			i.op = opTail
			c.emit(s.line, instruction{op: opReturn, a: i.a})
			return
		}
		if n, ok := s.values[0].(*localName); ok && n.variable.owner == c.node && !n.variable.boxed() {
			c.emit(s.line, instruction{op: opReturn, a: uint8(n.variable.register), b: 2})
			return
		}
	}
	r, n := c.list(s.values)
	c.emit(s.line, instruction{op: opReturn, a: uint8(r), b: uint16(n + 1)})
}

// assignment evaluates all operands first, and then stores the values from the last to the first, as Lua does.
func (c *coder) assignment(s *assignment) {
	free := c.free
	defer func() { c.free = free }()
	if len(s.targets) == 1 && len(s.values) == 1 {
		c.store(s.targets[0], s.values[0], s.line)
		return
	}
	changes := map[*variable]bool{}
	for _, t := range s.targets {
		if n, ok := t.(*localName); ok {
			changes[n.variable] = true
		}
	}
	// A variable that this statement changes may be the table or the key of another target: these need its old value.
	fixed := func(e expression) expression {
		if n, ok := e.(*localName); ok && n.variable.owner == c.node && !changes[n.variable] {
			return e
		}
		if _, ok := e.(*constant); ok {
			return e
		}
		return register(c.next(e))
	}
	targets := make([]expression, len(s.targets))
	for i, t := range s.targets {
		targets[i] = t
		if x, ok := t.(*index); ok {
			targets[i] = &index{fixed(x.object), fixed(x.key), x.line}
		}
	}
	r := c.values(s.values, len(targets), s.line)
	for i := len(targets) - 1; i >= 0; i-- {
		c.store(targets[i], register(r+i), s.line)
	}
}

// register is an expression whose value is already in a register.
type register int

// store assigns the value of an expression to one target.
func (c *coder) store(target, value expression, line int) {
	free := c.free
	defer func() { c.free = free }()
	switch t := target.(type) {
	case *localName:
		v := t.variable
		switch {
		case v.owner != c.node:
			x := c.settle(c.operand(value))
			c.emit(line, instruction{op: opSetOuter, b: uint16(c.outerIndex(v)), c: x})
		case v.boxed():
			x := c.settle(c.operand(value))
			c.emit(line, instruction{op: opSetBox, a: uint8(v.register), c: x})
		default:
			c.assign(value, v.register)
		}
	case *global:
		x := c.settle(c.operand(value))
		c.emit(line, instruction{op: opSetGlobal, c: x, d: int32(c.constant(t.name))})
	case *index:
		object, key := c.operand(t.object), c.operand(t.key)
		val := c.settle(c.operand(value))
		o := c.inRegister(c.settle(object))
		if k, ok := t.key.(*constant); ok && k.value.n == kindString {
			c.named(0, t.object)
			c.emit(line, instruction{op: opSetField, a: o, c: val, d: int32(c.constant(k.value))})
			return
		}
		k := c.settle(key)
		c.named(0, t.object)
		c.emit(line, instruction{op: opSetIndex, a: o, b: k, c: val})
	}
}

// assign evaluates an expression into the register of a variable, which the expression may use.
func (c *coder) assign(e expression, r int) {
	switch e.(type) {
	case *logic, *tableNode, *parens, *functionNode:
		free := c.free
		c.move(r, c.next(e))
		c.free = free
	default:
		c.into(e, r)
	}
}

func (c *coder) move(to, from int) {
	if to != from {
		c.emit(0, instruction{op: opMove, a: uint8(to), b: uint16(from)})
	}
}

// operand is a register or a constant, or a boxed variable that is read as late as possible: Lua reads variables when it needs them,
// so a closure that runs in between changes the value.
type operand struct {
	at   uint16
	late *variable
}

// operand evaluates an expression for use in the next instruction.
func (c *coder) operand(e expression) operand {
	switch e := e.(type) {
	case *constant:
		if i := c.constant(e.value); i <= maxOperand-constants {
			return operand{at: uint16(i + constants)}
		}
	case *localName:
		if e.variable.owner != c.node {
			break
		}
		if e.variable.boxed() {
			return operand{late: e.variable}
		}
		return operand{at: uint16(e.variable.register)}
	case *parens:
		return c.operand(e.inside)
	case register:
		return operand{at: uint16(e)}
	}
	return operand{at: uint16(c.next(e))}
}

// settle returns the register or constant of an operand.
func (c *coder) settle(o operand) uint16 {
	if o.late == nil {
		return o.at
	}
	r := c.reserve(1)
	c.emit(0, instruction{op: opUnbox, a: uint8(r), b: uint16(o.late.register)})
	return uint16(r)
}

// inRegister returns the register of an operand. It loads a constant.
func (c *coder) inRegister(at uint16) uint8 {
	if at < constants {
		return uint8(at)
	}
	r := c.reserve(1)
	c.emit(0, instruction{op: opConstant, a: uint8(r), d: int32(at - constants)})
	return uint8(r)
}

// values evaluates expressions into n new registers, and returns the first.
func (c *coder) values(list []expression, n, line int) int {
	r := c.free
	for i, e := range list {
		if i == len(list)-1 && n > i && c.many(e, n-i) {
			return r
		}
		if i < n {
			c.next(e)
			continue
		}
		free := c.free
		c.next(e) // only for its effects
		c.free = free
	}
	if missing := n - len(list); missing > 0 {
		first := c.reserve(missing)
		c.emit(line, instruction{op: opNil, a: uint8(first), b: uint16(first + missing - 1)})
	}
	return r
}

// many evaluates an expression that may have any number of results into n new registers, or all of them if n is -1. It reports whether
// the expression is one.
func (c *coder) many(e expression, n int) bool {
	switch e := e.(type) {
	case *call:
		c.call(e, n)
	case *dots:
		r := c.reserve(max(n, 0))
		c.emit(c.node.line, instruction{op: opDots, a: uint8(r), b: uint16(n + 1)})
	default:
		return false
	}
	return true
}

// list evaluates all expressions into new registers. It returns the first and the number of values, or -1 if the last expression
// has any number of them.
func (c *coder) list(values []expression) (r, n int) {
	r = c.free
	for i, e := range values {
		if i == len(values)-1 && c.many(e, -1) {
			return r, -1
		}
		c.next(e)
	}
	return r, len(values)
}

// next evaluates an expression into a new register.
func (c *coder) next(e expression) int {
	r := c.free
	switch e := e.(type) {
	case *call:
		c.call(e, 1)
	case *binaryNode, *index:
		c.into(e, r) // the first operand may use r too, so a chain like a+b+c needs no register for each link
		c.reserve(1)
	default:
		c.into(e, c.reserve(1))
	}
	return r
}

// call translates a call with n results, or all if n is -1. They are in new registers.
func (c *coder) call(e *call, n int) {
	r := c.free
	if e.method != "" {
		object := c.inRegister(c.settle(c.operand(e.function)))
		c.free = r
		c.reserve(2)
		c.named(0, e.function)
		c.emit(e.line, instruction{op: opMethod, a: uint8(r), b: uint16(object), d: int32(c.constant(newString(e.method)))})
	} else {
		c.next(e.function)
	}
	_, arguments := c.list(e.arguments)
	if e.method != "" && arguments >= 0 {
		arguments++
	}
	if e.method != "" {
		c.to.names = append(c.to.names, operandName{at: c.here(), kind: "method", name: e.method})
	} else {
		c.named(0, e.function)
	}
	c.emit(e.line, instruction{op: opCall, a: uint8(r), b: uint16(arguments + 1), c: uint16(n + 1)})
	c.free = r
	c.reserve(max(n, 0))
}

var arithmetic = map[token]opcode{'+': opAdd, '-': opSubtract, '*': opMultiply, '/': opDivide, '%': opModulo, '^': opPower}

// into evaluates an expression into a register. It writes the register last, unless the expression is one that assign lists.
func (c *coder) into(e expression, r int) {
	free := c.free
	defer func() { c.free = free }()
	switch e := e.(type) {
	case *constant:
		switch e.value.n {
		case kindNil:
			c.emit(0, instruction{op: opNil, a: uint8(r), b: uint16(r)})
		case kindFalse, kindTrue:
			c.emit(0, instruction{op: opBool, a: uint8(r), b: uint16(e.value.n - kindFalse)})
		default:
			c.emit(0, instruction{op: opConstant, a: uint8(r), d: int32(c.constant(e.value))})
		}
	case register:
		c.move(r, int(e))
	case *localName:
		v := e.variable
		switch {
		case v.owner != c.node && v.boxed():
			c.emit(0, instruction{op: opOuterBox, a: uint8(r), b: uint16(c.outerIndex(v))})
		case v.owner != c.node:
			c.emit(0, instruction{op: opOuter, a: uint8(r), b: uint16(c.outerIndex(v))})
		case v.boxed():
			c.emit(0, instruction{op: opUnbox, a: uint8(r), b: uint16(v.register)})
		default:
			c.move(r, v.register)
		}
	case *global:
		c.emit(e.line, instruction{op: opGlobal, a: uint8(r), d: int32(c.constant(e.name))})
	case *parens:
		c.into(e.inside, r)
	case *index:
		c.index(e, r)
	case *call:
		c.call(e, 1)
		c.move(r, free)
	case *dots:
		c.emit(c.node.line, instruction{op: opDots, a: uint8(r), b: 2})
	case *unary:
		if e.op == tokenNot {
			c.truth(e, r)
			return
		}
		x := c.inRegister(c.settle(c.operand(e.value)))
		c.named(0, e.value)
		op := opNegate
		if e.op == '#' {
			op = opLength
		}
		c.emit(e.line, instruction{op: op, a: uint8(r), b: uint16(x)})
	case *binaryNode:
		switch {
		case e.op == tokenConcat:
			c.concat(e, r)
		case arithmetic[e.op] != 0:
			x, y := c.sides(e)
			c.emit(e.line, instruction{op: arithmetic[e.op], a: uint8(r), b: x, c: y})
		default:
			c.truth(e, r)
		}
	case *logic:
		c.logic(e, r)
	case *tableNode:
		c.table(e, r)
	case *functionNode:
		f := newCoder(c, c.to.source, e)
		f.function()
		if c.err == nil {
			c.err = f.err
		}
		c.to.functions = append(c.to.functions, f.to)
		c.emit(e.last, instruction{op: opClosure, a: uint8(r), d: int32(len(c.to.functions) - 1)})
	}
}

// sides evaluates both sides of an operator, and records their names for errors.
func (c *coder) sides(e *binaryNode) (left, right uint16) {
	var x, y operand
	if e.exchanged {
		y = c.operand(e.right)
		x = c.operand(e.left)
	} else {
		x = c.operand(e.left)
		y = c.operand(e.right)
	}
	left, right = c.settle(x), c.settle(y)
	c.named(0, e.left)
	c.named(1, e.right)
	return left, right
}

func (c *coder) index(e *index, r int) {
	object, key := c.operand(e.object), operand{}
	k, field := e.key.(*constant)
	if field = field && k.value.n == kindString; !field {
		key = c.operand(e.key)
	}
	o := c.inRegister(c.settle(object))
	if field {
		c.named(0, e.object)
		c.emit(e.line, instruction{op: opField, a: uint8(r), b: uint16(o), d: int32(c.constant(k.value))})
		return
	}
	x := c.settle(key)
	c.named(0, e.object)
	c.emit(e.line, instruction{op: opIndex, a: uint8(r), b: uint16(o), c: x})
}

// concat translates a chain of .. as one instruction.
func (c *coder) concat(e *binaryNode, r int) {
	parts := []expression{e.left}
	for {
		right, ok := e.right.(*binaryNode)
		if !ok || right.op != tokenConcat {
			break
		}
		parts = append(parts, right.left)
		e = right
	}
	parts = append(parts, e.right)
	first := c.free
	for _, p := range parts {
		c.next(p)
	}
	for i, p := range parts {
		c.named(i, p)
	}
	c.emit(e.line, instruction{op: opConcat, a: uint8(r), b: uint16(first), c: uint16(first + len(parts) - 1)})
}

func (c *coder) table(e *tableNode, r int) {
	list, others := 0, 0
	for _, i := range e.items {
		if i.key == nil {
			list++
		} else {
			others++
		}
	}
	if n := len(e.items); n > 0 && e.items[n-1].key == nil {
		switch e.items[n-1].value.(type) {
		case *call, *dots:
			list--
		}
	}
	t := r // the values of the list follow the table in the registers
	if r != c.free-1 {
		t = c.reserve(1)
	}
	c.emit(e.line, instruction{op: opTable, a: uint8(t), c: uint16(min(roundSize(others), math.MaxUint16)), d: int32(roundSize(list))})
	const batch = 50 // values wait in registers and enter the list together
	stored, waiting := 0, 0
	flush := func(n int) {
		c.emit(e.line, instruction{op: opList, a: uint8(t), b: uint16(n), d: int32(stored + 1)})
		stored, waiting = stored+waiting, 0
		c.free = t + 1
	}
	for i, it := range e.items {
		if waiting == batch {
			flush(batch)
		}
		switch {
		case it.key != nil:
			c.store(&index{register(t), it.key, it.line}, it.value, it.line)
		case i == len(e.items)-1 && c.many(it.value, -1):
			flush(0)
		default:
			c.next(it.value)
			waiting++
		}
	}
	if waiting > 0 {
		flush(waiting)
	}
	c.move(r, t)
}

// roundSize rounds the size of a new table as Lua does: to a number with four significant bits.
func roundSize(n int) int {
	shift := 0
	for n >= 16 {
		n = (n + 1) >> 1
		shift++
	}
	return n << shift
}

// logic translates "and" and "or" where their value is needed.
func (c *coder) logic(e *logic, r int) {
	if e.and {
		c.into(e.left, r)
		end := []int{c.emit(0, instruction{op: opTest, a: 0, b: uint16(r)})}
		c.into(e.right, r)
		c.patch(end)
		return
	}
	next := c.ifTrue(e.left, r)
	end := []int{c.emit(0, instruction{op: opJump})}
	c.patch(next)
	c.into(e.right, r)
	c.patch(end)
}

// ifTrue evaluates an expression into a register if it is true, and else jumps away.
func (c *coder) ifTrue(e expression, r int) []int {
	if l, ok := e.(*logic); ok && l.and {
		jumps := c.jumps(l.left, false)
		return append(jumps, c.ifTrue(l.right, r)...)
	}
	c.into(e, r)
	return []int{c.emit(0, instruction{op: opTest, a: 0, b: uint16(r)})}
}

// truth translates a condition whose result is needed as a value.
func (c *coder) truth(e expression, r int) {
	if u, ok := e.(*unary); ok {
		if _, condition := u.value.(*binaryNode); !condition {
			x := c.inRegister(c.settle(c.operand(u.value)))
			c.emit(u.line, instruction{op: opNot, a: uint8(r), b: uint16(x)})
			return
		}
	}
	yes := c.jumps(e, true)
	c.emit(0, instruction{op: opBool, a: uint8(r), b: 0})
	end := []int{c.emit(0, instruction{op: opJump})}
	c.patch(yes)
	c.emit(0, instruction{op: opBool, a: uint8(r), b: 1})
	c.patch(end)
}

// jumps translates a condition. The jumps that it returns happen if the truth of the condition is want.
func (c *coder) jumps(e expression, want bool) []int {
	free := c.free
	defer func() { c.free = free }()
	a := uint8(0)
	if want {
		a = 1
	}
	switch e := e.(type) {
	case *parens:
		return c.jumps(e.inside, want)
	case *constant:
		if e.value.truth() == want {
			return []int{c.emit(0, instruction{op: opJump})}
		}
		return nil
	case *unary:
		if e.op == tokenNot {
			return c.jumps(e.value, !want)
		}
	case *logic:
		if e.and != want { // both sides can decide
			left := c.jumps(e.left, want)
			return append(left, c.jumps(e.right, want)...)
		}
		skip := c.jumps(e.left, !want)
		jumps := c.jumps(e.right, want)
		c.patch(skip)
		return jumps
	case *binaryNode:
		op := opcode(0)
		switch e.op {
		case tokenEq, tokenNE:
			op = opEqual
			if e.op == tokenNE {
				a = 1 - a
			}
		case '<':
			op = opLess
		case tokenLE:
			op = opAtMost
		}
		if op != 0 {
			x, y := c.sides(e)
			return []int{c.emit(e.line, instruction{op: op, a: a, b: x, c: y})}
		}
	}
	x := c.inRegister(c.settle(c.operand(e)))
	return []int{c.emit(0, instruction{op: opTest, a: a, b: uint16(x)})}
}
