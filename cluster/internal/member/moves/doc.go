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
// # Design
//
// No node coordinates a move, so none has to survive it. All state here only sets the pace, and a new leader begins
// without it.
package moves
