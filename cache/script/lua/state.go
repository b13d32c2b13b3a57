package lua

import (
	"errors"
	"fmt"
	"math/bits"
	"strconv"
	"unsafe"
)

// Limits are the budget of one run of a script.
type Limits struct {
	Steps int64 // see the package comment
	Bytes int64
	Live  bool // only reachable values count as bytes, and quick operations cost less than a step

	// Room is the memory that the server has free, which lowers Bytes; 0: any amount. It needs Live. See State.Confine.
	Room int64

	// Portable makes the libraries math and struct return the same bits on all processors.
	Portable bool
}

// State has the global variables and runs scripts, one after the other. Scripts cannot change the global variables, so a run
// leaves nothing behind.
type State struct {
	// Pause is called every now and then while a script runs. An error ends the script, which cannot catch it.
	Pause func() error

	globals       *Table
	strings       *Table // the metatable of all strings
	stringLibrary *Table
	main          Thread
	portable      bool   // Limits.Portable
	ids           uint32 // of tables, functions and threads
	depth         int    // calls of Go functions that have not returned, of all threads
	steps         int64  // work that is left in this run, without slice
	slice         int64  // work until the next look at steps and Pause
	trying        bool   // Try is running
	bytes         int64  // left in this run
	buffer        []byte // for strings that are being built
	memory        memory
	leastRound    int64 // see roundWork
	discount      uint8 // step and work count their work shifted by so many bits
	ledger
	instance    *Instance // of the function that runs; may be nil
	random      random
	json        jsonOptions
	marksArrays bool // see MarkJSONArrays
}

// Step is the work of one step. The unit of work is the copy of one byte.
const Step = 64

// Amounts of work.
const (
	slice       = Step << 16 // between two calls of Pause
	elementWork = Step / 4   // to move a value, to look at an element of a table, or to parse a byte
	numberWork  = 3 * Step   // to convert a number to text, or to compute a power
	errorWork   = 8 * Step   // to create an error
)

// New returns a state with the libraries of Redis's Lua, without its table redis.
func New() *State {
	s := &State{}
	s.main = Thread{state: s}
	s.memory.release()
	s.globals = s.newTable(0, 0)
	s.openLibraries()
	return s
}

// Script is a translated text. Several states may run it at the same time.
type Script struct{ main *function }

// Compile translates a text. The name of the chunk begins with an @.
func Compile(chunk, text string) (*Script, error) {
	main, err := compile(chunk, text)
	if err != nil {
		return nil, err
	}
	return &Script{&function{proto: main}}, nil
}

func compile(chunk, text string) (*prototype, *Error) {
	tree, err := parse(chunkName(chunk, syntaxNameSize), text)
	if err != nil {
		return nil, err
	}
	return translate(chunk, tree)
}

// Run runs a script. The seed determines its random numbers. Before it begins, prepare may create values for global variables; it may be
// nil. The results are valid until Release or the next run.
func (s *State) Run(script *Script, seed uint32, limits Limits, prepare func(*Thread) error) ([]Value, error) {
	t := s.begin(seed, limits)
	var results []Value
	err := s.Try(func() (err error) {
		if prepare != nil {
			if err := prepare(t); err != nil {
				return err
			}
		}
		results, err = t.Call(functionValue(script.main))
		return err
	})
	t.rest()
	return results, err
}

// Try calls f and returns its error, or that of [State.Spend]. After a run, it lets the caller read the results with the remaining steps.
func (s *State) Try(f func() error) (err error) {
	s.trying = true
	defer func() {
		s.trying = false
		switch r := recover().(type) {
		case nil:
		case *Error:
			err = r
		default:
			panic(r)
		}
	}()
	return f()
}

func (s *State) begin(seed uint32, limits Limits) *Thread {
	s.slice, s.bytes = min(limits.Steps*Step, slice), limits.Bytes
	s.steps, s.depth = limits.Steps*Step-s.slice, 0
	s.ledger, s.leastRound, s.main.mark = ledger{live: limits.Live, limit: limits.Bytes, walks: unseen}, Step, 0
	s.discount, s.budget, s.whole = 0, limits.Bytes, limits.Bytes
	s.portable = limits.Portable
	if limits.Live {
		s.floor, s.leastRound, s.discount = limits.Bytes-limits.Bytes/sharedPart, 2, 2
		s.setRoom(limits.Room)
	}
	s.random.seed(seed)
	s.json = defaultJSON
	s.ids = firstID
	return &s.main
}

// StepsLeft returns the steps that the last run has not used.
func (s *State) StepsLeft() int64 { return (s.steps + s.slice) / Step }

// firstID is the id before those of a run, which begin anew each time: replicas have run other scripts before, and must see the same order
// in pairs. The ids of the libraries are smaller.
const firstID = 1 << 16

// RunFunction runs a library, and then the function that choose returns, with its arguments. While the library runs, it has the given
// global variables; afterwards its functions have those of the state. If choose returns nil as the function, the run ends there.
func (s *State) RunFunction(library *Script, globals *Table, seed uint32, limits Limits, choose func(*Thread) (f Value, arguments []Value, err error)) ([]Value, error) {
	t, usual := s.begin(seed, limits), s.globals
	s.globals = globals
	var results []Value
	err := s.Try(func() error {
		if _, err := t.Call(functionValue(library.main)); err != nil {
			return err
		}
		s.globals = usual
		f, arguments, err := choose(t)
		if err == nil && !f.IsNil() {
			results, err = t.Call(f, arguments...)
		}
		return err
	})
	s.globals = usual
	t.rest()
	return results, err
}

// Release ends the life of all values of the last runs, among them its results. The next run uses their memory again.
func (s *State) Release() {
	if s.instance != nil {
		s.instance.undo()
		s.instance = nil
	}
	s.main.release()
	s.memory.release()
	if cap(s.buffer) > keptBuffer {
		s.buffer = nil
	}
}

const keptBuffer = 64 << 10

// SetGlobal sets a global variable.
func (s *State) SetGlobal(name string, v Value) { s.globals.set(String(name), v) }

// Variable returns the place of a global variable's value, which the caller may change. It is valid until a global variable is added.
func (s *State) Variable(name string) *Value { return s.globals.find(String(name)) }

// Freeze makes a table read-only for scripts.
func (t *Table) Freeze() { t.access = frozen }

// Seal freezes a table, and makes access to a missing field an error. Global variables are in such a table.
func (t *Table) Seal() { t.access, t.sealed = frozen, true }

// NewGlobals returns a table for [State.RunFunction].
func (s *State) NewGlobals() *Table { return s.newTable(0, 1) }

// Globals returns the table of global variables.
func (s *State) Globals() *Table { return s.globals }

// Error ends a script.
type Error struct {
	Value  Value  // usually a string
	Source string // the name of the text that was running, like @user_script, or ""
	Line   int    // its line

	final bool // the script cannot catch the error
}

// Raise returns an error with any value, as the function error does.
func (t *Thread) Raise(v Value) error {
	t.state.Spend(errorWork)
	e := &Error{Value: v}
	e.Source, e.Line = t.position()
	return e
}

func (e *Error) Error() string {
	if s, ok := e.Value.Text(); ok {
		return s
	}
	return "error object is a " + e.Value.typeName() + " value"
}

// Final reports whether the script had no way to catch the error: it had used up its budget, or Pause ended it.
func (e *Error) Final() bool { return e.final }

// catchable returns the value of an error. It reports whether err is an error that a script may catch.
func catchable(err error) (Value, bool) {
	if e, ok := err.(*Error); ok && !e.final {
		return e.Value, true
	}
	return Nil, false
}

// errYield is not a failure. A coroutine returns it when it stops at a call of yield.
var errYield = errors.New("yield")

// step counts the step of a call.
func (s *State) step() error {
	if s.slice -= Step >> (s.discount & 7); s.slice < 0 {
		return s.refill()
	}
	return nil
}

// work counts a step and n units of work.
func (s *State) work(n int) error {
	if s.slice -= (int64(n) + Step) >> (s.discount & 7); s.slice < 0 {
		return s.refill()
	}
	return nil
}

// Spend counts n units of work in code that returns no errors, such as the search in a table. If the script must end, Spend panics, and
// [State.Try] recovers. Nobody uses the values of the script afterwards, so they may be incomplete.
func (s *State) Spend(n int) {
	if s.slice -= int64(n); s.slice < 0 {
		s.Check()
	}
}

// Check looks at the steps and calls Pause now. If the script must end, Check panics like Spend. It counts no work.
// It is not inlined, so that Spend is.
//
//go:noinline
func (s *State) Check() {
	if !s.trying {
		return
	}
	if err := s.refill(); err != nil {
		panic(err)
	}
}

// Left returns the units of work that the running script may still spend.
func (s *State) Left() int64 { return s.steps + s.slice }

// refill begins the next slice of steps.
func (s *State) refill() error {
	s.steps += s.slice
	s.slice = 0
	if s.steps < 0 {
		s.steps = 0
		return s.final("script ended: it has used up its steps")
	}
	if s.Pause != nil {
		if err := s.Pause(); err != nil {
			return s.final(err.Error())
		}
	}
	s.slice = min(s.steps, slice)
	s.steps -= s.slice
	return nil
}

// final returns an error that the script cannot catch.
func (s *State) final(text string) *Error {
	return &Error{Value: newString(text), final: true}
}

// roundWork returns the work for a round of a loop with some instructions. A longer loop has further steps within it.
func (s *State) roundWork(instructions int) int64 {
	return min(Step, s.leastRound+int64(max(instructions, 1))*(Step/maxRun))
}

// Sizes of objects in bytes.
const (
	stringSize   = 24
	functionSize = 64
	threadSize   = 1024
)

// newString returns a string that no budget counts.
func newString(s string) Value { return stringValue(&str{s: s}) }

// NewString returns a string. The state keeps the given bytes until the run has ended.
func (t *Thread) NewString(s string) (Value, error) {
	if t.state.memory.separate() {
		return t.NewBytes(unsafe.Slice(unsafe.StringData(s), len(s)))
	}
	return t.adopt(s)
}

// adopt returns a string with the given bytes themselves.
func (t *Thread) adopt(s string) (Value, error) {
	if err := t.state.charge(stringSize + len(s)); err != nil {
		return Nil, err
	}
	header := t.state.memory.strings.one()
	header.s, header.mark = s, unseen
	return stringValue(header), nil
}

// NewBytes returns a string with a copy of the bytes.
func (t *Thread) NewBytes(b []byte) (Value, error) {
	if err := t.Afford(len(b)); err != nil { // a string that exceeds the budget is not copied
		return Nil, err
	}
	if len(b) > pieceBytes {
		return t.adopt(string(b))
	}
	copied := t.state.memory.bytes.some(len(b))
	copy(copied, b)
	return t.adopt(unsafe.String(unsafe.SliceData(copied), len(b)))
}

// NewList returns a table with strings. It does not copy them, so they must not change until the run has ended.
func (t *Thread) NewList(texts [][]byte) (*Table, error) {
	size := 0
	if n := len(texts); n > 0 {
		size = 1 << bits.Len(uint(n-1)) // the size that the list would grow to
	}
	list, err := t.NewTable(size, 0)
	if err != nil {
		return nil, err
	}
	headers, bytes := t.state.memory.strings.some(len(texts)), 0
	for i, text := range texts {
		headers[i].s = unsafe.String(unsafe.SliceData(text), len(text))
		list.list[i] = stringValue(&headers[i])
		bytes += stringSize + len(text)
	}
	return list, t.state.chargeForGood(bytes)
}

// SetField sets the element with a string as its key. It ignores that the table is frozen.
func (t *Table) SetField(name, v Value) { t.set(name, v) }

// newTable returns a table that remains when the script has ended.
func (s *State) newTable(list, others int) *Table {
	s.ids++
	t := &Table{id: s.ids}
	t.resize(list, others)
	return t
}

// NewTable returns a table with room for some elements.
func (t *Thread) NewTable(list, others int) (*Table, error) {
	if err := t.state.charge(tableSize + list*valueSize + others*placeSize); err != nil {
		return nil, err
	}
	s := t.state
	s.ids++
	table := s.memory.tables.one()
	table.id, table.state = s.ids, s
	if list > 0 {
		table.list = s.memory.values.some(list)
	}
	if others > 0 {
		n := 1 << bits.Len(uint(others-1))
		table.places, table.free = s.memory.places.some(n), n
	}
	return table, nil
}

// grown counts the memory of a table that has grown, and the work of moving its elements.
func (t *Thread) grown(table *Table, bytes int) error {
	if err := t.state.work(4*bytes + 4*len(table.list)); err != nil {
		return err
	}
	return t.state.charge(bytes)
}

// Set stores an element of a table. The key is neither nil nor NaN.
func (t *Thread) Set(table *Table, key, value Value) error {
	t.state.change(table)
	if grown := table.set(key, value); grown > 0 {
		return t.grown(table, grown)
	}
	return nil
}

// insert is Set for a key without a place.
func (t *Thread) insert(table *Table, key, value Value) error {
	p, grown := table.add(key)
	if p != nil {
		*p = value
		return nil
	}
	if grown += table.set(key, value); grown > 0 {
		return t.grown(table, grown)
	}
	return nil
}

// appendNumber appends a number as Lua shows it, with 14 digits.
func appendNumber(b []byte, f float64) []byte { return appendDigits(b, f, 14) }

// appendDigits appends a number like C's %.*g.
func appendDigits(b []byte, f float64, digits int) []byte {
	switch {
	case f != f:
		return append(b, "-nan"...)
	case f > maxFloat:
		return append(b, "inf"...)
	case f < -maxFloat:
		return append(b, "-inf"...)
	}
	if i := int64(f); float64(i) == f && i > -1e14 && i < 1e14 && digits >= 14 && (i != 0 || 1/f > 0) {
		return strconv.AppendInt(b, i, 10)
	}
	return strconv.AppendFloat(b, f, 'g', digits, 64)
}

const maxFloat = 0x1p1023 * (1 + (1 - 0x1p-52))

// fault returns an error with the position of the running function.
func (t *Thread) fault(format string, values ...any) error {
	// As in Lua, an operation of a native function has no position.
	return t.failure(t.room == 0, format, values)
}

// failure returns an error. If positioned is set, its text begins with the line of the running function.
func (t *Thread) failure(positioned bool, format string, values []any) error {
	t.state.Spend(errorWork)
	text := format
	if len(values) > 0 {
		text = fmt.Sprintf(format, values...)
	}
	e := &Error{}
	if e.Source, e.Line = t.position(); positioned && e.Line > 0 {
		text = t.frames[len(t.frames)-1].function.proto.chunk + ":" + strconv.Itoa(e.Line) + ": " + text
	}
	var err error
	if e.Value, err = t.NewString(text); err != nil { // a script can catch the error and keep its text
		return err
	}
	return e
}

// position returns the text and the line that errors name: those of the innermost function of Lua.
func (t *Thread) position() (string, int) {
	switch {
	case len(t.frames) == 0:
		return "", 0
	case t.room != 0 && !t.direct: // one native function has called another
		return "=[C]", -1
	}
	f := &t.frames[len(t.frames)-1]
	return f.function.proto.source, f.line()
}
