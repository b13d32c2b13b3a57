package rdb

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
)

// Module is a value of TypeModule. It is encoded as an ID, a sequence of fields that each start with their form (a type
// tag), and a terminating zero:
//
//	id  | nine letters of the name (6 bits each) | version (10 bits) |
//
// Source: redis src/module.c, moduleTypeNameByID, and src/rdb.h.
type Module struct {
	Name    string // type name: nine characters from A-Z, a-z, 0-9, - and _
	Version int    // encoding version, at most 1023
	Fields  []ModuleField
}

// ModuleField is a number or a string in a module value.
type ModuleField struct {
	Form   ModuleForm
	Number uint64 // the raw bits, if the field is a number
	Bytes  []byte // the contents, if Form is ModuleString
}

// ModuleForm is the type tag of a ModuleField, numbered as in the file.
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

	// maxModuleFields limits the number of fields in a value, because a field that takes two bytes in the file takes
	// far more in memory. Reaching the limit is an error.
	maxModuleFields = 1 << 20
)

// moduleName extracts the name from a module type ID.
func moduleName(id uint64) string {
	name := make([]byte, moduleNameLength)
	for i := range name {
		name[i] = moduleLetters[id>>(64-6*(i+1))&63]
	}
	return string(name)
}

// AppendModule appends an item with a module value. deadline has the same meaning as in AppendString.
func (e *Encoder) AppendModule(dst, key []byte, m *Module, deadline int64) []byte {
	return e.appendModule(e.appendKey(dst, key, TypeModule, deadline), m)
}

// AppendModulePayload appends the DUMP payload of a module value.
func (e *Encoder) AppendModulePayload(dst []byte, m *Module) []byte {
	return appendFooter(e.appendModule(append(dst, byte(TypeModule)), m), len(dst), 0, Version)
}

func (e *Encoder) appendModule(dst []byte, m *Module) []byte {
	dst = AppendModuleID(dst, m.Name, m.Version)
	for _, f := range m.Fields {
		dst = e.AppendModuleField(dst, f)
	}
	return AppendModuleEnd(dst)
}

// AppendModuleID begins a module value. Its fields follow, and then AppendModuleEnd.
func AppendModuleID(dst []byte, name string, version int) []byte {
	id := uint64(0)
	for _, letter := range name {
		id = id<<6 | uint64(strings.IndexRune(moduleLetters, letter))
	}
	if id = id<<moduleVersionBits | uint64(version); moduleName(id) != name {
		panic(fmt.Sprintf("rdb: %q with the version %d is not the type of a module, whose name has nine of the characters A-Z, a-z, 0-9, - and _", name, version))
	}
	return appendLength(dst, id)
}

// AppendModuleField appends the next field of a module value.
func (e *Encoder) AppendModuleField(dst []byte, f ModuleField) []byte {
	switch dst = append(dst, byte(f.Form)); f.Form {
	case moduleFloat:
		return binary.LittleEndian.AppendUint32(dst, uint32(f.Number))
	case ModuleDouble:
		return binary.LittleEndian.AppendUint64(dst, f.Number)
	case ModuleString:
		return e.appendString(dst, f.Bytes)
	}
	return appendLength(dst, f.Number)
}

// AppendModuleEnd ends a module value.
func AppendModuleEnd(dst []byte) []byte { return append(dst, byte(moduleEnd)) }

func moduleVersion(id uint64) int { return int(id & (1<<moduleVersionBits - 1)) }

// PayloadModule returns the type of the module value in a DUMP payload, and reports whether there is one.
func PayloadModule(p []byte) (name string, version int, ok bool) {
	if len(p) == 0 || Type(p[0]) != TypeModule {
		return "", 0, false
	}
	s := source{buf: p, from: 1, to: len(p)}
	id, err := s.length()
	return moduleName(id), moduleVersion(id), err == nil
}

// moduleItem reads a module value if Options.Modules accepts its type, and otherwise treats it as unsupported.
func (r *Reader) moduleItem(e *Event) error {
	id, err := r.src.length()
	if err != nil {
		return err
	}
	name := moduleName(id)
	if load := r.mapLoader(name); load != nil {
		r.convert(e, load, moduleVersion(id), r.moduleFields(name))
		return nil
	}
	if r.modules == nil || !r.modules(name) {
		return r.lose(e, r.unsupportedModule(name))
	}
	e.Module, err = r.module(id)
	return err
}

// owned returns b, a string read from the input, in memory that the caller may retain. Short strings are copied.
func owned(b []byte) []byte {
	if len(b) < OwnedBytes {
		return slices.Clone(b)
	}
	return b
}

// module reads the rest of a module value whose ID has already been read.
func (r *Reader) module(id uint64) (*Module, error) {
	m := &Module{Name: moduleName(id), Version: moduleVersion(id)}
	for len(m.Fields) < maxModuleFields {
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
	return nil, fmt.Errorf("%w %s: a value has %d fields or more", ErrModule, m.Name, maxModuleFields)
}

// SearchModule is the module type whose auxiliary data holds the definitions of Redis's search indexes.
const SearchModule = "ft_index0"

// moduleAux reads a module's auxiliary data, which belongs to no key, and keeps it if the module is SearchModule. void
// reports that another module has stored only zeros, as RediSearch 2 does for its list of spelling dictionaries.
func (r *Reader) moduleAux(e *Event) (void bool, _ error) {
	id, err := r.src.length()
	m := &Module{Name: moduleName(id), Version: moduleVersion(id)}
	e.Key, void = []byte(m.Name), m.Name != SearchModule
	if !void {
		e.Module = m
	}
	for first := true; err == nil; first = false {
		var form uint64
		switch form, err = r.moduleForm(); {
		case err != nil:
		case first && form != uint64(ModuleUint): // the first field says whether to load before or after the keys
			err = fmt.Errorf("%w %s: %d instead of the time to load them", ErrModule, m.Name, form)
		case form == uint64(moduleEnd):
			return void, nil
		default:
			var f ModuleField
			f, err = r.moduleField(m.Name, form)
			void = void && (first || f.Form == ModuleUint && f.Number == 0)
			if e.Module != nil && !first && len(m.Fields) < maxModuleFields { // a cut list fails to decode
				f.Bytes = owned(f.Bytes)
				m.Fields = append(m.Fields, f)
			}
		}
	}
	return false, err
}

// moduleForm reads the type tag of the next field. This invalidates the bytes of the previous field.
func (r *Reader) moduleForm() (uint64, error) {
	r.src.begin()
	return r.src.length()
}

// moduleField reads a field whose type tag has already been read.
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
