// Package expandedquery translates the form that MySQL and MariaDB give a query for package autodepends.
//
// The optimizer's trace has the "expanded query", and a view has its definition in the same form. The server has
// qualified each column, named each output, and replaced *, USING, NATURAL, RIGHT JOIN and commas:
//
//	select actor.`name` AS `name` from (part join actor on(actor.`id` = part.actor)) where part.film = @duva_1
//
// So it is enough to cut this text at parentheses and a few keywords. Only known forms prove an equality. A word that
// is not known to be harmless makes the query illegible, and so does an unknown part of a FROM clause. The caller must
// look for functions that read tables, with [IsBuiltIn].
//
// The server does not rename aliases when it merges a view or a subquery into its query. So a column counts only if
// one table in reach has its alias.
package expandedquery
