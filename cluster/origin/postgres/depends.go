package postgres

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"duva/cluster/origin/driver"
	"duva/cluster/origin/postgres/catalog"
	"duva/cluster/origin/postgres/pgwire"
	"duva/config"
)

// queries is a pgwire.Talk that runs several statements in one round trip. It holds those still awaiting a reply.
type queries []*pgwire.Query

func (all *queries) Begin(out []byte) []byte {
	for _, q := range *all {
		out = q.Begin(out)
	}
	return out
}

func (all *queries) Receive(kind byte, body, out []byte) (answer []byte, done bool, err error) {
	if out, done, err = (*all)[0].Receive(kind, body, out); done {
		*all = (*all)[1:]
	}
	return out, len(*all) == 0, err
}

// refusal returns the error of the first statement that the server rejected.
func (all *queries) refusal() (err error) {
	for _, q := range *all {
		err = cmp.Or(err, q.Err)
	}
	return err
}

// sandboxed wraps statements that contain the user's SQL in a read-only transaction with a statement timeout.
func sandboxed(statements queries) *queries {
	limit := "SET LOCAL statement_timeout = " + strconv.FormatInt(driver.LookupTimeout.Milliseconds(), 10)
	all := slices.Concat(queries{{SQL: "BEGIN READ ONLY"}, {SQL: limit}}, statements, queries{{SQL: "COMMIT"}})
	return &all
}

// runSandboxed runs statements in a sandboxed transaction, and returns all their rows.
func (m *monitor) runSandboxed(statements ...*pgwire.Query) (rows [][][]byte, err error) {
	err = m.run(sandboxed(statements))
	for _, q := range statements {
		rows, err = append(rows, q.Rows...), cmp.Or(err, q.Err)
	}
	return rows, err
}

func numWildcards(o *driver.Origin) int { return strings.Count(o.Settings.Pattern, "*") }

// Lookup implements driver.Source.
func (m *monitor) Lookup(o *driver.Origin, d *config.Dependency, rows [][][]byte) (_ [][][]byte, all bool, _ error) {
	misreads := func(t catalog.Table) bool { return t.Name == d.Table && t.MayMisread(d.Columns) }
	if slices.ContainsFunc(m.depended[o], misreads) || m.setPath(m.pathFor(o)) != nil {
		return nil, true, m.broken
	}
	sql := catalog.LookupQuery(d.Query, numWildcards(o), driver.MaxResults+1)
	var statements queries
	for i, row := range rows {
		q := &pgwire.Query{SQL: sql, Name: "lookup", Parsed: i > 0}
		for _, value := range row {
			q.Args = append(q.Args, pgwire.Arg{Value: value})
		}
		statements = append(statements, q)
	}
	stars, err := m.runSandboxed(statements...)
	return stars, err != nil, m.broken
}

// probe runs a one-row query with NULL parameters. It decodes the first column as JSON, and returns the number of other
// columns.
func (m *monitor) probe[T any](sql string, parameters int) (result T, others int, err error) {
	rows, err := m.runSandboxed(&pgwire.Query{SQL: sql, Args: make([]pgwire.Arg, parameters)})
	if err != nil || len(rows) != 1 || len(rows[0]) == 0 {
		return result, 0, cmp.Or(err, fmt.Errorf("the server sent %d rows; want one with columns", len(rows)))
	}
	err = json.Unmarshal(rows[0][0], &result)
	return result, len(rows[0]) - 1, err
}

// checkDepends returns an error if o's dependencies would miss keys. tables describes the dependencies' tables.
func (m *monitor) checkDepends(o *driver.Origin, tables []catalog.Table) error {
	s := &o.Settings
	if s.Depends == nil {
		return nil
	}
	m.depended[o] = tables
	if err := catalog.CheckDependencies(tables); err != nil {
		return err
	}
	reads, _, err := m.probe[catalog.Reads](catalog.ReadsQuery(s.Get, numWildcards(o)), numWildcards(o))
	if err != nil {
		return fmt.Errorf("find the tables of get: %w", err)
	}
	m.views[o] = reads.Views
	o.SetChain(m.followed(o), reads.SQL)
	for _, d := range m.followed(o) {
		values, err := m.keyTypesOf(d, numWildcards(o))
		if err = cmp.Or(err, reads.CheckKeyTypes(values)); err != nil {
			return fmt.Errorf("depends %s: %w", d.Table, err)
		}
	}
	if err = reads.CheckFollowed(tables); err == nil && reads.HasFormats() && s.FollowURL != "" {
		err = m.compareFormats(o)
	}
	return err
}

// keyTypesOf returns the types of the n wildcard values that dependency d produces for a key.
func (m *monitor) keyTypesOf(d config.Dependency, n int) (types []catalog.KeyType, err error) {
	if d.Query != "" {
		types, columns, err := m.probe[[]catalog.KeyType](catalog.ResultQuery(d.Query, n), len(d.Columns))
		if err == nil && columns != n {
			err = fmt.Errorf("the query returns %d columns; want one for each star of the pattern", columns)
		}
		return types, err
	}
	for _, column := range d.Columns {
		keyType, err := m.ask[catalog.KeyType](catalog.ColumnQuery, d.Table, column)
		if err != nil {
			return nil, err
		}
		types = append(types, keyType)
	}
	return types, nil
}

// viewReplaced reports whether a view in o's query may have changed since checkDepends. It reports each change only
// once.
func (m *monitor) viewReplaced(o *driver.Origin) bool {
	for path, version := range m.views[o] {
		if now, err := m.text(catalog.ViewQuery, path); err != nil || now != version {
			delete(m.views, o)
			return true
		}
	}
	return false
}
