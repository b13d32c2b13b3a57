// Package health decides whether a member is ready for clients, and detects the events that its operator should see.
//
//   - Readiness checks the node's replicas on every timer tick, and returns the reason why clients should not connect.
//   - FirstCopies makes a new cluster's clients wait until its servers have their replicas.
//   - Chronicle compares successive views of the cluster, and describes the changes.
//   - Announcer finds the elections, failovers, lost quorums and full syncs that belong in the server log.
//   - RivalSearch detects whether the servers in the join setting have formed several clusters.
//   - Emptied remembers which shards of an in-memory cluster have lost their keys.
//
// Package findings turns these results into advice.
//
// # Design
//
// Becoming ready is harder than staying ready. A node becomes ready when it can stand in for the next node in a rolling
// restart. From then on, it only has to be a member, know the leader of some shard, and keep up. If it still required
// complete groups, one dead node would make all other nodes unready.
package health
