// Package cluster makes a server a member of a cluster. It connects parts that do not know each other: the server with
// its clients (package node), this node's Raft replicas (replica), the connections to other nodes (peer), and the state
// on which all members agree (topology).
//
//	                 CLUSTER ...                    reports, every 50 ms
//	clients -> node ------------> memberActor <------------------------- replica.Host
//	            |  ^                |      |                              |   |   ^
//	            |  |   SetRoutes    |      | changes of members, transfers |   |   |
//	            |  +----------------+      +------------------------------+   |   |
//	            |                                                             |   |
//	            +--- Propose, Confirm --> logs ------------------------------>+   |
//	            <--- Apply, Ended, Confirmed, Lead --------------------------+   |
//	                                                                              |
//	other nodes <--- Raft messages, pulses, questions ---> peer.Links ------------+
//
// # Groups
//
// Group 0 is the meta group. Its state is the topology: the members, their addresses, and the nodes that should hold
// each shard. Every member has a replica of it. Group s+1 has the items of shard s.
//
// # Leaders
//
// Twenty times a second each node sends every other one a pulse: a message with the groups that the sender leads. So
// every node can redirect clients, even while the meta group has no leader. In a large cluster most pairs of nodes
// exchange only two pulses a second: see pace.go.
//
// # Placement
//
// The leader of the meta group computes which nodes should hold each shard (placement.Plan), and proposes the result as
// an entry. The leader of each shard's group then changes its members one by one until they are as wanted
// (placement.NextStep). No node coordinates a move, so none has to survive it.
//
// # Splits
//
// split.go begins and ends the split of a shard, seal.go has the part of its leader, and lineage.go that of all nodes.
//
// # A replicated server
//
// With --replicated there is one shard with all databases, and clients do not learn that there is a cluster. Followers submit
// the writes of their clients to the leader as entries: see node.Submitter.
//
// # A cluster in memory
//
// With --storage memory the replicas are volatile, and each start of a process is a new node: see volatile.go. A group that has lost its
// majority begins anew without keys, once no node can serve the old ones any more: see census.go.
//
// # A server alone
//
// With --appendonly yes a server that stands alone uses the same log, with a single group. This group has one voter and
// contains the whole keyspace. See Journal.
//
// # The life of a member
//
// A new server has no log and belongs to no cluster. It asks the servers in the setting join until one of them belongs
// to a cluster, and joins that cluster. If none does, one of them creates the cluster. If
// this server has a dump, the cluster takes the dump over before it accepts other members. From then on the identity of
// the new server is in its log, and the settings cluster and join have no further effect. Package
// internal/membership makes these decisions, and keeps copies of nodes and foreign clusters out.
package cluster
