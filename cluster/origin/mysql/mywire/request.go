package mywire

import (
	"encoding/binary"
	"regexp"
	"strconv"
	"unicode/utf8"
)

const (
	commandQuit    = 0x01
	commandQuery   = 0x03
	commandPrepare = 0x16
	commandExecute = 0x17
	commandClose   = 0x19
)

// Quit returns the command that ends a session.
func Quit() []byte { return []byte{commandQuit} }

// Query returns the command that runs a statement without parameters.
func Query(sql string) []byte { return append([]byte{commandQuery}, sql...) }

// Prepare returns the command that prepares a statement. sql must come from Rewrite.
func Prepare(sql string) []byte { return append([]byte{commandPrepare}, sql...) }

// LineComment is a regular expression for a single-line comment. Two dashes only start one if a space or a control
// character follows.
const LineComment = `(?:#|--[\x00-\t\v- \x7f])[^\n]*|--(?m:$)`

// token matches a string, a quoted name, a comment or a word.
var token = regexp.MustCompile(`(?s)'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|\x60[^\x60]*\x60|` +
	`/\*.*?\*/|` + LineComment + `|[\pL\pN_$]+`)

// Rewrite replaces the parameters $1, $2, ... with question marks. order holds the argument index for each question
// mark.
func Rewrite(sql string) (rewritten string, order []int) {
	rewritten = token.ReplaceAllStringFunc(sql, func(word string) string {
		n, err := strconv.Atoi(word[1:])
		if word[0] != '$' || err != nil || n < 1 {
			return word
		}
		order = append(order, n-1)
		return "?"
	})
	return rewritten, order
}

// Statement is a prepared statement on one connection.
type Statement struct {
	Columns []Column
	Arity   int // the number of arguments that it needs

	id    uint32
	order []int
}

// Close returns the command that frees the statement. It has no reply.
func (s *Statement) Close() []byte {
	return binary.LittleEndian.AppendUint32([]byte{commandClose}, s.id)
}

// AppendExecute appends the packet that executes the statement. args must have at least Arity elements.
func (s *Statement) AppendExecute(out []byte, args [][]byte) []byte {
	var room [128]byte
	p := binary.LittleEndian.AppendUint32(append(room[:0], commandExecute), s.id)
	p = append(p, 0, 1, 0, 0, 0) // no cursor, and one iteration
	nulls := len(p)
	if len(s.order) > 0 {
		p = append(append(p, make([]byte, (len(s.order)+7)/8)...), 1) // the NULL bitmap, and a flag that types follow
	}
	for _, at := range s.order {
		kind := byte(typeVarString)
		if !utf8.Valid(args[at]) {
			kind = typeBlob
		}
		p = append(p, kind, 0)
	}
	for i, at := range s.order {
		if args[at] == nil {
			p[nulls+i/8] |= 1 << (i % 8)
		} else {
			p = appendText(p, args[at])
		}
	}
	return AppendPacket(out, 0, p)
}

// appendText appends a length-encoded string.
func appendText(out, text []byte) []byte {
	if len(text) < markNull {
		return append(append(out, byte(len(text))), text...)
	}
	return append(binary.LittleEndian.AppendUint64(append(out, 0xfe), uint64(len(text))), text...)
}
