// Package querytree translates PostgreSQL's own form of a query for package autodepends.
//
// With the setting debug_print_rewritten, which each role may change, the server sends the input of its planner as a
// notice. In this tree, names and operators are resolved, and views and policies are expanded:
//
//	({QUERY :hasAggs false :rtable ({RANGETBLENTRY :rtekind 0 :relid 16384 ...}) :jointree {FROMEXPR ...} ...})
//
// The caller runs [Statement] and [SchemaQuery] in one transaction, passes the notice to [Parse], runs [NamesQuery],
// and calls [Tree.Analyze]. [VersionQuery] tells when to do so again.
//
// The format is not documented, so only known parts count as harmless. The tables come from a second source, the locks
// of the statement. All of them affect all keys if the tree has an unknown node or clause, or a use of a table that the
// translation has not reached. A relation without a lock, and a function that may read tables, are reported as
// unfollowed. So is an IMMUTABLE function whose body names a table. The server also writes the tree to its log.
package querytree
