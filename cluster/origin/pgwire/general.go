package pgwire

import "slices"

// Query is the Talk for any statement. Its results are text.
type Query struct {
	SQL  string
	Args []Arg

	Name   string // under which the server keeps the statement; "": it does not
	Parsed bool   // the server has the statement under its Name already

	Rows [][][]byte // NULL is nil
	Err  error      // the reason why the server refuses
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

// Scan returns the first message in the input and its size n, which is 0 if the message is not complete yet. It is for
// connections on which the server speaks unasked. If the message reports an error, err is that *Error.
func Scan(in []byte) (kind byte, body []byte, n int, err error) {
	if kind, body, n, err = scan(in, rowBytes); kind == kindError {
		err = parseError(body)
	}
	return kind, body, n, err
}
