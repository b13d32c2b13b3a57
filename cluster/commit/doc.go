// Package commit passes commands through a log. A [Pipeline] batches the writes of many clients into entries, proposes
// them, and applies committed entries to the keyspace. It also delays reads until the keyspace is known to be up to
// date.
//
// The same Pipeline serves a cluster's shards, replicated servers and standalone servers. It has no goroutines or
// locks. Its owner, an actor, tells it what has happened and then calls Advance:
//
//	a client sends a batch       p.Add(r)
//	the log commits entries      p.Begin(entries); p.Apply() until it returns Done; p.End()
//	the log drops an entry       p.Ended(id, end)
//	the log answers a Confirm    p.Confirmed(id, end)
//	the leader changes           p.Lead(leads)
//	the shard splits             p.Seal()
//
// Afterwards, the owner completes the requests in [Executor].Finished.
//
// # Writes
//
// A batch that contains a write waits until an entry has room for it:
//
//	Add -> writes -> Log.Propose: an entry in flight -> Apply: its batches run, reads included
//	         ^                                       -> Ended: they fail, or return to their clients
//	         +---- Busy, or the rest of a batch that was too long for its entry
//
// The proposer recognizes its own entry by its id, and runs its clients' original batches, which hold the calls and
// receive the replies. All other replicas decode the entry and discard the replies. So does the proposer if it has
// given up on the entry or has restarted.
//
// A command that may run for a long time gets an entry of its own (timing.go). If a script runs long unexpectedly, its
// entry ends at a checkpoint, and the remaining commands get a new timestamp (checkpoint.go). Entries that might stall
// an event loop are applied outside it (stall.go).
//
// Pipelined transactions are separate batches that share an entry; see pipelined_txns.go.
//
// # Reads
//
// In a cluster, a read-only batch waits for a confirmation (a Raft read index) that was requested after the batch
// arrived. One confirmation serves all waiting batches:
//
//	Add -> reads -> Cluster.Confirm: a read index in flight -> Confirmed: its batches run
//
// # Features
//
// Blocked clients plug in through [Waiters]. Origins (the databases behind the cache) plug in through a [Hook], which
// admits the leader's calls, and a [State] on every replica.
//
// # Limits
//
// Each client has at most one batch in a log's queues, so the number of clients limits their length. At most four
// entries and four read indexes are in flight. Neither writes nor reads allocate: Ports.Make supplies the memory for
// entries.
package commit
