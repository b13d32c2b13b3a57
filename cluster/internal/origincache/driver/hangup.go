package driver

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"time"

	"duva/cluster/internal/outbound"
)

const (
	abortPeriod = time.Second // a session that has not ended is aborted this often

	// hangUpTime is the longest wait for the end of a session. After it, the network is taken to have lost the
	// connection, which must not keep a pool from opening another one.
	hangUpTimeout = 10 * time.Second
)

// HangUp closes a connection, and returns when the server has ended its session. Closing the socket is not enough: a
// server that waits for a lock does not notice that, so a pool that replaces such connections would fill the server.
//
// goodbye is the message that ends an idle session. abort stops the statement of the session through another
// connection. It returns false if waiting is of no use, because the session has ended or the server is out of reach.
func HangUp(c *outbound.Conn, goodbye []byte, abort func(context.Context) (alive bool)) error {
	ctx, cancel := context.WithTimeout(c.Running, hangUpTimeout)
	defer cancel()
	deadline, _ := ctx.Deadline()
	if c.Until(deadline) != nil {
		return c.Close()
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_, _ = io.Copy(io.Discard, c.Conn)
	}()
	outlastsPeriod := func() bool {
		select {
		case <-ended:
			return false
		case <-time.After(abortPeriod):
			return ctx.Err() == nil
		}
	}
	alive := c.Abandoned.Load() // then a goodbye could become the rest of a request that was sent in part
	if !alive {
		alive = c.Send(goodbye, deadline) == nil && outlastsPeriod()
	}
	for alive && abort(ctx) {
		closeWrite(c.Conn) // not before, because a pooler then forgets the session
		alive = outlastsPeriod()
	}
	return c.Close()
}

// closeWrite tells the other end that no more requests follow.
func closeWrite(c net.Conn) {
	if half, ok := c.(interface{ CloseWrite() error }); ok {
		_ = half.CloseWrite() // the reader notices a failure
	}
	if secure, ok := c.(*tls.Conn); ok {
		closeWrite(secure.NetConn())
	}
}
