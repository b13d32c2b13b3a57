package mytable

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"duva/cluster/origin/mysql/mywire"
)

// JSON_OBJECT differs between MySQL and MariaDB, so we encode JSON ourselves. Binary values are written as PostgreSQL
// does: "\\x00".

func appendObject(out []byte, columns []mywire.Column, values [][]byte) []byte {
	size := len("{}")
	for i, value := range values {
		size += len(columns[i].Name) + len(value) + len(`"":"",`)
	}
	out = append(slices.Grow(out, size), '{')
	for i, value := range values {
		if i > 0 {
			out = append(out, ',')
		}
		out = appendMember(append(appendString(out, []byte(columns[i].Name)), ':'), columns[i].Kind, value)
	}
	return append(out, '}')
}

func appendMember(out []byte, kind mywire.Kind, value []byte) []byte {
	switch {
	case value == nil:
		return append(out, "null"...)
	case kind == mywire.Number || kind == mywire.Bits || kind == mywire.JSON && json.Valid(value):
		return append(out, value...)
	case kind == mywire.Binary:
		return append(hex.AppendEncode(append(out, `"\\x`...), value), '"')
	}
	return appendString(out, value)
}

func appendString(out, text []byte) []byte {
	const escaped, letters = "\"\\\b\f\n\r\t", `"\bfnrt`
	out = append(out, '"')
	for _, c := range text {
		if c >= ' ' && c != '"' && c != '\\' {
			out = append(out, c)
		} else if i := strings.IndexByte(escaped, c); i >= 0 {
			out = append(out, '\\', letters[i])
		} else {
			out = fmt.Appendf(out, `\u%04x`, c)
		}
	}
	return append(out, '"')
}

// readMember is the inverse of appendMember. null means SQL NULL, except in a NOT NULL JSON column.
func readMember(member []byte, kind mywire.Kind, required bool) (value []byte, ok bool) {
	numeric := kind == mywire.Number || kind == mywire.Bits
	switch {
	case string(member) == "null" && !(kind == mywire.JSON && required):
		return nil, true
	case numeric && string(member) == "true":
		return []byte("1"), true
	case numeric && string(member) == "false":
		return []byte("0"), true
	case kind == mywire.JSON || member[0] != '"':
		return member, true
	}
	var text string
	if json.Unmarshal(member, &text) != nil || hasReplaced(text, member) {
		return nil, false
	}
	if digits, isHex := strings.CutPrefix(text, `\x`); isHex && kind == mywire.Binary {
		value, err := hex.AppendDecode([]byte{}, []byte(digits))
		return value, err == nil
	}
	return append([]byte{}, text...), true
}

// hasReplaced reports whether encoding/json replaced invalid characters while decoding member into text.
func hasReplaced(text string, member []byte) bool {
	const mark = string(utf8.RuneError)
	n := strings.Count(text, mark)
	return n > 0 && n > bytes.Count(member, []byte(mark))+bytes.Count(bytes.ToLower(member), []byte(`\ufffd`))
}
