// Package health decides whether a member is ready for clients, and finds the events that its operator should see.
//
//   - Readiness follows the node's replicas at each beat, and returns the reason why clients should not connect.
//   - FirstCopies keeps the clients of a new cluster waiting until its servers have their copies.
//   - Chronicle compares successive views of the cluster, and describes the changes.
//   - Announcer finds the elections, failovers, lost quorums and full syncs that belong in the server log.
//   - RivalSearch finds out whether the servers in the setting join have formed several clusters.
//   - Emptied remembers the shards of a cluster in memory that have lost their keys.
//
// Package findings turns these results into advice.
//
// # Design
//
// A node has to meet more conditions to become ready than to stay ready. It becomes ready when it can stand in for the
// next node of a rolling restart. From then on it only has to be a member, know the leader of some shard, and keep up.
// If it still needed complete groups, one dead node would make all others unready.
package health
