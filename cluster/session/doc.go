// Package session is the protocol state of one client connection, without I/O.
//
// A Session receives the bytes of a connection and returns rounds. A round has up to 128 commands, grouped by the
// owner of their keys, or in a cluster by their shard. A driver runs the round and asks for the replies, which are always in the order of the commands.
// The driver is a connection's goroutine of cluster/netio, or a simulator:
//
//	copy bytes into s.Buffer(); s.Filled(n)
//	for {
//		kind := s.Next(round, now, seed)
//		if kind == session.Idle {
//			break // read more
//		}
//		// Spread: run round.Batch(i) on the shard actor of round.Targets()[i], for each i: see order.go
//		// Hold:   run round.Together() while all owners in round.Targets() are held
//		// Walk:   step round.Walk() on one owner after another until it is done
//		// Node:   let the node run round.NodeCall()
//		// Flush:  as Spread; then call round.FinishFlush()
//		// Exec:   as Hold; then let the node run round.NodeCall() for as long as s.StepExec(round) returns true
//		round.Count(tally, s.ID()) // for INFO's commandstats
//		round.Slow(limit, log)     // for SLOWLOG, if the driver has measured times
//		for round.Emit(out) {
//			// write and empty out; if round.Resume returns a batch, continue it
//		}
//		round.Reset()
//	}
//	if s.Closing() { close the connection }
//	if s.Postponed() { read nothing; call Next again when the pause is over }
//
// The session itself parses commands, checks their names, the number of arguments and the rights of the user, marks the reads
// that CLIENT TRACKING has to remember, and finds the owners of the keys. It also runs commands about the connection,
// such as SELECT, HELLO and CLIENT SETNAME. It never accesses a key.
//
// # Files
//
//	the session               session.go parses and admits; commands.go has HELLO, SELECT and CLIENT; lolwut.go;
//	                          version.go has the Redis version that the server reports
//	names of commands         names.go has aliases, rename-command, and the commands of Redis that are left out
//	rounds                    round.go; order.go keeps the order of a pipeline; round_long.go saves round trips;
//	                          round_publish.go has messages, also of transactions; sharing.go joins clients; sizes.go
//	users                     auth.go; rights.go; audit.go
//	refusing and waiting      gate.go; minreplicas.go; restrict.go; pause.go has CLIENT PAUSE; mute.go has CLIENT REPLY
//	transactions              multi.go queues; exec.go runs; watch.go; pipelined_txns.go lets them share a log entry
//	scripts                   script.go routes them; script_call.go gives them their facts
//	routing                   routes.go decides MOVED; replicated.go hides the cluster; databases.go; flush.go;
//	                          patterns.go has the keys of SORT
//	forwarding                forward.go; forward_pipeline.go; parallel_read.go; replica_reads.go; idletime.go;
//	                          forward_txns.go has pipelined transactions
//	scripts that scan         divide_sweep.go, divide_sweep_single.go
//	divided transactions      divide_txn.go plans and joins the parts; divide_txn_part.go runs one
//	commands for many shards  divide.go; divide_join.go joins the replies; divide_leaders.go; divide_slots.go;
//	                          search.go; labels.go has queries over time series
//	splits                    split.go follows a shard to its children; readmit.go admits commands again;
//	                          split_example.go finds two keys that a split would separate
//	client-side caching       tracking.go
//	statistics                tally.go; histogram.go; slow.go; sample.go; monitor.go
//
// # Shared rounds
//
// A driver that serves many clients can put single short commands of several sessions into one round, with a copy of their
// arguments:
//
//	if s.Plain() && s.Aim(&single, input) {
//		round.Join(s, &single, now, seed) // the open round for single.Target
//	}
//	...
//	round.Close(shared) // Spread or Log: run round.Batch(0)
//	round.Settle()      // then Count and Slow, as usual
//	for each session, in the order of Join {
//		out, ran = round.Answer(s, out)
//	}
//
// # Memory
//
// The arguments of a round alias the session's read buffer, so they are valid until the next call of Buffer. A Round
// takes some 4 KB, or 30 KB once it has had more than 16 commands, and drivers pool rounds. An idle session has no round, and frees its buffers with Release.
//
// # Design
//
// Running one command of a connection at a time would need no rounds. But a pipeline of 16 would then cost 16
// hand-overs to shard actors, and the cache misses of the lookups could not overlap. One batch for each owner costs one
// hand-over. Only the replies are copied, once, to bring them into order. Shared rounds do the same for clients that send one
// command at a time. They have one batch, and one command of each session. Pipelines are long enough without others.
//
// If the keys of one command have several owners, separate batches would show other clients half of its effect. Such a
// command starts a Hold round: all owners stop, and one goroutine runs this command and all that follow, in order.
//
// # Transactions
//
// Between MULTI and EXEC the session only collects commands. Their arguments stay in the read buffer until the client sends
// more than fits into it. EXEC starts a round with a batch of all commands for keys. The node runs this batch as a whole, or
// not at all if a key that the client watches has changed (see Watched).
//
// # Clusters
//
// A round waits for other nodes there, so it takes as much of a pipeline as it can: see round_long.go,
// round_publish.go, pipelined_txns.go and parallel_read.go.
//
// In a cluster, [Routes] say for each shard whether this node runs its commands. The session answers all others itself,
// with MOVED for example. The keys of one command are in one slot there, so only commands without keys need a Hold
// round. A key has the same slot in each database: see databases.go. split.go says how commands follow a shard that
// splits, and readmit.go how a replicated cluster becomes sharded.
package session
