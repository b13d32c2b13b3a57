package config

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

const byteOrderMark = "\ufeff"

var lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")

var errUTF16 = errors.New("it begins with the byte order mark of UTF-16 or UTF-32: save it as UTF-8")

// isUTF16 reports whether data begins with the byte order mark of UTF-16.
func isUTF16(data []byte) bool {
	return bytes.HasPrefix(data, []byte("\xff\xfe")) || bytes.HasPrefix(data, []byte("\xfe\xff"))
}

// PlainText returns the text of a hand-edited UTF-8 file, without its byte order mark, and with \n line endings.
// Invalid UTF-8 is left unchanged, because a password may contain any bytes. Errors never quote the contents.
func PlainText(data []byte) (string, error) {
	text := lineEnds.Replace(strings.TrimPrefix(string(data), byteOrderMark))
	switch before, _, hasZero := strings.Cut(text, "\x00"); {
	case isUTF16(data):
		return "", errUTF16
	case hasZero:
		return "", fmt.Errorf("line %d has zero bytes, so the file is probably UTF-16 or UTF-32: save it as UTF-8",
			strings.Count(before, "\n")+1)
	case !strings.Contains(text, "\n") && strings.ContainsAny(text, "\u0085\u2028\u2029"):
		// Read as one line, the whole file could pass for a comment, including its passwords.
		return "", errors.New("its lines end in Unicode separators: save it as UTF-8 with LF or CRLF line endings")
	}
	return text, nil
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

// CheckSecret returns an error if the contents of a file cannot be used as a cluster secret. It refuses UTF-16, although
// a secret may be any bytes, because nodes on 1.1.0 decode such a file and would arrive at a different secret.
func CheckSecret(data []byte) error {
	switch {
	case isUTF16(bytes.TrimSpace(data)):
		return errUTF16
	case len(SecretIn(data)) == 0:
		return errors.New("it is empty or contains only comments; write the same random secret to it on every node")
	}
	return nil
}

// SecretIn extracts a cluster secret from the contents of its file. UTF-8 files that differ only in byte order marks,
// line endings, comments and whitespace around lines give the same secret. Any other data is only trimmed of
// surrounding whitespace. The result is empty if the file contains no secret.
func SecretIn(data []byte) []byte {
	data = bytes.TrimSpace(data)
	text, err := PlainText(data)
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
