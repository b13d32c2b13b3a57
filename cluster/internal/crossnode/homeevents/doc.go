// Package homeevents brings the keyspace events of the home to each node of a sharded cluster, once and in order.
//
// All replicas of the home's shard derive the same events from its log, whose indexes continue after a split. So one
// [Position] says which events a node has published, wherever they came from. A [Feed] is one node's end. It is a
// core: its owner reports what the replica applies, passes in frames, and implements [Ports].
//
// # Protocol
//
// A node publishes the events of its own replica, if that continues from the node's position. Otherwise it asks the
// leader, or all peers if the leader is silent or lacks the events. Each replica keeps its last events for that.
//
//	node                            replica
//	poll: after 7  -------------->
//	               <--------------  answer: the events after 7 and through 9
//	wait: after 9  -------------->  the answer follows the next event
//
// Questions and answers may be lost, repeated or late, because each answer states its range. Time only decides when a
// node asks again. A node skips events, and disconnects their listeners, if no peer that it hears still has them.
//
// A new process has no position. It takes that of a peer, or of its replica when that leads. So the replay of a log
// publishes nothing. It disconnects only the listeners that are older than the last event before that position.
//
// # Frame
//
//	| kind (1) | searching (1) | asked | floor | through | quiet | events |
//	event: | position | database | name | key | fields |
//
// Numbers are unsigned varints, and each text begins with its length.
//
// # Design
//
// The leader could send events like published messages. But its last ones would be lost with it, and replicas would
// receive what they have already.
package homeevents
