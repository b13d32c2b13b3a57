package jsondoc

import (
	"errors"
	"io"
	"regexp"
	"regexp/syntax"
	"unicode/utf8"
)

// pattern is the regular expression of the operator =~.
type pattern struct {
	*regexp.Regexp
	size int // source length plus the estimated number of instructions
}

var errPatternSize = errors.New("the regular expressions are too large")

// compilePattern compiles a regular expression. It fails if the pattern's size would exceed limit.
func compilePattern(text []byte, limit int) (pattern, error) {
	if len(text) > limit {
		return pattern{}, errPatternSize
	}
	tree, err := syntax.Parse(string(text), syntax.Perl)
	if err != nil {
		return pattern{}, err
	}
	size := len(text) + instructions(tree)
	if size > limit {
		return pattern{}, errPatternSize
	}
	compiled, err := regexp.Compile(string(text))
	return pattern{compiled, size}, err
}

// instructions estimates the length of the program for a regular expression.
func instructions(tree *syntax.Regexp) int {
	n := 1
	if tree.Op == syntax.OpLiteral {
		n = len(tree.Rune)
	}
	for _, sub := range tree.Sub {
		n += instructions(sub)
	}
	if tree.Op == syntax.OpRepeat {
		n *= max(1, tree.Min, tree.Max)
	}
	return n
}

// contains reports whether a string contains a match of a pattern.
func (w *Workspace) contains(v Value, p pattern) bool {
	return p.MatchReader(&meteredReader{w: w, text: w.Text(v), effort: valueEffort + p.size})
}

// meteredReader feeds runes to a regular expression, which can be slow per rune. It charges effort for each rune, so
// that matching can pause or stop.
type meteredReader struct {
	w      *Workspace
	text   []byte
	effort int // cost per rune
}

func (m *meteredReader) ReadRune() (r rune, size int, err error) {
	if len(m.text) == 0 || m.w.exhausted() {
		return 0, 0, io.EOF
	}
	m.w.Spend(m.effort)
	r, size = utf8.DecodeRune(m.text)
	m.text = m.text[size:]
	return r, size, nil
}
