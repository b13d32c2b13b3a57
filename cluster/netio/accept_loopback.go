package netio

import (
	"net"
	"slices"

	"duva/cluster/netio/accept"
)

// loopbacks maps each wildcard listener that has had to pause (see acceptPace) to a second listener on the loopback
// address. This keeps a container's health check from waiting in the backlog behind clients from other hosts. The value
// is nil if no second listener is possible.
type loopbacks map[net.Listener]net.Listener

// serveLoopback opens the second listener for l, unless it has already tried to.
func (s *Server) serveLoopback(l net.Listener, congested func() bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, tried := s.loopbacks[l]; tried || s.stopping.Load() || !slices.Contains(s.listeners, l) {
		return
	}
	if s.loopbacks == nil {
		s.loopbacks = loopbacks{}
	}
	second, err := accept.ListenOnLoopback(plain(l))
	s.loopbacks[l] = second
	if err != nil {
		s.log.Warn("cannot listen on the loopback address; health checks may wait behind other new clients",
			"address", l.Addr().String(), "error", err)
	}
	if second == nil {
		return
	}
	if t, ok := l.(*tlsListener); ok {
		second = &tlsListener{second, t.keys}
	}
	s.accepting.Go(func() { s.accept(second, congested) })
}

// closeFor closes the loopback listener, if any, for each of the given wildcard listeners.
func (all loopbacks) closeFor(listeners Listeners) {
	for _, l := range listeners {
		if second := all[l]; second != nil {
			_ = second.Close()
		}
		delete(all, l)
	}
}
