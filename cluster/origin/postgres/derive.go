package postgres

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"slices"

	"duva/cluster/origin/driver"
	"duva/cluster/origin/driver/autodepends"
	"duva/cluster/origin/postgres/pgwire"
	"duva/cluster/origin/postgres/querytree"
	"duva/config"
	"duva/config/pgurl"
)

// derivation holds an origin's resolved dependencies, and the schema version for which they are valid.
type derivation struct {
	*autodepends.Result
	exact *autodepends.Result // Result as derived, before fitTriggers adjusts it

	path          string // the search_path
	oids, calls   string // the arguments for querytree.VersionQuery
	tables, procs string // the versions of those relations and functions
}

// followed returns o's followed tables, indexed by changes.Change.Source. With the table option, there is a single
// entry without columns.
func (m *monitor) followed(o *driver.Origin) []config.Dependency {
	if o.Settings.Table != "" {
		return []config.Dependency{{Table: o.Settings.Table}}
	}
	if d, ok := m.derivations[o]; ok {
		return d.Depends
	}
	return o.Settings.Depends
}

// applyDerivation sets o's dependencies to the latest derived ones, and reports whether they changed. The monitor that
// serves ORIGIN SQL must not call it, because the feed may still be decoding rows for the old dependencies.
func (m *monitor) applyDerivation(o *driver.Origin) (changed bool) {
	d, ok := m.derivations[o]
	return ok && o.SetDepends(d.Result)
}

// examineDepends derives o's dependencies for --check, even if the database is not set up for following yet. It leaves
// errors for the other checks to report.
func (m *monitor) examineDepends(o *driver.Origin) {
	if o.Settings.Depends != nil && m.derive(o) == nil {
		m.applyDerivation(o)
	}
}

// refreshDerivation calls derive if o has a depends option. It returns a version string that changes with the query's
// functions and, for "depends auto", also with its relations.
func (m *monitor) refreshDerivation(o *driver.Origin) (version string, err error) {
	if o.Settings.Depends == nil {
		return "", nil
	}
	err = m.derive(o)
	d := m.derivations[o]
	if !slices.ContainsFunc(o.Settings.Depends, autodepends.IsAuto) {
		return d.procs, nil // explicit dependencies still apply if they can't be checked
	}
	if err != nil {
		err = fmt.Errorf("depends auto: %w", err)
	}
	return d.version(), err
}

func (d derivation) version() string { return d.tables + " " + d.procs }

// derive updates o's derivation, unless the schema and the search_path are unchanged.
func (m *monitor) derive(o *driver.Origin) error {
	if d, ok := m.derivations[o]; ok && d.path == m.path {
		if version, err := m.text(querytree.VersionQuery, d.oids, d.calls); err != nil || version == d.version() {
			return err
		}
	}
	var auto bool
	var explicit []autodepends.Explicit
	for _, d := range o.Settings.Depends {
		table, err := m.text("SELECT to_regclass($1::text)", d.Table)
		switch {
		case err != nil:
			return err
		case table == "" && autodepends.IsAuto(d):
			auto = true
		default:
			d.Table = table
			explicit = append(explicit, autodepends.Explicit{Dependency: d})
		}
	}
	get, err := m.analyze(o.Settings.Get, numWildcards(o))
	if err != nil {
		return err
	}
	if get.schema.Secured && !m.sameRoleAsLoads(o) {
		get.Unfollowed = append(get.Unfollowed, "policies, because its two URLs have different roles")
	}
	for i, w := range explicit {
		if w.Query != "" && !auto {
			lookup, _ := m.analyze(w.Query, len(w.Columns)) // checkDepends reports a failing query
			explicit[i].Lookup = lookup.Query
		}
	}
	result := get.Resolve(&o.Settings, auto, explicit)
	m.derivations[o] = derivation{
		Result: result, exact: result, path: m.path,
		oids: get.schema.OIDs, calls: get.names.Calls, tables: get.schema.Version, procs: get.names.Version,
	}
	return m.broken
}

// sameRoleAsLoads reports whether the monitor and o's loads log in as the same role, and so have the same policies and
// privileges.
func (m *monitor) sameRoleAsLoads(o *driver.Origin) bool {
	if o.Settings.FollowURL == "" {
		return true
	}
	own := m.conn.db.target.User
	loads, err := pgurl.Parse(o.Settings.URL, os.Getenv, own)
	return err == nil && loads.User == own
}

// analysis is an autodepends.Analysis, with the catalog data that it is based on.
type analysis struct {
	autodepends.Analysis
	schema querytree.Schema
	names  querytree.Names
}

// analyze fetches the server's rewritten tree for a query, and translates it; see package querytree.
func (m *monitor) analyze(sql string, parameters int) (a analysis, err error) {
	rewrite := &pgwire.Query{SQL: querytree.Statement(sql, parameters), Args: make([]pgwire.Arg, parameters)}
	describe := &pgwire.Query{SQL: querytree.SchemaQuery}
	statements := queries{{SQL: querytree.Print}, rewrite, {SQL: querytree.EndPrint}, describe}
	talk := &pgwire.Noticed{Talk: sandboxed(statements)}
	if err = cmp.Or(m.run(talk), statements.refusal()); err != nil {
		return a, err
	}
	text, err := onlyValue(describe.Rows)
	if err = cmp.Or(err, json.Unmarshal([]byte(text), &a.schema)); err != nil {
		return a, err
	}
	tree := querytree.Parse(talk.Details)
	a.names, err = m.ask[querytree.Names](querytree.NamesQuery, append(tree.OIDs(), a.schema.OIDs)...)
	a.Analysis = tree.Analyze(&a.schema, &a.names)
	return a, err
}
