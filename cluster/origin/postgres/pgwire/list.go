package pgwire

import (
	"fmt"
	"slices"
	"strings"
)

// List reads the primary keys of a table, page by page in their order.
type List struct {
	Rows [][][]byte // the result: the columns of each key as text
	Next []byte     // the position after this page; nil: there are no more keys
	Err  error      // the reason why the server refuses

	sql   string
	after []byte
	most  int
}

// NewList returns the Talk for the next page of most keys. after is nil at first, and then the last Next. The result is nil if the
// keys are not those of a table.
func NewList(s *Statements, after []byte, most int) *List {
	if s.own {
		return nil
	}
	return &List{sql: s.table.list(after == nil, most), after: after, most: most}
}

// list returns a query for some keys of the table. Its last column is their position: all columns as an array. The parameter
// is the position of the last key before.
func (t *table) list(first bool, most int) string {
	var names, texts, after []string
	for i, c := range t.key {
		names, texts = append(names, "t."+c.name), append(texts, "t."+c.name+"::text")
		after = append(after, fmt.Sprintf("($1::text::text[])[%d]::%s", i+1, c.exact))
	}
	where := ""
	if !first {
		where = " WHERE (" + strings.Join(names, ", ") + ") > (" + strings.Join(after, ", ") + ")"
	}
	all := strings.Join(texts, ", ")
	return fmt.Sprintf("SELECT %s, ARRAY[%[1]s]::text FROM %s t%s ORDER BY %s LIMIT %d", all, t.path, where, strings.Join(names, ", "), most)
}

// Begin implements Talk.
func (l *List) Begin(out []byte) []byte {
	var args []Arg
	if l.after != nil {
		args = []Arg{{Value: l.after}}
	}
	return appendSync(appendRun(out, l.sql, args...))
}

// Receive implements Talk.
func (l *List) Receive(kind byte, body, out []byte) (answer []byte, done bool, err error) {
	switch kind {
	case kindParseComplete, kindParameters, kindRowDescription, kindBindComplete, kindCommandComplete:
	case kindDataRow:
		row, err := parseRow(nil, body)
		if err != nil || len(row) < 2 {
			return out, false, unexpected(kind)
		}
		for i := range row {
			row[i] = slices.Clone(row[i])
		}
		last := len(row) - 1
		if l.Rows = append(l.Rows, row[:last]); len(l.Rows) == l.most {
			l.Next = row[last]
		}
	case kindError:
		l.Err = verdict(parseError(body))
	case kindReady:
		return out, true, nil
	default:
		err = unexpected(kind)
	}
	return out, false, err
}
