// Package recovery implements duva --recover. [Run] turns the data directories of stopped servers into an RDB file and
// a manifest.
//
//	directory.go  opens the logs as archives, whose strands are contiguous runs of entries
//	history.go    reads each strand, and finds its last entry before --until
//	cut.go        finds the flush that --until refers to, even if a clock was set back
//	plan.go       lists the routes that can rebuild each shard, best first; it does no I/O
//	replay.go     replays a route in a node.Offline, falling back to the next route on failure
//	salvage.go    saves as much of a damaged snapshot or RDB file as possible
//	setup.go      finds the users, settings, functions and indexes
//	output.go     concatenates the shards' dumps
//
// A route starts from a snapshot or an empty log, and replays entries from there. If a shard was created by a split and
// has no snapshot yet, its route continues one of its parent's from the seal, the parent's last entry:
//
//	snapshot 40 --entries of shard 0--> seal 90 --split--> --entries of shard 2--> 130
//
// # Design
//
// Recovery prefers the replica that Raft would elect: its last entry has the highest term, and then the highest index.
// Even entries that it doesn't know to be committed are used. A follower learns of a commit later than the client does,
// so those entries have usually been acknowledged.
//
// The alternative, a command that lets a minority of the nodes keep running, would avoid copying the data. But a lost
// node that came back would then find a cluster with the same identity and a different history. A new cluster cannot be
// mistaken for the old one.
package recovery
