// Package lookups lets the nodes of a cluster share the results of the queries of the option depends.
//
// Each node follows the database itself, so all see the same changed rows. One of them, the [Runner], runs the queries,
// and sends each [Result] to the others. They keep it in a [Buffer] until they reach its rows:
//
//	found, missing := buffer.Take(ids)
//	... wait a moment for further results, and run the query for the rows that are still missing ...
//
// An [ID] names a server, a commit, a query and a row. The runner has begun the query after that commit was visible, so
// the result is one that the receiver could have got itself. A lost frame, a second runner or a node of an earlier
// release therefore costs time or queries, and never a key.
//
// All numbers of a frame are unsigned varints:
//
//	frame  | line | all: 0 or 1 | n | n IDs of 16 bytes | m | m rows |
//	row    | n | n values |
//	value  | length + 1, or 0 for NULL | bytes |
//
// # Design
//
// If only one node followed the database and sent keys to the leaders, barriers and handovers would have to cross
// nodes, and each lost frame would invalidate all keys. If only leaders ran the queries, a sharded cluster would gain
// nothing, and the next leader could not know which keys to keep.
package lookups
