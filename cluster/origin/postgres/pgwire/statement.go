package pgwire

import (
	"errors"
	"slices"
)

// statement is SQL that runs repeatedly.
type statement struct {
	name   string // if empty, the server doesn't keep it, so each pipeline parses it again
	sql    string
	parsed bool // it is already prepared under name

	described description
	params    []bool // for each parameter, whether it is a bytea, which appendArgs sends in binary
	columns   []bool // for each result column, whether it is a bytea, which is requested in binary
}

// description is the server's reply to Describe: a statement's parameter types and columns.
type description struct {
	params  []int32
	columns []column
}

// errChanged closes a connection whose statements no longer match the tables. A new connection prepares them again.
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

// verify compares a ParameterDescription or RowDescription with the original one. The server only does this itself for
// named statements.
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

// SameParameters reports whether other, which was prepared for the same Source, has the same parameter types and key
// columns.
func (s *Statements) SameParameters(other *Statements) bool {
	same := func(a, b *statement) bool { return slices.Equal(a.described.params, b.described.params) }
	return same(&s.get.statement, &other.get.statement) && same(&s.set, &other.set) && same(&s.del, &other.del) &&
		s.table.where() == other.table.where()
}

// appendArgs appends one argument for each of the statement's parameters, and ignores any extra values.
func (s *statement) appendArgs(args []Arg, values ...[]byte) []Arg {
	for i, binary := range s.params {
		args = append(args, Arg{values[i], binary})
	}
	return args
}

// pipeline builds the requests up to a Sync, which form one transaction. A pooler may run each transaction in a
// different session, so a pipeline never relies on an earlier pipeline's unnamed statement.
type pipeline struct {
	unnamed *statement   // the current unnamed statement
	named   []*statement // statements that this pipeline parses, unless the server skips them after an error
}

// execute appends the requests that run s. rows limits the result, unless it is 0.
func (p *pipeline) execute(out []byte, s *statement, rows int, args []Arg) []byte {
	switch {
	case s.name == "" && p.unnamed != s:
		out, p.unnamed = appendParse(out, "", s.sql), s
	case s.name != "" && !s.parsed && !slices.Contains(p.named, s):
		out, p.named = appendParse(appendClose(out, s.name), s.name, s.sql), append(p.named, s)
	}
	return appendExecute(out, s.name, args, s.columns, rows)
}

// succeeded records that the server processed all requests without an error.
func (p *pipeline) succeeded() {
	for _, s := range p.named {
		s.parsed = true
	}
}
