package rdb

import (
	"bytes"
	"fmt"
)

// This file reads the parts that are not items: functions, and the data of modules.

// function reads a library of functions.
func (r *Reader) function() (name, code []byte, err error) {
	s := &r.src
	t, err := s.text(&r.valueSpace)
	if err != nil {
		return nil, nil, err
	}
	code = s.bytes(t)
	return LibraryName(code), code, nil
}

// LibraryName returns the name of a library of functions, which is in the first line of its source: #!lua name=mylib.
func LibraryName(code []byte) (name []byte) {
	line, _, _ := bytes.Cut(code, []byte("\n"))
	for _, word := range bytes.Fields(line) {
		if value, ok := bytes.CutPrefix(word, []byte("name=")); ok {
			name = value
		}
	}
	return name
}

// The forms of values in the data of a module. Source: redis src/rdb.h.
const (
	moduleEnd    = 0
	moduleInt    = 1
	moduleUint   = 2
	moduleFloat  = 3
	moduleDouble = 4
	moduleString = 5
)

// moduleAux skips the data of a module, and returns the name of the module.
func (r *Reader) moduleAux() ([]byte, error) {
	s := &r.src
	id, err := s.length()
	if err != nil {
		return nil, err
	}
	for first := true; ; first = false {
		s.begin()
		op, err := s.length()
		if err != nil {
			return nil, err
		}
		switch {
		case first && op != moduleUint: // the data begin with the time at which the module loads them: before or after the items
			return nil, fmt.Errorf("%w %s: %d instead of the time to load them", ErrModule, moduleName(id), op)
		case op == moduleEnd:
			return moduleName(id), nil
		case op == moduleInt || op == moduleUint:
			_, err = s.length()
		case op == moduleFloat:
			_, err = s.fixed(4)
		case op == moduleDouble:
			_, err = s.fixed(8)
		case op == moduleString:
			_, err = s.text(&r.valueSpace)
		default:
			return nil, fmt.Errorf("%w %s: a value has the unknown form %d", ErrModule, moduleName(id), op)
		}
		if err != nil {
			return nil, err
		}
	}
}

// moduleName returns the name in the id of a module type. The id has nine letters of six bits each, and ten bits for a
// version. Source: redis src/module.c, moduleTypeNameByID.
func moduleName(id uint64) []byte {
	const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
	name := make([]byte, 9)
	for i := range name {
		name[i] = letters[id>>(64-6*(i+1))&63]
	}
	return name
}
