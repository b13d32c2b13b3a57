package lua

import (
	"errors"
	"math"
	"strings"

	"duva/cache/internal/portablemath"
)

// event is a metamethod.
type event int

const (
	eventIndex event = iota
	eventNewIndex
	eventCall
	eventAdd // in the order of the operations
	eventSubtract
	eventMultiply
	eventDivide
	eventModulo
	eventPower
	eventNegate
	eventConcat
	eventEqual
	eventLess
	eventAtMost
	eventText
	eventProtected
	events
)

var eventNames = func() (names [events]*str) {
	for i, name := range []string{"__index", "__newindex", "__call", "__add", "__sub", "__mul", "__div", "__mod", "__pow", "__unm",
		"__concat", "__eq", "__lt", "__le", "__tostring", "__metatable"} {
		names[i] = &str{s: name, hash: hashOf(name)}
	}
	return names
}()

// metatable returns the metatable of a value, or nil.
func (s *State) metatable(v Value) *Table {
	switch v.n {
	case kindTable:
		return v.table().meta
	case kindString:
		return s.strings
	}
	return nil
}

// event returns a metamethod of a value, or nil.
func (s *State) event(v Value, e event) Value {
	if meta := s.metatable(v); meta != nil {
		if p := meta.findString(eventNames[e]); p != nil {
			return *p
		}
	}
	return Nil
}

// eitherEvent returns a metamethod of x, or else that of y, or nil.
func (s *State) eitherEvent(x, y Value, e event) Value {
	if handler := s.event(x, e); handler.n != kindNil {
		return handler
	}
	return s.event(y, e)
}

// unnamed is an operand without a name in the program.
const unnamed = -1

// typeError returns the error for an operation that a value does not support.
func (t *Thread) typeError(action string, operand int, v Value) error {
	name := ""
	if len(t.frames) > 0 && t.room == 0 {
		f := &t.frames[len(t.frames)-1]
		t.state.Spend(len(f.function.proto.names) * elementWork)
		name = f.function.proto.nameOf(f.at-1, operand)
	}
	if name == "" {
		return t.fault("attempt to %s a %s value", action, v.typeName())
	}
	return t.fault("attempt to %s%s (a %s value)", action, name, v.typeName())
}

// maxChain is the number of tables that __index may visit.
const maxChain = 100

// index returns o[key], with metamethods.
func (t *Thread) index(o, key Value) (Value, error) {
	operand := 0
	for range maxChain {
		t.state.slice -= Step / 2
		var handler Value
		if o.n == kindTable {
			table := o.table()
			v := table.Get(key)
			if v.n != kindNil {
				return v, nil
			}
			if table.sealed {
				name, _ := key.Text()
				return Nil, t.fault("Script attempted to access nonexistent global variable '%s'", name)
			}
			if table.meta == nil {
				return Nil, nil
			}
			if handler = t.state.event(o, eventIndex); handler.n == kindNil {
				return Nil, nil
			}
		} else if handler = t.state.event(o, eventIndex); handler.n == kindNil {
			return Nil, t.typeError("index", operand, o)
		}
		if handler.IsFunction() {
			return first(t.Call(handler, o, key))
		}
		o, operand = handler, unnamed
	}
	return Nil, t.fault("loop in gettable")
}

// first returns the first result of a call.
func first(results []Value, err error) (Value, error) {
	if err != nil || len(results) == 0 {
		return Nil, err
	}
	return results[0], nil
}

// setIndex does o[key] = v, with metamethods.
func (t *Thread) setIndex(o, key, v Value) error {
	operand := 0
	for range maxChain {
		t.state.slice -= Step / 2
		var handler Value
		if o.n == kindTable {
			table := o.table()
			if table.access != frozen && table.meta != nil && table.Get(key).n == kindNil {
				handler = t.state.event(o, eventNewIndex)
			}
			if handler.n == kindNil {
				return t.rawSet(table, key, v)
			}
		} else if handler = t.state.event(o, eventNewIndex); handler.n == kindNil {
			return t.typeError("index", operand, o)
		}
		if handler.IsFunction() {
			_, err := t.Call(handler, o, key, v)
			return err
		}
		o, operand = handler, unnamed
	}
	return t.fault("loop in settable")
}

// rawSet does table[key] = v, without metamethods.
func (t *Thread) rawSet(table *Table, key, v Value) error {
	switch {
	case table.access == frozen:
		return t.readOnly()
	case key.n == kindNil:
		return t.fault("table index is nil")
	case key.isNumber() && key.num() != key.num():
		return t.fault("table index is NaN")
	}
	return t.Set(table, key, v)
}

// readOnly returns the error for a change of a frozen table.
func (t *Thread) readOnly() error { return t.fault("Attempt to modify a readonly table") }

// ToNumber converts a number or a string to a number. It reports whether that is possible.
func (s *State) ToNumber(v Value) (float64, bool) {
	if v.isNumber() {
		return v.num(), true
	}
	if v.n == kindString {
		return s.parseNumber(v.str().s)
	}
	return 0, false
}

// parseNumber is the function parseNumber, and counts its work.
func (s *State) parseNumber(text string) (float64, bool) {
	s.Spend(len(text) * elementWork)
	if f, ok := parseShort(text); ok {
		return f, true
	}
	f, ok := parseNumber(text)
	s.Spend(numberWork)
	if ok && strings.ContainsAny(text, "123456789") { // 0 and inf take no time, but 1e-325 and 1e309 have the same results and take long
		s.Spend(exactWork(f))
	}
	return f, ok
}

// exactWork returns the work of an exact computation with all digits of a number. It grows with the exponent.
func exactWork(f float64) int {
	exponent := int(math.Float64bits(f)>>52&0x7ff) - 1023
	return max(exponent, -exponent) * Step / 2
}

// arithmetic computes x op y for values that are not two numbers.
func (t *Thread) arithmetic(op opcode, x, y Value) (Value, error) {
	if op == opNegate {
		y = x
	}
	t.state.Spend(Step)
	a, isNumber := t.state.ToNumber(x)
	b, bothNumbers := t.state.ToNumber(y)
	if isNumber && bothNumbers {
		return Number(compute(op, a, b)), nil
	}
	if handler := t.state.eitherEvent(x, y, eventAdd+event(op-opAdd)); handler.n != kindNil {
		return first(t.Call(handler, x, y))
	}
	if isNumber {
		return Nil, t.typeError("perform arithmetic on", 1, y)
	}
	return Nil, t.typeError("perform arithmetic on", 0, x)
}

// compute applies an operator to numbers.
func compute(op opcode, a, b float64) float64 {
	switch op {
	case opAdd:
		return a + b
	case opSubtract:
		return a - b
	case opMultiply:
		return a * b
	case opDivide:
		return a / b
	case opModulo:
		return modulo(a, b)
	case opPower:
		return portablemath.Pow(a, b)
	}
	return -a
}

func modulo(a, b float64) float64 {
	// The conversion keeps processors from computing the product and the difference in one step, which rounds differently.
	return a - float64(math.Floor(a/b)*b)
}

// concat joins n values at a place of the stack, from the last to the first.
func (t *Thread) concat(at, n int) (Value, error) {
	v := t.stack[at : at+n]
	joins := func(v Value) bool { return v.n == kindString || v.isNumber() }
	for n > 1 {
		x, y := v[n-2], v[n-1]
		if !joins(x) || !joins(y) {
			handler := t.state.eitherEvent(x, y, eventConcat)
			if handler.n == kindNil {
				if joins(x) {
					return Nil, t.typeError("concatenate", n-1, y)
				}
				return Nil, t.typeError("concatenate", n-2, x)
			}
			r, err := first(t.Call(handler, x, y))
			if err != nil {
				return Nil, err
			}
			v = t.stack[at : at+n] // the call may have moved the stack
			v[n-2] = r
			n--
			continue
		}
		from := n - 2
		for from > 0 && joins(v[from-1]) {
			from--
		}
		b := t.state.bufferFor(v[from:n])
		for _, part := range v[from:n] {
			b = t.state.appendValue(b, part)
			if err := t.fits(len(b)); err != nil {
				return Nil, err
			}
		}
		t.state.buffer = b
		r, err := t.newBytes(b)
		if err != nil {
			return Nil, err
		}
		v[from] = r
		n = from + 1
	}
	return v[0], nil
}

// bufferFor returns the empty buffer for a concatenation. A long one gets its memory at once, if there is room for it.
func (s *State) bufferFor(parts []Value) []byte {
	const numberBytes = 32
	size := 0
	for _, part := range parts {
		if size += numberBytes; part.n == kindString {
			size += len(part.str().s)
		}
	}
	s.expect(2 * min(size, maxString)) // see fits
	if size > cap(s.buffer) && size > keptBuffer && int64(size) <= min(maxString, s.bytes) {
		return make([]byte, 0, size+size/8) // a loop may lengthen the string
	}
	return s.buffer[:0]
}

// appendValue appends a string or a number.
func (s *State) appendValue(b []byte, v Value) []byte {
	if v.n == kindString {
		s.Spend(len(v.str().s))
		return append(b, v.str().s...)
	}
	s.Spend(numberWork)
	return appendNumber(b, v.num())
}

// maxString is the largest string that a script may build.
const maxString = 64 << 20

// fits is fitsOnce for a string that is built in a buffer, and then copied.
func (t *Thread) fits(n int) error {
	if 2*n <= keptBuffer && int64(n) <= t.state.bytes {
		return nil
	}
	if n <= maxString {
		t.state.expect(2 * n)
	}
	return t.fitsOnce(n)
}

// fitsOnce returns an error if a string of n bytes is too long, or needs more memory than is left.
func (t *Thread) fitsOnce(n int) error {
	if n > maxString {
		return t.state.final("script ended: a string is too long")
	}
	return t.Afford(n)
}

// newBytes returns a string with a copy of the bytes.
func (t *Thread) newBytes(b []byte) (Value, error) {
	if err := t.fits(len(b)); err != nil {
		return Nil, err
	}
	if err := t.state.work(len(b)); err != nil {
		return Nil, err
	}
	return t.NewBytes(b)
}

// compare calls the metamethod for a comparison. known is false unless both values have the same one.
func (t *Thread) compare(e event, x, y Value) (result, known bool, err error) {
	handler, other := t.state.event(x, e), t.state.event(y, e)
	t.state.Spend(elementWork + comparing(handler, other))
	if handler.n == kindNil || !equal(handler, other) {
		return false, false, nil
	}
	v, err := first(t.Call(handler, x, y))
	return v.truth(), true, err
}

// less compares values that are not two numbers.
func (t *Thread) less(x, y Value, orEqual bool) (bool, error) {
	if x.n == kindString && y.n == kindString {
		a, b := x.str().s, y.str().s
		t.state.Spend(elementWork + min(len(a), len(b))/4)
		order := strings.Compare(a, b)
		return order < 0 || orEqual && order == 0, nil
	}
	if a, b := x.typeName(), y.typeName(); a[2] == b[2] && a != b { // Lua compares only these letters for the text of the error
		return false, t.fault("attempt to compare two %s values", a)
	} else if a != b {
		return false, t.fault("attempt to compare %s with %s", a, b)
	}
	if x.isNumber() {
		return x.num() < y.num() || orEqual && x.num() == y.num(), nil
	}
	if !orEqual {
		if result, known, err := t.compare(eventLess, x, y); known {
			return result, err
		}
	} else if result, known, err := t.compare(eventAtMost, x, y); known {
		return result, err
	} else if result, known, err := t.compare(eventLess, y, x); known {
		return !result, err
	}
	return false, t.fault("attempt to compare two %s values", x.typeName())
}

// prepareLoop checks the start, the limit and the step of a counting loop, and moves the start one step back.
func (t *Thread) prepareLoop(state []Value) error {
	for i, name := range []string{"initial value", "limit", "step"} {
		f, ok := t.state.ToNumber(state[i])
		if !ok {
			return errors.New("'for' " + name + " must be a number")
		}
		state[i] = Number(f)
	}
	state[0] = number(state[0].num() - state[2].num())
	return nil
}
