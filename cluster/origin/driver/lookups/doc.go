// Package lookups lets the nodes of a cluster share lookup results. A lookup runs the query in a depends option to find
// the keys that a changed row affects.
//
// Every node follows the database itself, so all see the same changed rows. One node, the [Runner], runs the queries
// and sends each [Result] to the others, which keep it in a [Buffer] until they have read the same changed rows:
//
//	found, missing := buffer.Take(ids)
//	... wait a moment for further results, and run the query for the rows that are still missing ...
//
// An [ID] identifies a server, commit, query and row. The runner starts the query after that commit is visible, so the
// receiver could have got the same result itself. A lost frame, a second runner or a node on an older release therefore
// costs time or extra queries, but never leaves a key stale.
//
// All numbers of a frame are unsigned varints:
//
//	frame  | origin | all: 0 or 1 | n | n IDs of 16 bytes | m | m rows |
//	row    | n | n values |
//	value  | length + 1, or 0 for NULL | bytes |
//
// # Design
//
// If only one node followed the database and sent keys to the leaders, barriers and handovers would have to cross
// nodes, and each lost frame would invalidate all keys. If only leaders ran the queries, a sharded cluster would gain
// nothing, and a new leader could not know which keys to keep.
package lookups
