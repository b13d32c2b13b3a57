package driver

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"time"

	"duva/cluster/netio/outbound"
)

const (
	abortPeriod = time.Second // how often to abort a session that hasn't ended

	// hangUpTimeout limits the wait for a session to end. After that we assume that the network lost the connection, so
	// that the pool can open another one.
	hangUpTimeout = 10 * time.Second
)

// HangUp closes a connection and waits for the server to end its session. Closing the socket is not enough: a session
// that is waiting for a lock doesn't notice, so a pool that kept replacing such connections would use up the server's
// connection limit.
//
// The goodbye message ends an idle session. The abort callback cancels the session's statement through another
// connection, and returns false if there is no point in waiting, because the session has ended or the server is
// unreachable.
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
	// Don't send the goodbye message on an abandoned connection. The server could read it as the rest of a half-sent
	// request.
	alive := c.Abandoned.Load()
	if !alive {
		alive = c.Send(goodbye, deadline) == nil && outlastsPeriod()
	}
	for alive && abort(ctx) {
		closeWrite(c.Conn) // this makes a connection pooler forget the session, so abort must come first
		alive = outlastsPeriod()
	}
	return c.Close()
}

// closeWrite tells the other end that no more requests follow.
func closeWrite(c net.Conn) {
	if half, ok := c.(interface{ CloseWrite() error }); ok {
		_ = half.CloseWrite() // the reading goroutine in HangUp notices a broken connection
	}
	if secure, ok := c.(*tls.Conn); ok {
		closeWrite(secure.NetConn())
	}
}
