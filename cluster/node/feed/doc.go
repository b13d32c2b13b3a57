// Package feed holds the replication stream for replicas that follow a node with PSYNC: Redis, Valkey, or another Duva
// running IMPORT.
//
// The shard actors append the effects of their writes to a [Feed], and each replica's connection reads them through its
// own [Reader]. Offsets count bytes within one history, which has a random id:
//
//	          first            a reader             end
//	... dropped |== block ==|== block ==|== block ==|
//	            |<-------- Limits.Backlog --------->|     a replica that reconnects can resume within this part
//
// A write never waits for a reader. Blocks are retained for a slow reader until it lags too far (see Limits.Reader),
// and then the reader is closed.
//
// # Design
//
// Each node derives the stream from the commands that it applies. So the stream contains only committed writes, costs
// nothing until a replica connects, and survives leader changes. The drawback is that offsets differ between nodes, so
// a replica that moves to another node needs a full sync.
//
// A Feed uses a mutex instead of being an actor, because a write's effects must be in the stream before its shard runs
// the next write.
package feed
