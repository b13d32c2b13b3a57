// Package outbound has the parts that all outgoing connections share: waits that end with a context, errors without
// addresses, files of certificates, and a client of Redis.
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

// ConnectTime is the longest time to open a connection. The tests raise it.
var ConnectTime = 5 * time.Second

// IdleBytes is the size of the input buffer that an idle connection may keep.
const IdleBytes = 64 << 10

// Conn is a connection with its buffers. Its errors are those of Reason.
type Conn struct {
	net.Conn
	Running       context.Context // its end ends all waits
	stopInterrupt func() bool     // see Interrupt
	Opened        time.Time
	Used          bool // the connection has answered a pipeline, or was idle

	// Abandoned means that the other end may still work on a request, as after a timeout.
	Abandoned atomic.Bool

	In  []byte // input that is not used yet
	Out []byte
}

// NewConn returns a connection whose waits end when running ends.
func NewConn(running context.Context, nc net.Conn) *Conn {
	return &Conn{Conn: nc, Running: running, stopInterrupt: Interrupt(running, nc), Opened: time.Now()}
}

// Wire returns c. So each type that embeds a Conn can show it through an interface.
func (c *Conn) Wire() *Conn { return c }

// Send writes requests. deadline is also that of their answers.
func (c *Conn) Send(requests []byte, deadline time.Time) error {
	if err := c.Until(deadline); err != nil || len(requests) == 0 {
		return err
	}
	_, err := c.Write(requests)
	return c.reason(err)
}

// reason is Reason, and notes a timeout.
func (c *Conn) reason(err error) error {
	err = Reason(err)
	if err == ErrNoAnswer {
		c.Abandoned.Store(true)
	}
	return err
}

// Until sets the time at which the next answers must be there.
func (c *Conn) Until(deadline time.Time) error {
	_ = c.SetDeadline(deadline)
	if c.Running.Err() != nil {
		return net.ErrClosed // SetDeadline may have replaced the deadline that ends the connection
	}
	return nil
}

// Fill reads further input into the room behind In.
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

// Results of Reason.
var (
	ErrNoAnswer = errors.New("no answer in time")
	ErrClosed   = errors.New("the other end has closed the connection")
)

// Reason returns the reason for the end of a connection, without the addresses: the local port differs each time, and the
// caller names the other end.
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

// Past is a deadline that ends a wait at once.
var Past = time.Unix(1, 0)

// Interrupt ends all waits of a connection when ctx ends. The result is that of context.AfterFunc.
func Interrupt(ctx context.Context, nc net.Conn) (stop func() bool) {
	return context.AfterFunc(ctx, func() { _ = nc.SetDeadline(Past) })
}

// Sleep waits for some time. It returns false if ctx ends before.
func Sleep(ctx context.Context, length time.Duration) bool {
	select {
	case <-time.After(length):
		return true
	case <-ctx.Done():
		return false
	}
}

// Signal wakes the reader of a channel with room for one value.
func Signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
