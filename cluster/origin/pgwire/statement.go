package pgwire

import (
	"errors"
	"slices"
)

// statement is SQL that runs again and again. A parameter or column of the type bytea is sent as bytes, and all others as text.
type statement struct {
	name   string // "": the connection does not keep it, so each pipeline parses it again
	sql    string
	parsed bool // the connection has it under its name

	described description
	params    []bool // whether a parameter is sent as bytes
	columns   []bool // the same for the columns of the result
}

// description is the server's answer to the question for the parameters and columns of a statement.
type description struct {
	params  []int32
	columns []column
}

// errChanged ends a connection whose statements do not fit the tables any more. A new connection prepares them again.
var errChanged = errors.New("the columns of a table have changed")

func (s *statement) describe(d *description) {
	s.described, s.parsed = *d, s.name != ""
	for _, kind := range d.params {
		s.params = append(s.params, kind == kindBytea)
	}
	for _, c := range d.columns {
		s.columns = append(s.columns, c.kind == kindBytea)
	}
}

// verify compares a ParameterDescription or a RowDescription with the first one. The server does so itself only for statements
// that it keeps.
func (s *statement) verify(kind byte, body []byte) (err error) {
	d := s.described
	if kind == kindParameters {
		d.params, err = parseParameters(body)
	} else {
		d.columns, err = parseColumns(body)
	}
	if err == nil && (!slices.Equal(d.params, s.described.params) || !slices.Equal(d.columns, s.described.columns)) {
		return errChanged
	}
	return err
}

// SameParameters reports whether the parameters of other statements for the same Source have the same types.
func (s *Statements) SameParameters(other *Statements) bool {
	same := func(a, b *statement) bool { return slices.Equal(a.described.params, b.described.params) }
	return same(&s.get.statement, &other.get.statement) && same(&s.set, &other.set) && same(&s.del, &other.del) &&
		s.table.where() == other.table.where()
}

// appendArgs appends the first values as arguments, as many as the statement has parameters.
func (s *statement) appendArgs(args []Arg, values ...[]byte) []Arg {
	for i, binary := range s.params {
		args = append(args, Arg{values[i], binary})
	}
	return args
}

// pipeline makes the requests up to a Sync, which are one transaction. A pooler may give each transaction another session of the
// server, so a pipeline relies on no unnamed statement of an earlier one.
type pipeline struct {
	unnamed *statement   // the last one
	named   []*statement // that the pipeline parses. The server has them only if it does not skip them after an error
}

// execute appends the requests to run a statement, and to return its first rows: all if rows is 0.
func (p *pipeline) execute(out []byte, s *statement, rows int, args []Arg) []byte {
	switch {
	case s.name == "" && p.unnamed != s:
		out, p.unnamed = appendParse(out, "", s.sql), s
	case s.name != "" && !s.parsed && !slices.Contains(p.named, s):
		out, p.named = appendParse(appendClose(out, s.name), s.name, s.sql), append(p.named, s)
	}
	return appendExecute(out, s.name, args, s.columns, rows)
}

// succeeded notes that the server has answered all requests without an error.
func (p *pipeline) succeeded() {
	for _, s := range p.named {
		s.parsed = true
	}
}
