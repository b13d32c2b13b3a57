package nodetest

import (
	"time"

	"duva/actor/sim"
	"duva/cluster/node"
)

// socketBytes is the most that waits for the client of a Socket. Linux allows a few times as much by default.
const socketBytes = 1 << 20

// Socket is a connection whose client reads when it likes, so replies and messages may have to wait in the node. As
// with package netio, the node may delay large requests.
type Socket struct{ *Line }

// Socket opens a connection to a node on a host. It calls arrived when there is more to take, or the connection ends.
func (w *World) Socket(host *sim.Node, to *node.Node, delay func() time.Duration, arrived func()) Socket {
	l := w.Line(host, to, delay, nil, func() {})
	l.conn.down.window = socketBytes
	l.conn.down.onArrival = arrived
	l.conn.client.EnableBackpressure()
	return Socket{l}
}

// Take copies bytes that have arrived into b. ended reports that the node has closed the connection behind them.
func (s Socket) Take(b []byte) (n int, ended bool) {
	down := s.conn.down
	n = down.read(b)
	return n, down.state != open && down.idle()
}
