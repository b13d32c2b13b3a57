package jsondoc

import (
	"bytes"
	"fmt"
	"unicode/utf8"
)

// SyntaxError describes where and why the input is not valid JSON.
type SyntaxError struct {
	Line, Column int // both begin at 1; the column counts bytes
	Problem      string
}

func (e *SyntaxError) Error() string {
	return fmt.Sprintf("invalid JSON: %s at line %d column %d", e.Problem, e.Line, e.Column)
}

// Compact checks that text is a single RFC 8259 value, and appends its compact form, which is never longer. It ignores
// a byte order mark. If an object has duplicate names, the last value is kept, in the position of the first.
//
// The error is a *SyntaxError, ErrTooDeep or ErrTooLarge.
func (w *Workspace) Compact(dst, text []byte) (Value, error) {
	text = bytes.TrimPrefix(text, []byte("\xef\xbb\xbf"))
	c := compactor{w: w, in: text, out: Grow(dst, min(len(text), MaxBytes)), base: len(dst)}
	w.members = w.members[:0] // a previous error may have left entries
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

// compactor is a recursive descent parser. Its methods return false and set err on failure. It copies the input in
// runs, and ends a run wherever the compact form differs from the input.
type compactor struct {
	w       *Workspace
	in      []byte
	at      int // read position in the input
	run     int // in[run:at] has not been copied yet
	charged int // the work for in[:charged] has been passed to Workspace.Spend
	out     []byte
	base    int // where the value starts in out
	err     error
}

// offset returns the position that the next input byte will have in the output value.
func (c *compactor) offset() int32 { return int32(len(c.out) - c.base + c.at - c.run) }

func (c *compactor) flush() {
	c.out = append(c.out, c.in[c.run:c.at]...)
	c.run = c.at
}

// drop omits the next n input bytes from the output.
func (c *compactor) drop(n int) {
	c.flush()
	c.at += n
	c.run = c.at
}

// settleBytes is the amount of input read between calls to settle.
const settleBytes = 4 << 10

// proceed calls settle if it is due. The loops over elements, members and string contents must call it.
func (c *compactor) proceed() bool { return c.at-c.charged < settleBytes || c.settle() }

// settle checks the size limit, copies the pending run, and charges the effort so far.
func (c *compactor) settle() bool {
	if c.offset() > MaxBytes {
		c.err = ErrTooLarge
		return false
	}
	c.flush()
	c.w.Spend(3 * (c.at - c.charged))
	c.charged = c.at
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
	c.err = &SyntaxError{
		Line:    1 + bytes.Count(before, []byte("\n")),
		Column:  c.at - bytes.LastIndexByte(before, '\n'),
		Problem: problem,
	}
	return false
}

const noValue = "expected value"

// peek skips white space and returns the next byte, or 0 at the end.
func (c *compactor) peek() byte {
	if c.at < len(c.in) && c.in[c.at] > ' ' {
		return c.in[c.at]
	}
	return c.peekAfterSpace()
}

func (c *compactor) peekAfterSpace() byte {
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

// accept consumes the next token if it is b.
func (c *compactor) accept(b byte) bool {
	found := c.peek() == b
	if found {
		c.at++
	}
	return found
}

// value reads a value that is nested inside depth arrays and objects.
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

// mayRepeat reports whether two members have the same name. It also returns true if there are too many to compare
// pairwise.
func mayRepeat(text []byte, members []member) bool {
	const few = 24
	if len(members) > few {
		return true
	}
	for i, a := range members {
		for _, b := range members[:i] {
			if a.start-a.lead == b.start-b.lead && text[a.start-3] == text[b.start-3] &&
				bytes.Equal(a.name(text), b.name(text)) {
				return true
			}
		}
	}
	return false
}

// dropDuplicates removes duplicate names from the object at the end of out, whose members are w.members[first:].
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

// plain marks the ASCII characters that need no escaping in a string.
var plain = func() (table [256]bool) {
	for b := ' '; b < utf8.RuneSelf; b++ {
		table[b] = b != '"' && b != '\\'
	}
	return table
}()

// plainPrefix returns the length of the longest prefix of text that is valid UTF-8 and needs no escaping.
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
		case n > 0: // made progress; the next iteration handles whatever stopped the scan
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
