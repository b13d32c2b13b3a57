// Package autodepends finds the dependencies of a query: which keys can a changed row of each table affect?
//
// A driver translates the database's own form of the query into a tree of [Node]s. It keeps only the equalities of
// which it is sure, and leaving one out costs precision, but never a result. [Query.Dependencies] then turns
//
//	SELECT name FROM part JOIN actor ON actor.id = part.actor WHERE film = $1
//
// into
//
//	part(film)
//	actor(id) SELECT film FROM part WHERE actor = $1
//
// and [Query.Check] compares written dependencies with these.
//
// # Why no key is missed
//
// A row of a [Scan] affects the result only if it satisfies the equalities around that scan. If they bind all stars to
// its columns, the scan is a root, and the row names its key. If they bind it to a scan that already has a route to a
// root, the row affects only the keys of its partners there. Any other table affects all keys.
//
// A lookup runs after the change, when a partner may have changed, too. But the routes form a forest. So among the
// changed rows that concern a key, one is nearest to its root, and the route of that row is intact. For this reason
// two scans never look each other up, not even if each of them binds one of two stars.
//
// # Design
//
// The input is the query before it is optimized. A finished plan lacks removed joins and pruned partitions, contains
// the values of MySQL's constant tables, and changes with the statistics, so that nodes would disagree about triggers.
package autodepends
