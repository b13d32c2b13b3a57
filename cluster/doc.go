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
// # Owners
//
// The memberActor receives all events, asks the owner of their subject, and carries out its decision. The owners are
// packages below cluster/member. Each keeps its own state, takes facts, and returns what to propose, send or report.
// An arrow means "reads":
//
//	splits --> moves --+
//	                   +--> neighbours --> groups
//	          health --+
//
//	groups      this node's replicas, and the leader and the members of each group
//	neighbours  the other nodes: their addresses, connections and pulses
//	moves       when replicas and leaders move, and whether a node has room for them
//	splits      when the split of a shard begins, proceeds and ends
//	health      whether this node is ready; the events of the cluster
//	shareddefs  the users, libraries, indexes and settings that all nodes share, and their changes
//	peerauth    the key and the TLS that this node demands on its cluster port
//	clock       the time at which keys expire; notices a suspended computer
//	processors  whether the process uses one processor or all
//
// memberActor.beat shows the order of the periodic work.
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
// exchange only two pulses a second: see package neighbours.
//
// # Placement
//
// The leader of the meta group computes which nodes should hold each shard (placement.Plan), and proposes the result as
// an entry. The leader of each shard's group then changes its members one by one until they are as wanted
// (placement.NextStep). No node coordinates a move, so none has to survive it.
//
// # A replicated server
//
// With --replicated there is one shard with all databases, and clients do not learn that there is a cluster. Followers submit
// the writes of their clients to the leader as entries: see node.Submitter.
//
// # A cluster in memory
//
// With --storage memory the replicas are volatile, and each start of a process is a new node: see inmemory.go. A group
// that has lost its majority begins anew without keys, once no node can serve the old ones any more: see
// inmemory_quorumloss.go.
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
// member/clusterjoin makes these decisions, and keeps copies of nodes and foreign clusters out.
//
// # Files
//
// doc.go has this overview. The other files follow by subject.
//
// The member:
//
//	member.go                    Start, the ports, and the frames of other nodes
//	actor.go                     the messages of memberActor, and its periodic work
//	meta.go                      the meta group: applies and proposes changes of the topology
//	publish.go                   the routes and the CLUSTER replies that clients see
//	commands.go                  CLUSTER FAILOVER, FORGET, DRAIN, REBALANCE, FACTOR and LEVEL
//	level.go                     which logs this release opens, and which level it announces
//	level_floor.go               holds back a cluster below the lowest running level, and raises it
//	processors.go                sets the number of processors
//	health.go                    the facts for readiness and findings; other clusters in join
//	audit.go                     the state that simulations compare
//
// Joining and leaving:
//
//	join.go                      looks for a cluster, and registers this node with it
//	found.go                     creates a cluster, and takes over a dump
//	restore.go                   restores a large dump or a backup into a new cluster
//	meet.go                      CLUSTER MEET and CLUSTER RESET
//	leave.go                     hands the leadership over before the process ends
//	membership.go                translates for package member/clusterjoin, which decides
//	membership_clones.go         refuses a server on a copy of a data directory
//	membership_quarantine.go     keeps a node that may be a copy away from the addresses in its log
//	stored_members.go            reads the members from a log, for the checks before a startup
//	membership_vacated.go        keeps an empty node from serving the clients of its old cluster
//	spread.go                    the list of spread-keys, and its record in the directory
//	spread_logged.go             finds that list in the log, if the record is lost
//	databases.go                 the number of databases on which the members have agreed
//
// Other nodes:
//
//	neighbours.go                keeps the connections, sends and receives pulses, and looks for lost members
//	links.go                     counts the messages that this node sends
//	alive.go                     starts the failure detector
//	question.go                  requests between nodes, and their answers
//	peerauth.go                  proposes the demands on the cluster port, and keeps their files
//	open.go                      tells whether a server would admit clients without a password
//	channels.go                  Pub/Sub between nodes, and forwarded commands
//	homeevents.go                carries the keyspace events of the home between nodes
//	crossnode.go                 client hints, shared lookups and memory reports
//	largevalue.go                longer timeouts while a large value is in flight
//	origins.go                   warns if the nodes have different origins
//
// Logs:
//
//	logs.go                      connects each shard with its Raft group; compares and guards replicas
//	logs_transport.go            receives Raft messages, and limits the entries in flight
//	wait.go                      counts replicas for WAIT, and syncs the log for WAITAOF
//	recover.go                   --recover, and the entry at which each start dies
//
// Placement and splits:
//
//	place.go                     proposes plans, and passes the steps of moves to the replicas
//	pairs.go                     tells --check that a group of two gets a second voter
//	place_memory.go              asks the nodes for their memory
//	place_handover.go            ends the writes in flight before a leader or a replica moves
//	split.go                     CLUSTER SPLIT; proposes the beginning and the end of a split
//	split_seal.go                prepares and appends the entry that splits a shard
//
// State that all nodes share:
//
//	texts.go, textsfile.go       changes it through the meta group, and keeps it in files
//	users.go, libraries.go       ACL users, and libraries of functions
//	users_edits.go               applies edits of the configured users
//	users_editsfile.go           their record on this node's disk, and what --check reports about them
//	indexes.go, settings.go      definitions of search indexes; shared settings, and those that differ
//	policy.go                    applies the eviction policy that evicts least
//
// Other modes:
//
//	replicated.go                followers submit the writes of their clients to the leader
//	sentinel.go                  the events of Sentinel, and SENTINEL FAILOVER
//	inmemory.go                  --storage memory
//	inmemory_quorumloss.go       a group in memory that has lost its majority begins anew
//	journal.go                   the log of a standalone server
//	standalone.go                turns that log on and off, and converts it for --replicated
package cluster
