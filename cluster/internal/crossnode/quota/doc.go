// Package quota decides how far each shard of a cluster may grow, so that no node exceeds its maxmemory and the coldest keys are evicted
// wherever they are. It is a core: package node measures, sends the reports and evicts.
//
// A node holds replicas of several shards, but only the leader of a shard admits its writes and evicts its keys. So each node divides its
// free memory among its shards, and tells their leaders:
//
//	"After entry 812, shard 3 may grow by 40 KB. To go beyond that, evict keys that are at least this cold."
//
// A leader keeps to the lowest of these quotas. It evicts keys of its own shard in the same entry as the writes that need the room, so a
// full cluster waits for no additional message. A shard whose keys are warmer than those of others evicts nothing: its leader reports how
// much it wants, and the next division takes that from the coldest shards, as a negative quota.
//
// There are only a few types.
//
//	Report  a node's quotas for the shards that it holds, and the needs of those that it leads; sent ten times a second
//	Ledger  how much one replica has grown with each of its last entries
//	Grant   the quota of one node for one shard, in terms of the leader's Ledger
//
// [Divide] computes the quotas of a report.
//
// # Design
//
// A quota counts from an index of the log, so it stays correct however late it arrives and however far the follower lags. It is a
// difference and not a size, because shards share the memory of their actor, and nobody knows the size of one. An error in a difference
// ends with the next report.
//
// If a full node asked the leaders for each eviction, a cluster could write only its reserve in each round trip, and several full nodes
// would ask for the same room twice. If each node evicted only from the shards that it leads, it would empty these to make room for the
// others.
package quota
