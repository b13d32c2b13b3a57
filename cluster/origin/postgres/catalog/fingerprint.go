package catalog

// withTree defines the CTE "tree": the table $1, its partitions, and all tables that inherit from it.
const withTree = `WITH RECURSIVE tree (oid) AS (
	SELECT to_regclass($1::text)::oid UNION SELECT inhrelid FROM pg_inherits JOIN tree ON inhparent = oid)`

// KeyFormats is an SQL expression for the session settings that can affect how values are spelled in keys.
const KeyFormats = `concat_ws(' ', current_setting('TimeZone'), current_setting('DateStyle'),
current_setting('IntervalStyle'), current_setting('bytea_output'), current_setting('extra_float_digits'))`

// Fingerprint returns a query for a hash of the definition of table $1. The hash detects migrations that can change
// values without a change event. It changes when a table or partition is replaced, added, removed or rewritten, when
// its columns or their types change, when the role may see different rows or columns, and when change events are turned
// off or on. The events come from the WAL of server s, or from triggers if s is nil.
//
// The xmin of a catalog row reveals even a migration that was undone before the query ran. To detect renames, we use
// the xmin of the table's row type, because its pg_class row also changes with every GRANT. A partition that is added
// and removed again leaves no trace.
func Fingerprint(s *Server) string {
	announcements := ofTriggers
	if s != nil {
		announcements = ofPublication
		if s.Version >= 15_00_00 {
			announcements += ofPublishedSchemas
		}
	}
	return withTree + withTypes + `
SELECT hashtextextended(concat_ws(';', ` + KeyFormats + `, ` + ofTypes + `, ARRAY(SELECT (
	SELECT concat_ws(' ', ` + ofTable + `, ` + ofAccess + `, ` + announcements + `)
	FROM pg_class c WHERE c.oid = tree.oid)
FROM tree ORDER BY oid)), 0)`
}

const (
	// withTypes defines the CTE "types": the user-defined types in the table's columns, at any depth. Built-in types
	// have OIDs below 16384.
	withTypes = `, types (oid) AS (
	SELECT atttypid FROM pg_attribute WHERE attrelid = to_regclass($1::text) AND atttypid >= 16384
	UNION SELECT part FROM types, unnest((SELECT ARRAY[typelem, typbasetype]
		|| ARRAY(SELECT atttypid FROM pg_attribute WHERE attrelid = typrelid)
		|| ARRAY(SELECT rngsubtype FROM pg_range WHERE rngtypid = y.oid)
	FROM pg_type y WHERE y.oid = types.oid)) part WHERE part >= 16384)`

	ofTypes = `ARRAY(SELECT concat(
	ARRAY(SELECT xmin FROM pg_enum WHERE enumtypid = types.oid ORDER BY oid),
	ARRAY(SELECT xmin FROM pg_attribute
		WHERE attrelid = (SELECT typrelid FROM pg_type y WHERE y.oid = types.oid) ORDER BY attnum))
FROM types ORDER BY oid)`

	ofTable = `c.oid, c.relfilenode, (SELECT xmin FROM pg_partitioned_table WHERE partrelid = c.oid),
	(SELECT xmin FROM pg_type y WHERE y.oid = c.reltype),
	ARRAY(SELECT concat_ws(' ', xmin,
		(SELECT oid FROM pg_attrdef WHERE attgenerated <> '' AND adrelid = attrelid AND adnum = attnum))
		FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 ORDER BY attnum),
	ARRAY(SELECT concat(indkey, indisprimary, indimmediate) FROM pg_index
		WHERE indrelid = c.oid AND (indisprimary OR indisreplident) ORDER BY 1)`

	// ofAccess covers the role's privileges, and the row security policies with their roles and functions.
	ofAccess = `c.relrowsecurity, c.relforcerowsecurity, row_security_active(c.oid),
	has_table_privilege(c.oid, 'SELECT'), ARRAY(SELECT concat(o.xmin,
		ARRAY(SELECT pg_has_role(nullif(r, 0), 'USAGE') FROM unnest(polroles) r),
		ARRAY(SELECT (SELECT p.xmin FROM pg_proc p WHERE p.oid = refobjid) FROM pg_depend
			WHERE classid = o.tableoid AND objid = o.oid AND refclassid = 'pg_proc'::regclass ORDER BY refobjid))
		FROM pg_policy o WHERE polrelid = c.oid ORDER BY o.oid)`

	ofTriggers = `ARRAY(SELECT concat_ws(' ', g.oid, g.xmin, (SELECT p.xmin FROM pg_proc p WHERE p.oid = tgfoid))
		FROM pg_trigger g WHERE tgrelid = c.oid AND (tgname LIKE 'duva%' OR tgname LIKE 'all duva%') ORDER BY g.oid)`

	ofPublication = `c.relreplident, c.relnamespace, (SELECT concat(p.xmin, ARRAY(
		SELECT r.oid FROM pg_publication_rel r WHERE prpubid = p.oid
		AND prrelid = ANY (c.oid || ARRAY(SELECT relid::oid FROM pg_partition_ancestors(c.oid))) ORDER BY 1))
		FROM pg_publication p WHERE pubname = '` + Publication + `')`

	ofPublishedSchemas = `, ARRAY(SELECT oid FROM pg_publication_namespace
		WHERE pnpubid = (SELECT oid FROM pg_publication WHERE pubname = '` + Publication + `') ORDER BY 1)`
)
