package rdb

import "bytes"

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
