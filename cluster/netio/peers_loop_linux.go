package netio

import (
	"errors"
	"syscall"

	"duva/cluster/peer"
)

// A server's first event loop also reads the unencrypted Data connections from other nodes. Peer responses and client
// requests then end up in the same batch, which needs only one write per peer. Beat (heartbeat) connections keep their
// own goroutines, so that a node does not lose leadership when its loop stalls.

// guest is an incoming peer connection that a loop is reading. The connection's goroutine is blocked in the meantime.
type guest struct {
	in    *incoming
	input *peer.Input
	fd    int
	// left has capacity 1. It receives the error that ended the connection, or nil if the goroutine must resume
	// reading.
	left chan error
}

const (
	// loopedFrame is the size of the largest frame that a loop reads. A larger one would delay the loop's clients.
	loopedFrame = 2 << 20

	// guestReads is the maximum number of reads from one peer before the loop serves its clients again.
	guestReads = 8
)

// visit lets a loop read the connection, if one is available, and blocks while it does. It returns the error that ended
// the connection, or nil if the caller must resume reading.
func (in *incoming) visit(raw syscall.RawConn, input *peer.Input) (err error) {
	l := in.peers.server.Load().loops.first()
	if l == nil {
		return nil
	}
	closed := raw.Control(func(fd uintptr) { // the descriptor stays open during the call
		g := &guest{in: in, input: input, fd: int(fd), left: make(chan error, 1)}
		if l.invite(g) {
			err = <-g.left
		}
	})
	return errors.Join(closed, err)
}

// mayVisit reports whether a loop should read the connection.
func (in *incoming) mayVisit(input *peer.Input) bool {
	s := in.peers.server.Load()
	return in.purpose == peer.Data && s != nil && !s.stopping.Load() && !in.ending.Load() &&
		input.Awaited() <= loopedFrame
}

// invite passes a connection to the loop. It returns false if the loop has ended.
func (l *loop) invite(g *guest) bool {
	l.mu.Lock()
	over := l.over
	if !over {
		l.invited = append(l.invited, g)
		l.ring()
	}
	l.mu.Unlock()
	return !over
}

// host adds a connection to the loop.
func (l *loop) host(g *guest) {
	l.grow(g.fd)
	l.guests[g.fd] = g
	if syscall.EpollCtl(l.poll, syscall.EPOLL_CTL_ADD, g.fd,
		&syscall.EpollEvent{Events: edges, Fd: int32(g.fd)}) != nil {
		l.dismiss(g, nil)
	}
}

// dismiss returns a connection to its goroutine.
func (l *loop) dismiss(g *guest, end error) {
	_ = syscall.EpollCtl(l.poll, syscall.EPOLL_CTL_DEL, g.fd, &syscall.EpollEvent{})
	delete(l.guests, g.fd)
	g.left <- end
}

// hear reads a peer's frames and delivers them to the node. If the peer has hung up, or the next frame exceeds
// loopedFrame, the connection's goroutine reads the rest.
func (l *loop) hear(g *guest, events uint32) {
	for range guestReads {
		if events != syscall.EPOLLIN || g.input.Awaited() > loopedFrame {
			l.dismiss(g, nil)
			return
		}
		if more, err := g.read(); err != nil {
			l.dismiss(g, err)
			return
		} else if !more {
			return
		}
	}
	// Re-arm the edge-triggered event, so that epoll reports the remaining input.
	_ = syscall.EpollCtl(l.poll, syscall.EPOLL_CTL_MOD, g.fd, &syscall.EpollEvent{Events: edges, Fd: int32(g.fd)})
}

// read does one read, and reports whether more input may be available.
func (g *guest) read() (more bool, err error) {
	n, more, err := readSome(g.fd, g.input.Room())
	if n == 0 {
		return false, err
	}
	g.input.Add(n)
	return more, g.in.frames(g.input)
}
