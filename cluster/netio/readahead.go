package netio

import (
	"errors"
	"io"
	"net"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/node"
)

// readAhead reads a client's input while a write to that client is blocked. Clients such as redis-py write an entire
// pipeline before they read any reply. Without readAhead, the two sides would deadlock once the socket buffers are
// full.
//
// The commands are buffered here and run later. So the server buffers input where Redis buffers replies, and runs no
// commands for a client that is not reading. client-query-buffer-limit bounds the input. At that limit, the client must
// accept the blocked write within fullWait, or it is disconnected.
//
// A separate goroutine does the reading. It starts once a write has been blocked for aheadAfter, and stops at endAhead.
// While it runs, it owns the chunks and bytes fields.
type readAhead struct {
	chunks [][]byte // input that the client's session has not received yet
	bytes  int

	timer  *time.Timer
	source net.Conn // the client's connection
	// busy is set if the connection's driver, the goroutine that runs its commands, holds the socket's read lock. The
	// read-ahead goroutine then reads from a duplicate descriptor.
	busy    syscall.RawConn
	dupFile atomic.Pointer[os.File]
	ending  atomic.Bool
	wake    chan struct{} // interrupts awaitEnd
	stopped chan struct{}
}

const (
	aheadAfter = 10 * time.Millisecond // a client that reads its replies rarely blocks a write this long
	aheadChunk = 64 << 10
	fullWait   = 2 * time.Second
)

// overfull is the reason that is logged when a client is disconnected at the input limit.
const overfull = "it sends more than client-query-buffer-limit before it reads its replies: let it send shorter pipelines, or raise the limit"

// beginAhead is called before a write that may block. It does nothing for an unauthenticated client, which must not be
// able to make the server buffer input.
func (c *conn) beginAhead() (begun bool) {
	if c.stranger && c.client.Locked() {
		return false
	}
	a := c.needAhead()
	if a.source, a.busy = c.nc, nil; c.out.raw {
		a.busy = c.socket
	}
	a.ending.Store(false)
	a.timer.Reset(aheadAfter)
	return true
}

// needAhead returns c.ahead, creating it on first use.
func (c *conn) needAhead() *readAhead {
	if c.ahead == nil {
		a := &readAhead{wake: make(chan struct{}, 1), stopped: make(chan struct{}, 1)}
		a.timer = time.AfterFunc(time.Hour, func() {
			a.read(c.client, c.restoreSocket)
			a.stopped <- struct{}{}
		})
		a.timer.Stop()
		c.ahead = a
	}
	return c.ahead
}

// endAhead is called after the write. It may leave an expired read deadline behind, which causes one spurious wakeup of
// the driver.
func (c *conn) endAhead() {
	a := c.ahead
	if a.timer.Stop() {
		return
	}
	a.ending.Store(true)
	if f := a.dupFile.Load(); f != nil {
		_ = f.SetReadDeadline(outbound.Past)
	}
	outbound.Signal(a.wake)
	_ = c.nc.SetReadDeadline(outbound.Past)
	<-a.stopped
	// Expire the deadline again, because the goroutine may have cleared one that the node set to wake the client.
	_ = c.nc.SetReadDeadline(outbound.Past)
	select {
	case <-a.wake:
	default:
	}
}

// timedReader is a reader with a deadline: either a connection or a file.
type timedReader interface {
	io.Reader
	SetReadDeadline(time.Time) error
}

// read buffers input until the write completes, and calls the arrived callback whenever it has input. On EOF or an
// error it simply returns, because the driver will see those too.
func (a *readAhead) read(client *node.Client, arrived func()) {
	var from timedReader = a.source
	if a.busy != nil {
		fd := duplicate(a.busy)
		if fd < 0 {
			return // too many open files; client-write-timeout will end the blocked write
		}
		f := os.NewFile(uintptr(fd), "")
		defer f.Close()
		a.dupFile.Store(f)
		defer a.dupFile.Store(nil)
		from = f
	}
	for {
		if a.bytes > 0 {
			arrived()
		}
		// Clear the deadline before checking a.ending, because endAhead sets the two in the opposite order.
		_ = from.SetReadDeadline(time.Time{})
		if a.ending.Load() {
			return
		}
		if !client.ReadAhead(a.bytes) {
			a.awaitEnd(client)
			return
		}
		if err := a.fill(from); err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
			return
		}
	}
}

// fill does one read into the last chunk.
func (a *readAhead) fill(from io.Reader) error {
	last := len(a.chunks) - 1
	if last < 0 || len(a.chunks[last]) == cap(a.chunks[last]) {
		a.chunks, last = append(a.chunks, make([]byte, 0, aheadChunk)), last+1
	}
	chunk := a.chunks[last]
	n, err := from.Read(chunk[len(chunk):cap(chunk)])
	a.chunks[last], a.bytes = chunk[:len(chunk)+n], a.bytes+n
	return err
}

// awaitEnd disconnects a client that has reached the input limit, unless the blocked write completes within fullWait.
func (a *readAhead) awaitEnd(client *node.Client) {
	late := time.NewTimer(fullWait)
	defer late.Stop()
	select {
	case <-a.wake:
	case <-late.C:
		client.DisconnectForInput(overfull)
	}
}

const (
	watchedInput = 4 * aheadChunk // limit on what watchByReading buffers; about the size of a socket buffer
	watchedChunk = 128            // size of its first buffer; most clients send nothing while they wait
)

// watchByReading does one blocking read while the client's command is postponed, and buffers the input for later.
// Reading is necessary to detect a hangup, because not all systems report one while there is unread input, and a TLS
// client sends a record before it closes. Once watchedInput bytes are buffered, further input stays in the socket, and
// conn.left watches for the hangup.
func (c *conn) watchByReading(raw syscall.RawConn) error {
	c.rest()
	a := c.needAhead()
	if a.bytes >= watchedInput || c.client.Locked() || c.client.AwaitsSweepTurn() || !c.client.ReadAhead(a.bytes) {
		return raw.Read(c.left)
	}
	if len(a.chunks) == 0 {
		a.chunks = append(a.chunks, make([]byte, 0, watchedChunk))
	}
	err := a.fill(c.nc)
	c.client.ReadAhead(a.bytes)
	return err
}

// hasAhead reports whether there is buffered input that the client can run now.
func (c *conn) hasAhead() bool {
	return c.ahead != nil && c.ahead.bytes > 0 && !c.done && !c.client.Postponed()
}

// feedAhead passes the next chunk of buffered input to the client.
func (c *conn) feedAhead() {
	c.client.Filled(c.takeAhead(c.client.Buffer()))
	c.client.ReadOn(c)
}

// takeAhead moves the oldest buffered input into buffer, and returns the number of bytes.
func (c *conn) takeAhead(buffer []byte) int {
	a := c.ahead
	n := copy(buffer, a.chunks[0])
	if a.chunks[0], a.bytes = a.chunks[0][n:], a.bytes-n; len(a.chunks[0]) == 0 {
		a.chunks[0], a.chunks = nil, a.chunks[1:]
	}
	c.client.ReadAhead(a.bytes)
	return n
}

// dropAhead frees the read-ahead buffers if they are empty.
func (c *conn) dropAhead() {
	if a := c.ahead; a != nil && a.bytes == 0 {
		a.chunks = nil
	}
}
