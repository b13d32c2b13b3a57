// Package autodepends derives a query's dependencies: which keys can a changed row in each table affect? The query's
// parameters are the key's wildcard values.
//
// A driver translates the database's parsed form of the query into a tree of [Node]s. It keeps only the equalities that
// it is sure of. Omitting one costs precision, but never misses a key. [Query.Dependencies] then turns
//
//	SELECT name FROM part JOIN actor ON actor.id = part.actor WHERE film = $1
//
// into
//
//	part(film)
//	actor(id) SELECT film FROM part WHERE actor = $1
//
// and [Query.Check] compares the user's explicit dependencies with these.
//
// # Why no key is missed
//
// A row of a [Scan] affects the result only if it satisfies the equalities around that scan. If they bind every
// parameter to the scan's columns, the scan is a root, and the row determines its key. If they join it to a scan that
// already has a route to a root, the row affects only the keys of the rows it joins. Any other table affects all keys.
//
// A lookup runs after the change, when a joined row may have changed too. But the routes form a forest, so one of the
// changed rows that affect a key is closest to its root, and that row's route is intact. This is why two scans never
// look each other up, even if each binds one of two parameters.
//
// # Design
//
// The input is the query before optimization. A final plan omits eliminated joins and pruned partitions, inlines
// MySQL's constant tables, and changes with the statistics, so nodes would disagree about which triggers they need.
package autodepends
