// Package moves decides when to move replicas and leadership. Package placement computes where they belong and which
// step is safe. This package feeds it a running node's facts, and keeps the state between calls.
//
// The meta group's leader makes the plan. If the plan copies data, the leader first takes a Survey of the members'
// memory:
//
//	in := facts.Input()
//	survey.Limit(in)
//	places := placement.Plan(in) // to propose
//
// Each Raft group's leader then asks its Mover on every timer tick:
//
//	order := mover.Next(facts, group) // to pass to the replica
//	mover.Ended(group, result, now)
//
// # Releasing a replica
//
// A removed replica never learns the outcome of its in-flight writes, so their clients would get UNKNOWN. The leader
// therefore first asks the node to release the replica. The node forwards all new commands to the leader, and replies
// once its in-flight commands have finished. The removal goes ahead even if that request fails, because a node that is
// slow or runs an older version must not block it.
//
// # Stops
//
// A restarted node is ready a few seconds before it gets back its own shards, meaning those that prefer it as their
// leader. If it inherited the next stopping node's shards in that window, it would later swap all of its slots at once,
// and Redisson would permanently close its connections to it. A node that leads any shard should therefore lead one of
// its own:
//
//   - When a node stops, all other nodes immediately return the shards that they have inherited.
//   - The stopping node does the same before it hands over its own shards.
//   - For those, it picks a node that is still waiting for its own shards only if no other node is caught up.
//
// # Design
//
// Moves have no coordinator, so no particular node has to survive a move. The state in this package only sets the pace,
// and a new leader starts without it.
package moves
