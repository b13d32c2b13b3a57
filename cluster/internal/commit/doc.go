// Package commit is the way of commands through a log. A [Pipeline] collects the writes of many clients in entries, proposes these, and
// applies the committed entries to the keys. It also holds reads back until the keys are known to be new enough.
//
// The same Pipeline serves each kind of log: that of a shard in a cluster, that of a replicated server, and that of a server alone. It has no
// goroutine and no lock. Its owner, an actor, tells it what has happened, and then calls Advance:
//
//	a client sends a batch       p.Add(r)
//	the log commits entries      p.Begin(entries); p.Apply() until it returns Done; p.End()
//	the log drops an entry       p.Ended(id, end)
//	the log answers a Confirm    p.Confirmed(id, end)
//	the leader changes           p.Lead(leads)
//	the shard splits             p.Seal()
//
// Afterwards the owner completes the requests in [Executor].Finished.
//
// # Writes
//
// A batch with a write waits until an entry has room for it:
//
//	Add -> writes -> Log.Propose: an entry under way -> Apply: its batches run, reads included
//	         ^                                       -> Ended: they fail, or return to their clients
//	         +---- Busy, or the rest of a batch that was too long for its entry
//
// The proposer recognizes its entry by the id, and runs the batches of its clients, which have the calls and take the replies. All other
// replicas decode the entry and drop the replies. So does the proposer, if it has given the entry up or has started again.
//
// The transactions of a pipeline are batches of their own, which share an entry: see pipelined_txns.go.
//
// # Reads
//
// A batch without a write waits for a confirmation that was requested after its arrival. One confirmation serves all batches that wait:
//
//	Add -> reads -> Cluster.Confirm: a read index under way -> Confirmed: its batches run
//
// # Features
//
// The Pipeline knows no feature. Clients that wait for values take part through [Waiters]. Other features take part through a [Hook] on the
// leader, and through a [State] on all replicas.
//
// # Limits
//
// Each client has at most one batch in the queues of a log, so no more batches wait than there are clients. Four
// entries and four read indexes are under way at most. Neither writes nor reads allocate: Ports.Make supplies the
// memory of an entry.
package commit
