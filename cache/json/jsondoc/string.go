package jsondoc

import (
	"bytes"
	"encoding/hex"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// The byte escapedBytes[i] is written as a backslash and escapeLetters[i].
const (
	escapedBytes  = "\"\\\b\f\n\r\t"
	escapeLetters = `"\bfnrt`
)

// Text returns the contents of the string v, unquoted and unescaped. The result either aliases v or is valid only until
// the next use of w.
func (w *Workspace) Text(v Value) []byte { return w.decode(v, &w.text[0]) }

// decode is like Text, but uses buffer if the string contains escapes.
func (w *Workspace) decode(v Value, buffer *[]byte) []byte {
	rest := []byte(v[1 : len(v)-1])
	n := bytes.IndexByte(rest, '\\')
	if n < 0 {
		w.Spend(len(rest) >> copyShift)
		return rest
	}
	text := (*buffer)[:0]
	for ; n >= 0; n = bytes.IndexByte(rest, '\\') {
		r, size := unescape(rest[n:])
		text = append(w.Append(text, rest[:n]), byte(r)) // the compact form escapes only ASCII
		rest = rest[n+size:]
		w.Spend(valueEffort)
	}
	*buffer = w.Append(text, rest)
	return *buffer
}

// AppendString appends text, which must be valid UTF-8, as a string in compact form.
func AppendString(dst, text []byte) []byte {
	dst = append(dst, '"')
	for _, b := range text {
		dst = appendByte(dst, b)
	}
	return append(dst, '"')
}

// appendByte appends one byte of the content of a string in compact form.
func appendByte(dst []byte, b byte) []byte {
	if b >= ' ' && b != '"' && b != '\\' {
		return append(dst, b)
	}
	if i := strings.IndexByte(escapedBytes, b); i >= 0 {
		return append(dst, '\\', escapeLetters[i])
	}
	const digits = "0123456789abcdef"
	return append(dst, '\\', 'u', '0', '0', digits[b>>4], digits[b&15])
}

// appendRune appends one character of the content of a string in compact form.
func appendRune(dst []byte, r rune) []byte {
	if r < utf8.RuneSelf {
		return appendByte(dst, byte(r))
	}
	return utf8.AppendRune(dst, r)
}

// unescape decodes the escape sequence at the start of text. size is 0 if the sequence is invalid, for example an
// unpaired surrogate.
func unescape(text []byte) (r rune, size int) {
	if len(text) < 2 {
		return 0, 0
	}
	if i := strings.IndexByte(escapeLetters, text[1]); i >= 0 {
		return rune(escapedBytes[i]), 2
	}
	if text[1] == '/' {
		return '/', 2
	}
	r = codeUnit(text)
	switch {
	case r < 0:
		return 0, 0
	case !utf16.IsSurrogate(r):
		return r, 6
	}
	if r = utf16.DecodeRune(r, codeUnit(text[6:])); r == utf8.RuneError {
		return 0, 0
	}
	return r, 12
}

// codeUnit returns the value of the \uXXXX escape at the start of text, or -1 if there is none.
func codeUnit(text []byte) rune {
	if len(text) < 6 || text[0] != '\\' || text[1] != 'u' {
		return -1
	}
	var unit [2]byte
	if _, err := hex.Decode(unit[:], text[2:6]); err != nil {
		return -1
	}
	return rune(unit[0])<<8 | rune(unit[1])
}
