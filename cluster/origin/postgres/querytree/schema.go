package querytree

import (
	"fmt"
	"strings"

	"duva/cluster/origin/driver/autodepends"
)

// Print and EndPrint turn tree printing on and off. They go before and after a Statement, in the same transaction.
const (
	Print = `SELECT set_config('client_min_messages', 'log', true), set_config('debug_pretty_print', 'off', true),
set_config('jit', 'off', true), set_config('debug_print_rewritten', 'on', true)`
	EndPrint = "SET LOCAL debug_print_rewritten = off"
)

// wrapper is the name of the CTE that holds the query in a Statement.
const wrapper = "duva_depends"

// Statement wraps query so that the server rewrites it and locks its relations, but neither plans nor runs it. The
// parameters may be NULL.
func Statement(query string, parameters int) string {
	var sql strings.Builder
	sql.WriteString("WITH " + wrapper + " AS (" + strings.TrimRight(query, "; \t\r\n") + "\n) SELECT 0")
	for i := range parameters {
		fmt.Fprintf(&sql, ", $%d::text", i+1)
	}
	return sql.String()
}

// Schema describes the relations of a query.
type Schema struct {
	Tables  []Table
	Secured bool   // a table has row security
	OIDs    string // SQL array of the query's tables and views
	Version string // see VersionQuery
}

// Table is a relation other than a plain view.
type Table struct {
	OID, Name string
	Columns   []autodepends.Column // in attnum order, starting with 1
}

// kind is the SQL for the autodepends.Column.Kind of type y. A domain has its base type's output function. Unlisted
// types get no kind, because their equal values may be spelled differently.
const kind = `CASE WHEN y.typoutput::oid >= 16384 THEN NULL
WHEN y.typoutput::text IN ('int2out', 'int4out', 'int8out') THEN 'integer'
WHEN y.typoutput::text IN ('textout', 'varcharout') THEN 'text'
WHEN y.typoutput::text IN ('bpcharout', 'uuid_out', 'boolout', 'enum_out', 'numeric_out', 'date_out', 'timestamp_out',
	'timestamptz_out') THEN y.typoutput::text END`

// version is the SQL for a hash of the definitions of the relations in the CTE "used". Unlike catalog.Fingerprint, it
// is unaffected by TRUNCATE.
const version = `hashtextextended(concat(to_regclass('` + autodepends.Auto + `'), ARRAY(SELECT concat_ws(' ',
	c.oid::regclass, relnamespace, relowner, relacl, reloptions, relrowsecurity, relforcerowsecurity,
	row_security_active(c.oid), has_table_privilege(c.oid, 'SELECT'),
	ARRAY(SELECT xmin FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 ORDER BY attnum),
	ARRAY(SELECT xmin FROM pg_rewrite WHERE ev_class = c.oid ORDER BY oid),
	ARRAY(SELECT xmin FROM pg_policy WHERE polrelid = c.oid ORDER BY oid)) FROM used c ORDER BY c.oid)), 0)::text`

// callsVersion is the SQL for a hash of all functions and operators whose names are in the array "calls", and of
// textSearch. Going by name means that the hash also changes when a new function could shadow an old one.
const callsVersion = `hashtextextended(concat(ARRAY(SELECT xmin FROM pg_proc WHERE proname = ANY (calls) ORDER BY oid),
	ARRAY(SELECT xmin FROM pg_operator WHERE oprname = ANY (calls) ORDER BY oid), ` + textSearch + `), 0)::text`

// textSearch is the part of callsVersion that covers text search. If any of the calls uses text search, it includes
// every configuration and dictionary, because a query may choose one through a column or a setting.
const textSearch = `CASE WHEN calls::text ~ 'to_ts(query|vector)|ts_(headline|lexize|match_t)|unaccent' THEN concat(
	ARRAY(SELECT xmin FROM pg_ts_config ORDER BY oid), ARRAY(SELECT xmin FROM pg_ts_dict ORDER BY oid),
	ARRAY(SELECT xmin FROM pg_ts_config_map ORDER BY mapcfg, maptokentype, mapseqno)) END`

// VersionQuery returns Schema.Version for the OIDs $1 and Names.Version for the Calls $2, separated by a space. It
// doesn't wait for any lock.
const VersionQuery = "WITH used AS (SELECT * FROM pg_class WHERE oid = ANY ($1::oid[])) " +
	"SELECT " + version + " || ' ' || " + callsVersion + " FROM (SELECT $2::name[]) q (calls)"

// SchemaQuery returns the Schema of the relations that its transaction has locked.
const SchemaQuery = `WITH used AS (SELECT * FROM pg_class WHERE oid >= 16384 AND relkind IN ('r', 'p', 'f', 'm', 'v')
	AND oid = ANY (ARRAY(SELECT relation FROM pg_locks WHERE pid = pg_backend_pid())))
SELECT json_build_object('OIDs', ARRAY(SELECT oid FROM used)::text, 'Version', ` + version + `,
'Secured', EXISTS (SELECT FROM used WHERE relrowsecurity),
'Tables', ARRAY(SELECT json_build_object('OID', c.oid::text, 'Name', c.oid::regclass,
	'Columns', ARRAY(SELECT json_build_object('Name', attname, 'SQL', quote_ident(attname), 'Logged', attgenerated = '',
		'Kind', CASE WHEN collisdeterministic IS NOT false THEN ` + kind + ` END,
		'Searchable', NOT row_security_active(c.oid) AND has_column_privilege(c.oid, attnum, 'SELECT'),
		'Cast', CASE y.typoutput::text WHEN 'numeric_out' THEN '::numeric' END,
		'Size', CASE y.typoutput::text WHEN 'int2out' THEN '::smallint' WHEN 'int4out' THEN '::integer'
			WHEN 'int8out' THEN '::bigint' END)
	FROM pg_attribute LEFT JOIN pg_type y ON y.oid = atttypid LEFT JOIN pg_collation o ON o.oid = attcollation
	WHERE attrelid = c.oid AND attnum > 0 ORDER BY attnum))
FROM used c WHERE relkind <> 'v' ORDER BY c.oid))`

// Names resolves the OIDs in a tree.
type Names struct {
	Kinds      map[string]string // autodepends.Column.Kind by type OID
	Equalities []string          // the built-in = operators
	Widenings  []string          // the functions that convert an integer to a larger type
	Loose      []string          // the nondeterministic collations
	Strict     []string          // the functions that return NULL if an argument is NULL
	Unfollowed []string          // see autodepends.Analysis
	Functions  []Function

	Calls   string // SQL array of the function and operator names that the query may call
	Version string // see VersionQuery; empty if a function was dropped after the server sent the tree
}

// tablelessBuiltIns matches the built-in functions that read no stored data, but are not IMMUTABLE because they depend
// on settings, the time or randomness.
const tablelessBuiltIns = `^(age|date|date_.*|extract|in_range|interval_.*|make_timestamptz|now|overlaps|time.*|` +
	`(clock|statement|transaction)_timestamp|to_(char|date|number|timestamp)|generate_series|money|numeric|` +
	`anytextcat|textanycat|concat|concat_ws|convert|convert_(from|to)|format|length|quote_.*|(text|varchar)send|` +
	`jsonb?_.*|to_jsonb?|(array|row)_to_json|array_(sample|shuffle|to_string)|xml|xml_is_well_formed|` +
	`.*to_tsquery|to_tsvector|ts_(headline|match_t[qt]|parse)|get_current_ts_config|` +
	`random.*|gen_random_uuid|uuidv[47]|current_(database|schemas?|setting|user)|session_user|version|` +
	`pg_(backend_pid|column_size|input_is_valid|sleep.*|typeof))$`

// tablelessLibraries matches the C extensions whose STABLE functions read no table.
const tablelessLibraries = `(^|/)(btree_gist|citext|cube|fuzzystrmatch|hstore|isn|ltree|pg_trgm|unaccent)$`

// usesRelation is an SQL condition: the catalog records that function p uses a relation.
const usesRelation = `EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_proc'::regclass AND objid = p.oid
	AND refclassid = 'pg_class'::regclass)`

// bodyWords is an SQL array of the words in the body of function p.
const bodyWords = `regexp_split_to_array(p.prosrc || ' ' || lower(p.prosrc), '[[:space:]!-#%-/:-@[]+')::name[]`

// tableless is an SQL condition: function p is known to read no table. It trusts IMMUTABLE unless the catalog
// contradicts it. The support functions of a user-defined aggregate are judged separately.
const tableless = `CASE WHEN p.oid < 16384
	THEN provolatile = 'i' OR prokind <> 'f' OR proname ~ '` + tablelessBuiltIns + `'
WHEN ` + usesRelation + ` THEN false
ELSE provolatile = 'i' OR provolatile = 's' AND coalesce(probin, '') ~ '` + tablelessLibraries + `' END`

// NamesQuery returns Names. $1 to $3 come from Tree.OIDs, and $4 is Schema.OIDs.
//
// The CTE "called" holds the functions that the query is known to use. The CTE "mentioned" adds every function whose
// name appears in the body of another. That is a guess, so it is only used to detect replaced functions, and to choose
// the bodies for Names.Functions.
const NamesQuery = `WITH RECURSIVE called (oid) AS (
	SELECT unnest($2::oid[] || ARRAY(SELECT unnest(ARRAY[aggtransfn, aggfinalfn])::oid FROM pg_aggregate
		WHERE aggfnoid::oid = ANY ($2) AND aggfnoid::oid >= 16384))
	UNION SELECT refobjid FROM called JOIN pg_proc p USING (oid) JOIN pg_depend ON objid = p.oid
	WHERE classid = 'pg_proc'::regclass AND refclassid = classid AND refobjid <> prosupport::oid),
mentioned (word) AS (
	SELECT proname FROM called JOIN pg_proc USING (oid)
	UNION SELECT q.proname FROM mentioned JOIN pg_proc p ON p.proname = word AND p.oid >= 16384 JOIN pg_proc q
	ON q.proname = ANY (` + bodyWords + `))
SELECT json_build_object(
'Kinds', (SELECT json_object_agg(oid, ` + kind + `) FROM pg_type y WHERE oid = ANY ($1::oid[])),
'Equalities', ARRAY(SELECT oid::text FROM pg_operator WHERE oprname = '=' AND oid < 16384),
'Widenings', '{int4(int2), int8(int2), int8(int4)}'::regprocedure[]::oid[]::text[],
'Loose', ARRAY(SELECT oid::text FROM pg_collation WHERE NOT collisdeterministic),
'Strict', ARRAY(SELECT oid::text FROM pg_proc WHERE oid = ANY ($2) AND proisstrict),
'Unfollowed', ARRAY(SELECT 'the function ' || p.oid::regprocedure FROM called JOIN pg_proc p USING (oid)
	WHERE NOT ` + tableless + `
	UNION SELECT 'the relation ' || oid::regclass FROM pg_class
	WHERE oid = ANY ($3::oid[]) AND oid <> ALL ($4::oid[]) AND relkind <> 'v' ORDER BY 1),
'Functions', ARRAY(SELECT json_build_object('Name', proname, 'Signature', p.oid::regprocedure, 'Body', prosrc,
	'Promised', p.oid IN (TABLE called) AND ` + tableless + `, 'Reads', ` + usesRelation + `,
	'Relations', ARRAY(SELECT DISTINCT relname FROM pg_class
		WHERE relname IN (SELECT unnest(` + bodyWords + `)) AND relkind IN ('r', 'p', 'f', 'm', 'v', 'S')))
	FROM pg_proc p WHERE proname = ANY (calls) AND p.oid >= 16384
	AND prolang IN (SELECT oid FROM pg_language WHERE lanname IN ('sql', 'plpgsql')) ORDER BY p.oid),
'Calls', calls::text,
'Version', CASE WHEN NOT EXISTS (SELECT FROM called LEFT JOIN pg_proc USING (oid)
	WHERE oid >= 16384 AND proname IS NULL) THEN ` + callsVersion + ` END)
FROM (SELECT ARRAY(TABLE mentioned UNION SELECT oprname FROM pg_operator WHERE oprcode::oid = ANY ($2))) q (calls)`

// OIDs returns three SQL arrays: the types, functions and relations in the tree.
func (t Tree) OIDs() []string {
	array := func(fields ...string) string { return "{" + strings.Join(t.query.collect(nil, fields...), ",") + "}" }
	return []string{
		array("paramtype", "resulttype"), array("funcid", "opfuncid", "aggfnoid", "winfnoid"), array("relid"),
	}
}
