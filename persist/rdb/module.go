package rdb

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
)

// Module is a value of TypeModule. In a file it is an id, fields that each begin with their form, and a zero:
//
//	id  | nine letters of the name (6 bits each) | version (10 bits) |
//
// Source: redis src/module.c, moduleTypeNameByID, and src/rdb.h.
type Module struct {
	Name    string // of the type: nine of the characters A-Z, a-z, 0-9, - and _
	Version int    // of the layout of the fields; at most 1023
	Fields  []ModuleField
}

// ModuleField is a number or a string in the value of a module.
type ModuleField struct {
	Form   ModuleForm
	Number uint64 // the bits of a number
	Bytes  []byte // of a ModuleString
}

// ModuleForm is the form of a ModuleField, as a number in the file.
type ModuleForm uint8

const (
	moduleEnd ModuleForm = iota
	moduleInt
	ModuleUint
	moduleFloat
	ModuleDouble
	ModuleString
)

const (
	moduleLetters     = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
	moduleNameLength  = 9
	moduleVersionBits = 10

	// mostModuleFields limits the fields of a value, because each takes far more memory than its two bytes in a file. A value with more
	// is an error.
	mostModuleFields = 1 << 20
)

// moduleName returns the name in the id of a module type.
func moduleName(id uint64) string {
	name := make([]byte, moduleNameLength)
	for i := range name {
		name[i] = moduleLetters[id>>(64-6*(i+1))&63]
	}
	return string(name)
}

// AppendModule appends an item with the value of a module. deadline is as for AppendString.
func (e *Encoder) AppendModule(dst, key []byte, m *Module, deadline int64) []byte {
	return e.appendModule(e.appendKey(dst, key, TypeModule, deadline), m)
}

// AppendModulePayload appends the DUMP payload of the value of a module.
func (e *Encoder) AppendModulePayload(dst []byte, m *Module) []byte {
	return appendFooter(e.appendModule(append(dst, byte(TypeModule)), m), len(dst), 0, Version)
}

func (e *Encoder) appendModule(dst []byte, m *Module) []byte {
	id := uint64(0)
	for _, letter := range m.Name {
		id = id<<6 | uint64(strings.IndexRune(moduleLetters, letter))
	}
	if id = id<<moduleVersionBits | uint64(m.Version); moduleName(id) != m.Name {
		panic(fmt.Sprintf("rdb: %q with the version %d is not the type of a module, whose name has nine of the characters A-Z, a-z, 0-9, - and _", m.Name, m.Version))
	}
	dst = appendLength(dst, id)
	for _, f := range m.Fields {
		switch dst = append(dst, byte(f.Form)); f.Form {
		case moduleFloat:
			dst = binary.LittleEndian.AppendUint32(dst, uint32(f.Number))
		case ModuleDouble:
			dst = binary.LittleEndian.AppendUint64(dst, f.Number)
		case ModuleString:
			dst = e.appendString(dst, f.Bytes)
		default:
			dst = appendLength(dst, f.Number)
		}
	}
	return append(dst, byte(moduleEnd))
}

// moduleItem reads the value of a module, if the caller wants its type.
func (r *Reader) moduleItem(e *Event) error {
	id, err := r.src.length()
	if err != nil {
		return err
	}
	if name := moduleName(id); !r.modules(name) {
		return r.lose(e, r.lackedModule(name))
	}
	e.Module, err = r.module(id)
	return err
}

// owned returns a string of the input in memory that the caller may keep.
func owned(b []byte) []byte {
	if len(b) < OwnedBytes {
		return slices.Clone(b)
	}
	return b
}

// module reads the value of a module behind its id.
func (r *Reader) module(id uint64) (*Module, error) {
	m := &Module{Name: moduleName(id), Version: int(id & (1<<moduleVersionBits - 1))}
	for len(m.Fields) < mostModuleFields {
		form, err := r.moduleForm()
		if err != nil || form == uint64(moduleEnd) {
			return m, err
		}
		f, err := r.moduleField(m.Name, form)
		if err != nil {
			return nil, err
		}
		f.Bytes = owned(f.Bytes)
		m.Fields = append(m.Fields, f)
	}
	return nil, fmt.Errorf("%w %s: a value has %d fields or more", ErrModule, m.Name, mostModuleFields)
}

// moduleAux skips the data of a module that belong to no item, and returns the name of the module.
// It reports whether they are a list of spelling dictionaries without any, which RediSearch 2 writes into each dump.
func (r *Reader) moduleAux() (_ []byte, void bool, _ error) {
	id, err := r.src.length()
	name := moduleName(id)
	void = name == "scdtype00"
	for first := true; err == nil; first = false {
		var form uint64
		switch form, err = r.moduleForm(); {
		case err != nil:
		case first && form != uint64(ModuleUint): // the data begin with the time at which the module loads them: before or after the items
			err = fmt.Errorf("%w %s: %d instead of the time to load them", ErrModule, name, form)
		case form == uint64(moduleEnd):
			return []byte(name), void, nil
		default:
			var f ModuleField
			f, err = r.moduleField(name, form)
			void = void && (first || f.Form == ModuleUint && f.Number == 0)
		}
	}
	return nil, false, err
}

// moduleForm begins the next field, so the bytes of the last one become invalid.
func (r *Reader) moduleForm() (uint64, error) {
	r.src.begin()
	return r.src.length()
}

// moduleField reads a field behind its form.
func (r *Reader) moduleField(name string, form uint64) (f ModuleField, err error) {
	s := &r.src
	if form > uint64(ModuleString) {
		return f, fmt.Errorf("%w %s: a value has the unknown form %d", ErrModule, name, form)
	}
	switch f.Form = ModuleForm(form); f.Form {
	case moduleFloat:
		f.Number, err = s.fixed(4)
	case ModuleDouble:
		f.Number, err = s.fixed(8)
	case ModuleString:
		var t text
		t, err = s.value(&r.valueSpace)
		f.Bytes = s.bytes(t)
	default:
		f.Number, err = s.length()
	}
	return f, err
}
