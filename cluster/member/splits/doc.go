// Package splits decides when a shard split starts, proceeds and ends. A cluster needs splits when it has too few
// shards to spread evenly over its nodes.
//
//  1. The meta group's leader marks the shard in the topology, either for an operator's Request or because its
//     Coordinator finds the shard too large.
//  2. The shard's leader asks the members to divide their hash tables among the children, until all have done so. Its
//     Sealer sets the pace.
//  3. That leader flushes pending writes to the origins (backing databases), and appends the seal, the log entry at
//     which all replicas split.
//  4. Once a child has had a leader, the Coordinator records the end of the split in the topology.
//
// Package groups learns of the children before the last step, so clients don't have to wait for the meta group.
//
// Each node creates the children when the seal is committed, and hands them the tables when it is applied. The parent's
// leader starts their elections immediately. A child leans on its parent's files until it has a snapshot of its own, so
// until then, a restart replays the parent and splits it again. A node that missed the seal gets empty replicas, which
// vote and receive snapshots. Waiting batches return to their sessions, as they do after a failover.
//
// # Design
//
// Writes are blocked from the seal until the children are serving. All slow work therefore happens before the seal, and
// a node seals one shard at a time. Only the mark and the seal are persisted, so a new leader of either group starts
// its part over.
package splits
