package config

import (
	"fmt"
	"strings"

	"duva/resp"
)

const (
	maxFileBytes = 4 << 20 // maximum size of one file
	maxFiles     = 64      // maximum number of files; stops a file that includes itself
)

const unbalanced = "unbalanced quotes; close each quote, and follow it with a space"

// assignment is a value for a setting, and the place where it was given.
type assignment struct {
	name   string // as given
	words  []string
	source string // "flag --port", "DUVA_PORT", "duva.conf:12"
	file   string // from which a secret was read; "": none

	// valueOf is the secret setting whose flag comes directly before this flag, or "". If this flag is unknown, it is
	// probably a password that begins with two dashes.
	valueOf string

	inLine   bool // it is a line of a file, so quotes have decided where its words end
	included bool // it is in a file that another file or a flag includes
	wrap     wrapping
}

// fileReader reads a settings file and the files that it includes. The syntax is Redis's:
//
//	# a line of its own is a comment
//	port 7000
//	save 3600 1
//	logfile "a name with blanks \x41.log"
//	include other.conf
type fileReader struct {
	read   func(string) ([]byte, error)
	glob   func(string) ([]string, error) // see Files
	main   string                         // the settings file; "": none, or it has been read
	folder string                         // see relativeTo; "": the file lacks that line, or has been read
	files  int
	depth  int               // of the file that is being read; 0: it is not included
	dir    string            // the latest value of the setting dir
	found  map[string]string // the paths of the included names that begin at dir
	signed bool              // CONFIG REWRITE has written the settings file
	result []assignment
	faults Faults
}

// file reads one file. source is the place that names the file.
func (r *fileReader) file(name, source string) {
	fault := func(format string, args ...any) {
		r.faults = append(r.faults, Fault{Setting: "file", Value: name, Source: source, Problem: fmt.Sprintf(format, args...)})
	}
	if r.files++; r.files > maxFiles {
		if r.files == maxFiles+1 {
			fault("there are more than %d configuration files; check whether a file includes itself", maxFiles)
		}
		return
	}
	data, err := r.read(name)
	if err != nil {
		fault("%s", fileProblem(name, source, err))
		return
	}
	if len(data) > maxFileBytes {
		fault("it is larger than %d bytes; check that it is a configuration file", maxFileBytes)
		return
	}
	text, err := PlainText(data)
	if err != nil {
		fault("%v", err)
		return
	}
	for _, line := range unwrap(text) {
		r.line(line.text, fmt.Sprintf("%s:%d", name, line.number), line.wrap)
	}
}

func (r *fileReader) line(line, source string, wrap wrapping) {
	line = strings.TrimSpace(line)
	if line == "" || line[0] == '#' {
		r.signed = r.signed || line == signature && r.depth == 0
		if guard := guardBehind(line); guard != "" {
			r.faults = append(r.faults, gluedFault(guard, source))
		}
		return
	}
	words, ok := splitWords(line)
	problem := garbled(line)
	if problem == "" && !ok {
		problem = unbalanced
	}
	if problem != "" {
		r.faults = append(r.faults, Fault{Setting: "line", Value: knownName(line), Source: source, Problem: problem})
		return
	}
	if wrap.problem != "" {
		r.faults = append(r.faults, wrap.fault(words[0], source))
		return
	}
	r.add(assignment{name: words[0], words: words[1:], source: source, inLine: true, wrap: wrap})
}

// garbled returns the reason why a line does not have the form of a setting, or "".
func garbled(line string) string {
	first, _, _ := resp.NextWord([]byte(line))
	name := leadingName(string(first))
	rest := string(first[len(name):])
	switch {
	case Invisible(rest) != "":
		return "it contains " + Invisible(rest) + "; retype the line"
	case strings.HasPrefix(rest, "=") || strings.HasPrefix(rest, ":"):
		return "separate the name and the value with a space, not with " + rest[:1]
	case name == "" || rest != "":
		return "expected the name of a setting; comments begin with #"
	}
	if name = canonical(name); name == "user" || name == "requirepass" { // any text is a valid name or password
		if i := strings.IndexAny(line, `"'`); i >= 0 {
			line = line[:i]
		}
		if what := Invisible(line); what != "" {
			return "it contains " + what + "; retype the line, or put the word in quotes"
		}
	}
	return ""
}

// leadingName returns the longest start of text that could be the name of a setting. Those of modules have dots.
func leadingName(text string) string {
	rest := strings.TrimLeft(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.")
	return text[:len(text)-len(rest)]
}

// knownName returns the name of the setting with which a line begins. Faults show no more, because any other word may be a password.
func knownName(line string) string {
	if name := leadingName(line); lookup(canonical(name)) != nil || lookupForeign(name) != nil {
		return name
	}
	return "(hidden)"
}

// firstWord returns the first word of a line. Faults show no more, because the rest may be a password.
func firstWord(line string) string { return strings.Fields(line)[0] }

// splitWords splits a line into words: see resp.NextWord. ok is false if a quote is not closed, or if a character follows the closing quote
// directly.
func splitWords(line string) (words []string, ok bool) {
	for rest := []byte(line); ; {
		word, behind, ok := resp.NextWord(rest)
		if word == nil || !ok {
			return words, ok
		}
		words, rest = append(words, string(word)), behind
	}
}

// AppendQuoted appends text as one word in double quotes, with Redis's escapes for bytes that are not
// printable. splitWords reads it back.
func AppendQuoted[T string | []byte](dst []byte, text T) []byte {
	const hex = "0123456789abcdef"
	dst = append(dst, '"')
	for i := range len(text) {
		c := text[i]
		if at := strings.IndexByte("\\\"\n\r\t\a\b", c); at >= 0 {
			dst = append(dst, '\\', "\\\"nrtab"[at])
		} else if c >= ' ' && c <= '~' {
			dst = append(dst, c)
		} else {
			dst = append(dst, '\\', 'x', hex[c>>4], hex[c&15])
		}
	}
	return append(dst, '"')
}
