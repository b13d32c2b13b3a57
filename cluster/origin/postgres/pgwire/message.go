package pgwire

import (
	"encoding/binary"
	"fmt"
	"strings"

	"duva/persist/binreader"
)

// Kinds of messages from the server.
const (
	kindAuthentication  = 'R'
	kindBackendKey      = 'K'
	kindBindComplete    = '2'
	kindCommandComplete = 'C'
	kindCloseComplete   = '3'
	kindDataRow         = 'D'
	kindEmptyQuery      = 'I'
	kindError           = 'E'
	kindNegotiate       = 'v'
	kindNoData          = 'n'
	kindNotice          = 'N'
	kindNotification    = 'A'
	kindParameters      = 't'
	kindParameterStatus = 'S'
	kindParseComplete   = '1'
	kindReady           = 'Z'
	kindRowDescription  = 'T'
	kindSuspended       = 's'
)

const (
	// headerBytes is the size of a message's header: its kind and its length. The length counts itself, but not the kind.
	//
	//	+----------+------------+================+
	//	| kind (1) | length (4) | length-4 bytes |
	//	+----------+------------+================+
	//
	// Numbers are big-endian.
	headerBytes = 5

	// loginBytes bounds a message before the end of a login, when the sender may be anybody.
	loginBytes = 64 << 10

	// rowBytes bounds a message after the login. The cache takes values of 512 MB.
	rowBytes = 512<<20 + 64<<10

	messageChars = 300 // of the text of an error; the rest is cut off
)

// scan returns the first message in b and its size n. n is 0 if b does not contain the whole message yet.
func scan(b []byte, limit int) (kind byte, body []byte, n int, err error) {
	if len(b) < headerBytes {
		return 0, nil, 0, nil
	}
	size := binary.BigEndian.Uint32(b[1:])
	if size < 4 || int64(size) > int64(limit) {
		return 0, nil, 0, fmt.Errorf("the server sent a message %q of %d bytes; want 4 to %d", b[0], size, limit)
	}
	if n = 1 + int(size); len(b) < n {
		return 0, nil, 0, nil
	}
	return b[0], b[headerBytes:n:n], n, nil
}

// fields reads the fields of a message.
type fields struct{ binreader.Cursor }

func (f *fields) int16() int { return int(f.Big(2)) }

func (f *fields) int32() int32 { return int32(f.Big(4)) }

// text reads a text that ends with a zero byte.
func (f *fields) text() string { return string(f.Terminated()) }

// err returns an error if the message was malformed.
func (f *fields) err(kind byte) error {
	if f.Bad {
		return fmt.Errorf("the server sent a malformed message %q", kind)
	}
	return nil
}

// Error is an error that the server reported.
type Error struct {
	Code    string // SQLSTATE
	Message string // in one line
	Fatal   bool   // the server has closed the connection
	OfRow   bool   // a policy or a view does not accept the row. The Code of a policy is that of a missing right

	raised    bool // by RAISE in a function
	within    bool // the server was busy with a parameter or a function, and not with the statement itself
	parameter bool // the text about that mentions a parameter
	placed    bool // the error has a place in the text of a statement
}

func (e *Error) Error() string { return e.Message + " (SQLSTATE " + e.Code + ")" }

// parseError reads an ErrorResponse: fields of a byte for their kind and a text, and a zero byte.
func parseError(body []byte) error {
	e, f := &Error{}, fields{binreader.At(body)}
	for {
		kind := f.Take(1)
		if f.Bad {
			return f.err(kindError)
		}
		if kind[0] == 0 {
			return e
		}
		switch text := f.text(); kind[0] {
		case 'S', 'V': // V is S in English, and missing before PostgreSQL 9.6
			e.Fatal = e.Fatal || text == "FATAL" || text == "PANIC"
		case 'C':
			e.Code = text
		case 'M':
			e.Message = oneLine(text)
		case 'R': // the function in the server's source; unlike the message, it is the same in all languages
			e.OfRow, e.raised = text == "ExecWithCheckOptions", text == "exec_stmt_raise"
		case 'W':
			e.within, e.parameter = true, strings.Contains(text, "$")
		case 'P', 'p':
			e.placed = true
		}
	}
}

// oneLine returns a text from the server as a short line, which fits into a reply and a log.
func oneLine(text string) string {
	text = strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r <= ' ' || r == 0x7f }), " ")
	if len(text) > messageChars {
		text = strings.ToValidUTF8(text[:messageChars], "") + ".."
	}
	return text
}

// column is a column of a result.
type column struct {
	name string
	kind int32 // the OID of its type
}

// OIDs of types.
const (
	kindBytea       = 17
	kindText        = 25
	kindVarchar     = 1043
	kindDate        = 1082
	kindTimestamp   = 1114
	kindTimestampTZ = 1184
)

// parseColumns reads a RowDescription.
func parseColumns(body []byte) ([]column, error) {
	f := fields{binreader.At(body)}
	n := f.int16()
	var all []column
	for range n {
		c := column{name: f.text()}
		f.int32() // table
		f.int16() // number in the table
		c.kind = f.int32()
		f.int16() // size
		f.int32() // modifier
		f.int16() // format
		if f.Bad {
			break
		}
		all = append(all, c)
	}
	return all, f.err(kindRowDescription)
}

// parseParameters reads a ParameterDescription: the OIDs of the parameters' types.
func parseParameters(body []byte) ([]int32, error) {
	f := fields{binreader.At(body)}
	n := f.int16()
	var all []int32
	for i := 0; i < n && !f.Bad; i++ {
		all = append(all, f.int32())
	}
	return all, f.err(kindParameters)
}

// parseRow appends the values of a DataRow to row. They point into body. NULL is nil.
func parseRow(row [][]byte, body []byte) ([][]byte, error) {
	f := fields{binreader.At(body)}
	for n := f.int16(); n > 0 && !f.Bad; n-- {
		size := f.int32()
		if size == -1 {
			row = append(row, nil)
			continue
		}
		row = append(row, f.Take(uint64(size))) // a negative size fails as too long
	}
	return row, f.err(kindDataRow)
}

// begin appends the header of a message, and end completes it. at is the length of out before begin.
func begin(out []byte, kind byte) []byte { return append(out, kind, 0, 0, 0, 0) }

func end(out []byte, at int) []byte {
	binary.BigEndian.PutUint32(out[at+1:], uint32(len(out)-at-1))
	return out
}

func appendText(out []byte, text string) []byte { return append(append(out, text...), 0) }

func appendInt16(out []byte, n int) []byte { return binary.BigEndian.AppendUint16(out, uint16(n)) }

func appendInt32(out []byte, n int) []byte { return binary.BigEndian.AppendUint32(out, uint32(n)) }

// appendParse appends a request to prepare a statement, and one to describe it. The server chooses the types of the
// parameters.
func appendParse(out []byte, name, sql string) []byte {
	at := len(out)
	out = appendText(appendText(begin(out, 'P'), name), sql)
	out = end(appendInt16(out, 0), at)
	at = len(out)
	return end(appendText(append(begin(out, 'D'), 'S'), name), at)
}

// appendRun appends the requests to run a statement once.
func appendRun(out []byte, sql string, args ...Arg) []byte {
	return appendExecute(appendParse(out, "", sql), "", args, nil, 0)
}

// appendClose appends a request to forget a prepared statement, which need not exist.
func appendClose(out []byte, name string) []byte {
	return end(appendText(append(begin(out, 'C'), 'S'), name), len(out))
}

// appendExecute appends a request to run a prepared statement, and to return its first rows: all if rows is 0.
// binary has the format of each column, or is empty if all are text.
func appendExecute(out []byte, name string, args []Arg, binary []bool, rows int) []byte {
	at := len(out)
	out = appendText(appendText(begin(out, 'B'), ""), name)
	out = appendInt16(out, len(args))
	for _, a := range args {
		out = appendFormat(out, a.Binary)
	}
	out = appendInt16(out, len(args))
	for _, a := range args {
		if a.Value == nil {
			out = appendInt32(out, -1)
			continue
		}
		out = append(appendInt32(out, len(a.Value)), a.Value...)
	}
	out = appendInt16(out, len(binary))
	for _, b := range binary {
		out = appendFormat(out, b)
	}
	out = end(out, at)
	at = len(out)
	return end(appendInt32(appendText(begin(out, 'E'), ""), rows), at)
}

func appendFormat(out []byte, binary bool) []byte {
	if binary {
		return append(out, 0, 1)
	}
	return append(out, 0, 0)
}

// appendFlush asks for the answers so far. Unlike a Sync, it does not end the transaction.
func appendFlush(out []byte) []byte { return append(out, 'H', 0, 0, 0, 4) }

// appendSync appends the end of a pipeline. The server answers it with ReadyForQuery.
func appendSync(out []byte) []byte { return append(out, 'S', 0, 0, 0, 4) }
