package pgwire

import "slices"

// Query is the Talk (request-response exchange) for an arbitrary statement. Its results are in text format.
type Query struct {
	SQL  string
	Args []Arg

	Name   string // name of the prepared statement; if empty, the server doesn't keep it
	Parsed bool   // the statement is already prepared under Name

	Rows [][][]byte // NULL is nil
	Err  error      // set if the server rejects the statement
}

// Begin implements Talk.
func (q *Query) Begin(out []byte) []byte {
	return appendSync(new(pipeline).execute(out, &statement{name: q.Name, sql: q.SQL, parsed: q.Parsed}, 0, q.Args))
}

// Receive implements Talk.
func (q *Query) Receive(kind byte, body, out []byte) (answer []byte, done bool, err error) {
	switch kind {
	case kindDataRow:
		var row [][]byte
		row, err = parseRow(nil, slices.Clone(body))
		q.Rows = append(q.Rows, row)
	case kindError:
		q.Err = parseError(body)
	}
	return out, kind == kindReady, err
}

// Scan returns the first message in the input and its size n, which is 0 if the message is incomplete. It is for
// connections that receive asynchronous messages. For an error message, err is the *Error.
func Scan(in []byte) (kind byte, body []byte, n int, err error) {
	if kind, body, n, err = scan(in, rowBytes); kind == kindError {
		err = parseError(body)
	}
	return kind, body, n, err
}
