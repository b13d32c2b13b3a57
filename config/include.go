package config

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"
)

// Files gives LoadFrom access to files. Relative paths are resolved against the directory in which the program was
// started.
type Files struct {
	Read func(name string) ([]byte, error)      // like os.ReadFile
	Glob func(pattern string) ([]string, error) // like filepath.Glob; if nil, patterns are literal file names
}

// include reads the files of an include line or flag. A pattern may match no files.
//
// After a relative-to line, a relative path starts at the configuration file's directory. Otherwise it starts at the
// dir setting, as in Redis, if an earlier line set that and the file exists there. The fallback is the working
// directory.
func (r *fileReader) include(words []string, source string) {
	if len(words) != 1 || words[0] == "" {
		r.faults = append(r.faults, Fault{Setting: "include", Value: strings.Join(words, " "), Source: source,
			Problem: "expected one file name or pattern"})
		return
	}
	name := below(r.folder, words[0])
	if inDir := path.Join(r.dir, name); r.folder == "" && r.dir != "" && !path.IsAbs(name) && r.exists(inDir) {
		if r.found == nil {
			r.found = map[string]string{}
		}
		r.found[name], name = inDir, inDir
	}
	names, err := r.expand(name)
	if err != nil {
		r.faults = append(r.faults, Fault{Setting: "include", Value: name, Source: source, Problem: err.Error()})
	}
	r.depth++
	for _, name := range names {
		r.file(name, source)
	}
	r.depth--
}

// exists reports whether the named file exists or, for a pattern, whether any file matches.
func (r *fileReader) exists(name string) bool {
	if r.isPattern(name) {
		names, _ := r.expand(name)
		return len(names) > 0
	}
	_, err := r.read(name)
	return !errors.Is(err, fs.ErrNotExist)
}

func (r *fileReader) isPattern(name string) bool {
	return r.glob != nil && strings.ContainsAny(name, "*?[")
}

// expand returns the files that a name or pattern refers to, sorted by name. As in a shell, a wildcard does not match
// hidden files, such as those that editors leave behind.
func (r *fileReader) expand(name string) ([]string, error) {
	if !r.isPattern(name) {
		return []string{name}, nil
	}
	if _, err := r.read(name); err == nil {
		return []string{name}, nil
	}
	// Glob silently ignores an unreadable directory. Report it, because its files may set the password.
	if dir := path.Dir(name); !r.isPattern(dir) {
		if _, err := r.read(dir); errors.Is(err, fs.ErrPermission) {
			return nil, err
		}
	}
	names, err := r.glob(name)
	hidden := func(name string) bool { return strings.HasPrefix(path.Base(name), ".") }
	if !hidden(name) {
		names = slices.DeleteFunc(names, hidden)
	}
	return names, err
}

// flags returns the flags, with each --include replaced by the lines of the included files.
func (r *fileReader) flags(all []assignment) []assignment {
	r.result, r.main, r.folder = nil, "", ""
	for _, a := range all {
		r.add(a)
	}
	return r.result
}

// add appends a line or a flag to the result. It executes include and relative-to instead of appending them.
func (r *fileReader) add(a assignment) {
	switch name := canonical(a.name); {
	case name == "include":
		r.include(a.words, a.source)
		return
	case name == relativeTo:
		r.enterFolder(a)
		return
	case name == passwordFile && len(a.words) == 1:
		a.words = []string{below(r.folder, a.words[0])}
	case name == "dir" && len(a.words) == 1:
		r.dir = a.words[0]
	}
	a.included = r.depth > 0
	r.result = append(r.result, a)
}
