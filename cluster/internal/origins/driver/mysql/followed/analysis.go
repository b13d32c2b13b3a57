package followed

import (
	"cmp"
	"encoding/json"
	"errors"
	"regexp"
	"slices"
	"strings"

	"duva/cluster/internal/origins/driver/derive"
	"duva/cluster/internal/origins/driver/mysql/binlog"
	"duva/cluster/internal/origins/driver/mysql/expanded"
	"duva/config"
)

var errNoTrace = errors.New("the server hides its form of the query, as it does for a function of another definer, " +
	"or such a view that is named with its schema")

// Trace returns the optimizer's trace of a statement. refusal is an error that would occur again, and err any other.
type Trace func(sql string) (trace string, refusal, err error)

// Derive returns the dependencies of a line with get.
func (i *Inspector) Derive(s *config.Origin, trace Trace) (*derive.Result, error) {
	in := &inspection{Inspector: i}
	auto := slices.ContainsFunc(s.Depends, derive.IsAuto) && in.value(kindQuery, TableName(derive.Auto, i.Schema)) == ""
	get := in.analyze(s.Get, trace)
	var written []derive.Written
	for _, d := range s.Depends {
		if auto && derive.IsAuto(d) {
			continue
		}
		w := derive.Written{Dependency: d}
		if w.Table = i.spell(TableName(d.Table, i.Schema)); d.Query != "" && !auto && in.Fault == nil {
			w.Lookup = in.analyze(d.Query, trace).Query
		}
		written = append(written, w)
	}
	return get.Resolve(s, auto, written), in.Fault
}

// spell returns the name of a table for a dependency.
func (i *Inspector) spell(name binlog.Name) string {
	if name.Schema == i.Schema {
		return quote(name.Table)
	}
	return name.String()
}

// analyze describes a query. An error becomes the fault of the inspection.
func (in *inspection) analyze(query string, trace Trace) (a derive.Analysis) {
	schema := &expanded.Schema{MariaDB: in.Server.MariaDB(), KeyKinds: map[string]bool{}}
	a.Tables = in.addRelations(schema, query)
	a.Unfollowed = in.readingFunctions(split(query), schema.Relations)
	text, refusal, err := trace("EXPLAIN " + in.standIns(schema.Relations) + wrapped(query))
	in.refuse(err)
	if text == "" {
		refusal = cmp.Or(refusal, errNoTrace)
	}
	a.Query, err = expanded.Translate(split(expandedQuery(text)), schema)
	a.Illegible = cmp.Or(refusal, err)
	return a
}

var outermost = regexp.MustCompile(`"expanded_query": ("/\* select#1 \*/(?:[^"\\]|\\.)*")`)

// standIns returns a WITH clause that replaces the views of the default schema by their bare columns, or "". The server
// hides the trace if a view has another definer.
func (i *Inspector) standIns(relations []expanded.Relation) string {
	var all []string
	for _, r := range relations {
		if r.Definition == nil || r.Schema != i.Schema {
			continue
		}
		var columns []string
		for _, c := range r.Columns {
			columns = append(columns, "NULL AS "+c.SQL)
		}
		all = append(all, r.SQL+" AS (SELECT "+strings.Join(columns, ", ")+")")
	}
	if all == nil {
		return ""
	}
	return "WITH " + strings.Join(all, ", ") + " "
}

// wrapped returns the statement whose trace has the expanded form of a query. Only that of a subquery is complete
// with WITH and UNION.
func wrapped(query string) string {
	query = word.ReplaceAllStringFunc(strings.TrimRight(query, "; \t\r\n"), func(word string) string {
		if parameter.MatchString(word) {
			return "@" + expanded.Variable + word[1:]
		}
		return word
	})
	return "SELECT 1 FROM (" + query + "\n) duva LIMIT 0"
}

// expandedQuery returns the expanded form of the statement in a trace, or "". The end of a trace may be cut off.
func expandedQuery(trace string) (sql string) {
	if match := outermost.FindStringSubmatch(trace); match == nil || json.Unmarshal([]byte(match[1]), &sql) != nil {
		return ""
	}
	return sql
}

// addRelations adds the tables and views that a query reads to a schema. It returns a name for each use of a table.
func (in *inspection) addRelations(schema *expanded.Schema, query string) (tables []string) {
	names := sources(query, in.Schema)
	behind := map[binlog.Name][]binlog.Name{} // the sources of each view
	for i, direct := 0, len(names); i < len(names) && in.Fault == nil; i++ {
		name, sql := names[i], in.spell(names[i])
		known := slices.ContainsFunc(schema.Relations, func(r expanded.Relation) bool { return r.SQL == sql })
		if !known {
			kind := in.value(kindQuery, name)
			if kind == "" && i < direct { // a view may read a table that the user cannot see
				continue
			}
			r := expanded.Relation{Schema: name.Schema, Table: name.Table, SQL: sql}
			if kind == "VIEW" {
				behind[name], r.Definition = in.sourcesOfView(name), split(in.value(viewQuery, name))
			}
			r.Columns = in.derivedColumns(name, schema.KeyKinds)
			schema.Relations = append(schema.Relations, r)
		}
		if more, isView := behind[name]; !isView {
			tables = append(tables, sql)
		} else if !known || len(names)-direct <= derive.MostScans {
			names = append(names, more...)
		}
	}
	return tables
}

// derivedColumns describes the columns of a relation, and notes the kinds whose values name keys.
func (in *inspection) derivedColumns(name binlog.Name, keyKinds map[string]bool) (all []derive.Column) {
	t, err := in.Ask.describe(name)
	in.refuse(err)
	for _, c := range t.columns {
		d := derive.Column{Name: c.name, SQL: quote(c.name), Logged: true, Searchable: true}
		if c.legible() == nil {
			if d.Kind = cmp.Or(c.collation, c.fullType); strings.HasSuffix(c.kind, "int") {
				d.Kind = "integer"
			}
			keyKinds[d.Kind] = c.exact() == nil
		}
		all = append(all, d)
	}
	return all
}

const functionsQuery = `SELECT routine_name, CAST(MIN(sql_data_access = 'NO SQL') AS CHAR)
FROM information_schema.routines WHERE routine_type = 'FUNCTION' AND routine_schema <> 'sys' GROUP BY routine_name`

// readingFunctions returns the stored functions in a query and its views that are not declared NO SQL. The user may not
// see those of a view, but only they have quotes there.
func (in *inspection) readingFunctions(query words, relations []expanded.Relation) (found []string) {
	rows, err := in.Ask(2, functionsQuery)
	in.refuse(err)
	for _, r := range relations {
		query = append(query, r.Definition...)
	}
	for len(query) > 1 {
		if query.take("WITH") { // its name may have a list of columns
			query.take("RECURSIVE")
			query.next()
			continue
		}
		reads, name := query[0][0] == '`', query.next()
		if i := slices.IndexFunc(rows, func(row []string) bool { return strings.EqualFold(row[0], name) }); i >= 0 {
			reads = rows[i][1] != "1"
		}
		if text := "the function " + name; reads && query[0] == "(" && !slices.Contains(found, text) {
			found = append(found, text)
		}
	}
	return found
}
