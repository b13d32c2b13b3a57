// Package repair limits the time spent on comparing and repairing replicas. Package raft decides which replica has
// diverged.
//
//	Budget   the CPU time for one node's digests
//	Backoff  the delay between repairs of one replica
//
// # Design
//
// A digest covers a whole shard as of one log entry, and is computed incrementally from a copy-on-write snapshot.
// Digests of key ranges would need no snapshot, but each node orders its keys by its own hash function, so every range
// would require a scan of all keys. A running checksum, updated by each write, would slow down writes and would miss a
// value that is corrupted without being written.
package repair
