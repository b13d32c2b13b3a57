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
// The format is undocumented, so only known parts count as harmless. The list of tables comes from an independent
// source, the statement's locks. Every table affects all keys if the tree has an unknown node or clause, or a table
// reference that the translation didn't reach. Unlocked relations, functions that may read tables, and IMMUTABLE
// functions whose bodies name a table are reported as unfollowed.
package querytree
