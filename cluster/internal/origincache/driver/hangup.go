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
	abortPeriod = time.Second // how often to abort a session that hasn't ended

	// hangUpTimeout limits the wait for a session to end. After that we assume that the network lost the connection, so
	// that the pool can open another one.
	hangUpTimeout = 10 * time.Second
)

// HangUp closes a connection and waits for the server to end its session. Closing the socket is not enough: a session
// that is waiting for a lock doesn't notice, so a pool that kept replacing such connections would use up the server's
// connection limit.
//
// goodbye is the message that ends an idle session. abort cancels the session's statement through another connection.
// It returns false if there is no point in waiting, because the session has ended or the server is unreachable.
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
	alive := c.Abandoned.Load() // the server could read goodbye as the rest of a half-sent request
	if !alive {
		alive = c.Send(goodbye, deadline) == nil && outlastsPeriod()
	}
	for alive && abort(ctx) {
		closeWrite(c.Conn) // only after abort, because a pooler then forgets the session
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
