package lua

import (
	"errors"
	"math"
	"strconv"
	"strings"
)

// Function is a function of a library.
type Function struct {
	Name string
	Run  Native
}

// native returns a function in Go as a value.
func (s *State) native(run Native) Value {
	s.ids++
	return nativeValue(&nativeFunc{run: run, id: s.ids})
}

// register adds native functions to a table, in a fixed order.
func (s *State) register(t *Table, functions []Function) {
	for _, f := range functions {
		t.set(String(f.Name), s.native(f.Run))
	}
}

// Library adds a global table with functions, and returns it.
func (s *State) Library(name string, functions []Function) *Table {
	t := s.NewLibrary(functions)
	s.SetGlobal(name, tableValue(t))
	return t
}

// NewLibrary returns a table with functions.
func (s *State) NewLibrary(functions []Function) *Table {
	t := s.newTable(0, len(functions))
	s.register(t, functions)
	return t
}

// openLibraries sets the global variables of Redis's Lua, except KEYS, ARGV and redis.
func (s *State) openLibraries() {
	s.register(s.globals, baseLibrary)
	next := s.globals.Field("next")
	next.native().walks = walksAll
	s.SetGlobal("_G", tableValue(s.globals))
	s.SetGlobal("_VERSION", newString("Lua 5.1"))
	s.Library("coroutine", coroutineLibrary)
	s.Library("table", tableLibrary)

	library := s.Library("string", stringLibrary)
	s.strings = s.newTable(0, 1)
	s.strings.set(newString("__index"), tableValue(library))
	s.stringLibrary = library
	s.strings.Freeze()

	library = s.Library("math", mathLibrary)
	library.set(newString("pi"), Number(math.Pi))
	library.set(newString("huge"), Number(math.Inf(1)))

	s.Library("bit", bitLibrary)
	s.Library("struct", structLibrary)
	s.openJSON()
	library = s.Library("cmsgpack", messageLibrary)
	for _, text := range [][2]string{{"_NAME", "cmsgpack"}, {"_VERSION", "lua-cmsgpack 0.4.0"},
		{"_COPYRIGHT", "Copyright (C) 2012, Salvatore Sanfilippo"}, {"_DESCRIPTION", "MessagePack C implementation for Lua"}} {
		library.set(newString(text[0]), newString(text[1]))
	}
	for i := range s.globals.places {
		if library, ok := s.globals.places[i].value.Table(); ok && library != s.globals {
			library.Freeze()
		}
	}
}

var baseLibrary = []Function{
	{"assert", func(t *Thread, a Arguments) error {
		if a.any(0); a.err != nil {
			return a.err
		}
		if a.at(0).truth() {
			t.Return(a.Values...)
			return nil
		}
		text := "assertion failed!"
		if a.at(1).n != kindNil {
			text = a.text(1)
		}
		if a.err != nil {
			return a.err
		}
		return t.Errorf("%s", text)
	}},
	{"collectgarbage", func(t *Thread, a Arguments) error {
		// There is nothing to collect: the memory of a script is released when it ends.
		if option := a.at(0); option.n == kindString && option.str().s == "step" {
			t.Return(False)
		} else {
			t.Return(Number(0))
		}
		return nil
	}},
	{"error", func(t *Thread, a Arguments) error {
		level := a.optional(1, 1)
		if a.err != nil {
			return a.err
		}
		v := a.at(0)
		if text, ok := v.ToText(); ok && level > 0 {
			var err error
			if v, err = t.NewString(t.where(level) + text); err != nil {
				return err
			}
		}
		return t.Raise(v)
	}},
	{"gcinfo", func(t *Thread, _ Arguments) error {
		t.Return(Number(0))
		return nil
	}},
	{"getmetatable", func(t *Thread, a Arguments) error {
		v := a.any(0)
		if a.err != nil {
			return a.err
		}
		if protected := t.state.event(v, eventProtected); protected.n != kindNil {
			t.Return(protected)
		} else if meta := t.state.metatable(v); meta != nil {
			t.Return(tableValue(meta))
		} else {
			t.Return(Nil)
		}
		return nil
	}},
	{"ipairs", func(t *Thread, a Arguments) error {
		if a.table(0); a.err != nil {
			return a.err
		}
		t.Return(ipairsStep, a.Values[0], Number(0))
		return nil
	}},
	{"load", func(t *Thread, a Arguments) error {
		f := a.function(0)
		name := a.optionalText(1, "=(load)")
		if a.err != nil {
			return a.err
		}
		var b strings.Builder
		for {
			piece, err := first(t.Call(f))
			if err == nil && piece.n != kindNil && piece.n != kindString && !piece.isNumber() {
				err = t.Errorf("reader function must return a string")
			}
			if v, ok := catchable(err); ok {
				t.Return(Nil, v)
				return nil
			} else if err != nil {
				return err
			}
			if piece.n == kindNil || piece.n == kindString && piece.str().s == "" {
				return t.load(name, b.String())
			}
			text := t.state.appendValue(nil, piece)
			if err := t.state.chargeForGood(len(text)); err != nil {
				return err
			}
			b.Write(text)
		}
	}},
	{"loadstring", func(t *Thread, a Arguments) error {
		text := a.text(0)
		name := a.optionalText(1, text)
		if a.err != nil {
			return a.err
		}
		return t.load(name, text)
	}},
	{"next", func(t *Thread, a Arguments) error {
		table := a.table(0)
		if a.err != nil {
			return a.err
		}
		key, value, ok := table.next(a.at(1))
		switch {
		case !ok:
			return t.failure(false, "invalid key to 'next'", nil)
		case key.n == kindNil:
			t.Return(Nil)
		default:
			t.Return(key, value)
		}
		return nil
	}},
	{"pairs", func(t *Thread, a Arguments) error {
		if a.table(0); a.err != nil {
			return a.err
		}
		t.Return(t.state.globals.Field("next"), a.Values[0], Nil)
		return nil
	}},
	{"pcall", func(t *Thread, a Arguments) error {
		if a.any(0); a.err != nil {
			return a.err
		}
		results, err := t.Call(a.Values[0], a.Values[1:]...)
		if err != nil {
			return t.caught(err)
		}
		t.Return(True)
		t.results = append(t.results, results...)
		return nil
	}},
	{"rawequal", func(t *Thread, a Arguments) error {
		t.state.Spend(comparing(a.at(0), a.at(1)))
		t.Return(Bool(equal(a.any(0), a.any(1))))
		return a.err
	}},
	{"rawget", func(t *Thread, a Arguments) error {
		table, key := a.table(0), a.any(1)
		t.Return(table.Get(key))
		return a.err
	}},
	{"rawset", func(t *Thread, a Arguments) error {
		table, key, value := a.table(0), a.any(1), a.any(2)
		if a.err != nil {
			return a.err
		}
		t.Return(a.Values[0])
		return t.rawSet(table, key, value)
	}},
	{"select", func(t *Thread, a Arguments) error {
		if text, ok := a.at(0).Text(); ok && strings.HasPrefix(text, "#") {
			t.Return(Number(float64(len(a.Values) - 1)))
			return nil
		}
		n := a.integer(0)
		if n < 0 {
			n += len(a.Values)
		}
		if a.err == nil && n < 1 {
			a.fail(0, "index out of range")
		}
		if a.err != nil {
			return a.err
		}
		t.Return(a.Values[min(n, len(a.Values)):]...)
		return nil
	}},
	{"setmetatable", func(t *Thread, a Arguments) error {
		table := a.table(0)
		if meta := a.at(1); a.err == nil && (len(a.Values) < 2 || meta.n != kindNil && meta.n != kindTable) {
			a.fail(1, "nil or table expected")
		}
		switch {
		case a.err != nil:
			return a.err
		case t.state.event(a.Values[0], eventProtected).n != kindNil:
			return t.Errorf("cannot change a protected metatable")
		case table.access == frozen:
			return t.readOnly()
		}
		t.state.change(table)
		table.meta, _ = a.Values[1].Table()
		t.Return(a.Values[0])
		return nil
	}},
	{"tonumber", func(t *Thread, a Arguments) error {
		base := a.optional(1, 10)
		if base == 10 {
			if a.any(0); a.err != nil {
				return a.err
			}
			if f, ok := t.state.ToNumber(a.Values[0]); ok {
				t.Return(Number(f))
			} else {
				t.Return(Nil)
			}
			return nil
		}
		text := a.text(0)
		if a.err == nil && (base < 2 || base > 36) {
			a.fail(1, "base out of range")
		}
		if a.err != nil {
			return a.err
		}
		t.Return(parseDigits(text, base))
		return t.state.work(len(text) * elementWork)
	}},
	{"tostring", func(t *Thread, a Arguments) error {
		v := a.any(0)
		if a.err != nil {
			return a.err
		}
		return t.returnOne(t.toText(v))
	}},
	{"type", func(t *Thread, a Arguments) error {
		v := a.any(0)
		if a.err != nil {
			return a.err
		}
		t.Return(typeNameValues[v.kind()])
		return nil
	}},
	{"unpack", func(t *Thread, a Arguments) error {
		table := a.table(0)
		from := a.optional(1, 1)
		if a.err != nil {
			return a.err
		}
		to := a.optional(2, table.Len())
		if a.err != nil {
			return a.err
		}
		const most = 7999 // as many as Lua's stack has room for
		if from > to {
			return nil
		}
		if n := to - from + 1; n <= 0 || n > most {
			return t.Errorf("too many results to unpack")
		}
		t.results = t.results[:0]
		for i := from; i <= to; i++ {
			t.results = append(t.results, table.At(i))
		}
		return t.state.work(16 * (to - from))
	}},
	{"xpcall", func(t *Thread, a Arguments) error {
		if a.any(1); a.err != nil {
			return a.err
		}
		results, err := t.Call(a.Values[0])
		if v, ok := catchable(err); ok {
			v, err = first(t.Call(a.Values[1], v))
			if _, ok := catchable(err); ok {
				v, err = newString("error in error handling"), nil
			}
			t.Return(False, v)
			return err
		} else if err != nil {
			return err
		}
		t.Return(True)
		t.results = append(t.results, results...)
		return nil
	}},
}

// optionalText returns a string, or another one if the argument is missing or nil.
func (a *Arguments) optionalText(i int, otherwise string) string {
	if a.at(i).n == kindNil {
		return otherwise
	}
	return a.text(i)
}

// caught returns false and the error to the script, unless the script must not catch it. As in Redis, an error of a command becomes
// its text.
func (t *Thread) caught(err error) error {
	v, ok := catchable(err)
	if !ok {
		return err
	}
	if v.n != kindTable {
		t.Return(False, v)
		return nil
	}
	text, err := t.index(v, errName)
	if err != nil {
		return err
	}
	if text.n == kindString || text.isNumber() {
		t.Return(False, text)
	} else {
		t.Return(False, v, text) // Redis returns its search for the text, too
	}
	return nil
}

var errName = String("err") // the field with the text of an error

// where returns the position of a caller as a prefix for an error. Level 1 is the function that called the running native one. Native
// functions, and those that have ended with a tail call, have no position.
func (t *Thread) where(level int) string {
	native := !t.direct
	for i := len(t.frames) - 1; i >= 0; i-- {
		if native {
			if level--; level == 0 {
				return ""
			}
		}
		t.state.Spend(elementWork)
		f := &t.frames[i]
		if level--; level == 0 {
			return f.function.proto.chunk + ":" + strconv.Itoa(f.line()) + ": "
		}
		if f.tail {
			if level--; level == 0 {
				return ""
			}
		}
		native = f.native
	}
	return ""
}

// load translates a text to a function, or returns nil and the error.
func (t *Thread) load(name, text string) error {
	if err := t.state.work(256 * len(text)); err != nil {
		return err
	}
	if err := t.state.chargeForGood(512 + 64*len(text)); err != nil {
		return err
	}
	main, err := compile(name, text)
	if err != nil {
		t.Return(Nil, err.Value)
		return nil
	}
	t.state.ids++
	t.Return(functionValue(&function{proto: main, id: t.state.ids}))
	return nil
}

// Sizes of the buffers in which Lua builds the name of a text for an error.
const (
	syntaxNameSize  = 80
	runtimeNameSize = 60
)

// chunkName returns the name that errors show for a text. It is shortened as Lua does for a buffer of the given size.
func chunkName(name string, size int) string {
	if short, ok := strings.CutPrefix(name, "="); ok {
		return short[:min(len(short), size-1)]
	}
	if file, ok := strings.CutPrefix(name, "@"); ok {
		if extra := len(file) - (size - 8); extra > 0 {
			return "..." + file[extra:]
		}
		return file
	}
	line := name[:min(len(name), size-17)]
	if i := strings.IndexAny(line, "\n\r"); i >= 0 {
		line = line[:i]
	}
	if len(line) < len(name) {
		line += "..."
	}
	return `[string "` + line + `"]`
}

// toText converts a value to a string.
func (t *Thread) toText(v Value) (Value, error) {
	if handler := t.state.event(v, eventText); handler.n != kindNil {
		return first(t.Call(handler, v))
	}
	switch {
	case v.n == kindString:
		return v, nil
	case v.isNumber():
		t.state.buffer = t.state.appendValue(t.state.buffer[:0], v)
		return t.NewBytes(t.state.buffer)
	}
	return t.NewString(v.String())
}

// String returns the value as tostring shows it, without metamethods.
func (v Value) String() string {
	switch v.n {
	case kindNil:
		return "nil"
	case kindFalse:
		return "false"
	case kindTrue:
		return "true"
	case kindNull:
		return "userdata: (nil)"
	}
	if text, ok := v.ToText(); ok {
		return text
	}
	// Lua shows the address. That would be different on each machine.
	return v.typeName() + ": 0x" + strconv.FormatUint(1<<32+uint64(idOf(v))*16, 16)
}

// parseDigits converts a string with digits of any base, like C's strtoul.
func parseDigits(text string, base int) Value {
	text = strings.Trim(text, " \t\n\v\f\r")
	text, negative := strings.CutPrefix(text, "-")
	if !negative {
		text = strings.TrimPrefix(text, "+")
	}
	if base == 16 && len(text) > 2 && (text[:2] == "0x" || text[:2] == "0X") {
		text = text[2:]
	}
	n, err := strconv.ParseUint(text, base, 64)
	switch {
	case errors.Is(err, strconv.ErrRange):
		return Number(math.MaxUint64)
	case err != nil:
		return Nil
	case negative:
		n = -n
	}
	return Number(float64(n))
}

// ipairsStep is the iterator of ipairs.
var ipairsStep = nativeValue(&nativeFunc{walks: walksList, run: func(t *Thread, a Arguments) error {
	i, table := a.integer(1)+1, a.table(0) // Redis's Lua checks the integer first
	if a.err != nil {
		return a.err
	}
	if v := table.At(i); v.n != kindNil {
		t.Return(number(float64(i)), v)
	} else {
		t.Return(Nil)
	}
	return nil
}})

// typeNameValues are the results of type().
var typeNameValues = func() (names [kinds + 1]Value) {
	for i := range typeNames {
		names[i] = newString(typeNames[i])
		names[i].str().sum()
	}
	names[kinds] = newString("number")
	names[kinds].str().sum()
	return names
}()
