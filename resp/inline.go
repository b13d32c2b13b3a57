package resp

import (
	"bytes"
	"strings"
)

// inline reads an inline command, which is a line of words:
//
//	SET greeting "hello\r\n" 'it\'s'
//
// It splits the line with the rules of Redis's sdssplitargs and appends the words to args. A blank line has no
// words. The words alias the line, because quotes and escapes are resolved in place. inline returns false if the
// line is not complete, or after an error.
func (p *Parser) inline() bool {
	in := &p.in
	stop := min(in.end, in.pos+p.limits.maxInline()+1)
	p.scanned = min(p.scanned, stop-in.pos) // SetLimits may have lowered the limit since the last scan
	n := bytes.IndexByte(in.buf[in.pos+p.scanned:stop], '\n')
	if n < 0 {
		p.scanned = stop - in.pos
		if p.scanned > p.limits.maxInline() {
			p.fail(errInlineTooBig)
		}
		return false
	}
	n += p.scanned
	line := in.buf[in.pos : in.pos+n]
	in.pos += n + 1
	p.scanned = 0
	if n > 0 && line[n-1] == '\r' {
		line = line[:n-1]
	}
	for {
		word, rest, ok := NextWord(line)
		switch {
		case !ok:
			return p.fail(errUnbalancedQuotes)
		case word == nil:
			return true
		case len(word) >= OwnedBytes:
			word = append([]byte(nil), word...)
			p.foreign = true
		}
		p.args = append(p.args, word)
		line = rest
	}
}

// NextWord returns the first word of a line and the rest. The word is nil if the line is blank. ok is false if a
// quote is not closed, or if it is followed by anything but a blank.
//
// A word ends at a blank outside quotes. Quotes may begin in the middle of a word. A word without its quotes and
// escapes is never longer than its source, so NextWord writes it over the source.
func NextWord(line []byte) (word, rest []byte, ok bool) {
	i := 0
	for i < len(line) && isSpace(line[i]) {
		i++
	}
	start := i
	for i < len(line) && line[i] != '"' && line[i] != '\'' && !endsWord(line[i]) {
		i++
	}
	if i == len(line) || endsWord(line[i]) {
		if i == start {
			return nil, nil, true
		}
		return line[start:i:i], line[i:], true
	}
	out := line[start:i]
	if line[i] == '"' {
		out, rest, ok = doubleQuoted(out, line[i+1:])
	} else {
		out, rest, ok = singleQuoted(out, line[i+1:])
	}
	return out[:len(out):len(out)], rest, ok && (len(rest) == 0 || isSpace(rest[0]))
}

// doubleQuoted appends the text up to the closing quote to out, and resolves its escapes.
func doubleQuoted(out, in []byte) (word, rest []byte, ok bool) {
	for i := 0; i < len(in); i++ {
		c := in[i]
		switch {
		case c == '"':
			return out, in[i+1:], true
		case c != '\\' || i+1 == len(in):
		case in[i+1] == 'x' && i+3 < len(in) && isHex(in[i+2]) && isHex(in[i+3]):
			c = fromHex(in[i+2])<<4 | fromHex(in[i+3])
			i += 3
		default:
			i++
			c = unescape(in[i])
		}
		out = append(out, c)
	}
	return out, nil, false
}

// singleQuoted appends the text up to the closing quote to out. Only the quote itself can be escaped.
func singleQuoted(out, in []byte) (word, rest []byte, ok bool) {
	for i := 0; i < len(in); i++ {
		c := in[i]
		switch {
		case c == '\'':
			return out, in[i+1:], true
		case c == '\\' && i+1 < len(in) && in[i+1] == '\'':
			i++
			c = '\''
		}
		out = append(out, c)
	}
	return out, nil, false
}

func unescape(c byte) byte {
	if i := strings.IndexByte("nrtba", c); i >= 0 {
		return "\n\r\t\b\a"[i]
	}
	return c
}

// isSpace reports whether c may separate words, like isspace in C.
func isSpace(c byte) bool { return c == ' ' || c >= '\t' && c <= '\r' }

// endsWord reports whether c ends a word outside quotes. Vertical tabs and form feeds do not, although they are
// skipped before a word.
func endsWord(c byte) bool { return c == ' ' || c == '\t' || c == '\r' || c == '\n' }

func isHex(c byte) bool {
	return c >= '0' && c <= '9' || c|0x20 >= 'a' && c|0x20 <= 'f'
}

func fromHex(c byte) byte {
	if c <= '9' {
		return c - '0'
	}
	return c | 0x20 - 'a' + 10
}
