// Package replica drives the Raft replicas of one node: their steps, their part of the
// log on disk, their snapshot files and their timers. Package raft makes every decision
// about the protocol; this package carries out its outputs.
//
// There are only a few types.
//
//	Host          all replicas of a node
//	Options       which groups the node may hold, and how they behave
//	Ports         the network, the disk, the state machines, the outcomes, the reports
//	StateMachine  the state that a group replicates
//	Report        the present view, configuration and members of a group
//
// # Use
//
//	log, report, err := replica.Open(disk, persist.Options{New: identity, Boot: boot, Seed: seed})
//	shards := log.Identity().Shards              // now the state machines can be made
//	host, err := replica.New(sys, log, options)
//	host.Propose(group, proposal)                // ends with one call of Ports.Done
//	host.Submit(group, proposal, effect)         // the same for clients, who wait while the disk is short of room
//	err = host.Close("SIGTERM")
//
// # Actors
//
//	clients, peers --> driver --batch of Saves--> logActor     one flush saves all groups that wait
//	                   |    ^ <------batch------- segmentMaker prepares the next segment
//	                   |    |                     syncer       runs the sync of each second
//	                   |    +-- timer             one for the deadlines of all groups
//	                   +---- snapTask ----------> snapshotter  files beside the log
//	                   +---- Apply, Cut --------> StateMachine (port)
//
// # Without a disk
//
// NewVolatile starts a Host whose replicas end with the process. It has the same driver. A streamer takes the place of the
// snapshotter, and sends a snapshot while it is cut. Host.Restart begins a new history of a group that has lost its majority.
//
// # Design
//
// The driver steps all inputs of a loop's turn in one drain, and a follower applies its entries in spans of up to 20 ms: see batch.go.
// One frame to another node confirms the reads of all groups: see readindex.go.
// A follower with a lease knows the keys of the entries that it has not applied: see lease.go.
// A snapshot may precede a stop or a new replica: see snapahead.go.
// A leader may apply entries that its log has yet to write: see ahead.go.
// Many writers share a sync: see groupcommit.go.
// The groups take turns to compare their states: see compare.go.
// A state that the group may lack is set aside before it is deleted: see aside.go, and package raft for the rule.
//
// One actor drives all groups. With an actor for each of them, a node with 16 groups took 1.5 times the CPU per command:
// more goroutines started, and flushes and writes to peers were smaller.
package replica
