package netio

import (
	"errors"
	"io"
	"net"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"duva/cluster/internal/outbound"
	"duva/cluster/node"
)

// readAhead takes a client's input while a write to the client blocks. Clients such as redis-py write a whole pipeline before they read a
// reply. Without readAhead, both sides would wait for each other once the buffers of the sockets are full.
//
// The commands wait here and run later, so the server keeps input where Redis keeps replies, and runs no command for a client that does not
// read. client-query-buffer-limit bounds the input. At that limit the client has fullWait to take the blocked write, or is disconnected.
//
// A goroutine of its own reads, from aheadAfter after begin until end. Meanwhile chunks and bytes belong to it.
type readAhead struct {
	chunks [][]byte // input that the client's session has not received yet
	bytes  int

	timer   *time.Timer
	source  net.Conn        // the connection
	busy    syscall.RawConn // not nil: the driver has its lock for reading, so the goroutine has to read from a copy of the socket
	copied  atomic.Pointer[os.File]
	ending  atomic.Bool
	wake    chan struct{} // ends the wait at the limit
	stopped chan struct{}
}

const (
	aheadAfter = 10 * time.Millisecond // a client that reads its replies rarely blocks a write for so long
	aheadChunk = 64 << 10
	fullWait   = 2 * time.Second
)

// overfull is the reason for which the log says that a client was cut off.
const overfull = "it sends more than client-query-buffer-limit before it reads its replies: let it send shorter pipelines, or raise the limit"

// beginAhead is called before a write that may block. A client that has not given the password gets no memory.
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

// needAhead returns c.ahead, which it makes at the first call.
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

// endAhead is called after the write. It may leave a deadline for reading behind, which wakes the driver once for nothing.
func (c *conn) endAhead() {
	a := c.ahead
	if a.timer.Stop() {
		return
	}
	a.ending.Store(true)
	if f := a.copied.Load(); f != nil {
		_ = f.SetReadDeadline(outbound.Past)
	}
	outbound.Signal(a.wake)
	_ = c.nc.SetReadDeadline(outbound.Past)
	<-a.stopped
	_ = c.nc.SetReadDeadline(outbound.Past) // the goroutine may have removed the deadline by which the node has woken the client
	select {
	case <-a.wake:
	default:
	}
}

// timedReader is a connection or a file.
type timedReader interface {
	io.Reader
	SetReadDeadline(time.Time) error
}

// read takes input until the write has ended. It ignores the end of the input and errors, which the driver meets again.
// It calls arrived whenever it has input.
func (a *readAhead) read(client *node.Client, arrived func()) {
	var from timedReader = a.source
	if a.busy != nil {
		fd := duplicate(a.busy)
		if fd < 0 {
			return // too many open files: client-write-timeout ends the wait
		}
		f := os.NewFile(uintptr(fd), "")
		defer f.Close()
		a.copied.Store(f)
		defer a.copied.Store(nil)
		from = f
	}
	for {
		if a.bytes > 0 {
			arrived()
		}
		_ = from.SetReadDeadline(time.Time{}) // before the look at ending, because endAhead does both in the opposite order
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

// fill reads once.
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

// awaitEnd disconnects a client that has reached the limit, unless it takes the blocked write soon.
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
	watchedInput = 4 * aheadChunk // the limit of watchByReading; about as much as a socket holds
	watchedChunk = 128            // its first buffer is small, because most clients send nothing while they wait
)

// watchByReading waits once for input while the client's command is postponed, and keeps that input for later. Not all
// systems report the end of a connection behind unread input, and a TLS client sends a record before it closes. At
// watchedInput, further input stays in the socket, and conn.left watches that.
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

// hasAhead reports whether input has been read ahead that the client can run now.
func (c *conn) hasAhead() bool {
	return c.ahead != nil && c.ahead.bytes > 0 && !c.done && !c.client.Postponed()
}

// feedAhead passes the next part of the input that has been read ahead to the client.
func (c *conn) feedAhead() {
	c.client.Filled(c.takeAhead(c.client.Buffer()))
	c.client.ReadOn(c)
}

// takeAhead moves the first bytes that have been read ahead to a buffer, and returns their number.
func (c *conn) takeAhead(buffer []byte) int {
	a := c.ahead
	n := copy(buffer, a.chunks[0])
	if a.chunks[0], a.bytes = a.chunks[0][n:], a.bytes-n; len(a.chunks[0]) == 0 {
		a.chunks[0], a.chunks = nil, a.chunks[1:]
	}
	c.client.ReadAhead(a.bytes)
	return n
}

// dropAhead frees the memory for reading ahead if it has no input.
func (c *conn) dropAhead() {
	if a := c.ahead; a != nil && a.bytes == 0 {
		a.chunks = nil
	}
}
