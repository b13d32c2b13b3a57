package script

import (
	"bytes"
	"errors"
	"strings"
	"sync"
)

// Libraries are the libraries of a server. They never change: With and Without return new ones, in a time that grows
// only with the logarithm of their number.
type Libraries struct {
	libraryIndex
	listed sync.Once
	all    []*Library // by name, from the first call of All on
}

// libraryIndex finds libraries and functions. A copy of it is a version of its own.
type libraryIndex struct {
	libraries *nameTree[*Library]
	functions *nameTree[*Function] // by name in lower case, because clients may use any case
	count     int                  // of the functions
	bytes     int                  // of all texts
}

// MaxLibraryBytes is the largest size of all libraries together.
const MaxLibraryBytes = 16 << 20

// All returns the libraries in the order of their names.
func (l *Libraries) All() []*Library {
	l.listed.Do(func() { l.all = l.libraries.appendTo(nil) })
	return l.all
}

// Count returns the number of all functions.
func (l *Libraries) Count() int { return l.count }

// Bytes returns the length of all texts.
func (l *Libraries) Bytes() int { return l.bytes }

// Function returns the function with a name, or nil.
func (l *Libraries) Function(name []byte) *Function {
	if f := l.functions.get(name); f != nil {
		return f
	}
	return l.functions.get(bytes.ToLower(name))
}

// Get returns the library with a name, or nil.
func (l *Libraries) Get(name string) *Library { return l.libraries.get([]byte(name)) }

// With returns l with more libraries. If replace is not set, none of them may exist.
func (l *Libraries) With(more []*Library, replace bool) (*Libraries, error) {
	next := &Libraries{libraryIndex: l.libraryIndex}
	var added *nameTree[*Library]
	for _, library := range more { // all deletions come first, because a function may move to another library
		name := []byte(library.Name)
		old := next.libraries.get(name)
		if !replace && (old != nil || added.get(name) != nil) {
			return nil, errors.New("Library " + library.Name + " already exists")
		}
		if old != nil {
			next.remove(old)
		}
		added = added.with(library.Name, library)
	}
	for _, library := range added.appendTo(nil) {
		if err := next.add(library); err != nil {
			return nil, err
		}
	}
	if next.bytes > MaxLibraryBytes {
		return nil, errors.New("all libraries together would be larger than 16 MiB")
	}
	return next, nil
}

// Without returns l without a library.
func (l *Libraries) Without(name string) (*Libraries, error) {
	library := l.Get(name)
	if library == nil {
		return nil, errors.New("Library not found")
	}
	next := &Libraries{libraryIndex: l.libraryIndex}
	next.remove(library)
	return next, nil
}

// add adds a library with a new name. An error names a function that exists already.
func (x *libraryIndex) add(library *Library) error {
	for _, f := range library.Functions {
		name := strings.ToLower(f.Digest)
		if x.functions.get([]byte(name)) != nil {
			return errors.New("Function " + f.Digest + " already exists")
		}
		x.functions = x.functions.with(name, f)
	}
	x.libraries = x.libraries.with(library.Name, library)
	x.count += len(library.Functions)
	x.bytes += len(library.Text)
	return nil
}

// remove removes a library that the index has.
func (x *libraryIndex) remove(library *Library) {
	for _, f := range library.Functions {
		x.functions = x.functions.without(strings.ToLower(f.Digest))
	}
	x.libraries = x.libraries.without(library.Name)
	x.count -= len(library.Functions)
	x.bytes -= len(library.Text)
}
