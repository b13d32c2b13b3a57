package binlogcheck

import (
	"cmp"
	"encoding/json"
	"errors"
	"regexp"
	"slices"
	"strings"

	"duva/cluster/internal/sliceutil"
	"duva/cluster/origin/driver/autodepends"
	"duva/cluster/origin/mysql/binlog"
	"duva/cluster/origin/mysql/expandedquery"
	"duva/config"
)

var errNoTrace = errors.New("the server hides its form of the query, as it does for a view of another definer " +
	"that is named with its schema")

// Trace prepares a statement without running it, and returns the optimizer trace. refusal is set if the server rejects
// the statement, and err if the server is unavailable.
type Trace func(sql string) (trace string, refusal, err error)

// Derive returns the dependencies of an origin with a get option. numeric lists the query's parameters that can match
// rows only as numbers or times.
func (i *Inspector) Derive(s *config.Origin, trace Trace) (_ *autodepends.Result, numeric []int, _ error) {
	in := i.begin(0)
	auto := slices.ContainsFunc(s.Depends, autodepends.IsAuto) &&
		in.value(kindQuery, TableName(autodepends.Auto, i.Schema)) == ""
	get, numeric := in.analyze(s.Get, trace)
	var explicit []autodepends.Explicit
	for _, d := range s.Depends {
		if auto && autodepends.IsAuto(d) {
			continue
		}
		w := autodepends.Explicit{Dependency: d}
		if w.Table = i.dependencyName(TableName(d.Table, i.Schema)); d.Query != "" && !auto && in.Err == nil {
			lookup, _ := in.analyze(d.Query, trace)
			w.Lookup = lookup.Query
		}
		explicit = append(explicit, w)
	}
	return get.Resolve(s, auto, explicit), numeric, in.Err
}

// dependencyName returns a table's name as a dependency spells it, without the default schema.
func (i *Inspector) dependencyName(name binlog.Name) string {
	if name.Schema == i.Schema {
		return quote(name.Table)
	}
	return name.String()
}

// NumericParams returns the parameters of query that can match rows only as numbers or times. It returns none if the
// query cannot be analyzed.
func (i *Inspector) NumericParams(query string, trace Trace) []int {
	_, numeric := i.begin(0).analyze(query, trace)
	return numeric
}

// analyze works out what a query reads. It records a failure to translate the query in a.TranslateErr, and other errors
// in in.Err.
//
// The tables come from the query's text, which includes their schemas. They must agree with the expanded form, which is
// the server's own rendering of the query in the optimizer trace. If that form can't be translated, the text is only
// trusted if oddWord finds nothing in it.
func (in *inspection) analyze(query string, trace Trace) (a autodepends.Analysis, numeric []int) {
	schema := &expandedquery.Schema{MariaDB: in.Server.MariaDB(), KeyKinds: map[string]bool{}}
	a.Tables = in.addRelations(schema, query)
	text, refusal, err := trace(wrapped(query, in.standIns(schema.Relations)))
	in.refuse(err)
	if text == "" {
		refusal = cmp.Or(refusal, errNoTrace)
	}
	form := expandedQuery(text)
	a.Query, numeric, err = expandedquery.Translate(split(form), schema)
	a.TranslateErr = cmp.Or(refusal, err)
	in.findCalls(query, in.Schema)
	in.findCalls(form, in.Schema)
	in.findMissed(query, schema.Relations, form)
	if w := split(query); !w.takeOneOf("SELECT", "WITH", "TABLE", "VALUES", "(") {
		in.noteUnfollowed("the statement " + w.next())
	} else if odd := oddWord(query); odd != "" && a.TranslateErr != nil {
		in.noteUnfollowed("the syntax " + odd)
	}
	a.Unfollowed, in.unfollowed = in.unfollowed, nil
	return a, numeric
}

// findMissed calls noteUnfollowed for any table that is in the expanded form, but not in the query's text or its views.
// The expanded form may omit schemas.
func (in *inspection) findMissed(query string, relations []expandedquery.Relation, form string) {
	names := append(sources(query, in.Schema), binlog.Name{Table: "DUAL"})
	for _, r := range relations {
		names = append(names, sources(strings.Join(r.Definition, " "), r.Schema)...)
	}
	for _, read := range sources(form, "") {
		if !slices.ContainsFunc(names, func(n binlog.Name) bool {
			return binlog.Name{Schema: cmp.Or(read.Schema, n.Schema), Table: read.Table}.Folded() == n.Folded()
		}) {
			in.noteUnfollowed("its use of " + read.Table)
		}
	}
}

// standIns returns WITH queries that replace the default schema's views with placeholders that have the same columns,
// or "". This is needed because the server hides the trace if a view has another definer.
func (i *Inspector) standIns(relations []expandedquery.Relation) string {
	var all []string
	for _, r := range relations {
		if r.Definition == nil || r.Schema != i.Schema {
			continue
		}
		columns := sliceutil.Join(r.Columns, ", ", func(c autodepends.Column) string { return "NULL AS " + c.SQL })
		all = append(all, r.SQL+" AS (SELECT "+columns+" FROM DUAL WHERE @"+expandedquery.StandIn+")")
	}
	return strings.Join(all, ", ")
}

// wrapped returns the statement whose trace contains query's expanded form. The query becomes a subquery, because only
// then does the trace include its WITH and UNION clauses. Every WITH clause starts with the stand-ins, because MariaDB
// doesn't look for them in outer clauses.
func wrapped(query, standIns string) string {
	w, i := append(words{"("}, split(query)...), 0
	query = word.ReplaceAllStringFunc(strings.TrimRight(query, "; \t\r\n"), func(text string) string {
		if text != w.at(i+1) { // a comment
			return text
		}
		i++
		is := func(at int, keyword string) bool { return strings.EqualFold(w.at(at), keyword) }
		begins := is(i-1, "(") && is(i, "WITH") && !is(i+1, "RECURSIVE") || is(i-1, "WITH") && is(i, "RECURSIVE")
		switch {
		case parameter.MatchString(text):
			return "@" + expandedquery.Variable + text[1:]
		case begins && standIns != "":
			return text + " " + standIns + ","
		}
		return text
	})
	if standIns != "" {
		standIns = "WITH " + standIns + " "
	}
	return standIns + `SELECT '"' FROM (` + query + "\n) duva LIMIT 0"
}

// outermost matches the expanded form of a wrapped query. Group 2 is the backslash before its first quote, if the trace
// escapes quotes.
var outermost = regexp.MustCompile(`(?s)"expanded_query": "(/\* select#1 \*/ select [^"\\]*(\\?)".*?` +
	`\) \x60?duva\x60? limit 0)"[ ,]*\n`)

// expandedQuery extracts the statement's expanded form from a trace, or returns "". It can't parse the trace as JSON,
// because the end may be cut off, and older MariaDB releases don't escape it.
func expandedQuery(trace string) (sql string) {
	switch match := outermost.FindStringSubmatch(trace); {
	case match == nil:
	case match[2] == "":
		return match[1]
	case json.Unmarshal([]byte(`"`+match[1]+`"`), &sql) == nil:
		return sql
	}
	return ""
}

// addRelations adds the tables and views that query reads to schema. It returns a name for each use of a table.
func (in *inspection) addRelations(schema *expandedquery.Schema, query string) (tables []string) {
	names := sources(query, in.Schema)
	viewSources := map[binlog.Name][]binlog.Name{} // what each view reads
	for i, direct := 0, len(names); i < len(names) && in.Err == nil; i++ {
		name, sql := names[i], in.dependencyName(names[i])
		known := slices.ContainsFunc(schema.Relations, func(r expandedquery.Relation) bool { return r.SQL == sql })
		if !known {
			kind := in.value(kindQuery, name)
			// Skip an unknown name in the query itself, but not in a view, which may read a table that the user cannot
			// see.
			if kind == "" && i < direct {
				continue
			}
			r := expandedquery.Relation{Schema: name.Schema, Table: name.Table, SQL: sql}
			if kind == "VIEW" {
				viewSources[name], r.Definition = in.sourcesOfView(name), split(in.value(viewQuery, name))
			}
			r.Columns = in.derivedColumns(name, schema.KeyKinds)
			schema.Relations = append(schema.Relations, r)
		}
		if more, isView := viewSources[name]; !isView {
			tables = append(tables, sql)
		} else if !known || len(names)-direct <= autodepends.MaxScans {
			names = append(names, more...)
		}
	}
	return tables
}

// derivedColumns describes a relation's columns, and records in keyKinds which kinds can be mapped to keys.
func (in *inspection) derivedColumns(name binlog.Name, keyKinds map[string]bool) (all []autodepends.Column) {
	t, err := in.Ask.describe(name)
	in.refuse(err)
	for _, c := range t.columns {
		d := autodepends.Column{Name: c.name, SQL: quote(c.name), Logged: true, Searchable: true}
		if c.checkDecodable() == nil {
			if d.Kind = cmp.Or(c.collation, c.fullType); strings.HasSuffix(c.kind, "int") {
				d.Kind = "integer"
			}
			keyKinds[d.Kind] = c.checkComparable() == nil
		}
		all = append(all, d)
	}
	return all
}
