package lua

import (
	"errors"
	"math"
	"strconv"
	"strings"
)

// token is a kind of token. One with a single character is that character.
type token int

const (
	tokenEnd token = iota + 256 // the end of the text
	tokenName
	tokenString
	tokenNumber
	tokenConcat // ..
	tokenDots   // ...
	tokenEq
	tokenGE
	tokenLE
	tokenNE
	tokenAnd
	tokenBreak
	tokenDo
	tokenElse
	tokenElseif
	tokenEndWord
	tokenFalse
	tokenFor
	tokenFunction
	tokenIf
	tokenIn
	tokenLocal
	tokenNil
	tokenNot
	tokenOr
	tokenRepeat
	tokenReturn
	tokenThen
	tokenTrue
	tokenUntil
	tokenWhile
)

var tokenTexts = [...]string{"<eof>", "<name>", "<string>", "<number>", "..", "...", "==", ">=", "<=", "~=",
	"and", "break", "do", "else", "elseif", "end", "false", "for", "function", "if", "in", "local", "nil", "not", "or",
	"repeat", "return", "then", "true", "until", "while"}

var words = func() map[string]token {
	m := map[string]token{}
	for t := tokenAnd; t <= tokenWhile; t++ {
		m[t.String()] = t
	}
	return m
}()

func (t token) String() string {
	switch {
	case t >= tokenEnd:
		return tokenTexts[t-tokenEnd]
	case t < ' ' || t == 0x7f:
		return "char(" + strconv.Itoa(int(t)) + ")"
	}
	return string([]byte{byte(t)})
}

// lexer splits a text into tokens. The first error remains: from then on all tokens are tokenEnd.
type lexer struct {
	chunk string // the name of the text in errors
	text  string
	at    int // the next byte
	line  int
	err   *Error

	// The current token.
	kind   token
	begins int     // where it begins
	word   string  // the name, or the bytes of the string
	number float64 // of tokenNumber
	before int     // the line of the token before it
}

// fail records an error at the current line. near is the text that it names, or "".
func (l *lexer) fail(text, near string) {
	if l.err != nil {
		return
	}
	text = l.chunk + ":" + strconv.Itoa(l.line) + ": " + text
	if near != "" {
		text += " near '" + near + "'"
	}
	l.err = &Error{Value: newString(text)}
	l.kind, l.at = tokenEnd, len(l.text)
}

// failHere records an error that names the current token.
func (l *lexer) failHere(text string) { l.fail(text, l.here()) }

// here returns the text of the current token for an error.
func (l *lexer) here() string {
	switch l.kind {
	case tokenName, tokenNumber:
		return l.text[l.begins:l.at]
	case tokenString:
		// Lua shows the string between its delimiters, with its escapes already converted.
		raw := l.text[l.begins:l.at]
		if raw[0] == '[' {
			return raw
		}
		return raw[:1] + l.word + raw[:1]
	}
	return l.kind.String()
}

// peek returns a byte after the current one, or 0 at the end.
func (l *lexer) peek(ahead int) byte {
	if l.at+ahead < len(l.text) {
		return l.text[l.at+ahead]
	}
	return 0
}

// newLine skips the end of a line, which may have two bytes.
func (l *lexer) newLine() {
	c := l.text[l.at]
	l.at++
	if n := l.peek(0); (n == '\n' || n == '\r') && n != c {
		l.at++
	}
	l.line++
}

// advance reads the next token. After an error it is tokenEnd.
func (l *lexer) advance() {
	if l.scan(); l.err != nil {
		l.kind = tokenEnd
	}
}

func (l *lexer) scan() {
	l.before = l.line
	for l.err == nil {
		l.begins = l.at
		if l.at >= len(l.text) {
			l.kind = tokenEnd
			return
		}
		switch c := l.text[l.at]; c {
		case '\n', '\r':
			l.newLine()
		case ' ', '\t', '\v', '\f':
			l.at++
		case '-':
			if l.peek(1) != '-' {
				l.one('-')
				return
			}
			l.comment()
		case '[':
			if level := l.bracket(); level >= 0 {
				l.word, l.kind = l.long(level, "string"), tokenString
				return
			} else if level < -1 {
				l.fail("invalid long string delimiter", l.text[l.begins:l.at])
				return
			}
			l.one('[')
			return
		case '=':
			l.pair('=', tokenEq)
			return
		case '<':
			l.pair('=', tokenLE)
			return
		case '>':
			l.pair('=', tokenGE)
			return
		case '~':
			l.pair('=', tokenNE)
			return
		case '"', '\'':
			l.quoted(c)
			return
		case '.':
			switch {
			case l.peek(1) == '.' && l.peek(2) == '.':
				l.kind, l.at = tokenDots, l.at+3
			case l.peek(1) == '.':
				l.kind, l.at = tokenConcat, l.at+2
			case isDigit(l.peek(1)):
				l.numeral()
			default:
				l.one('.')
			}
			return
		default:
			switch {
			case isDigit(c):
				l.numeral()
			case isLetter(c):
				for l.at < len(l.text) && (isLetter(l.text[l.at]) || isDigit(l.text[l.at])) {
					l.at++
				}
				l.word, l.kind = l.text[l.begins:l.at], tokenName
				if reserved, ok := words[l.word]; ok {
					l.kind = reserved
				}
			default:
				l.one(token(c))
			}
			return
		}
	}
}

func (l *lexer) one(t token) { l.kind, l.at = t, l.at+1 }

// pair reads an operator that has a second character in one of its forms.
func (l *lexer) pair(second byte, both token) {
	if l.peek(1) == second {
		l.kind, l.at = both, l.at+2
		return
	}
	l.one(token(l.text[l.at]))
}

func isDigit(c byte) bool  { return c-'0' < 10 }
func isLetter(c byte) bool { return c|0x20-'a' < 26 || c == '_' }

// comment skips a comment.
func (l *lexer) comment() {
	l.at += 2
	if l.peek(0) == '[' {
		l.begins = l.at
		if level := l.bracket(); level >= 0 {
			l.long(level, "comment")
			return
		}
	}
	for l.at < len(l.text) && l.text[l.at] != '\n' && l.text[l.at] != '\r' {
		l.at++
	}
}

// bracket returns the number of equals signs of a long bracket like [==[. It returns -1 if there is only one bracket, and less if the
// second one is missing.
func (l *lexer) bracket() int {
	n := 0
	for l.peek(1+n) == '=' {
		n++
	}
	if l.peek(1+n) == '[' {
		return n
	}
	if n > 0 {
		l.at += 1 + n
	}
	return -1 - n
}

// long reads the text between long brackets.
func (l *lexer) long(level int, what string) string {
	l.at += level + 2
	if c := l.peek(0); l.at < len(l.text) && (c == '\n' || c == '\r') {
		l.newLine()
	}
	closing := "]" + strings.Repeat("=", level) + "]"
	from, lines := l.at, []byte(nil)
	for l.at < len(l.text) {
		switch c := l.text[l.at]; {
		case c == ']' && strings.HasPrefix(l.text[l.at:], closing):
			content := l.text[from:l.at]
			l.at += len(closing)
			if lines != nil {
				return string(append(lines, content...))
			}
			return content
		case c == '\n' || c == '\r':
			lines = append(append(lines, l.text[from:l.at]...), '\n')
			l.newLine()
			from = l.at
		default:
			l.at++
		}
	}
	l.fail("unfinished long "+what, tokenEnd.String())
	return ""
}

// escapes are the characters after a backslash that mean another one.
var escapes = map[byte]byte{'a': '\a', 'b': '\b', 'f': '\f', 'n': '\n', 'r': '\r', 't': '\t', 'v': '\v'}

// quoted reads a string between quotes.
func (l *lexer) quoted(quote byte) {
	l.at++
	from := l.at
	var b []byte // the string, if it has escapes
	for {
		if l.at >= len(l.text) {
			l.fail("unfinished string", tokenEnd.String())
			return
		}
		c := l.text[l.at]
		switch c {
		case quote:
			l.word, l.kind = l.text[from:l.at], tokenString
			if b != nil {
				l.word = string(append(b, l.word...))
			}
			l.at++
			return
		case '\n', '\r':
			l.fail("unfinished string", string(quote)+string(b)+l.text[from:l.at])
			return
		default:
			l.at++
			continue
		case '\\':
		}
		b = append(b, l.text[from:l.at]...)
		l.at++
		if l.at >= len(l.text) {
			continue
		}
		c = l.text[l.at]
		switch {
		case c == '\n' || c == '\r':
			b = append(b, '\n')
			l.newLine()
		case isDigit(c):
			n := 0
			for i := 0; i < 3 && isDigit(l.peek(0)); i++ {
				n = n*10 + int(l.peek(0)-'0')
				l.at++
			}
			if n > math.MaxUint8 {
				l.fail("escape sequence too large", string(quote)+string(b))
				return
			}
			b = append(b, byte(n))
		default:
			if e, ok := escapes[c]; ok {
				c = e
			}
			b = append(b, c)
			l.at++
		}
		from = l.at
	}
}

// numeral reads a number.
func (l *lexer) numeral() {
	for isDigit(l.peek(0)) || l.peek(0) == '.' {
		l.at++
	}
	if l.peek(0)|0x20 == 'e' {
		l.at++
		if c := l.peek(0); c == '+' || c == '-' {
			l.at++
		}
	}
	for isDigit(l.peek(0)) || isLetter(l.peek(0)) {
		l.at++
	}
	l.kind = tokenNumber
	var ok bool
	if l.number, ok = parseNumber(l.text[l.begins:l.at]); !ok {
		l.fail("malformed number", l.text[l.begins:l.at])
	}
}

// parseNumber converts a string to a number as C's strtod does: it accepts spaces around it, hexadecimal numbers, inf and nan. As in
// Redis, the string ends at a zero byte.
func parseNumber(s string) (float64, bool) {
	if f, ok := parseShort(s); ok {
		return f, true
	}
	if !isDecimal(s) {
		return parseUnusual(s)
	}
	f, err := strconv.ParseFloat(s, 64)
	return f, err == nil || errors.Is(err, strconv.ErrRange)
}

// isDecimal reports whether a string has only the characters of decimal numbers.
func isDecimal(s string) bool {
	for i := range len(s) {
		if c := s[i]; !isDigit(c) && c != '.' && c != '-' && c != '+' && c|0x20 != 'e' {
			return false
		}
	}
	return true
}

// parseUnusual is parseNumber for all other strings.
func parseUnusual(s string) (float64, bool) {
	s = strings.Trim(cString(s), " \t\n\v\f\r")
	if len(s) == 0 || strings.IndexByte(s, '_') >= 0 {
		return 0, false
	}
	digits := strings.TrimLeft(s, "+-")
	if len(s)-len(digits) > 1 {
		return 0, false
	}
	if strings.EqualFold(digits, "nan") {
		s = digits // Go accepts no sign before it
	}
	if len(digits) > 1 && digits[0] == '0' && digits[1]|0x20 == 'x' && !strings.ContainsAny(digits, "pP") {
		s += "p0"
	}
	f, err := strconv.ParseFloat(s, 64)
	return f, err == nil || errors.Is(err, strconv.ErrRange)
}

// parseShort is parseNumber for at most 15 digits with or without a point. Then the digits and the power of ten are exact, and so is
// their quotient once it is rounded.
func parseShort(s string) (float64, bool) {
	if len(s) > 16 {
		return 0, false
	}
	digits, point := uint64(0), -1
	for i := range len(s) {
		switch c := s[i] - '0'; {
		case c < 10:
			digits = digits*10 + uint64(c)
		case s[i] == '.' && point < 0:
			point = i
		default:
			return 0, false
		}
	}
	switch {
	case point < 0:
		return float64(digits), len(s) > 0 && len(s) < 16
	case len(s) == 1:
		return 0, false
	}
	return float64(digits) / tens[len(s)-1-point], true
}

var tens = [16]float64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15}
