// Package moves decides when replicas and leaders move. Package placement computes where they belong and which step is
// safe. This package gives it the facts of a running node, and keeps the state between its answers.
//
// The leader of the meta group plans. If the plan copies data, it first takes a Survey of the members' memory:
//
//	in := facts.Input()
//	survey.Limit(in)
//	places := placement.Plan(in) // to propose
//
// The leader of each group then asks its Mover at each beat:
//
//	order := mover.Next(facts, group) // to pass to the replica
//	mover.Ended(group, result, now)
//
// # Releases
//
// A replica that is removed never learns the outcome of its writes in flight, so their clients would get UNKNOWN.
// Therefore the leader first asks the node to release the replica. The node sends all further commands to the leader,
// and answers when those in flight have ended. The removal proceeds after any end of the question, because a node that
// is slow or has an older release must not prevent it.
//
// # Stops
//
// A restarted node is ready some seconds before its own shards return, which are those that prefer it as their leader.
// If it inherited the shards of the next node meanwhile, it would later exchange all its slots, and Redisson would close
// its connections to it for good. So a node that leads any shard should lead one of its own:
//
//   - When a node stops, all others return the shards that they have inherited at once.
//   - The stopping node does so too, before it passes on its own.
//   - It chooses a node that still waits for its shards only if no other one keeps up.
//
// # Design
//
// No node coordinates a move, so none has to survive it. All state here only sets the pace, and a new leader begins
// without it.
package moves
