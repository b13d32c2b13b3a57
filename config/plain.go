package config

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

const byteOrderMark = "\ufeff"

// Byte order marks at the start of a UTF-16 file.
var (
	littleMark = []byte{0xff, 0xfe}
	bigMark    = []byte{0xfe, 0xff}
)

var (
	lineEnds     = strings.NewReplacer("\r\n", "\n", "\r", "\n")
	rareLineEnds = strings.NewReplacer("\u0085", "\n", "\u2028", "\n", "\u2029", "\n")
)

// PlainText normalizes a hand-edited text file to UTF-8, without byte order marks, and with \n line endings. The file
// may be UTF-16 if it starts with a byte order mark. Otherwise, invalid UTF-8 is left unchanged, because a password may
// contain any bytes. Errors give the line and the cause, but never any of the contents.
func PlainText(data []byte) (string, error) {
	text := string(data)
	if order := utf16Order(data); order != nil {
		if len(data)%2 != 0 {
			return "", errors.New("it begins in UTF-16 and ends in another encoding: save it as UTF-8")
		}
		units := make([]uint16, len(data)/2)
		for i := range units {
			units[i] = order.Uint16(data[2*i:])
		}
		text = string(utf16.Decode(units))
		if line := lineWith(text, isAppendedASCII); line > 0 {
			return "", fmt.Errorf(
				"it begins in UTF-16 and continues in another encoding in line %d: save it as UTF-8", line)
		}
	}
	if text = lineEnds.Replace(text); !strings.Contains(text, "\n") {
		text = rareLineEnds.Replace(text)
	}
	if line := lineWith(text, func(line string) bool { return strings.Contains(line, "\x00") }); line > 0 {
		return "", fmt.Errorf(
			"line %d has zero bytes, as UTF-32 has, or UTF-16 without a byte order mark: save it as UTF-8", line)
	}
	var plain strings.Builder
	for line := range strings.Lines(text) { // concatenated files have several marks
		plain.WriteString(strings.TrimLeft(line, byteOrderMark))
	}
	return plain.String(), nil
}

// utf16Order returns the byte order indicated by the byte order mark at the start of data, or nil.
func utf16Order(data []byte) binary.ByteOrder {
	switch {
	case bytes.HasPrefix(data, littleMark):
		return binary.LittleEndian
	case bytes.HasPrefix(data, bigMark):
		return binary.BigEndian
	}
	return nil
}

// isAppendedASCII reports whether a line that was decoded as UTF-16 is really ASCII that a shell appended to the file.
// In that case each character consists of two ASCII bytes, and the last one contains the newline.
func isAppendedASCII(line string) bool {
	last, _ := utf8.DecodeLastRuneInString(line)
	return (last>>8 == '\n' || last&0xff == '\n') &&
		!strings.ContainsFunc(line, func(r rune) bool { return r < 0x100 || r&0x8080 != 0 })
}

// lineWith returns the number of the first line that satisfies the predicate, or 0.
func lineWith(text string, has func(line string) bool) int {
	number := 0
	for line := range strings.Lines(text) {
		if number++; has(line) {
			return number
		}
	}
	return 0
}

// Invisible describes the first non-ASCII character in text that looks like a space or is invisible, or returns "" if
// there is none. Text copied from a web page often contains such characters.
func Invisible(text string) string {
	for i, r := range text {
		switch {
		case r == '\u00a0', r == utf8.RuneError && text[i] == 0xa0: // 0xa0 is the Latin-1 encoding
			return "a no-break space (U+00A0)"
		case r >= utf8.RuneSelf && (unicode.IsSpace(r) || unicode.Is(unicode.Cf, r)):
			return fmt.Sprintf("an invisible character (%U)", r)
		}
	}
	return ""
}

// passwordIn returns the password in a file, which must contain nothing else except blank lines.
func passwordIn(data []byte) (string, error) {
	text, err := PlainText(data)
	if err != nil {
		return "", err
	}
	blank := func(line string) bool { return strings.TrimSpace(line) == "" }
	switch text = strings.Join(slices.DeleteFunc(strings.Split(text, "\n"), blank), "\n"); {
	case text == "":
		return "", errors.New("it is empty, so the server would have no password: write the password into it")
	case strings.Contains(text, "\n"):
		return "", errors.New("it has several lines: remove everything but the password, including comments")
	case Invisible(text) != "":
		return "", fmt.Errorf("the password has %s: remove it", Invisible(text))
	}
	return text, nil
}

// SecretIn extracts a cluster secret from the contents of its file. Text files that differ only in encoding (UTF-8 or
// UTF-16), line endings, comments and whitespace around lines give the same secret. Any other data is only trimmed of
// surrounding whitespace. The result is empty if the file contains no secret.
func SecretIn(data []byte) []byte {
	data = bytes.TrimSpace(data)
	whole := data
	// If TrimSpace removed half of a big-endian UTF-16 newline, drop the other half.
	if bytes.HasPrefix(data, bigMark) && len(data)%2 != 0 && data[len(data)-1] == 0 {
		whole = data[:len(data)-1]
	}
	text, err := PlainText(whole)
	if err != nil || !utf8.ValidString(text) {
		return data
	}
	var lines []string
	for line := range strings.Lines(text) {
		line = strings.TrimFunc(line, func(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) })
		// Only a # that stands alone starts a comment, because a secret may begin with one.
		if line != "" && line != "#" && !strings.HasPrefix(line, "# ") {
			lines = append(lines, line)
		}
	}
	return []byte(strings.Join(lines, "\n"))
}
