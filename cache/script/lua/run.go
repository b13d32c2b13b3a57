package lua

import (
	"math"

	"duva/cache/internal/portablemath"
)

// function is a closure: a translated function with the variables of outer functions that it uses.
type function struct {
	proto *prototype
	outer []Value // values, or boxes
	id    uint32
	mark  mark
}

// Native is a function in Go. It calls Return with its results. The arguments are valid until it returns.
type Native func(t *Thread, a Arguments) error

type nativeFunc struct {
	run   Native
	id    uint32
	walks uint8 // loops do the work of these functions themselves
	mark  mark
	holds []Value // that run refers to
}

// Functions that walk through tables.
const (
	walksAll  = 1 + iota // next
	walksList            // the iterator of ipairs
)

// Thread runs functions. Each coroutine has one, and so has the state.
type Thread struct {
	state   *State
	stack   []Value
	frames  []frame
	used    int     // places of the stack that may have values
	top     int     // the end of the values of the last call that returned any number of them
	room    int     // while a native function runs: the first free place of the stack
	results []Value // of the last native function
	nested  int     // calls from native functions and operators that have not returned
	direct  bool    // a function of Lua has called the native function that runs
	id      uint32
	mark    mark

	coroutine
}

// frame is a call of a function of Lua that has not returned.
type frame struct {
	function *function
	at       int  // the next instruction
	base     int  // the register 0 in the stack
	result   int  // where the results belong
	want     int  // how many, or -1 for all
	extra    int  // further arguments: they are before base
	outside  bool // run returns at its end, because a native function or an operator made the call
	native   bool // a native function made the call
	tail     bool // the function that made the call has ended
}

const frameSize = 56

// line returns the line of the instruction that runs.
func (f *frame) line() int {
	if i := f.at - 1; i >= 0 && i < len(f.function.proto.lines) {
		return int(f.function.proto.lines[i])
	}
	return f.function.proto.line
}

// Limits of the depth of calls, as in Lua 5.1.
const (
	maxFrames = 20000
	maxNested = 200
	slack     = 256 // places of the stack after the base of each frame
)

// Return sets the results of a native function.
func (t *Thread) Return(values ...Value) {
	if len(values) == 1 && cap(t.results) > 0 {
		t.results = t.results[:1]
		t.results[0] = values[0]
		return
	}
	t.results = append(t.results[:0], values...)
}

// returnOne sets the only result of a native function, and passes the error on.
func (t *Thread) returnOne(v Value, err error) error {
	t.Return(v)
	return err
}

// rest ends all calls.
func (t *Thread) rest() {
	t.frames, t.nested, t.room, t.top = t.frames[:0], 0, 0, 0
}

// kept is the number of frames and of results for which a thread that does not run keeps its buffers.
const kept = 64

// release forgets all values. It keeps small buffers for the next run.
func (t *Thread) release() {
	if len(t.stack) > 4*slack {
		t.stack = nil
	}
	clear(t.stack[:min(t.used, len(t.stack))])
	t.used = 0
	if cap(t.frames) > kept {
		t.frames = nil
	}
	if cap(t.results) > kept {
		t.results = nil
	}
	for i, f := range t.frames[:cap(t.frames)] {
		if f.function == nil { // no call was that deep
			break
		}
		t.frames[:i+1][i] = frame{}
	}
	clear(t.results[:cap(t.results)])
}

// reserve makes room for n values at a place of the stack, and for the registers of a function after them.
func (t *Thread) reserve(at, n int) error {
	t.state.Spend(n * elementWork)
	need := at + n + slack
	t.used = max(t.used, at+n)
	if need <= len(t.stack) {
		return nil
	}
	size := max(2*len(t.stack), need, slack+32)
	if t == &t.state.main && len(t.stack) == 0 {
		size = max(size, 4*slack) // this part is free, because it may be left from an earlier run
	} else if err := t.state.charge((size - len(t.stack)) * valueSize); err != nil {
		return err
	}
	stack := make([]Value, size)
	copy(stack, t.stack)
	t.stack = stack
	return nil
}

// registers returns the registers of a frame.
func (t *Thread) registers(base int) *[slack]Value { return (*[slack]Value)(t.stack[base:]) }

// Call calls a function from a native one. The results are valid until the next call.
func (t *Thread) Call(f Value, arguments ...Value) ([]Value, error) {
	at := t.room
	if at == 0 && len(t.frames) > 0 {
		top := &t.frames[len(t.frames)-1]
		at = top.base + top.function.proto.registers
	}
	if err := t.reserve(at, len(arguments)+2); err != nil {
		return nil, err
	}
	t.stack[at] = f
	copy(t.stack[at+1:], arguments)
	frames, room, direct := len(t.frames), t.room, t.direct
	t.nested++
	t.state.depth++
	err := t.callAt(at, len(arguments))
	t.state.depth--
	t.nested--
	t.room, t.direct = room, direct
	if err != nil {
		t.frames = t.frames[:frames]
		return nil, err
	}
	return t.stack[at:t.top:t.top], nil
}

// callAt calls the function at a place of the stack, from a native function or an operator. Its results replace it, up to top.
func (t *Thread) callAt(at, arguments int) error {
	if t.state.depth >= maxNested {
		return t.fault("C stack overflow")
	}
	f, arguments, err := t.callable(at, arguments, unnamed)
	if err != nil {
		return err
	}
	if f.n == kindNative {
		return t.callNative(f.native(), at, arguments, -1, false)
	}
	if err := t.enter(f.function(), at, arguments, -1); err != nil {
		return err
	}
	top := &t.frames[len(t.frames)-1]
	top.outside, top.native = true, t.room != 0
	t.room = 0
	return t.run()
}

// callable returns the function that a call at a place of the stack runs. For other values that is their metamethod __call, with the
// value as its first argument. An error shows the name of the operand.
func (t *Thread) callable(at, arguments, operand int) (Value, int, error) {
	f := t.stack[at]
	if f.IsFunction() {
		return f, arguments, nil
	}
	m := t.state.event(f, eventCall)
	if !m.IsFunction() {
		return f, 0, t.typeError("call", operand, f)
	}
	if err := t.reserve(at, arguments+2); err != nil {
		return f, 0, err
	}
	copy(t.stack[at+1:at+2+arguments], t.stack[at:at+1+arguments])
	t.stack[at] = m
	return m, arguments + 1, nil
}

// callNative calls a native function and stores its results.
func (t *Thread) callNative(f *nativeFunc, at, count, want int, direct bool) error {
	if err := t.state.step(); err != nil {
		return err
	}
	room := t.room
	t.room, t.direct = at+1+count, direct
	t.results = t.results[:0]
	t.state.inNative, t.state.beforeNative = true, t.state.bytes
	err := f.run(t, Arguments{t: t, Values: t.stack[at+1 : t.room : t.room]})
	t.room, t.state.inNative = room, false
	if err != nil {
		return err
	}
	return t.deliver(t.results, at, want)
}

// deliver stores the results of a call.
func (t *Thread) deliver(results []Value, at, want int) error {
	switch {
	case want == 1 && len(results) > 0:
		t.stack[at] = results[0]
		return nil
	case want == 0:
		return nil
	}
	if want < 0 {
		if err := t.reserve(at, len(results)); err != nil {
			return err
		}
		t.top = at + copy(t.stack[at:], results)
		return nil
	}
	to := t.stack[at : at+want]
	clear(to[copy(to, results):])
	return nil
}

// enter begins a call of a function of Lua.
func (t *Thread) enter(f *function, at, arguments, want int) error {
	if len(t.frames) >= maxFrames {
		return t.fault("stack overflow")
	}
	p := f.proto
	base, extra := at+1, 0
	if p.vararg {
		base, extra = at+1+arguments, max(0, arguments-p.parameters)
	}
	t.used = max(t.used, base+p.registers)
	if base+slack > len(t.stack) {
		if err := t.reserve(base, 0); err != nil {
			return err
		}
	}
	if p.vararg {
		copy(t.stack[base:base+p.parameters], t.stack[at+1:at+1+arguments])
	}
	if arguments < p.parameters {
		clear(t.stack[base+arguments : base+p.parameters])
	}
	if len(t.frames) == cap(t.frames) {
		if err := t.moreFrames(); err != nil {
			return err
		}
	}
	t.frames = append(t.frames, frame{function: f, base: base, result: at, want: want, extra: extra})
	return t.state.step()
}

// moreFrames doubles the room for frames. Unlike append, it chooses the same sizes on all machines.
func (t *Thread) moreFrames() error {
	n := max(2*len(t.frames), 4)
	t.frames = append(make([]frame, 0, n), t.frames...)
	if t == &t.state.main && n <= kept { // these are free, because they may be left from an earlier run
		return nil
	}
	return t.state.charge(n * frameSize)
}

// value returns an operand: a register or a constant.
func value(r *[slack]Value, k []Value, at uint16) *Value {
	if at < constants {
		return &r[uint8(at)]
	}
	return &k[at-constants]
}

// run runs the innermost function, until the call that a native function has made returns.
func (t *Thread) run() error {
	var (
		f      *frame
		code   []instruction
		k      []Value
		r      *[slack]Value
		pc     int
		err    error
		result Value
	)
	t.state.inNative = false
begin:
	f = &t.frames[len(t.frames)-1]
	code, k, r, pc = f.function.proto.code, f.function.proto.constants, t.registers(f.base), f.at
	for {
		i := &code[pc]
		pc++
		switch i.op {
		case opMove:
			r[i.a] = r[uint8(i.b)]
		case opConstant:
			r[i.a] = k[i.d]
		case opNil:
			t.state.slice -= 2 * (int64(i.b) - int64(i.a))
			for j := int(i.a); j <= int(i.b); j++ {
				r[uint8(j)] = Nil
			}
		case opBool:
			r[i.a].n = kindFalse + uint64(i.b)
		case opOuter:
			r[i.a] = f.function.outer[i.b]
		case opOuterBox:
			r[i.a] = *f.function.outer[i.b].box()
		case opSetOuter:
			*f.function.outer[i.b].box() = *value(r, k, i.c)
		case opBox:
			box := t.state.memory.values.one()
			*box = r[i.a]
			r[i.a] = boxValue(box)
			if err = t.state.charge(valueSize); err != nil {
				return err
			}
		case opUnbox:
			r[i.a] = *r[uint8(i.b)].box()
		case opSetBox:
			*r[i.a].box() = *value(r, k, i.c)

		case opGlobal:
			if p := t.state.globals.findString(k[i.d].str()); p != nil && p.n != kindNil {
				r[i.a] = *p
				continue
			}
			f.at = pc
			if result, err = t.index(tableValue(t.state.globals), k[i.d]); err != nil {
				return err
			}
			goto store
		case opSetGlobal:
			f.at = pc
			if err = t.setIndex(tableValue(t.state.globals), k[i.d], *value(r, k, i.c)); err != nil {
				return err
			}
			goto begin
		case opField:
			o := &r[uint8(i.b)]
			if o.n == kindTable {
				if p := o.table().findString(k[i.d].str()); p != nil && p.n != kindNil {
					r[i.a] = *p
					continue
				}
			}
			f.at = pc
			if result, err = t.index(*o, k[i.d]); err != nil {
				return err
			}
			goto store
		case opIndex:
			o, key := &r[uint8(i.b)], value(r, k, i.c)
			if o.n == kindTable {
				if p := o.table().find(*key); p != nil && p.n != kindNil {
					r[i.a] = *p
					continue
				}
			}
			f.at = pc
			if result, err = t.index(*o, *key); err != nil {
				return err
			}
			goto store
		case opSetField, opSetIndex:
			o, v := &r[i.a], value(r, k, i.c)
			var key *Value
			if i.op == opSetField {
				key = &k[i.d]
			} else {
				key = value(r, k, i.b)
			}
			if o.n == kindTable {
				if table := o.table(); table.access == writable {
					if p := table.find(*key); p != nil && (p.n != kindNil || table.meta == nil) {
						*p = *v
						continue
					} else if p == nil && table.meta == nil && key.n == kindString {
						f.at = pc
						if err = t.insert(table, *key, *v); err != nil {
							return err
						}
						continue
					}
				}
			}
			f.at = pc
			if err = t.setIndex(*o, *key, *v); err != nil {
				return err
			}
			f = &t.frames[len(t.frames)-1]
			r = t.registers(f.base)
		case opTable:
			table, err := t.NewTable(int(i.d), int(i.c))
			if err != nil {
				return err
			}
			r[i.a] = tableValue(table)
		case opList:
			n := int(i.b)
			first := f.base + int(i.a) + 1
			if n == 0 {
				n = t.top - first
			}
			table := r[i.a].table()
			if last := int(i.d) - 1 + n; last > len(table.list) {
				if err = t.grown(table, table.resize(last, len(table.places))); err != nil {
					return err
				}
			}
			copy(table.list[i.d-1:], t.stack[first:first+n])
		case opMethod:
			o := r[uint8(i.b)]
			if o.n == kindString {
				if p := t.state.stringLibrary.findString(k[i.d].str()); p != nil {
					r[i.a+1], r[i.a] = o, *p
					continue
				}
			}
			f.at = pc
			if result, err = t.index(o, k[i.d]); err != nil {
				return err
			}
			f = &t.frames[len(t.frames)-1]
			r = t.registers(f.base)
			r[i.a+1] = o
			r[i.a] = result

		case opAdd:
			if x, y := value(r, k, i.b), value(r, k, i.c); x.isNumber() && y.isNumber() {
				r[i.a].n = math.Float64bits(x.num()+y.num()) ^ turn
				continue
			}
			goto arithmetic
		case opSubtract:
			if x, y := value(r, k, i.b), value(r, k, i.c); x.isNumber() && y.isNumber() {
				r[i.a].n = math.Float64bits(x.num()-y.num()) ^ turn
				continue
			}
			goto arithmetic
		case opMultiply:
			if x, y := value(r, k, i.b), value(r, k, i.c); x.isNumber() && y.isNumber() {
				r[i.a].n = math.Float64bits(x.num()*y.num()) ^ turn
				continue
			}
			goto arithmetic
		case opDivide:
			if x, y := value(r, k, i.b), value(r, k, i.c); x.isNumber() && y.isNumber() {
				r[i.a].n = math.Float64bits(x.num()/y.num()) ^ turn
				continue
			}
			goto arithmetic
		case opModulo:
			if x, y := value(r, k, i.b), value(r, k, i.c); x.isNumber() && y.isNumber() {
				r[i.a].n = math.Float64bits(modulo(x.num(), y.num())) ^ turn
				continue
			}
			goto arithmetic
		case opPower:
			if x, y := value(r, k, i.b), value(r, k, i.c); x.isNumber() && y.isNumber() {
				r[i.a].n = math.Float64bits(portablemath.Pow(x.num(), y.num())) ^ turn
				t.state.slice -= numberWork
				continue
			}
			goto arithmetic
		case opNegate:
			if x := &r[uint8(i.b)]; x.isNumber() {
				r[i.a].n = math.Float64bits(-x.num()) ^ turn
				continue
			}
			goto arithmetic
		case opNot:
			r[i.a] = Bool(!r[uint8(i.b)].truth())
		case opLength:
			switch x := r[uint8(i.b)]; x.n {
			case kindString:
				r[i.a].n = math.Float64bits(float64(len(x.str().s))) ^ turn
			case kindTable:
				r[i.a].n = math.Float64bits(float64(x.table().Len())) ^ turn
			default:
				f.at = pc
				return t.typeError("get length of", 0, x)
			}
		case opConcat:
			f.at = pc
			if result, err = t.concat(f.base+int(i.b), int(i.c-i.b)+1); err != nil {
				return err
			}
			goto store

		case opJump:
			pc = int(i.d)
		case opRepeat:
			t.state.slice -= t.state.roundWork(pc - int(i.d))
			pc = int(i.d)
			if t.state.slice < 0 {
				f.at = pc
				if err = t.state.refill(); err != nil {
					return err
				}
			}
		case opStep:
			if err = t.state.work(Step<<t.state.discount - Step); err != nil {
				return err
			}
		case opTest:
			if r[uint8(i.b)].truth() == (i.a != 0) {
				pc = int(i.d)
			}
		case opEqual:
			x, y := value(r, k, i.b), value(r, k, i.c)
			same := false
			if x.n == y.n && x.n == kindTable && x.p != y.p {
				f.at = pc
				if same, _, err = t.compare(eventEqual, *x, *y); err != nil {
					return err
				}
				f = &t.frames[len(t.frames)-1]
				r = t.registers(f.base)
			} else {
				t.state.Spend(comparing(*x, *y))
				same = equal(*x, *y)
			}
			if same == (i.a != 0) {
				pc = int(i.d)
			}
		case opLess, opAtMost:
			x, y := value(r, k, i.b), value(r, k, i.c)
			less := false
			if x.isNumber() && y.isNumber() {
				if less = x.num() < y.num(); i.op == opAtMost {
					less = x.num() <= y.num()
				}
			} else {
				f.at = pc
				if less, err = t.less(*x, *y, i.op == opAtMost); err != nil {
					return err
				}
				f = &t.frames[len(t.frames)-1]
				r = t.registers(f.base)
			}
			if less == (i.a != 0) {
				pc = int(i.d)
			}

		case opCall, opTail:
			at := f.base + int(i.a)
			arguments := int(i.b) - 1
			if i.b == 0 {
				arguments = t.top - at - 1
			}
			f.at = pc
			v := r[i.a]
			if !v.IsFunction() {
				if v, arguments, err = t.callable(at, arguments, 0); err != nil {
					return err
				}
			}
			want := int(i.c) - 1
			if v.n == kindNative {
				if err = t.callNative(v.native(), at, arguments, want, true); err != nil {
					if err == errYield {
						t.waits(at, want)
					}
					return err
				}
				f = &t.frames[len(t.frames)-1]
				r = t.registers(f.base)
				continue
			}
			if i.op == opTail {
				// The function takes the place of this one.
				to := f.result
				copy(t.stack[to:], t.stack[at:at+1+arguments])
				want, outside, native := f.want, f.outside, f.native
				t.frames = t.frames[:len(t.frames)-1]
				if err = t.enter(v.function(), to, arguments, want); err != nil {
					return err
				}
				f = &t.frames[len(t.frames)-1]
				f.outside, f.native, f.tail = outside, native, true
				goto begin
			}
			if err = t.enter(v.function(), at, arguments, want); err != nil {
				return err
			}
			goto begin
		case opReturn:
			from := f.base + int(i.a)
			n := int(i.b) - 1
			if i.b == 0 {
				n = t.top - from
				t.state.Spend(n * elementWork)
			}
			to, want, outside := f.result, f.want, f.outside
			t.frames = t.frames[:len(t.frames)-1]
			switch {
			case want == 1 && n >= 1:
				t.stack[to] = t.stack[from]
			case want != 0:
				n = copy(t.stack[to:], t.stack[from:from+n])
				if want < 0 {
					t.top = to + n
				} else if n < want {
					clear(t.stack[to+n : to+want])
				}
			}
			if outside {
				return nil
			}
			goto begin

		case opPrepare:
			if err = t.prepareLoop(r[i.a : i.a+3 : i.a+3]); err != nil {
				f.at = pc
				return t.fault(err.Error())
			}
			pc = int(i.d)
		case opCount:
			step := r[i.a+2].num()
			at := r[i.a].num() + step
			limit := r[i.a+1].num()
			if step > 0 && at <= limit || step <= 0 && limit <= at {
				r[i.a].n = math.Float64bits(at) ^ turn
				r[i.a+3].n = math.Float64bits(at) ^ turn
				t.state.slice -= t.state.roundWork(pc - int(i.d))
				pc = int(i.d)
				if t.state.slice < 0 {
					f.at = pc
					if err = t.state.refill(); err != nil {
						return err
					}
				}
			}
		case opEach:
			if v := r[i.a]; v.n == kindNative && v.native().walks != 0 && r[i.a+1].n == kindTable {
				table, at := r[i.a+1].table(), r[i.a+2]
				if v.native().walks == walksAll {
					key, element, ok := table.next(at)
					if !ok {
						f.at = pc
						return t.failure(false, "invalid key to 'next'", nil)
					}
					r[i.a+3], r[i.a+4] = key, element
				} else if next := toInteger(at.num()) + 1; at.isNumber() {
					if r[i.a+3], r[i.a+4] = number(float64(next)), table.At(next); r[i.a+4].n == kindNil {
						r[i.a+3] = Nil
					}
				} else {
					goto callEach
				}
				if i.b > 2 {
					clear(r[i.a+5 : int(i.a)+3+int(i.b)])
				}
				if err = t.state.step(); err != nil {
					return err
				}
				continue
			}
		callEach:
			f.at = pc
			if err = t.iterate(f.base+int(i.a), int(i.b)); err != nil {
				return err
			}
			goto begin
		case opAgain:
			if r[i.a+3].n != kindNil {
				r[i.a+2] = r[i.a+3]
				pc = int(i.d)
			}
		case opClosure:
			if err = t.closure(f, r, i); err != nil {
				return err
			}
		case opDots:
			if err = t.dots(f, i); err != nil {
				return err
			}
			r = t.registers(f.base)
		case opArg:
			table, err := t.NewTable(f.extra, 1)
			if err != nil {
				return err
			}
			copy(table.list, t.stack[f.base-f.extra:f.base])
			table.set(newString("n"), Number(float64(f.extra)))
			r[i.a] = tableValue(table)
		}
		continue

	arithmetic:
		f.at = pc
		if result, err = t.arithmetic(i.op, *value(r, k, i.b), *value(r, k, i.c)); err != nil {
			return err
		}
	store:
		// A metamethod may have moved the frames and the stack.
		f = &t.frames[len(t.frames)-1]
		r = t.registers(f.base)
		r[i.a] = result
	}
}

// closure creates a closure. Its own register has it before the variables are copied, because the function may call itself.
func (t *Thread) closure(f *frame, r *[slack]Value, i *instruction) error {
	p := f.function.proto.functions[i.d]
	t.state.ids++
	c := t.state.memory.functions.one()
	c.proto, c.id = p, t.state.ids
	r[i.a] = functionValue(c)
	if len(p.outer) > 0 {
		c.outer = t.state.memory.values.some(len(p.outer))
		for j, o := range p.outer {
			if o.register {
				c.outer[j] = r[uint8(o.index)]
			} else {
				c.outer[j] = f.function.outer[o.index]
			}
		}
	}
	return t.state.charge(functionSize + len(p.outer)*valueSize)
}

// dots copies the further arguments of a function to its registers.
func (t *Thread) dots(f *frame, i *instruction) error {
	at, n := f.base+int(i.a), int(i.b)-1
	if n < 0 {
		n = f.extra
		if err := t.reserve(at, n); err != nil {
			return err
		}
		t.top = at + n
	}
	t.state.Spend(n)
	to := t.stack[at : at+n]
	clear(to[copy(to, t.stack[f.base-f.extra:f.base]):])
	return nil
}

// iterate calls the iterator of a loop, which is at a place of the stack with its two arguments. The results follow them.
func (t *Thread) iterate(at, want int) error {
	copy(t.stack[at+3:at+6], t.stack[at:at+3])
	at += 3
	v, arguments, err := t.callable(at, 2, 0)
	switch {
	case err != nil:
		return err
	case v.n != kindNative:
		return t.enter(v.function(), at, arguments, want)
	}
	if err = t.callNative(v.native(), at, arguments, want, true); err == errYield {
		t.waits(at, want)
	}
	return err
}
