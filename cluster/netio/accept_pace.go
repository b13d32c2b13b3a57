package netio

import (
	"net"
	"time"
)

// A request that is delayed by backpressure stays in its socket, whose memory is also charged to the container. Clients
// that time out and retry would leave more and more such sockets behind. So while the node is congested, the number of
// connections is allowed to grow only slowly. Additional connections wait in the listen backlog, as they do with a busy
// Redis.
const (
	// spareConnections is how many additional connections are still accepted without delay, for health checks and for
	// clients that connect for each request.
	spareConnections = 64

	// maxPauses limits the delay for each connection beyond that, in units of acceptPause.
	maxPauses = 10
)

// acceptPace decides whether a listener must wait before it accepts the next connection.
type acceptPace struct {
	limit  int64 // current limit on open connections, or 0 if the node is not congested
	pauses int   // pauses since the last connection
}

// waits reports whether the listener must pause and then call waits again.
func (p *acceptPace) waits(congested bool, open int64) bool {
	switch {
	case !congested:
		p.limit = 0
	case p.limit == 0:
		p.limit = open + spareConnections
	case open < p.limit:
	case p.pauses < maxPauses:
		p.pauses++
		return true
	default:
		p.limit = open + 1
	}
	p.pauses = 0
	return false
}

// paced returns a function that starts serving a connection, and then blocks until the listener may accept the next
// one.
func (s *Server) paced(l net.Listener, congested func() bool) func(net.Conn) {
	var pace acceptPace
	start := s.starter(l)
	return func(nc net.Conn) {
		start(nc)
		for pace.waits(congested(), s.count.Load()) {
			s.serveLoopback(l, congested)
			time.Sleep(acceptPause)
		}
	}
}
