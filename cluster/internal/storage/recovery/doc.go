// Package recovery is duva --recover. [Run] turns the directories of stopped servers into an RDB file and a manifest.
//
//	directory.go  opens the logs as archives, whose strands are series of entries without a gap
//	history.go    reads each strand, and finds its last entry before --until
//	cut.go        finds the flush that --until means, even if a clock was set back
//	plan.go       lists the routes to each shard, the best first; it only computes
//	replay.go     follows a route in a node.Offline, and the next one if that fails
//	salvage.go    saves as much of a damaged snapshot or dump as possible
//	setup.go      finds the users, settings, functions and indexes
//	output.go     joins the dumps of the shards
//
// A route begins at a snapshot or at an empty log, and follows entries. The child of a split that has no snapshot yet
// continues a route of its parent:
//
//	snapshot 40 --entries of shard 0--> seal 90 --split--> --entries of shard 2--> 130
//
// # Design
//
// The newest replica is the one that Raft would elect: its last entry has the highest term, and then the highest index.
// All its entries count. A follower learns of a commit only after the client, so its last entries are usually
// acknowledged ones.
//
// A command that lets a minority continue would need no copy. But a lost node that returns would then find a cluster of
// the same identity with another history. A new cluster cannot be mistaken for the old one.
package recovery
