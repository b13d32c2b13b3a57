package catalog

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"duva/cluster/origin/driver/sqlrows"
)

// Reads describes the query of an origin that has a depends option.
type Reads struct {
	Tables []Part            // tables read, including through views and policies; only OID and Path are set
	Views  map[string]string // version of each view's definition, by schema-qualified name
	SQL    string            // the definitions of those views
	Stars  []KeyType         // types of the query's parameters
}

// KeyType is the type of a value that fills a wildcard in a key.
type KeyType struct {
	Type   string
	Output string // its output function; a domain has its base type's
	Loose  bool   // its collation is nondeterministic
	Padded bool   // it is a numeric that may have trailing decimal zeros; only set by ColumnQuery
}

// subquery wraps a user's query in parentheses. The query may end with a semicolon or a comment, but not with a
// semicolon followed by a comment.
func subquery(sql string) string { return "(" + strings.TrimRight(sql, "; \t\r\n") + "\n)" }

// keyTypeOf returns an SQL expression for the KeyType of value.
func keyTypeOf(value string) string {
	return `(SELECT json_build_object('Type', oid::regtype,
'Output', (SELECT proname FROM pg_proc WHERE oid = typoutput),
'Loose', (SELECT NOT collisdeterministic FROM pg_collation
	WHERE oid = to_regcollation(pg_collation_for(` + value + `::text))))
FROM pg_type WHERE oid = pg_typeof(` + value + `))`
}

// ReadsQuery returns a query for the Reads of the user's query, get. The parameters may be NULL. The server never runs
// the user's query, but locks its relations while parsing it, which saves us from parsing SQL. As a result, this query
// blocks during a migration.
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

// ColumnQuery returns the KeyType of column $2 in table $1. The low bits of a numeric's type modifier are its scale
// plus 4.
const ColumnQuery = `SELECT json_build_object('Type', atttypid::regtype, 'Output', proname,
'Loose', (SELECT NOT collisdeterministic FROM pg_collation WHERE oid = attcollation),
'Padded', proname = 'numeric_out' AND greatest(atttypmod, typtypmod) & 65535 <> 4)
FROM pg_attribute JOIN pg_type y ON y.oid = atttypid JOIN pg_proc p ON p.oid = typoutput
WHERE attrelid = to_regclass($1::text) AND attname = $2::text::name`

// ResultQuery returns a one-row query that describes a dependency's query: a JSON array of the KeyTypes it returns,
// followed by a NULL for each of its columns. It checks privileges, but reads no rows.
func ResultQuery(query string, stars int) string {
	return "SELECT json_build_array(" + sqlrows.Numbered(stars, keyTypeOf("star#")) + "), q.* FROM (SELECT) one " +
		"LEFT JOIN (SELECT * FROM " + subquery(query) + " q LIMIT 0) q (" +
		sqlrows.Numbered(stars, "star#") + ") ON true"
}

// LookupQuery returns a query for up to limit distinct results of a dependency's query, spelled as in keys.
func LookupQuery(query string, stars, limit int) string {
	const text = `CASE WHEN pg_typeof(coalesce(star#, NULL)) = 'numeric'::regtype
THEN regexp_replace(star#::text, '[.]0*$|(?<=[.][0-9]*[1-9])0+$', '') ELSE star#::text END`
	return fmt.Sprintf("SELECT DISTINCT %s FROM %s q (%s) LIMIT %d",
		sqlrows.Numbered(stars, text), subquery(query), sqlrows.Numbered(stars, "star#"), limit)
}

// CheckFollowed returns an error if the query reads a table that is not in followed.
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

// Paths returns the schema-qualified names of the tables and views.
func (r *Reads) Paths() []string {
	paths := slices.Sorted(maps.Keys(r.Views))
	for _, t := range r.Tables {
		paths = append(paths, t.Path)
	}
	return paths
}

// CheckKeyTypes returns an error if a dependency's value and the matching query parameter could be equal in SQL but
// differ as text. A change would then fail to invalidate the right key.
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

// HasFormats reports whether a parameter's text may depend on KeyFormats.
func (r *Reads) HasFormats() bool {
	return slices.ContainsFunc(r.Stars, func(s KeyType) bool { return hasFormats(s.Output) })
}

func (s KeyType) isText() bool {
	return slices.Contains([]string{"textout", "varcharout", "bpcharout", "nameout"}, s.Output)
}

func (s KeyType) isNumber() bool {
	return slices.Contains([]string{"int2out", "int4out", "int8out", "numeric_out"}, s.Output)
}

// CheckDependencies returns an error if neither the WAL nor triggers can report the changes to tables.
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
