// Duva is a distributed cache server that speaks the Redis protocol.
//
//	duva [file] [--name value ...]
//
// To use it, see README.md or run it with --help. The rest of this comment is a tour of the code.
//
// # Design
//
// Keys are divided into shards. Each shard is owned by one actor, which handles one message at a time, so keys need no
// locks. In a cluster, each shard is also a Raft group. The logic lives in cores, which take values and return values
// without doing I/O (resp, cache, raft and gossip). The packages in cluster/ connect them to sockets, disks and clocks,
// and make up the server in all modes, including standalone.
//
// # The path of a request
//
// [daemon.Main] loads the configuration and starts the server. Then a client sends SET k v to a cluster:
//
//  1. The server (cluster/netio/server.go) accepts the connection from a net.Listener (cluster/netio/listen.go), and
//     reads its bytes.
//  2. The RESP parser (resp/parser.go) turns the bytes into a command.
//  3. The client's session (cluster/session/session.go) checks permissions and finds the shard that owns k.
//  4. The command is sent to the mailbox (actor/mailbox.go) of that shard's actor (cluster/node/shardactor.go).
//  5. The shard actor batches it with other writes into a log entry (cluster/commit/pipeline.go).
//  6. The election and replication loop (cluster/replica/driver.go) feeds the entry to Raft (raft/machine.go), appends
//     it to the write-ahead log (persist/log.go), and sends it to the followers.
//  7. Once a quorum has stored the entry, the shard actor runs the command on the keyspace (cache/call.go and
//     cache/string.go), and the reply travels back through the session to the socket.
//
// A standalone server without a write-ahead log skips steps 5 and 6. So does a read, although in a cluster it first
// confirms by default that this node is still the leader.
//
// In the background, the UDP failure detector (cluster/member/liveness/watch.go) exchanges heartbeats with the other nodes,
// and gossip/machine.go decides which of them are alive. Its socket is in cluster/netio/packets.go. The member actor
// (cluster/actor.go) uses the result to decide where replicas and leaders belong.
//
// Each top-level folder has a README that says where to start reading, and .docs/dev/architecture.md has the details.
// The code uses some everyday words in a special sense: .docs/dev/first-hour.md defines them.
package main

import (
	"os"

	"duva/cluster/daemon"
)

// main loads the configuration, serves clients until a signal or SHUTDOWN, and saves the keys.
func main() {
	os.Exit(daemon.Main(os.Args, os.Environ(), os.Stdout, os.Stderr))
}
