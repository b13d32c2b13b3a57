package editedfiles

import (
	"encoding/binary"
	"strings"
	"unicode/utf16"
)

// way is one way to save a file.
type way struct {
	name    string
	save    func(clean string) []byte // clean is UTF-8, and each of its lines ends with \n
	refusal string                    // a part of the error if the file cannot be read; "": it means the same as the clean text
}

// ways has all ways.
var ways = []way{
	{name: "clean", save: lines("", "\n")},
	{name: "CRLF", save: lines("", "\r\n")},
	{name: "CR", save: lines("", "\r")},
	{name: "Unicode line separators", save: lines("", "\u2028"), refusal: "with LF or CRLF line endings"},
	{name: "no last line end", save: func(s string) []byte { return []byte(strings.TrimSuffix(s, "\n")) }},
	{name: "empty lines", save: func(s string) []byte { return []byte("\n\r\n" + s + "\n\n") }},
	{name: "blanks around lines", save: lines(" \t", " \u00a0\n")},
	{name: "comments", save: func(s string) []byte { return []byte("# Don't \"share\n" + s + "#\n") }},
	{name: "UTF-8 with a mark", save: func(s string) []byte { return []byte("\ufeff" + s) }},
	{name: "joined files with marks", save: func(s string) []byte { return []byte("\ufeff\r\n\ufeff" + s) }, refusal: "U+FEFF"},
	{name: "UTF-16 LE", save: wide("\ufeff", binary.LittleEndian), refusal: "save it as UTF-8"},
	{name: "UTF-16 BE", save: wide("\ufeff", binary.BigEndian), refusal: "save it as UTF-8"},
	{name: "UTF-16 without a mark", save: wide("", binary.LittleEndian), refusal: "line 1 has zero bytes"},
	{name: "UTF-16 behind ASCII", refusal: "line 2 has zero bytes", save: func(s string) []byte {
		return append([]byte("\n"), wide("", binary.LittleEndian)(s)...)
	}},
	{name: "UTF-32", refusal: "save it as UTF-8", save: func(s string) (file []byte) {
		for _, r := range "\ufeff" + s {
			file = binary.LittleEndian.AppendUint32(file, uint32(r))
		}
		return file
	}},
}

// lines returns a way that puts texts around each line.
func lines(start, end string) func(string) []byte {
	return func(clean string) (file []byte) {
		for line := range strings.Lines(clean) {
			file = append(file, start+strings.TrimSuffix(line, "\n")+end...)
		}
		return file
	}
}

// wide returns a way that saves UTF-16 with the line ends of Windows.
func wide(mark string, order binary.AppendByteOrder) func(string) []byte {
	return func(clean string) (file []byte) {
		for _, unit := range utf16.Encode([]rune(mark + strings.ReplaceAll(clean, "\n", "\r\n"))) {
			file = order.AppendUint16(file, unit)
		}
		return file
	}
}
