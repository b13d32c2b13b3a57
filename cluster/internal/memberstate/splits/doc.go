// Package splits decides when the split of a shard begins, proceeds and ends. A cluster needs splits when it has more
// nodes than its shards can occupy.
//
//  1. The leader of the meta group marks the shard in the topology: for a Request of an operator, or because its
//     Coordinator finds the shard too large.
//  2. The leader of the shard asks its members to divide their tables, until all have. Its Sealer sets the pace.
//  3. It lets the origins take their writes, and appends the seal. All replicas split at this entry.
//  4. When a child has had a leader, the Coordinator records the end of the split in the topology.
//
// Package groups learns of the children before the last step, so clients do not wait for the meta group.
//
// # Design
//
// Writes wait from the seal until the children serve. So all slow work comes before the seal, and a node seals one
// shard at a time. Only the mark and the seal are stored: a new leader of either group begins its part again.
package splits
