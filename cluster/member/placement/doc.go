// Package placement decides which nodes should hold which shard, and by which steps the members of a shard's group
// change accordingly. All functions are pure: equal arguments give equal results.
//
//	Plan         the wanted replicas of all shards, for the leader of the meta group
//	NextStep     the next change of a group's members, for the group's leader
//	Heir         the next leader of a group, for a leader that stops
//	Meta         the wanted replicas of the meta group itself
//	CheckForget  whether a node can be removed without harm to the groups
//
// # Plan
//
// Each shard gets as many replicas as the replication factor and the number of nodes allow, on different nodes. The
// largest odd number of them vote, or both of two (see Voters), and the others are learners.
// Plan replaces replicas on dead and drained nodes, adds missing ones, and with Input.Even moves some until the nodes
// have equal shares: first of the replicas, then of the preferred leaders. It moves no more than necessary, and a
// second run changes nothing. So it may run at any time.
//
// A node that joins n others gets its share of the replicas, and nothing else moves. If a node leaves, only its replicas
// move. Nothing moves merely because a node does not answer.
//
// # Sizes
//
// A node gets a replica only if that fits into its limit, beside all that it has or awaits. Otherwise another node gets
// it, or it stays where it is. This comes before zones and equal shares. A move makes room when it is complete, so a
// later run may find further moves.
//
// # Zones
//
// The replicas of a shard, and among them the voters, are spread as evenly as possible over the zones of the members. This comes before
// equal shares, so the nodes of a small zone hold more. A member without a zone counts as a zone of its own. With three zones and
// three replicas, each shard therefore survives the loss of any zone.
//
// # Steps
//
// There is no coordinator and no list of steps. The leader of each group compares the wanted replicas with the members and
// takes one step. If it dies, the next leader continues with the members that the group has then.
//
//	want {A B D}, have {A B C}:   add learner D, promote D, remove C
//	the same while C is dead:     add learner D, remove C, promote D
//	want {A B C}, have {A}:       add learner B, add learner C, promote B, promote C
//	the same while C is dead:     add learner B, add learner C, wait 10 seconds, promote B
//	want {A B}, have {A}:         add learner B, promote B
package placement
