// Package pgoutput implements the client side of PostgreSQL's logical replication, with version 1 of the pgoutput
// plugin.
//
// [Start] creates a temporary slot and starts its stream. A [Decoder] turns the stream into commits, and a [Snapshot]
// says whether they are visible. Each message of the stream is a CopyData with one of these bodies:
//
//	'k' position(8) time(8) reply(1)          the server has sent all commits before the position
//	'w' start(8) end(8) time(8) message       a message of the plugin:
//
//	'B' end(8) time(8) xid(4)                 begin
//	'R' oid(4) schema name identity(1) n(2)   a table, and for each column: flags(1) name type(4) modifier(4)
//	'I' oid(4) 'N' row                        insert
//	'U' oid(4) ['K'|'O' row] 'N' row          update; the old row may be omitted if its identity is unchanged
//	'D' oid(4) 'K'|'O' row                    delete
//	'T' n(4) options(1) oid(4)...             truncate
//	'M' flags(1) at(8) prefix length(4) text  pg_logical_emit_message
//	'C' flags(1) at(8) end(8) time(8)         commit
//
// A row is n(2), and for each column 'n' (NULL), 'u' (large and unchanged) or 't' length(4) text. Numbers are
// big-endian, and names end with a zero byte.
//
// # Limits
//
// Package pgwire limits the size of a message, and package changes the size of a transaction. The decoder remembers up
// to a million columns. It never allocates memory based on a length field alone.
//
// # Design
//
// A permanent slot could resume after an outage, but fills the database's disk if its node never returns. A temporary
// slot ends with its connection, at the cost of a cold cache.
package pgoutput
