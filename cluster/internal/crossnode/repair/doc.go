// Package repair decides how much time the comparison and the repair of replicas may take. Package raft decides which
// replica is wrong.
//
//	Budget   the processor time for the digests of one node
//	Backoff  the pause between the repairs of one replica
//
// # Design
//
// A digest covers a whole shard at one entry of its log, and is computed in slices from a cut. Digests of key ranges
// would need no cut, but each node orders its keys by a hash of its own, so every range would cost a walk of all keys.
// A running sum that each write updates would slow down the writes, and miss a value that changes by itself.
package repair
