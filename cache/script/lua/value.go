package lua

import (
	"math"
	"unsafe"
)

// Value is a value of Lua. The zero Value is nil.
//
// n is a kind, or the bits of a number. These bits are rotated so that no number equals a kind. p points to the
// string, table or function. Numbers and booleans ignore p, so the machine stores a number without touching it.
type Value struct {
	p unsafe.Pointer
	n uint64
}

// Kinds of values. Larger values of n are numbers.
const (
	kindNil uint64 = iota
	kindFalse
	kindTrue
	kindString
	kindTable
	kindFunction
	kindNative
	kindThread
	kindNull // cjson.null
	kindBox  // a variable that closures share; scripts never see it
	kinds
)

// turn maps the bits of numbers to n and back. Only bits of some NaNs would become kinds, and Number replaces these.
const turn = 0xFFFC_0000_0000_0000

// Values that need no object.
var (
	Nil   = Value{}
	False = Value{n: kindFalse}
	True  = Value{n: kindTrue}
	Null  = Value{n: kindNull}
)

// str is a string of Lua. Two equal strings may be different objects.
type str struct {
	s    string
	hash uint32 // 0: see done
	done bool   // the hash is computed
	mark mark
}

// Number returns a number.
func Number(f float64) Value {
	if f != f {
		f = math.NaN()
	}
	return number(f)
}

// number is Number for results of arithmetic, whose NaNs have ordinary bits.
func number(f float64) Value { return Value{n: math.Float64bits(f) ^ turn} }

// Bool returns True or False.
func Bool(b bool) Value {
	if b {
		return True
	}
	return False
}

func stringValue(s *str) Value         { return Value{unsafe.Pointer(s), kindString} }
func tableValue(t *Table) Value        { return Value{unsafe.Pointer(t), kindTable} }
func functionValue(f *function) Value  { return Value{unsafe.Pointer(f), kindFunction} }
func nativeValue(f *nativeFunc) Value  { return Value{unsafe.Pointer(f), kindNative} }
func threadValue(t *Thread) Value      { return Value{unsafe.Pointer(t), kindThread} }
func boxValue(b *Value) Value          { return Value{unsafe.Pointer(b), kindBox} }
func (v Value) str() *str              { return (*str)(v.p) }
func (v Value) table() *Table          { return (*Table)(v.p) }
func (v Value) function() *function    { return (*function)(v.p) }
func (v Value) native() *nativeFunc    { return (*nativeFunc)(v.p) }
func (v Value) thread() *Thread        { return (*Thread)(v.p) }
func (v Value) box() *Value            { return (*Value)(v.p) }
func (v Value) isNumber() bool         { return v.n >= kinds }
func (v Value) num() float64           { return math.Float64frombits(v.n ^ turn) }
func (v Value) truth() bool            { return v.n > kindFalse }
func (v Value) IsFunction() bool       { return v.n == kindFunction || v.n == kindNative }
func (v Value) IsNil() bool            { return v.n == kindNil }
func (v Value) IsFalse() bool          { return v.n == kindFalse }
func (v Value) IsTrue() bool           { return v.n == kindTrue }
func (v Value) Float() (float64, bool) { return v.num(), v.isNumber() }
func (v Value) isObject() bool         { return v.n >= kindString && v.n < kinds && v.n != kindNull }

// ToText returns the bytes of a string, or a number as Lua shows it. It reports whether v is one of them.
func (v Value) ToText() (string, bool) {
	if v.isNumber() {
		return string(appendNumber(nil, v.num())), true
	}
	return v.Text()
}

// Text returns the bytes of a string. It reports whether v is a string. The result is valid until the script has ended.
func (v Value) Text() (string, bool) {
	if v.n != kindString {
		return "", false
	}
	return v.str().s, true
}

// Table returns the table. It reports whether v is one.
func (v Value) Table() (*Table, bool) {
	if v.n != kindTable {
		return nil, false
	}
	return v.table(), true
}

// String returns a string that no budget counts, for names and constants.
func String(s string) Value {
	if name := names[s]; name != nil {
		return stringValue(name)
	}
	v := newString(s)
	v.str().sum()
	return v
}

// names has the names of global variables and of their fields. In scripts and in tables they are the same objects, so that a table
// compares only pointers.
var names = map[string]*str{}

func init() {
	add := func(name string) { names[name] = &str{s: name, hash: hashOf(name)} }
	for _, name := range []string{"KEYS", "ARGV", "redis", "server", "call", "pcall", "coroutine", "table", "string", "math", "bit", "struct", "cjson",
		"cmsgpack"} {
		add(name)
	}
	for _, library := range [][]Function{baseLibrary, coroutineLibrary, tableLibrary, stringLibrary, mathLibrary, bitLibrary, structLibrary,
		jsonLibrary, messageLibrary} {
		for _, f := range library {
			add(f.Name)
		}
	}
}

// Value returns the table as a value.
func (t *Table) Value() Value { return tableValue(t) }

// typeNames are the names that type() returns.
var typeNames = [kinds]string{"nil", "boolean", "boolean", "string", "table", "function", "function", "thread", "userdata", "box"}

// typeName returns the name of the value's type.
func (v Value) typeName() string {
	if v.isNumber() {
		return "number"
	}
	return typeNames[v.n]
}

// equal reports whether two values are equal without metamethods.
func equal(a, b Value) bool {
	if a.isNumber() {
		return b.isNumber() && a.num() == b.num()
	}
	switch {
	case a.n != b.n:
		return false
	case a.n == kindString:
		return a.p == b.p || a.str().s == b.str().s
	}
	return !a.isObject() || a.p == b.p
}

// comparing returns the work of equal. Only two strings of the same length need any.
func comparing(a, b Value) int {
	if a.n != kindString || b.n != kindString || a.p == b.p || len(a.str().s) != len(b.str().s) {
		return 0
	}
	return len(a.str().s) / 4
}

// hashOf returns the hash of a string, which determines its place in tables. It is that of Redis's Lua.
func hashOf(s string) uint32 {
	h := uint32(len(s))
	for i := len(s) - 1; i >= 0; i-- {
		h ^= h<<5 + h>>2 + uint32(s[i])
	}
	return h
}

// sum returns the hash, and remembers it.
func (s *str) sum() uint32 {
	if s.hash == 0 && !s.done {
		s.hash, s.done = hashOf(s.s), true
	}
	return s.hash
}

// kind returns the kind of the value, which is kinds for numbers.
func (v Value) kind() uint64 { return min(v.n, kinds) }
