package module

import (
	"cmp"
	"errors"
	"fmt"
	"math"

	"duva/persist/rdb"
)

// Type is a value type whose values are byte strings. In an RDB file, such a value is a sequence of fields, like a
// Redis module's value.
type Type struct {
	Name    string // shown by TYPE and stored in dumps; nine characters from A-Z, a-z, 0-9, - and _
	Version int    // encoding version of the fields that Save writes; below ExactVersion

	// Parsed means that commands read the whole value. A large value is then a reason for a command whose definition
	// sets Long to run in time slices.
	Parsed bool

	// NewWorkspace creates the memory for Keyspace.Workspace. It may be nil if the commands don't use that.
	NewWorkspace func() Workspace

	// Save writes a value's fields.
	Save func(w *Writer, value []byte)

	// Load decodes a value from its fields and appends it to dst. The fields come from a client or a file, so Load must
	// validate the version and everything that the commands rely on, and must not allocate more memory than the fields
	// justify. Loading a saved value must return the same bytes.
	Load func(dst []byte, r *Reader) ([]byte, error)

	// Check validates a value's bytes, which may be damaged or forged. A type sets it if loading a saved value does not
	// return the same bytes after all, and thereby gets an exact encoding: see the package comment.
	Check func(value []byte) error
}

// ExactVersion is the encoding version of a Type's exact encoding.
const ExactVersion = 1023

// DumpExact is like Dump, but uses the exact encoding if the type has one.
func (t *Type) DumpExact(value []byte) *rdb.Module {
	if t.Check == nil {
		return t.Dump(value)
	}
	w := Writer{rdb.Module{Name: t.Name, Version: ExactVersion}}
	w.Bytes(value)
	return &w.m
}

func (t *Type) loadExact(dst []byte, r *Reader) ([]byte, error) {
	value := r.Bytes()
	return append(dst, value...), t.Check(value)
}

// Dump returns a value's RDB representation, which aliases value.
func (t *Type) Dump(value []byte) *rdb.Module {
	w := Writer{rdb.Module{Name: t.Name, Version: t.Version}}
	t.Save(&w, value)
	return &w.m
}

// Restore decodes the RDB representation m and appends the value to dst. pause is used as Reader.Pause.
func (t *Type) Restore(dst []byte, m *rdb.Module, pause func(work int)) ([]byte, error) {
	r := Reader{Version: m.Version, Pause: pause, source: FieldsOf(m)}
	load := t.Load
	if m.Version == ExactVersion && t.Check != nil {
		load = t.loadExact
	}
	value, err := load(dst, &r)
	if err = r.end(err); err == nil && len(value)-len(dst) > MaxBytes {
		err = errors.New("it is longer than 512 MiB")
	}
	if err != nil {
		return nil, loadError(t.Name, m.Version, err)
	}
	return value, nil
}

// Restore converts the fields of an RDB value to entries. pause is used as Reader.Pause.
func (t *MapType) Restore(b Builder, version int, fields Fields, pause Pause) error {
	r := Reader{Version: version, Pause: pause, source: fields}
	if err := r.end(t.Load(b, &r)); err != nil {
		return loadError(t.Name, version, err)
	}
	return nil
}

// Convert is like Restore, in the form of an rdb.MapLoader.
func (t *MapType) Convert(version int, next func() (rdb.ModuleField, bool), add func(uint64, []byte, []byte)) error {
	return t.Restore(&adder{t, add}, version, next, func(int) {})
}

// adder implements Builder.
type adder struct {
	t   *MapType
	add func(k uint64, name, value []byte)
}

func (a *adder) Add(k uint64, name, value []byte) { a.add(k, name, value) }

func (a *adder) SetHead(head []byte) {
	tag := a.t.Tag()
	a.add(HeadKey, tag[:], head)
}

func loadError(name string, version int, err error) error {
	return fmt.Errorf("a value of the type %s, version %d: %w", name, version, err)
}

// Fields returns the next field of a value, or false if there is none.
type Fields func() (rdb.ModuleField, bool)

// FieldsOf returns the fields of m.
func FieldsOf(m *rdb.Module) Fields {
	rest := m.Fields
	return func() (f rdb.ModuleField, ok bool) {
		if ok = len(rest) > 0; ok {
			f, rest = rest[0], rest[1:]
		}
		return f, ok
	}
}

// Writer collects a value's fields.
type Writer struct{ m rdb.Module }

// Uint writes a number.
func (w *Writer) Uint(n uint64) {
	w.m.Fields = append(w.m.Fields, rdb.ModuleField{Form: rdb.ModuleUint, Number: n})
}

// Double writes a floating point number.
func (w *Writer) Double(f float64) {
	w.m.Fields = append(w.m.Fields, rdb.ModuleField{Form: rdb.ModuleDouble, Number: math.Float64bits(f)})
}

// Bytes writes a string. It retains b without copying it.
func (w *Writer) Bytes(b []byte) {
	w.m.Fields = append(w.m.Fields, rdb.ModuleField{Form: rdb.ModuleString, Bytes: b})
}

// Reader reads a value's fields. If the next field is missing or has the wrong form, it returns zero values from then
// on, and the value is rejected whatever Load returns.
type Reader struct {
	Version int // encoding version of the fields

	// Pause reports work done, like Keyspace.Pause. It is nil unless this is a RESTORE that runs in time slices.
	Pause func(work int)

	source Fields
	err    error
}

// Failed reports whether a field was missing or had the wrong form.
func (r *Reader) Failed() bool { return r.err != nil }

// end returns the result of a Load that returned err.
func (r *Reader) end(err error) error {
	if r.err != nil || err != nil {
		return cmp.Or(r.err, err)
	}
	if _, more := r.source(); more {
		return errors.New("it has too many fields")
	}
	return nil
}

// Uint reads a number.
func (r *Reader) Uint() uint64 { return r.next(rdb.ModuleUint).Number }

// Double reads a floating point number.
func (r *Reader) Double() float64 { return math.Float64frombits(r.next(rdb.ModuleDouble).Number) }

// Bytes reads a string, which the caller must not modify.
func (r *Reader) Bytes() []byte { return r.next(rdb.ModuleString).Bytes }

func (r *Reader) next(form rdb.ModuleForm) rdb.ModuleField {
	if r.err == nil {
		if f, ok := r.source(); ok && f.Form == form {
			return f
		}
		r.err = errors.New("a field is missing or has the wrong form")
	}
	return rdb.ModuleField{}
}
