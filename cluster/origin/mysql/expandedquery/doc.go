// Package expandedquery translates the expanded form of a MySQL or MariaDB query into the input of package autodepends.
//
// The optimizer trace contains the "expanded query", and view definitions are stored in the same form. The server has
// qualified every column, named every output, and rewritten *, USING, NATURAL, RIGHT JOIN and comma joins:
//
//	select actor.`name` AS `name` from (part join actor on(actor.`id` = part.actor)) where part.film = @duva_1
//
// So instead of parsing SQL, it is enough to split this text at parentheses and a few keywords. Only known forms prove
// an equality. Translation fails on any word that is not known to be harmless, and on any unknown part of a FROM
// clause. The caller must look for functions that read tables, using [IsBuiltIn].
//
// The server doesn't rename aliases when it merges a view or a subquery into its parent. So a column is only resolved
// if exactly one table in scope has its alias.
package expandedquery
