// Package outbound provides helpers for outgoing connections: I/O that a context can interrupt, errors without socket
// addresses, certificate loading, and a Redis client.
package outbound

import (
	"context"
	"errors"
	"io"
	"net"
	"sync/atomic"
	"syscall"
	"time"
)

// ConnectTime is the timeout for opening a connection, and for short administrative requests. Tests raise it.
var ConnectTime = 5 * time.Second

// IdleBytes is the largest input buffer that an idle connection may keep.
const IdleBytes = 64 << 10

// Conn is a connection with its buffers. Its I/O helpers pass errors through Reason.
type Conn struct {
	net.Conn
	Running       context.Context // canceling it interrupts all I/O
	stopInterrupt func() bool     // undoes Interrupt
	Opened        time.Time
	// Used means that the connection has served a request or has waited in a pool. If it then fails, it may just have
	// gone stale, so a retry on a new connection is worthwhile.
	Used bool

	// Abandoned means that the peer may still be working on a request, for example after a timeout.
	Abandoned atomic.Bool

	In  []byte // unconsumed input
	Out []byte
}

// NewConn wraps nc. Canceling running interrupts its I/O.
func NewConn(running context.Context, nc net.Conn) *Conn {
	return &Conn{Conn: nc, Running: running, stopInterrupt: Interrupt(running, nc), Opened: time.Now()}
}

// Wire returns c, so that types that embed a Conn can expose it through an interface.
func (c *Conn) Wire() *Conn { return c }

// Send writes requests. The deadline also applies to their replies.
func (c *Conn) Send(requests []byte, deadline time.Time) error {
	if err := c.Until(deadline); err != nil || len(requests) == 0 {
		return err
	}
	_, err := c.Write(requests)
	return c.reason(err)
}

// reason calls Reason, and sets Abandoned after a timeout.
func (c *Conn) reason(err error) error {
	err = Reason(err)
	if err == ErrNoAnswer {
		c.Abandoned.Store(true)
	}
	return err
}

// Until sets the deadline for further I/O. It fails if Running has been canceled.
func (c *Conn) Until(deadline time.Time) error {
	_ = c.SetDeadline(deadline)
	if c.Running.Err() != nil {
		return net.ErrClosed // SetDeadline may have overwritten the deadline set by Interrupt
	}
	return nil
}

// Fill reads more input into In's spare capacity.
func (c *Conn) Fill() error {
	n, err := c.Read(c.In[len(c.In):cap(c.In)])
	if n == 0 && err != nil {
		return c.reason(err)
	}
	c.In = c.In[:len(c.In)+n]
	return nil
}

// Close implements net.Conn.
func (c *Conn) Close() error {
	c.stopInterrupt()
	return c.Conn.Close()
}

// Errors returned by Reason.
var (
	ErrNoAnswer = errors.New("no answer in time")
	ErrClosed   = errors.New("the other end has closed the connection")
)

// Reason simplifies a connection error by removing the socket addresses. The local port differs every time, and the
// caller already names the peer.
func Reason(err error) error {
	var op *net.OpError
	var network net.Error
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return syscall.ECONNREFUSED
	case errors.As(err, &network) && network.Timeout():
		return ErrNoAnswer
	case errors.Is(err, io.EOF):
		return ErrClosed
	case errors.As(err, &op):
		return op.Err
	}
	return err
}

// Past is a deadline that interrupts I/O immediately.
var Past = time.Unix(1, 0)

// Interrupt arranges for nc's I/O to fail when ctx is canceled. Calling stop undoes that; see context.AfterFunc.
func Interrupt(ctx context.Context, nc net.Conn) (stop func() bool) {
	return context.AfterFunc(ctx, func() { _ = nc.SetDeadline(Past) })
}

// Sleep waits for the given duration. It returns false if ctx is canceled first.
func Sleep(ctx context.Context, length time.Duration) bool {
	select {
	case <-time.After(length):
		return true
	case <-ctx.Done():
		return false
	}
}

// Signal wakes the reader of c, which must have a capacity of 1. It never blocks.
func Signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
