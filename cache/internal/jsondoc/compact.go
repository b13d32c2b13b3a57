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
	if c.value(0) && c.settle() {
		if c.peek(); c.at < len(text) {
			c.fail("unexpected text after the value")
		}
	}
	if c.err != nil {
		return dst, c.err
	}
	c.flush()
	return c.out, nil
}

// compactor is a recursive descent parser. Its methods report whether they have succeeded, and set err otherwise. It
// copies input in runs, which end where the compact form differs from it.
type compactor struct {
	w    *Workspace
	in   []byte
	at   int // the next byte of in
	run  int // in[run:at] has not been copied yet
	paid int // the effort for in[:paid] has been counted
	out  []byte
	base int // where the value starts in out
	err  error
}

// offset returns the place that the next byte of the input will have in the value.
func (c *compactor) offset() int32 { return int32(len(c.out) - c.base + c.at - c.run) }

func (c *compactor) flush() {
	c.out = append(c.out, c.in[c.run:c.at]...)
	c.run = c.at
}

// drop leaves out the next n bytes.
func (c *compactor) drop(n int) {
	c.flush()
	c.at += n
	c.run = c.at
}

// settleBytes is the input that is read between two calls of settle.
const settleBytes = 4 << 10

// proceed calls settle when it is due. Each loop calls it.
func (c *compactor) proceed() bool { return c.at-c.paid < settleBytes || c.settle() }

// settle checks the size, copies the run and counts the effort so far.
func (c *compactor) settle() bool {
	if c.offset() > MaxBytes {
		c.err = ErrTooLarge
		return false
	}
	c.flush()
	c.w.Spend(3 * (c.at - c.paid))
	c.paid = c.at
	return true
}

func (c *compactor) fail(problem string) bool {
	rest := c.in[c.at:]
	switch {
	case len(rest) == 0:
		problem = "unexpected end of the text"
	case c.at < 2 && len(c.in) > 1 && (c.in[0] == 0 || c.in[1] == 0 || c.in[0] >= 0xfe):
		problem = "expected text in UTF-8, not UTF-16 or binary data,"
	case hasPrefix(rest, "NaN") || hasPrefix(rest, "Infinity") || hasPrefix(rest, "-Infinity"):
		problem += " (JSON has no NaN and no Infinity)"
	case hasPrefix(rest, "//") || hasPrefix(rest, "/*"):
		problem += " (JSON has no comments)"
	case isClosing(rest[0]) && bytes.HasSuffix(bytes.TrimSpace(c.in[:c.at]), []byte(",")):
		problem += " (JSON allows no trailing comma)"
	case problem == noValue && (rest[0] == '\'' || 'a' <= rest[0]|0x20 && rest[0]|0x20 <= 'z'):
		problem += " (a string needs double quotes)"
	}
	before := c.in[:c.at]
	c.err = &SyntaxError{Line: 1 + bytes.Count(before, []byte("\n")), Column: c.at - bytes.LastIndexByte(before, '\n'), Problem: problem}
	return false
}

const noValue = "expected value"

// peek skips white space and returns the next byte, or 0 at the end.
func (c *compactor) peek() byte {
	if c.at < len(c.in) && c.in[c.at] > ' ' {
		return c.in[c.at]
	}
	return c.peekBehindSpace()
}

func (c *compactor) peekBehindSpace() byte {
	for c.flush(); c.at < len(c.in); c.run = c.at {
		if b := c.in[c.at]; !isSpace(b) {
			return b
		}
		if c.at++; c.at%settleBytes == 0 {
			c.w.Elapse(settleBytes)
		}
	}
	return 0
}

func isSpace(b byte) bool { return b == ' ' || b == '\n' || b == '\r' || b == '\t' }

// accept passes the next token if it is b.
func (c *compactor) accept(b byte) bool {
	found := c.peek() == b
	if found {
		c.at++
	}
	return found
}

// value reads a value that lies in depth arrays and objects.
func (c *compactor) value(depth int) bool {
	n, problem := 0, noValue
	switch b := c.peek(); {
	case b == '"':
		return c.string()
	case isOpening(b) && depth == MaxDepth:
		c.err = ErrTooDeep
		return false
	case b == '[':
		return c.array(depth + 1)
	case b == '{':
		return c.object(depth + 1)
	case b == '-' || isDigit(b):
		n, problem = scanNumber(c.in[c.at:])
	default:
		n = scanWord(c.in[c.at:])
	}
	c.at += n
	return n > 0 || c.fail(problem)
}

// scanWord returns the length of the word true, false or null at the start of text, or 0.
func scanWord(text []byte) int {
	switch {
	case hasPrefix(text, "true"), hasPrefix(text, "null"):
		return 4
	case hasPrefix(text, "false"):
		return 5
	}
	return 0
}

func hasPrefix(text []byte, prefix string) bool {
	return len(text) >= len(prefix) && string(text[:len(prefix)]) == prefix
}

func (c *compactor) array(depth int) bool {
	c.at++
	for more := c.peek() != ']'; more; more = c.accept(',') {
		if !c.value(depth) || !c.proceed() {
			return false
		}
	}
	return c.accept(']') || c.fail("expected ',' or ']'")
}

func (c *compactor) object(depth int) bool {
	c.at++
	first := len(c.w.members)
	for more := c.peek() != '}'; more; more = c.accept(',') {
		if c.peek() != '"' {
			return c.fail("expected a name in double quotes")
		}
		lead := c.offset()
		if !c.string() {
			return false
		}
		if !c.accept(':') {
			return c.fail("expected ':'")
		}
		start := c.offset()
		if !c.value(depth) || !c.proceed() {
			return false
		}
		c.w.members = append(c.w.members, member{lead: lead, start: start, end: c.offset()})
	}
	if c.peek() != '}' {
		return c.fail("expected ',' or '}'")
	}
	if c.flush(); mayRepeat(c.out[c.base:], c.w.members[first:]) {
		c.dropDuplicates(first)
	}
	c.w.members = c.w.members[:first]
	c.at++
	return true
}

// mayRepeat reports whether two members have the same name, or there are too many to compare all pairs.
func mayRepeat(text []byte, members []member) bool {
	const few = 24
	if len(members) > few {
		return true
	}
	for i, a := range members {
		for _, b := range members[:i] {
			if a.start-a.lead == b.start-b.lead && text[a.start-3] == text[b.start-3] && bytes.Equal(a.name(text), b.name(text)) {
				return true
			}
		}
	}
	return false
}

// dropDuplicates rewrites the members at the end of out, which are w.members[first:], if a name occurs twice.
func (c *compactor) dropDuplicates(first int) {
	w, text := c.w, c.out[c.base:]
	x := w.indexFrom(text, first)
	from, found := x.members[0].lead, false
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
	for c.at++; ; {
		rest := c.in[c.at:]
		n := plainPrefix(rest[:min(len(rest), settleBytes)])
		if c.at += n; n < len(rest) && rest[n] == '"' {
			c.at++
			return true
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
			c.drop(size)
			c.out = appendRune(c.out, r)
		}
		if !c.proceed() {
			return false
		}
	}
}
