// Package nodetest runs whole nodes in tests. A simulated world runs the shipped actors, with clients on a
// simulated network and a disk that can fail. Only tests import this package.
//
// There are only a few types:
//
//	World    the world of one seed: a node, its disk, the network, the clock
//	Peer     a client that opens one connection after another, each in a random Style
//	Script   decides which commands a peer sends, and checks the replies: Private, Sharer
//	Model    predicts the replies to a client that shares its keys with nobody
//	Plan     the clients and the disturbances of a run; Load runs it and checks the final state
//	Copies   clients that cache values with CLIENT TRACKING, and others that write
//	Pipeline a fixed list of commands on one connection, with their replies and times
//	Socket   a connection that the test reads when it likes, and whose replies nobody else checks
//	Direct   a client for the test function itself
//
// # Use
//
//	nodetest.Run(t, nodetest.Options{}, func(t *testing.T, w *nodetest.World) {
//		load := w.Start(nodetest.DrawPlan(w))
//		load.Finish()
//	})
//
// Run makes a subtest of each seed. A failure prints its seed and the command that repeats it:
//
//	-sim.seeds n   the number of seeds, from 1 (default 20)
//	-sim.seed s    only this seed; its events are shown if it fails, or with -v
//
// Only the seed determines a run, not even GOMAXPROCS changes it. To check this, one seed in sixteen runs twice
// and must give the same steps and bytes. Options.Node can create nodes with fake actors; see the tests of
// package node.
//
// # Connections
//
// A conn takes the place of package netio. Like netio, it reads no input while replies wait to be written.
//
//	peer --> pieces of 1 byte or more, each delayed --> conn: Filled, Start, OnDone
//	peer <-- a window that a slow reader leaves full <-- conn: Emit, EmitPushed
//
// A connection ends after the last reply, by QUIT, by a protocol error, when the client aborts it in the middle
// of a command, or when the node disconnects the client. Other clients push messages to it between replies.
// The conn overwrites the buffers that it lends to the node, before and after each use.
//
// # Checks
//
// The world checks all replies when the node emits them, not when they arrive. So it knows of each command
// whether it took effect, even if the connection is lost.
//
//   - Keys of one client: a Model predicts each reply to the byte, in virtual time.
//   - Shared keys: the replies are linearizable; see Shared.
//   - Copies that clients cache with CLIENT TRACKING are correct, or invalidated before the writer has its reply; see
//     Copies.
//   - Each command gets one reply, in order, and the client receives the bytes that the node emitted.
//   - After the run, CLIENT LIST has no old clients, expired keys disappear within a sweep period, and
//     FLUSHALL leaves nothing in memory.
//
// # Limits
//
// Steps of the node interrupt each other only where they use the clock, random numbers or other actors. The simulator
// uses one goroutine, so it cannot find data races. TestSharedKeysOnGoroutines runs the
// clients of Shared on real goroutines, for the race detector. Real sockets are tested in package netio.
//
// # Design
//
// The node runs a round of commands completely or not at all, and then emits its replies. So a command took
// effect if and only if its reply was emitted, and the model stays exact when a connection is lost. A general
// checker for linearizability would have to search through the possible orders. The keys of one client need no
// search, and the commands on shared keys are chosen so that a few numbers suffice.
package nodetest
