package netio

import (
	"errors"
	"syscall"

	"duva/cluster/peer"
)

// The first loop of a server also reads the connections Data of the other nodes. So the answers of peers and the requests of clients meet in one
// batch, and cause one write to each peer. The connections Beat keep their goroutines: a node does not lose its leaderships if its loop stalls.

// guest is an incoming connection in a loop. Its goroutine waits meanwhile.
type guest struct {
	in    *incoming
	input *peer.Input
	fd    int
	left  chan error // has room for one value: the reason for the end of the connection, or nil if its goroutine has to continue
}

const (
	// loopedFrame is the length of the longest frame that a loop reads. A longer one would keep it from its clients.
	loopedFrame = 2 << 20

	// guestReads is the number of reads from a peer after which the loop serves its clients first.
	guestReads = 8
)

// visit lets a loop read the connection, if that is possible now. It returns the reason for the end of the connection, or nil if the caller has
// to continue.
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
	return in.purpose == peer.Data && s != nil && !s.stopping.Load() && !in.ending.Load() && input.Awaited() <= loopedFrame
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
	if syscall.EpollCtl(l.poll, syscall.EPOLL_CTL_ADD, g.fd, &syscall.EpollEvent{Events: edges, Fd: int32(g.fd)}) != nil {
		l.dismiss(g, nil)
	}
}

// dismiss returns a connection to its goroutine.
func (l *loop) dismiss(g *guest, end error) {
	_ = syscall.EpollCtl(l.poll, syscall.EPOLL_CTL_DEL, g.fd, &syscall.EpollEvent{})
	delete(l.guests, g.fd)
	g.left <- end
}

// hear passes the frames of a peer to the node. If the connection has ended, its goroutine reads the rest.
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
	_ = syscall.EpollCtl(l.poll, syscall.EPOLL_CTL_MOD, g.fd, &syscall.EpollEvent{Events: edges, Fd: int32(g.fd)}) // reports the rest again
}

// read reads once, and reports whether there may be more.
func (g *guest) read() (more bool, err error) {
	n, more, err := readSome(g.fd, g.input.Room())
	if n == 0 {
		return false, err
	}
	g.input.Add(n)
	return more, g.in.frames(g.input)
}
