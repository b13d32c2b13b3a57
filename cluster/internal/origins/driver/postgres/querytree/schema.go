package querytree

import (
	"fmt"
	"strings"

	"duva/cluster/internal/origins/driver/derive"
)

// Print and EndPrint enclose a Statement in its transaction.
const (
	Print = `SELECT set_config('client_min_messages', 'log', true), set_config('debug_pretty_print', 'off', true),
set_config('jit', 'off', true), set_config('debug_print_rewritten', 'on', true)`
	EndPrint = "SET LOCAL debug_print_rewritten = off"
)

// wrapper is the name of the query in a Statement.
const wrapper = "duva_depends"

// Statement returns a statement for which the server rewrites a query and locks its relations, but neither plans nor
// runs it. The parameters may be NULL.
func Statement(query string, parameters int) string {
	sql := "WITH " + wrapper + " AS (" + strings.TrimRight(query, "; \t\r\n") + "\n) SELECT 0"
	for i := range parameters {
		sql += fmt.Sprintf(", $%d::text", i+1)
	}
	return sql
}

// Schema describes the relations of a query.
type Schema struct {
	Tables  []Table
	Secured bool   // a table has row security
	OIDs    string // of its tables and views, as an array
	Version string // see VersionQuery

	Functions string // see Names
}

// Table is a relation that has rows of its own.
type Table struct {
	OID, Name string
	Columns   []derive.Column // by their numbers, from 1
}

// kind is the derive.Column.Kind of the type y. A domain has the output function of its base type. The other types
// have equal values with different texts, or may have them.
const kind = `CASE WHEN y.typoutput::oid >= 16384 THEN NULL
WHEN y.typoutput::text IN ('int2out', 'int4out', 'int8out') THEN 'integer'
WHEN y.typoutput::text IN ('textout', 'varcharout') THEN 'text'
WHEN y.typoutput::text IN ('bpcharout', 'uuid_out', 'boolout', 'enum_out', 'numeric_out', 'date_out', 'timestamp_out',
	'timestamptz_out') THEN y.typoutput::text END`

// version is a hash of the definitions of the relations in used. Unlike a fingerprint, it survives TRUNCATE.
const version = `hashtextextended(concat(to_regclass('` + derive.Auto + `'), ARRAY(SELECT concat_ws(' ',
	c.oid::regclass, relnamespace, relowner, relacl, reloptions, relrowsecurity, relforcerowsecurity,
	row_security_active(c.oid), has_table_privilege(c.oid, 'SELECT'),
	ARRAY(SELECT xmin FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 ORDER BY attnum),
	ARRAY(SELECT xmin FROM pg_rewrite WHERE ev_class = c.oid ORDER BY oid),
	ARRAY(SELECT xmin FROM pg_policy WHERE polrelid = c.oid ORDER BY oid)) FROM used c ORDER BY c.oid)), 0)::text`

// VersionQuery returns the Version of a Schema with the OIDs $1. It waits for no lock.
const VersionQuery = "WITH used AS (SELECT * FROM pg_class WHERE oid = ANY ($1::oid[])) SELECT " + version

// SchemaQuery returns the Schema of the relations that its transaction has locked.
const SchemaQuery = `WITH used AS (SELECT * FROM pg_class WHERE oid >= 16384 AND relkind IN ('r', 'p', 'f', 'm', 'v')
	AND oid = ANY (ARRAY(SELECT relation FROM pg_locks WHERE pid = pg_backend_pid())))
SELECT json_build_object('OIDs', ARRAY(SELECT oid FROM used)::text, 'Version', ` + version + `,
'Secured', EXISTS (SELECT FROM used WHERE relrowsecurity),
'Tables', ARRAY(SELECT json_build_object('OID', c.oid::text, 'Name', c.oid::regclass,
	'Columns', ARRAY(SELECT json_build_object('Name', attname, 'SQL', quote_ident(attname), 'Logged', attgenerated = '',
		'Kind', CASE WHEN collisdeterministic IS NOT false THEN ` + kind + ` END,
		'Searchable', NOT row_security_active(c.oid) AND has_column_privilege(c.oid, attnum, 'SELECT'),
		'Cast', CASE y.typoutput::text WHEN 'numeric_out' THEN '::numeric' END)
	FROM pg_attribute LEFT JOIN pg_type y ON y.oid = atttypid LEFT JOIN pg_collation o ON o.oid = attcollation
	WHERE attrelid = c.oid AND attnum > 0 ORDER BY attnum))
FROM used c WHERE relkind <> 'v' ORDER BY c.oid))`

// Names explains the OIDs in a tree.
type Names struct {
	Kinds      map[string]string // of the types
	Equalities []string          // the built-in operators =
	Widenings  []string          // the functions that convert an integer to a larger type
	Loose      []string          // the nondeterministic collations
	Functions  string            // the names of those that users have made, as an array; "": there are none
	Unfollowed []string          // see derive.Analysis
}

// NamesQuery returns the Names for the arguments from Tree.OIDs. It trusts a function that is declared IMMUTABLE, and
// one in C that is STABLE, such as unaccent.
const NamesQuery = `SELECT json_build_object(
'Kinds', (SELECT json_object_agg(oid, ` + kind + `) FROM pg_type y WHERE oid = ANY ($1::oid[])),
'Equalities', ARRAY(SELECT oid::text FROM pg_operator WHERE oprname = '=' AND oid < 16384),
'Widenings', '{int4(int2), int8(int2), int8(int4)}'::regprocedure[]::oid[]::text[],
'Loose', ARRAY(SELECT oid::text FROM pg_collation WHERE NOT collisdeterministic),
'Functions', (SELECT array_agg(proname)::text FROM pg_proc WHERE oid = ANY ($2::oid[]) AND oid >= 16384),
'Unfollowed', ARRAY(SELECT 'the function ' || p.oid::regprocedure FROM pg_proc p JOIN pg_language l ON l.oid = prolang
	WHERE p.oid = ANY ($2::oid[] || ARRAY(SELECT unnest(ARRAY[aggtransfn, aggfinalfn])::oid FROM pg_aggregate
		WHERE aggfnoid::oid = ANY ($2)))
	AND CASE WHEN p.oid < 16384 THEN proname ~ '_to_xml|^ts_(stat|rewrite)$|^lo_get$'
		ELSE provolatile = 'v' OR provolatile = 's' AND lanname NOT IN ('c', 'internal') END
	UNION SELECT 'the relation ' || oid::regclass FROM pg_class
	WHERE oid = ANY ($3::oid[]) AND (oid < 16384 AND relkind = 'r' OR relkind = 'S') ORDER BY 1))`

// FunctionsQuery returns a text that changes when a function with one of the names $1 is replaced.
const FunctionsQuery = "SELECT ARRAY(SELECT xmin FROM pg_proc WHERE proname = ANY ($1::name[]) ORDER BY oid)::text"

// OIDs returns the types, functions and relations in a tree, as arrays.
func (t Tree) OIDs() []string {
	array := func(fields ...string) string { return "{" + strings.Join(t.query.collect(nil, fields...), ",") + "}" }
	return []string{
		array("paramtype", "resulttype"), array("funcid", "opfuncid", "aggfnoid", "winfnoid"), array("relid"),
	}
}
