package netio

import (
	"net"
	"time"
)

// A request that backpressure delays stays in its socket, for which a container pays too. Clients that give up and
// retry would leave ever more such sockets. So while these endanger the machine, the number of connections grows only
// slowly. Further ones wait in the backlog of the listener, as they do with a busy Redis.
const (
	// spareConnections are accepted at once even then, for health checks and clients that connect for each request.
	spareConnections = 64

	// mostPauses limits the wait for each further connection, in units of acceptPause.
	mostPauses = 10
)

// acceptPace decides whether one listener waits before its next connection.
type acceptPace struct {
	most   int64 // open connections; 0: the node is not congested
	pauses int   // since the last connection
}

// waits reports whether the listener has to pause, and then to ask again.
func (p *acceptPace) waits(congested bool, open int64) bool {
	switch {
	case !congested:
		p.most = 0
	case p.most == 0:
		p.most = open + spareConnections
	case open < p.most:
	case p.pauses < mostPauses:
		p.pauses++
		return true
	default:
		p.most = open + 1
	}
	p.pauses = 0
	return false
}

// paced returns a function that serves a connection, and returns when the listener may accept the next one.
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
