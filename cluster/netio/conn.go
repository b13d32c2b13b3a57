package netio

import (
	"container/list"
	"errors"
	"io"
	"net"
	"os"
	"runtime/debug"
	"sync"
	"syscall"
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/node"
)

// conn drives one client connection. Only its driver reads and runs rounds: the goroutine of the connection, or a loop that
// serves many clients. Other goroutines may call deliver and the function that waker returns, or close the net.Conn.
type conn struct {
	srv    *Server
	nc     net.Conn // nil: a loop drives the connection. It changes under Server.mu
	client *node.Client
	out    output
	ahead  *readAhead // nil: no write has blocked yet
	remote string     // address of the client
	phase  phase
	member member

	stranger bool          // the client has not finished the TLS handshake or not authenticated yet
	place    *list.Element // in Server.strangers, if the client is a stranger
	replaced bool          // under Server.mu: the connection was closed to make room for another client

	subscriber bool // the client counts in Server.subscribers
	narrow     bool // noticeSubscriber has limited the socket; readAhead may change this while a write blocks

	first [1]byte // see readPlain

	// side guards client and out. The goroutine of the connection owns it, but for the time when it waits for input. Then a
	// messenger of the node may write messages: see deliver.
	side   sync.Mutex
	parked bool            // the goroutine of the connection does not own side
	unread bool            // while the client waits for a value: there may be unread input
	passed bool            // the result of deliver
	socket syscall.RawConn // nil: messengers never write

	done bool  // the connection must end
	err  error // the reason; io.EOF if the client or the session ended it
}

// phase says how far the client's round has come. It is between, unless the client has just left a loop.
type phase uint8

const (
	between  phase = iota // no round is under way
	running               // the actors have the requests of the round
	emitting              // some replies were emitted, and more follow
)

// cutOff is the reason for which the server has ended a connection.
type cutOff string

func (c cutOff) Error() string { return string(c) }

// errNodeStopped ends a connection whose round was lost because the node has stopped.
var errNodeStopped = errors.New("the node has stopped")

// serve runs the connection to its end.
func (c *conn) serve() {
	if err := c.srv.shake(c.nc); err != nil {
		c.srv.shakeFailed(c.nc, err)
		_ = transport(c.nc).Close()
		c.srv.forget(c)
		c.srv.wg.Done()
		return
	}
	c.client.Certify(certifiedNames(c.nc, c.srv.node.Config()))
	c.meet()
	c.client.OnWake(c.waker())
	c.client.Open()
	c.countTLS()
	c.drive()
}

// drive serves the client until the connection ends or a loop continues.
func (c *conn) drive() {
	for c.loop(); c.member.joins; c.loop() {
		if c.join() {
			return
		}
	}
	if errors.Is(c.err, io.EOF) && c.client.Sync().Asked {
		c.sendSync(c.client.Sync())
	}
	nc := c.nc
	if c.out.err != nil { // perhaps the client does not read: then crypto/tls would try for 5 s to send a close_notify
		nc = transport(nc)
	} else if c.srv.stopping.Load() {
		c.linger()
	}
	_ = nc.Close()
	c.gone()
}

// gone removes the client after its connection was closed.
func (c *conn) gone() {
	defer c.srv.wg.Done()
	c.srv.forget(c)
	c.complete()
	c.client.Close()
}

// meet removes the client from the strangers once it has authenticated, or if there is no password.
func (c *conn) meet() {
	if c.stranger && !c.client.Locked() {
		c.stranger = false
		c.srv.noStranger(c)
	}
}

// complete finishes a round that a pause has interrupted, if later commands of it have run before earlier
// ones. So the commands of a lost connection that take effect are always the first ones, without a gap.
func (c *conn) complete() {
	c.client.Hangup()
	if !c.client.Ahead() {
		return
	}
	c.out.err = net.ErrClosed // nobody reads the replies
	woken := make(chan struct{}, 1)
	c.client.OnWake(func() { outbound.Signal(woken) })
	for c.client.Ahead() {
		select {
		case <-woken:
			c.rounds()
		case <-c.srv.running.Done():
			return
		}
	}
}

// waker returns a function for node.Client.OnWake. It ends the wait for input. If the client was cut off, it also ends the wait
// for output.
func (c *conn) waker() func() {
	nc, client := c.nc, c.client
	return func() {
		_ = nc.SetReadDeadline(outbound.Past)
		if client.DisconnectReason() != "" {
			_ = nc.SetWriteDeadline(outbound.Past)
		}
	}
}

// limitWrite sets the deadline for the next write. It checks DisconnectReason after it has set the deadline, and the function of
// waker does the opposite. So one of them always sees that the client was cut off.
func (c *conn) limitWrite() {
	_ = c.nc.SetWriteDeadline(time.Now().Add(c.srv.node.Config().ClientWriteTimeout))
	if c.client.DisconnectReason() != "" {
		_ = c.nc.SetWriteDeadline(outbound.Past)
	}
}

// loop reads and runs commands until the connection ends. A panic in a session ends only this connection.
func (c *conn) loop() { // seed:A6
	defer func() {
		if v := recover(); v != nil {
			c.srv.log.Error("panic in a session", "client", c.client.ID(), "panic", v, "stack", string(debug.Stack()))
			c.out.raw = false
			c.out.write([]byte("-ERR internal error; the connection is closed\r\n"))
		}
	}()
	raw, err := transport(c.nc).(syscall.Conn).SyscallConn()
	if err != nil {
		c.end(err)
		return
	}
	direct := !c.srv.portable && !c.out.sealed
	if direct {
		_ = raw.Control(tellRest)
		c.socket = raw
		c.client.OnMessage(c.deliver)
		defer c.client.OnMessage(nil)
	}
	if c.member.left {
		c.member.left = false
		c.rounds()
	}
	for !c.done {
		switch {
		case c.hasAhead():
			c.rounds()
			continue
		case direct:
			err = raw.Read(c.readable)
		case c.client.Postponed() && c.srv.portable:
			err = c.watchByReading(raw)
		case c.client.Postponed():
			err = raw.Read(c.left)
		case c.out.sealed && !c.srv.portable && c.mayJoin():
			c.rest()
			c.member.joins = true
		case c.client.Delayed():
			c.rest()
			err = raw.Read(func(fd uintptr) bool { return !c.delayed(fd) })
		default:
			err = c.readPlain()
		}
		c.unpark()
		if c.member.joins {
			return
		}
		if c.done || err == nil && !direct {
			continue
		}
		if errors.Is(err, io.ErrUnexpectedEOF) {
			err = io.EOF // a TLS client has closed without a close_notify
		}
		if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
			c.end(err)
			continue
		}
		_ = c.nc.SetReadDeadline(time.Time{}) // before woken, because a wake during it must set the deadline again
		if c.woken(); !c.done && c.client.Postponed() {
			c.rounds()
		}
	}
}

// park lets messengers write while the connection waits for input. It returns true if there are messages already, or if a loop
// has to continue. Then the connection must not wait.
func (c *conn) park() (called bool) {
	if c.hasAhead() {
		return true
	}
	c.rest()
	if c.mayJoin() {
		c.member.joins = true
		return true
	}
	if c.socket == nil {
		return false
	}
	c.parked = true
	c.side.Unlock()
	return c.client.Called()
}

func (c *conn) unpark() {
	if c.parked {
		c.side.Lock()
		c.parked = false
	}
}

// deliver writes the messages in the client's inbox if the connection waits for input. A messenger calls it: see
// node.Client.OnMessage.
func (c *conn) deliver() bool {
	if !c.side.TryLock() {
		return true
	}
	defer c.side.Unlock()
	c.passed = false
	_ = c.socket.Control(c.emit)
	return c.passed
}

// emit is the callback of RawConn.Control.
func (c *conn) emit(fd uintptr) {
	c.client.EmitPushed(c.out.get())
	all := c.out.try(fd) && c.client.Backlog() == 0
	c.passed = all && !c.client.Resume(c.unread || c.ahead != nil && c.ahead.bytes > 0) && !c.calmed()
}

// readable is the callback of RawConn.Read. It serves the client until nothing is left to read, and returns
// false to wait for more, or true if there are messages to write or the connection ends.
func (c *conn) readable(fd uintptr) bool {
	c.unpark()
	c.unread = true
	c.out.fd, c.out.raw = fd, true
	defer func() { c.out.raw = false }()
	c.out.flush() // the rest of a message that a messenger has begun
	for {
		if c.client.Postponed() {
			return c.left(fd)
		}
		if c.hasAhead() {
			return true
		}
		if c.delayed(fd) {
			return c.park()
		}
		n, more, errno := recvFD(fd, c.client.LimitRead(c.client.Buffer()))
		switch {
		case errno == syscall.EINTR:
		case errno == syscall.EAGAIN:
			return c.park()
		case errno != 0:
			c.rest()
			c.end(errno)
		case n == 0:
			c.rest()
			c.end(io.EOF)
		default:
			// more does not report a reset. If the client has reset the connection before this read, a
			// write or the next read fails.
			c.unread = more
			if c.run(n); !more && c.out.wrote && !c.done {
				return c.park()
			}
		}
		if c.done {
			return true
		}
	}
}

// left is the callback of RawConn.Read while the client's command waits for something else than input. The
// wait ends when the node wakes the client or when the client ends the connection. left reads nothing, so further
// input stays in the socket's buffer. Two ends are noticed only after the command has run: one behind more
// input than that buffer holds, and the close_notify of a TLS client that keeps the TCP connection open.
func (c *conn) left(fd uintptr) bool {
	if hungUp(fd) && !c.client.AwaitsSweepTurn() {
		c.end(io.EOF)
		return true
	}
	return c.park()
}

// halfClosedTime limits a long read whose client has ended its input right after the request. That client probably
// waits for the reply, but it may also be one with a very short timeout. The tests change this limit.
var halfClosedTime = 10 * time.Second

// probe reports whether the client has ended the connection. The node calls it from another goroutine while the driver
// waits for a round: see node.Client.OnProbe.
func (c *conn) probe() (ended bool) {
	c.srv.mu.Lock()
	nc := c.nc
	c.srv.mu.Unlock()
	if nc == nil {
		return c.member.hungUp()
	}
	raw, err := transport(nc).(syscall.Conn).SyscallConn()
	return err != nil || raw.Control(func(fd uintptr) { ended = hungUp(fd) }) != nil || ended
}

// delayed reports whether the client's request must stay in the socket. The delay ends when the client leaves.
func (c *conn) delayed(fd uintptr) bool {
	if !c.client.Delayed() {
		return false
	}
	if hungUp(fd) {
		c.client.EndDelay()
	}
	return c.client.Delayed()
}

// rest frees the buffers before a wait.
func (c *conn) rest() {
	c.client.Release()
	c.out.release()
	c.dropAhead()
}

// readPlain reads once, and serves the client, on a connection without the raw path. An idle connection waits for a
// single byte, so that it does not occupy a buffer.
func (c *conn) readPlain() error {
	c.rest()
	n := 0
	if c.client.Buffered() == 0 {
		var err error
		n, err = c.nc.Read(c.first[:])
		if n == 0 || err != nil {
			return err
		}
	}
	buffer := c.client.LimitRead(c.client.Buffer())
	copy(buffer, c.first[:n])
	more, err := c.nc.Read(buffer[n:])
	if n += more; n > 0 {
		c.run(n)
	}
	return err
}

// run runs the commands that the last n bytes have completed, and writes the replies.
func (c *conn) run(n int) {
	c.restoreSocket()
	c.out.wrote = false
	c.client.Filled(n)
	if c.unread {
		c.client.ReadOn(c)
	}
	c.rounds()
}

// ReadArrived implements node.Input for the goroutine of the connection.
func (c *conn) ReadArrived(buffer []byte) (n int) {
	switch {
	case c.ahead != nil && c.ahead.bytes > 0:
		n = c.takeAhead(buffer)
	case c.out.raw:
		n, _, _ = recvFD(c.out.fd, buffer)
	}
	return n
}

// rounds runs all complete commands and writes the replies. The last command may wait for a value and receive it at once. Then
// rounds continues with the commands behind it.
func (c *conn) rounds() {
	for c.runInput(); !c.done; c.runInput() {
		if c.hasAhead() {
			c.feedAhead()
		} else if !c.client.Answered() {
			return
		}
	}
}

// emitEarlier emits the messages that are older than the next command, and so must precede its reply.
func (c *conn) emitEarlier() {
	if c.client.Called() {
		c.client.EmitPushed(c.out.get())
	}
}

// writeBacklog writes the messages that EmitPushed has left in the inbox, in parts. It may block.
func (c *conn) writeBacklog() {
	for left := c.client.Backlog(); left > 0; {
		left = c.client.EmitBacklog(c.out.get(), left)
		c.out.flush()
	}
}

func (c *conn) runInput() {
	if c.phase == between {
		c.emitEarlier()
		c.writeBacklog()
	}
	for c.phase != between || c.client.Start() == node.Running {
		more := c.phase == emitting
		if !more {
			if !awaitRound(c.srv.node, c.client) {
				c.end(errNodeStopped)
				return
			}
			more = c.client.Emit(c.out.get())
		}
		for c.phase = between; more; more = c.client.Emit(c.out.get()) {
			c.out.flush()
			c.out.release() // thousands of clients may wait for one shard actor
			if !c.client.Wait() || c.srv.overdue.Load() && c.client.InLongRead() {
				c.end(errNodeStopped)
				return
			}
			if c.client.More() {
				c.srv.node.Yield()
			}
		}
		c.writeBacklog()
		if c.out.err != nil {
			c.client.Hangup()
		}
	}
	c.noticeSubscriber()
	c.out.flush()
	if c.stranger {
		c.meet()
	}
	switch cut := c.client.DisconnectReason(); {
	case c.out.err != nil && cut != "":
		c.end(cutOff(cut))
	case c.out.err != nil:
		c.end(c.out.err)
	case c.client.Closing() && cut == "":
		c.end(io.EOF)
	case c.client.Called() || c.srv.stopping.Load(): // a client that always has more input never waits, so look here
		c.woken()
	}
	c.client.MakeWay()
}

// awaitRound returns true when the round of a client has been run, and false if the node has stopped.
func awaitRound(n *node.Node, client *node.Client) bool {
	for client.Wait() {
		if client.More() {
			n.Yield()
		}
		if client.Finished() {
			return true
		}
	}
	return false
}

// woken sends pushed messages, and ends the connection if the client was cut off or the server stops.
func (c *conn) woken() {
	cut := c.client.EmitPushed(c.out.get())
	c.writeBacklog()
	c.out.flush()
	switch {
	case cut != "":
		c.end(cutOff(cut))
	case c.out.err != nil:
		c.end(c.out.err)
	case c.srv.stopping.Load() && !c.client.AwaitsSweepTurn() && c.client.Withdraw():
		c.end(io.EOF)
	}
}

func (c *conn) end(err error) { c.done, c.err = true, err }
