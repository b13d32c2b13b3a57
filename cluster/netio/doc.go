// Package netio connects a node to the network. It has the sockets of clients and of other nodes.
//
// A Server accepts clients. A goroutine for each connection reads input, runs the rounds of its node.Client, and writes the
// replies. On Linux, loops take over the clients that send short commands: see Loops below.
//
//	listeners, err := netio.Listen(cfg, log)
//	srv := netio.NewServer(node, listeners, log)
//	go srv.Serve()
//	...
//	srv.Shutdown(5 * time.Second)
//
// # I/O path
//
// On Linux a connection without TLS is served inside one long RawConn.Read. Its callback reads and writes the descriptor with
// raw, non-blocking system calls until nothing is left to read. Then it returns to the runtime's poller, which waits.
// This takes one recvmsg and one write for each piece of input. An extra read before each wait is usually unnecessary,
// because the kernel reports with each recvmsg whether anything is left (TCP_INQ), including the end of the stream. The
// information is essential: the poller is edge-triggered, and a client may send and close before a single edge.
//
// The kernel does not report a reset in this way, but a successful write proves that there was none. So the extra read
// is needed only if the input got no reply, and on Unix sockets. TLS and other systems use the plain net.Conn.
//
// # Loops
//
// With one command at a time, most of the work is to wake up, read and write. So loops serve the clients of TCP, with or without TLS (see
// tlsRecords). A loop reads from all clients that are ready, runs their commands in shared rounds (node.Sharing), and
// writes the replies. That takes a fifth to a half less processor time for each request than goroutines do. An idle
// client in a loop needs no goroutine. Without TLS, one system call reads the commands of up to 32 clients, and one
// writes their replies: see package burst.
//
//	goroutine --- waits for input, and is not special ---> loop
//	          <-- tracks keys, is paused, does not take its replies, runs a long command ---
//
// Subscribers and blocked clients stay in their loop. Each gets the messages of a turn in one write, before the replies
// to the clients of that loop that have caused them. While clients keep connecting, the first loop accepts them: see loan.
//
// A client that has left its loop returns after 64 reads without such a need, and with TLS after a second at the
// latest. A loop never blocks, and lets other goroutines run once a millisecond. While it is busy it does not sleep
// between two requests, but pauses for 50 us. Package turn makes these decisions.
//
// There is a loop for each processor, but new clients enter the first one that has little to do. Two loops with 25 clients each took
// 17 to 50 % more processor time than one with 50, because they sleep and wake up more often. A loop that is busy for 90 % of the time
// passes clients to one that is idle for at least half of it.
//
// With a log, a socket write or a flush costs as much as many commands. So each turn of a loop is a batch (actor.System.BeginBatch), all clients
// enter the first loop until it is full, and that loop also reads the entries and answers of other nodes (see guest):
//
//	read clients and peers --> close one entry for each shard --> step the replicas, apply --> write the log --> write once to each peer --> reply
//
// The messages from all Raft groups to one peer share a frame, called a bundle. Votes and heartbeats use separate
// connections, so a stalled loop does not trigger an election.
//
// Scripts and slow commands for the node would keep that loop from the other nodes, so their clients leave it. Unix sockets use no loops.
//
// # TLS
//
// The connection's goroutine does the handshake, within 10 s. Only then does the server register the client with the node. When a
// client connects, the server checks the files of certificate, key and roots for changes, once a second at most. New
// files apply to new connections. If they are unusable, the server logs this and keeps the old ones.
//
// # HTTP
//
// The HTTP port is for operators and monitoring; package console has its routes. Metrics need no password, so the port listens on the
// loopback address unless http-bind says otherwise.
//
// # Other nodes
//
// Peers carries frames between nodes: it implements peer.Links. Package peer describes the connections and the protocol.
//
//	listeners, err := netio.ListenPeers(cfg, log)
//	peers := netio.NewPeers(listeners, handler, secret, log)
//	peers.Keep(members)
//	peers.Send(node, peer.Raft, message)
//
// Send writes all frames that wait for a connection, on the goroutine of its caller. If the socket has no room, the
// connection's writing goroutine writes the rest, and the frames that are sent meanwhile, in one write. A link that ends
// is opened again, after 10 ms at first and 1 s at most. A node that stops to acknowledge bytes is disconnected after 2 s,
// so that frames flow again soon after an interruption.
//
// # Origins and imports
//
// OpenOrigins returns the databases and services behind the cache; their drivers are below package driver. Package importio has IMPORT,
// restores, and the takeover of the files of Redis.
//
// # Back-pressure
//
// The server writes the replies of a round before it runs the next one. So unread replies take only the kernel's socket buffers and the
// memory of one round. While a write blocks, the server keeps the client's further input, up to client-query-buffer-limit: see readAhead.
// A client that reads nothing for client-write-timeout is disconnected.
//
// # Design
//
// A loop is faster than goroutines only because of the shared rounds and the pauses. If it ran each client in a round of its own, it
// would save nothing with 50 clients. io_uring would save another tenth, but containers usually forbid it.
package netio
