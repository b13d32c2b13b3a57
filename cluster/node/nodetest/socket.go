package nodetest

import (
	"time"

	"duva/actor/sim"
	"duva/cluster/node"
)

// socketBytes is the maximum amount of unread data in a Socket. Linux allows a few times as much by default.
const socketBytes = 1 << 20

// Socket is a connection whose client decides when to read, so replies and messages may back up in the node. As with
// package netio, the node may delay large requests.
type Socket struct{ *Line }

// Socket opens a connection to a node on host. It calls arrived when more data is available or the connection ends.
func (w *World) Socket(host *sim.Node, to *node.Node, delay func() time.Duration, arrived func()) Socket {
	l := w.Line(host, to, delay, nil, func() {})
	l.conn.down.window = socketBytes
	l.conn.down.onArrival = arrived
	l.conn.client.EnableBackpressure()
	return Socket{l}
}

// Take copies received bytes into b. ended is true if the node has closed the connection and no data remains.
func (s Socket) Take(b []byte) (n int, ended bool) {
	down := s.conn.down
	n = down.read(b)
	return n, down.state != open && down.idle()
}
