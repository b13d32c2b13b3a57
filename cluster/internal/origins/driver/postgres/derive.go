package postgres

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"slices"

	"duva/cluster/internal/origins/driver"
	"duva/cluster/internal/origins/driver/derive"
	"duva/cluster/internal/origins/driver/postgres/querytree"
	"duva/cluster/origin/pgwire"
	"duva/config"
	"duva/config/pgurl"
)

// derivation has the dependencies of a line, and the schema for which they hold.
type derivation struct {
	*derive.Result
	schema querytree.Schema
}

// followed returns the tables of a line in the order of changes.Change.Source. That of the option table has no columns.
func (m *monitor) followed(l *driver.Line) []config.Dependency {
	if l.Settings.Table != "" {
		return []config.Dependency{{Table: l.Settings.Table}}
	}
	if d, ok := m.derivations[l]; ok {
		return d.Depends
	}
	return l.Settings.Depends
}

// enforce puts the last derivation in force, and reports whether the dependencies have changed. The monitor of ORIGIN
// SQL must not call it, because the feed may still decode rows for the former ones.
func (m *monitor) enforce(l *driver.Line) (changed bool) {
	d, ok := m.derivations[l]
	return ok && l.SetDepends(d.Result)
}

// examineDepends derives the dependencies of a line for --check, also if the database is not set up for following yet.
// The other checks report any error.
func (m *monitor) examineDepends(l *driver.Line) {
	if l.Settings.Depends != nil && m.derive(l) == nil {
		m.enforce(l)
	}
}

// deriveAuto calls derive if a line has "depends auto". It returns a text that changes with the schema.
func (m *monitor) deriveAuto(l *driver.Line) (version string, err error) {
	if !slices.ContainsFunc(l.Settings.Depends, derive.IsAuto) {
		return "", nil
	}
	if err = m.derive(l); err != nil {
		err = fmt.Errorf("depends auto: %w", err)
	}
	schema := m.derivations[l].schema
	if err == nil && schema.Functions != "" {
		version, err = m.text(querytree.FunctionsQuery, schema.Functions)
	}
	return schema.Version + version, err
}

// derive renews the derivation of a line, unless the schema is still the same.
func (m *monitor) derive(l *driver.Line) error {
	if d, ok := m.derivations[l]; ok {
		if version, err := m.text(querytree.VersionQuery, d.schema.OIDs); err != nil || version == d.schema.Version {
			return err
		}
	}
	var auto bool
	var written []derive.Written
	for _, d := range l.Settings.Depends {
		table, err := m.text("SELECT to_regclass($1::text)", d.Table)
		switch {
		case err != nil:
			return err
		case table == "" && derive.IsAuto(d):
			auto = true
		default:
			d.Table = table
			written = append(written, derive.Written{Dependency: d})
		}
	}
	get, schema, err := m.analyze(l.Settings.Get, countStars(l))
	if err != nil {
		return err
	}
	if schema.Secured && !m.hasRoleOfLoads(l) {
		get.Unfollowed = append(get.Unfollowed, "policies, because its two URLs have different roles")
	}
	for i, w := range written {
		if w.Query != "" && !auto {
			lookup, _, _ := m.analyze(w.Query, len(w.Columns)) // dependsFault reports a query that fails
			written[i].Lookup = lookup.Query
		}
	}
	m.derivations[l] = derivation{get.Resolve(&l.Settings, auto, written), schema}
	return m.broken
}

// hasRoleOfLoads reports whether the same policies apply to the monitor and to the loads of a line.
func (m *monitor) hasRoleOfLoads(l *driver.Line) bool {
	own := m.conn.db.target.User
	loads, err := pgurl.Parse(l.Settings.URL, os.Getenv, own)
	return l.Settings.FollowURL == "" || err == nil && loads.User == own
}

// analyze asks the server for its form of a query.
func (m *monitor) analyze(sql string, parameters int) (a derive.Analysis, schema querytree.Schema, err error) {
	rewrite := &pgwire.Query{SQL: querytree.Statement(sql, parameters), Args: make([]pgwire.Arg, parameters)}
	describe := &pgwire.Query{SQL: querytree.SchemaQuery}
	statements := queries{{SQL: querytree.Print}, rewrite, {SQL: querytree.EndPrint}, describe}
	talk := &pgwire.Noticed{Talk: confined(statements)}
	if err = cmp.Or(m.run(talk), statements.refusal()); err != nil {
		return a, schema, err
	}
	text, err := onlyValue(describe.Rows)
	if err = cmp.Or(err, json.Unmarshal([]byte(text), &schema)); err != nil {
		return a, schema, err
	}
	tree := querytree.Parse(talk.Details)
	names, err := ask[querytree.Names](m, querytree.NamesQuery, tree.OIDs()...)
	schema.Functions = names.Functions
	return tree.Analyze(&schema, &names), schema, err
}
