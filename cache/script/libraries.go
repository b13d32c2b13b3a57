package script

import (
	"errors"
	"maps"
	"slices"
	"strings"
)

// Libraries are the libraries of a server. They never change: With and Without return new ones.
type Libraries struct {
	all       []*Library           // by name
	functions map[string]*Function // by name in lower case, because clients may use any case
	bytes     int                  // of all texts
}

// MaxLibraryBytes is the largest size of all libraries together.
const MaxLibraryBytes = 16 << 20

// All returns the libraries in the order of their names.
func (l *Libraries) All() []*Library { return l.all }

// Count returns the number of all functions.
func (l *Libraries) Count() int { return len(l.functions) }

// Bytes returns the length of all texts.
func (l *Libraries) Bytes() int { return l.bytes }

// Function returns the function with a name, or nil.
func (l *Libraries) Function(name []byte) *Function {
	if f := l.functions[string(name)]; f != nil {
		return f
	}
	return l.functions[strings.ToLower(string(name))]
}

// Get returns the library with a name, or nil.
func (l *Libraries) Get(name string) *Library {
	if i, found := l.find(name); found {
		return l.all[i]
	}
	return nil
}

func (l *Libraries) find(name string) (int, bool) {
	return slices.BinarySearchFunc(l.all, name, func(l *Library, name string) int { return strings.Compare(l.Name, name) })
}

// With returns l with more libraries. If replace is not set, none of them may exist.
func (l *Libraries) With(more []*Library, replace bool) (*Libraries, error) {
	next := &Libraries{all: slices.Clone(l.all)}
	for _, library := range more {
		i, found := next.find(library.Name)
		switch {
		case !found:
			next.all = slices.Insert(next.all, i, library)
		case replace:
			next.all[i] = library
		default:
			return nil, errors.New("Library " + library.Name + " already exists")
		}
	}
	return next.index(l)
}

// Without returns l without a library.
func (l *Libraries) Without(name string) (*Libraries, error) {
	i, found := l.find(name)
	if !found {
		return nil, errors.New("Library not found")
	}
	next := &Libraries{all: slices.Delete(slices.Clone(l.all), i, i+1)}
	return next.index(l)
}

// index derives the functions from those of an earlier version. An error names a function of a new library that another
// one has, too.
func (l *Libraries) index(earlier *Libraries) (*Libraries, error) {
	l.functions, l.bytes = maps.Clone(earlier.functions), earlier.bytes
	if l.functions == nil {
		l.functions = map[string]*Function{}
	}
	for _, library := range earlier.missingFrom(l) {
		l.bytes -= len(library.Text)
		for _, f := range library.Functions {
			delete(l.functions, strings.ToLower(f.Digest))
		}
	}
	for _, library := range l.missingFrom(earlier) {
		l.bytes += len(library.Text)
		for _, f := range library.Functions {
			name := strings.ToLower(f.Digest)
			if l.functions[name] != nil {
				return nil, errors.New("Function " + f.Digest + " already exists")
			}
			l.functions[name] = f
		}
	}
	if l.bytes > MaxLibraryBytes {
		return nil, errors.New("all libraries together would be larger than 16 MiB")
	}
	return l, nil
}

// missingFrom returns the libraries of l that another version lacks or has replaced.
func (l *Libraries) missingFrom(other *Libraries) (missing []*Library) {
	rest := other.all
	for _, library := range l.all {
		for len(rest) > 0 && rest[0] != library && rest[0].Name < library.Name {
			rest = rest[1:]
		}
		if len(rest) > 0 && rest[0] == library {
			rest = rest[1:]
		} else {
			missing = append(missing, library)
		}
	}
	return missing
}
