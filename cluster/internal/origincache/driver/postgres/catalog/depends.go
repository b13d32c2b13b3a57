package catalog

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"duva/cluster/internal/origincache/driver/sqlrows"
)

// Reads describes the query of a line with the option depends.
type Reads struct {
	Tables []Part            // those that it reads, also through views and policies; only OID and Path are set
	Views  map[string]string // the version of each view's definition, by its path
	SQL    string            // the definitions of those views
	Stars  []KeyType         // its parameters
}

// Star is the type of a value that becomes part of a key.
type KeyType struct {
	Type   string
	Output string // the function that makes its text. A domain has that of its base type
	Loose  bool   // its collation is nondeterministic
	Padded bool   // it is a numeric that may end in zeros after the point
}

// subquery returns a user's query in parentheses. It may end with a semicolon or a comment.
func subquery(sql string) string { return "(" + strings.TrimRight(sql, "; \t\r\n") + "\n)" }

// starOf returns an expression for the Star of a value.
func keyTypeOf(value string) string {
	return `(SELECT json_build_object('Type', oid::regtype,
'Output', (SELECT proname FROM pg_proc WHERE oid = typoutput),
'Loose', (SELECT NOT collisdeterministic FROM pg_collation
	WHERE oid = to_regcollation(pg_collation_for(` + value + `::text))))
FROM pg_type WHERE oid = pg_typeof(` + value + `))`
}

// ReadsQuery returns a query for the Reads of get, whose parameters may be NULL. The server never runs get, but locks
// its relations when it parses it, which spares us a parser of SQL. So this query waits for a migration.
func ReadsQuery(get string, stars int) string {
	return `WITH unused AS (SELECT FROM ` + subquery(get) + ` q),
used AS (SELECT oid, relkind, format('%s.%I', relnamespace::regnamespace, relname) AS path FROM pg_class
	WHERE oid >= 16384 AND oid IN (SELECT relation FROM pg_locks WHERE pid = pg_backend_pid()))
SELECT json_build_object(
'Tables', ARRAY(SELECT json_build_object('OID', oid::bigint, 'Path', path) FROM used
	WHERE relkind IN ('r', 'p', 'f', 'm') ORDER BY path),
'Views', (SELECT json_object_agg(path, ` + viewVersion + `) FROM used WHERE relkind = 'v'),
'SQL', (SELECT string_agg(pg_get_viewdef(oid), ' ') FROM used WHERE relkind = 'v'),
'Stars', json_build_array(` + sqlrows.Numbered(stars, keyTypeOf("$#")) + `))`
}

const viewVersion = "(SELECT xmin::text FROM pg_rewrite WHERE ev_class = to_regclass(path) AND rulename = '_RETURN')"

// ViewQuery returns the version of the view $1, as in Reads.
const ViewQuery = "SELECT " + viewVersion + " FROM (SELECT $1::text) v (path)"

// ColumnQuery returns the Star of the column $2 in the table $1. The low bits of a numeric's modifier are its scale
// plus 4.
const ColumnQuery = `SELECT json_build_object('Type', atttypid::regtype, 'Output', proname,
'Loose', (SELECT NOT collisdeterministic FROM pg_collation WHERE oid = attcollation),
'Padded', proname = 'numeric_out' AND greatest(atttypmod, typtypmod) & 65535 <> 4)
FROM pg_attribute JOIN pg_type y ON y.oid = atttypid JOIN pg_proc p ON p.oid = typoutput
WHERE attrelid = to_regclass($1::text) AND attname = $2::text::name`

// ResultQuery returns a query whose only row has the Stars that the query of a dependency returns, and then a NULL for
// each of its columns. It checks the rights, but reads no row.
func ResultQuery(query string, stars int) string {
	return "SELECT json_build_array(" + sqlrows.Numbered(stars, keyTypeOf("star#")) + "), q.* FROM (SELECT) one " +
		"LEFT JOIN (SELECT * FROM " + subquery(query) + " q LIMIT 0) q (" +
		sqlrows.Numbered(stars, "star#") + ") ON true"
}

// LookupQuery returns a query for the first different results of a dependency's query, as keys spell them.
func LookupQuery(query string, stars, limit int) string {
	const text = `CASE WHEN pg_typeof(coalesce(star#, NULL)) = 'numeric'::regtype
THEN regexp_replace(star#::text, '[.]0*$|(?<=[.][0-9]*[1-9])0+$', '') ELSE star#::text END`
	return fmt.Sprintf("SELECT DISTINCT %s FROM %s q (%s) LIMIT %d",
		sqlrows.Numbered(stars, text), subquery(query), sqlrows.Numbered(stars, "star#"), limit)
}

// Omission returns an error if the query reads a table that is not among the followed ones.
func (r *Reads) CheckFollowed(followed []Table) error {
	var omitted []string
	for _, read := range r.Tables {
		same := func(p Part) bool { return p.OID == read.OID }
		if !slices.ContainsFunc(followed, func(t Table) bool { return slices.ContainsFunc(t.Parts, same) }) {
			omitted = append(omitted, read.Path)
		}
	}
	if omitted != nil {
		return fmt.Errorf("the query also reads %s: add an option depends for each table", strings.Join(omitted, ", "))
	}
	return nil
}

// Paths returns the paths of the tables and views.
func (r *Reads) Paths() []string {
	paths := slices.Sorted(maps.Keys(r.Views))
	for _, t := range r.Tables {
		paths = append(paths, t.Path)
	}
	return paths
}

// Misfit returns an error unless the values of a dependency have the same text as the stars that they equal.
func (r *Reads) CheckKeyTypes(values []KeyType) error {
	for i, value := range values[:min(len(values), len(r.Stars))] {
		switch star := r.Stars[i]; {
		case value.Loose || slices.Contains([]string{"citextout", "interval_out", "jsonb_out"}, star.Output):
			return fmt.Errorf("many keys stand for one value of $%d, because of its type %s or its collation: "+
				"name only the table", i+1, star.Type)
		case value.Padded && !star.isText():
			return fmt.Errorf("keys lack a numeric's trailing zeros: add a query, such as SELECT $%d::numeric", i+1)
		case star.Output != value.Output && !star.isText() && !value.isText() && !(star.isNumber() && value.isNumber()):
			return fmt.Errorf("$%d has the type %s in get, but %s here: convert it in a query, "+
				"such as SELECT $%[1]d::%[3]s::%[2]s", i+1, star.Type, value.Type)
		}
	}
	return nil
}

// HasFormats reports whether the text of a star may depend on KeyFormats.
func (r *Reads) HasFormats() bool {
	return slices.ContainsFunc(r.Stars, func(s KeyType) bool { return hasFormats(s.Output) })
}

func (s KeyType) isText() bool {
	return slices.Contains([]string{"textout", "varcharout", "bpcharout", "nameout"}, s.Output)
}

func (s KeyType) isNumber() bool {
	return slices.Contains([]string{"int2out", "int4out", "int8out", "numeric_out"}, s.Output)
}

// CheckDependencies returns the reason why neither the log nor triggers can announce the changes of tables, or nil.
func CheckDependencies(tables []Table) error {
	for _, t := range tables {
		if err := t.checkExists(); err != nil {
			return err
		}
		for _, p := range t.Parts {
			if p.Kind != ordinary && p.Kind != partitioned {
				return fmt.Errorf("%s is a view or a foreign table: "+
					"name ordinary tables in depends, or rely on ttl", p.Path)
			}
		}
	}
	return nil
}
