package jsondoc

import (
	"bytes"
	"fmt"
	"unicode/utf8"
)

// SyntaxError says where and why a text is not JSON.
type SyntaxError struct {
	Line, Column int // both begin at 1; the column counts bytes
	Problem      string
}

func (e *SyntaxError) Error() string {
	return fmt.Sprintf("invalid JSON: %s at line %d column %d", e.Problem, e.Line, e.Column)
}

// Compact checks that text is one value as in RFC 8259, and appends its compact form, which is never longer. It ignores a
// byte order mark. If an object has a name twice, the last value takes the place of the first.
//
// The error is a *SyntaxError, ErrTooDeep or ErrTooLarge.
func (w *Workspace) Compact(dst, text []byte) (Value, error) {
	text = bytes.TrimPrefix(text, []byte("\xef\xbb\xbf"))
	c := compactor{w: w, in: text, out: Grow(dst, min(len(text), MaxBytes)), base: len(dst)}
	w.members = w.members[:0] // an error leaves some behind
	if c.value(0) {
		if c.peek(); c.at < len(text) {
			c.fail("unexpected text after the value")
		}
	}
	if c.err != nil {
		return dst, c.err
	}
	return c.out, nil
}

// compactor is a recursive descent parser. Its methods report whether they have succeeded, and set err otherwise.
type compactor struct {
	w    *Workspace
	in   []byte
	at   int // in in
	out  []byte
	base int // where the value starts in out
	err  error
}

func (c *compactor) fail(problem string) bool {
	switch {
	case c.at == len(c.in):
		problem = "unexpected end of the text"
	case c.at < 2 && len(c.in) > 1 && (c.in[0] == 0 || c.in[1] == 0 || c.in[0] >= 0xfe):
		problem = "expected text in UTF-8, not UTF-16 or binary data,"
	}
	before := c.in[:c.at]
	c.err = &SyntaxError{Line: 1 + bytes.Count(before, []byte("\n")), Column: c.at - bytes.LastIndexByte(before, '\n'), Problem: problem}
	return false
}

// peek skips white space and returns the next byte, or 0 at the end.
func (c *compactor) peek() byte {
	for ; c.at < len(c.in); c.at++ {
		if b := c.in[c.at]; b > ' ' || !isSpace(b) {
			return b
		}
		c.w.Spend(1)
	}
	return 0
}

func isSpace(b byte) bool { return b == ' ' || b == '\n' || b == '\r' || b == '\t' }

// accept copies the next token if it is b.
func (c *compactor) accept(b byte) bool {
	if c.peek() != b {
		return false
	}
	c.out = append(c.out, b)
	c.at++
	return true
}

// copy copies the next n bytes.
func (c *compactor) copy(n int) bool {
	if len(c.out)-c.base+n > MaxBytes {
		c.err = ErrTooLarge
		return false
	}
	c.out = append(c.out, c.in[c.at:c.at+n]...)
	c.at += n
	c.w.Spend(valueEffort + n)
	return true
}

// value copies a value that lies in depth arrays and objects.
func (c *compactor) value(depth int) bool {
	switch b := c.peek(); {
	case b == '"':
		return c.string()
	case b == '-' || isDigit(b):
		n, problem := scanNumber(c.in[c.at:])
		if problem != "" {
			return c.fail(problem)
		}
		return c.copy(n)
	case isOpening(b) && depth == MaxDepth:
		c.err = ErrTooDeep
		return false
	case b == '[':
		return c.copy(1) && c.array(depth+1) && c.copy(1)
	case b == '{':
		return c.copy(1) && c.object(depth+1) && c.copy(1)
	}
	if n := scanWord(c.in[c.at:]); n > 0 {
		return c.copy(n)
	}
	return c.fail("expected value")
}

// scanWord returns the length of the word true, false or null at the start of text, or 0.
func scanWord(text []byte) int {
	for _, word := range [...]string{"true", "false", "null"} {
		if hasPrefix(text, word) {
			return len(word)
		}
	}
	return 0
}

func hasPrefix(text []byte, prefix string) bool {
	return len(text) >= len(prefix) && string(text[:len(prefix)]) == prefix
}

// array copies the elements of an array, and stops at its closing bracket.
func (c *compactor) array(depth int) bool {
	for more := c.peek() != ']'; more; more = c.accept(',') {
		if !c.value(depth) {
			return false
		}
	}
	return c.peek() == ']' || c.fail("expected ',' or ']'")
}

// object copies the members of an object, and stops at its closing brace.
func (c *compactor) object(depth int) bool {
	first := len(c.w.members)
	for more := c.peek() != '}'; more; more = c.accept(',') {
		if c.peek() != '"' {
			return c.fail("expected a name in double quotes")
		}
		lead := len(c.out) - c.base
		if !c.string() {
			return false
		}
		if !c.accept(':') {
			return c.fail("expected ':'")
		}
		start := len(c.out) - c.base
		if !c.value(depth) {
			return false
		}
		c.w.members = append(c.w.members, member{lead: int32(lead), start: int32(start), end: int32(len(c.out) - c.base)})
	}
	if c.peek() != '}' {
		return c.fail("expected ',' or '}'")
	}
	c.dropDuplicates(first)
	return true
}

// dropDuplicates rewrites the members at the end of out, which are w.members[first:], if a name occurs twice.
func (c *compactor) dropDuplicates(first int) {
	w, text := c.w, c.out[c.base:]
	x := w.indexFrom(text, first)
	from, found := int32(0), false
	if len(x.members) > 0 {
		from = x.members[0].lead
	}
	for i := len(x.order) - 1; i > 0; i-- {
		w.Spend(4)
		earlier, later := &x.members[x.order[i-1]], &x.members[x.order[i]]
		if bytes.Equal(earlier.name(text), later.name(text)) {
			*earlier = *later
			later.marked, found = true, true
		}
	}
	if found {
		unique := w.text[0][:0]
		for _, m := range x.members {
			if !m.marked {
				unique = append(w.Append(unique, text[m.lead:m.end]), ',')
			}
		}
		c.out, w.text[0] = w.Append(c.out[:c.base+int(from)], unique[:len(unique)-1]), unique
	}
	x.release()
}

// plain marks the ASCII characters that stand for themselves in a string.
var plain = func() (table [256]bool) {
	for b := ' '; b < utf8.RuneSelf; b++ {
		table[b] = b != '"' && b != '\\'
	}
	return table
}()

// plainPrefix returns the length of the characters at the start of text that stand for themselves in a string.
func plainPrefix(text []byte) (n int) {
	for {
		for n < len(text) && plain[text[n]] {
			n++
		}
		if n == len(text) || text[n] < utf8.RuneSelf {
			return n
		}
		_, size := utf8.DecodeRune(text[n:])
		if size == 1 {
			return n
		}
		n += size
	}
}

func (c *compactor) string() bool {
	for quote := 1; ; quote = 0 {
		rest := c.in[c.at:]
		n := quote + plainPrefix(rest[quote:min(len(rest), SliceEffort)])
		if n < len(rest) && rest[n] == '"' {
			return c.copy(n + 1)
		}
		if !c.copy(n) {
			return false
		}
		switch {
		case n > 0: // the window has ended, or the next round looks at the byte that stopped this one
		case len(rest) == 0 || rest[0] < ' ':
			return c.fail("a control character in a string must be escaped")
		case rest[0] != '\\':
			return c.fail("invalid UTF-8")
		default:
			r, size := unescape(rest)
			if size == 0 {
				return c.fail("invalid escape or unpaired surrogate")
			}
			c.out = appendRune(c.out, r)
			c.at += size
		}
	}
}
