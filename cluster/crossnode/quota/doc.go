// Package quota decides how much each shard of a cluster may grow, so that no node exceeds its maxmemory and the
// coldest keys are evicted, whichever shard they are in. It does no I/O: package node takes the measurements, sends the
// reports and evicts.
//
// A node holds replicas of several shards, but only a shard's leader admits its writes and evicts its keys. Each node
// therefore divides its free memory among its shards, and tells their leaders:
//
//	"After entry 812, shard 3 may grow by 40 KB. To go beyond that, evict keys that are at least this cold."
//
// A leader obeys the lowest quota that it receives. It evicts keys from its own shard in the same log entry as the
// writes that need the room, so a full cluster needs no extra round trip. A shard whose keys are warmer than other
// shards' keys evicts nothing. Instead, its leader reports how much it wants, and the next division takes that amount
// from the coldest shards as a negative quota.
//
// The exception is a replicated cluster without origins. There, followers build log entries too, so each node obeys the
// quotas and evicts for its own clients' writes. Any excess beyond that is left to the leader.
//
// The main types are:
//
//	Report  a node's quotas for the shards it holds, and the needs of those it leads; sent ten times a second
//	Ledger  how much one replica has grown with each of its recent entries
//	Grant   one node's quota for one shard, expressed in terms of the local replica's Ledger
//
// [Divide] computes the quotas in a report.
//
// # Design
//
// A quota is relative to a log index, so it stays correct however late it arrives and however far the follower lags. It
// is a delta rather than a size, because shards share their actor's memory and the size of a single shard is unknown.
// Any error in a delta lasts only until the next report.
//
// If a full node asked the leaders for each eviction, the cluster could write only as much per round trip as that node
// keeps free in reserve, and several full nodes would ask for the same room twice. If each node evicted only from the
// shards that it leads, it would empty those shards to make room for the rest.
package quota
