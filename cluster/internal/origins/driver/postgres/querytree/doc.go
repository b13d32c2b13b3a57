// Package querytree translates PostgreSQL's own form of a query for package derive.
//
// With the setting debug_print_rewritten, which each role may change, the server sends the input of its planner as a
// notice. In this tree, names and operators are resolved, and views and policies are expanded:
//
//	({QUERY :hasAggs false :rtable ({RANGETBLENTRY :rtekind 0 :relid 16384 ...}) :jointree {FROMEXPR ...} ...})
//
// The caller runs [Statement] and [SchemaQuery] in one transaction, passes the notice to [Parse], runs [NamesQuery],
// and calls [Tree.Analyze]. [VersionQuery] tells when to do so again.
//
// The format is not documented. So an unknown expression proves no equality, and a query with an unknown clause is
// opaque. The server also writes the tree to its log.
package querytree
