package lua

import "math"

// Arguments reads the arguments of a native function. The first wrong one sets err, and the function returns it:
//
//	text, n := a.text(0), a.integer(1)
//	if a.err != nil {
//		return a.err
//	}
type Arguments struct {
	t      *Thread
	Values []Value
	err    error
}

// at returns an argument, or nil.
func (a *Arguments) at(i int) Value {
	if i < len(a.Values) {
		return a.Values[i]
	}
	return Nil
}

// wrong returns the error for an argument that the function does not accept.
func (a *Arguments) wrong(i int, text string) error {
	name, number := "?", i+1
	if a.t.direct {
		f := &a.t.frames[len(a.t.frames)-1]
		if f.function.proto.code[f.at-1].op == opEach {
			name = "(for generator)"
		}
		a.t.state.Spend(len(f.function.proto.names) * elementWork)
		for _, n := range f.function.proto.names {
			if n.at != f.at-1 || n.operand != 0 {
				continue
			}
			name = n.name
			if n.kind == "method" {
				if number--; number == 0 {
					return a.t.Errorf("calling '%s' on bad self (%s)", name, text)
				}
			}
		}
	}
	return a.t.Errorf("bad argument #%d to '%s' (%s)", number, name, text)
}

// fail records the first error.
func (a *Arguments) fail(i int, text string) {
	if a.err == nil {
		a.err = a.wrong(i, text)
	}
}

// expected records that an argument has the wrong type.
func (a *Arguments) expected(i int, what string) {
	got := "no value"
	if i < len(a.Values) {
		got = a.Values[i].typeName()
	}
	a.fail(i, what+" expected, got "+got)
}

func (a *Arguments) any(i int) Value {
	if i >= len(a.Values) {
		a.fail(i, "value expected")
	}
	return a.at(i)
}

func (a *Arguments) table(i int) *Table {
	if v := a.at(i); v.n == kindTable {
		return v.table()
	}
	a.expected(i, "table")
	return &Table{}
}

func (a *Arguments) function(i int) Value {
	v := a.at(i)
	if !v.IsFunction() {
		a.expected(i, "function")
	}
	return v
}

func (a *Arguments) thread(i int) *Thread {
	if v := a.at(i); v.n == kindThread {
		return v.thread()
	}
	a.fail(i, "coroutine expected")
	return nil
}

// text returns a string. Numbers are converted.
func (a *Arguments) text(i int) string {
	v := a.at(i)
	if v.n == kindString {
		return v.str().s
	}
	if v.isNumber() {
		return string(a.t.state.appendValue(nil, v))
	}
	a.expected(i, "string")
	return ""
}

// number returns a number. Strings are converted.
func (a *Arguments) number(i int) float64 {
	f, ok := a.t.state.ToNumber(a.at(i))
	if !ok {
		a.expected(i, "number")
	}
	return f
}

// long returns a number without its fraction.
func (a *Arguments) long(i int) int { return toInteger(a.number(i)) }

// integer returns the lowest 32 bits of long, because most functions of Redis's Lua convert their numbers to C's int.
func (a *Arguments) integer(i int) int { return int(int32(a.long(i))) }

// optional returns an integer, or another one if the argument is missing or nil.
func (a *Arguments) optional(i, otherwise int) int {
	if a.at(i).n == kindNil {
		return otherwise
	}
	return a.integer(i)
}

// optionalLong is optional for long.
func (a *Arguments) optionalLong(i, otherwise int) int {
	if a.at(i).n == kindNil {
		return otherwise
	}
	return a.long(i)
}

// toInteger cuts a number to an integer. Those that are too large become the smallest integer, as on Redis's usual processors.
func toInteger(f float64) int {
	if f >= -0x1p63 && f < 0x1p63 {
		return int(f)
	}
	return math.MinInt64
}

// Errorf returns an error from a native function, with the position of the function of Lua that has called it.
func (t *Thread) Errorf(format string, values ...any) error {
	return t.failure(t.direct, format, values)
}
