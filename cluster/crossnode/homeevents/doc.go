// Package homeevents delivers the home shard's keyspace events to every node of a sharded cluster, once and in order.
// The home shard is the one that holds all keys not matched by spread-keys.
//
// All replicas of the home shard derive the same events from its log, whose indexes continue across a split. A single
// [Position] therefore records which events a node has published, regardless of where it got them. Each node has one
// [Feed]. The Feed does no I/O: its owner reports what the local replica applies, passes in frames, and implements
// [Ports].
//
// # Protocol
//
// A node publishes events from its own replica if the replica's history continues from the node's position. Otherwise
// it asks the leader, or all peers if the leader is silent or doesn't have the events. Each replica keeps its recent
// events in order to answer these requests.
//
//	node                            replica
//	poll: after 7  -------------->
//	               <--------------  answer: the events after 7 and through 9
//	wait: after 9  -------------->  the answer is sent after the next event
//
// Requests and answers may be lost, duplicated or delayed, because each answer states the range that it covers. Timers
// only determine when a node retries. If no reachable peer still has some events, the node skips them and disconnects
// their listeners (the clients that subscribe to keyspace events).
//
// A new process has no position. It adopts a peer's position, or its own replica's once that replica is the leader, so
// replaying a log publishes nothing. It disconnects the listeners that may have subscribed before the last event
// preceding that position.
//
// # Frame
//
//	| kind (1) | searching (1) | asked | floor | through | quiet | events |
//	event: | position | database | name | key | fields |
//
// Numbers are unsigned varints, and strings are length-prefixed.
//
// # Design
//
// The leader could broadcast events like Pub/Sub messages, but its last events would be lost if it crashed, and
// replicas would receive events that they already have.
package homeevents
