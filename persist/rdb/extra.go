package rdb

import "bytes"

// function reads a library of functions.
func (r *Reader) function() (name, code []byte, err error) {
	code, err = r.nextString()
	return LibraryName(code), code, err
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
