// Package querytree translates PostgreSQL's internal tree for a query into the input of package autodepends.
//
// With debug_print_rewritten, which any role may set, the server sends its planner's input as a notice. In this tree,
// names and operators are resolved, and views and policies are expanded:
//
//	({QUERY :hasAggs false :rtable ({RANGETBLENTRY :rtekind 0 :relid 16384 ...}) :jointree {FROMEXPR ...} ...})
//
// The caller runs [Statement] and [SchemaQuery] in one transaction, passes the notice to [Parse], runs [NamesQuery],
// and calls [Tree.Analyze]. [VersionQuery] says when to repeat this. The server also writes the tree to its own log.
//
// The format is undocumented, so the translation is conservative. The list of tables comes from an independent source,
// the statement's locks. If the tree has an unknown node or clause, or a table reference that the translation didn't
// reach, then a change to any of the tables invalidates all keys.
//
// The analysis also lists the sources of data that can't be followed: relations that the statement didn't lock,
// functions that may read tables, and IMMUTABLE functions whose bodies name a table.
package querytree
