package nodetest

import (
	"bytes"
	"fmt"
	"slices"

	"duva/actor/sim"
	"duva/cluster/node"
	"duva/resp"
)

// conn is the node's end of a connection. It does the work of a connection's goroutine in package netio, as steps of a
// lane:
//
//	reading --Start--> running --Emit--> writing --> reading or running
//
// The buffers that it lends to the client are filled with rubbish before and after use. So a test fails if the client
// keeps a slice too long.
type conn struct {
	w        *World
	host     *sim.Node // of the node
	lane     string
	loop     *loop // serves the connection; nil: the connection has its own lane
	client   *node.Client
	up, down *pipe
	peer     *Peer       // the client; nil: the other end is a Line
	replied  func(Reply) // receives each reply that the node emits; nil: the other end is a Socket
	over     func()      // the node has closed the connection

	next       func() // step, as a value that is allocated once
	state      connState
	registered bool // the node lists the client, and others may push messages to it
	woken      bool
	stopping   bool       // the server stops: see Line.Shutdown
	withdrawn  bool       // the connection has ended for that reason only
	lost       bool       // the peer receives nothing more, so replies are dropped
	incomplete bool       // the connection ended while a command was postponed, so the peer misses replies
	reply      resp.Reply // replies that are not sent yet
	unwritten  [][]byte   // the part of reply that flush has still to write
	afterWrite func()     // runs when everything is written
	roundAt    int64      // when the current round of commands began, in microseconds since the epoch
	times      []int64    // when the round's commands took effect: see node.Client.Times
	judged     int        // replies of the round so far

	pending []byte       // the emitted part of an incomplete reply
	scan    resp.Scanner // looks for the end of this reply
	emitted []byte       // bytes that the node has emitted and the peer has not received
}

type connState uint8

const (
	reading connState = iota // or waiting for input
	running                  // a round of commands is running
	writing
	ended
)

// rubbish fills memory that nobody may read.
var rubbish = bytes.Repeat([]byte{0xDB}, 256)

// fillRubbish fills b. It stops where it finds rubbish, because an earlier call has filled the rest of the buffer.
func fillRubbish(b []byte) {
	for len(b) > 0 && !bytes.HasPrefix(b, rubbish) {
		b = b[copy(b, rubbish):]
	}
}

// open registers the client with the node and waits for input. It runs in the connection's lane.
func (c *conn) open() {
	c.client.OnWake(func() {
		c.woken = true
		c.poke()
	})
	c.client.OnMessage(c.deliver)
	c.client.Open()
	c.registered = true
	c.step()
}

// poke schedules a step. Any lane may call it.
func (c *conn) poke() {
	if c.next == nil {
		c.next = c.step
	}
	c.schedule(c.next)
}

// schedule adds f to the lane that serves the connection.
func (c *conn) schedule(f func()) {
	if c.loop != nil {
		c.loop.schedule(f)
		return
	}
	c.host.Schedule(c.lane, f)
}

func (c *conn) step() {
	c.lost = c.lost || c.up.state == broken
	switch c.state {
	case reading:
		switch {
		case c.woken || c.client.Called():
			c.wake()
		case c.client.Delayed():
			c.client.Release()
		case !c.client.Postponed():
			c.read()
		case c.up.state != open:
			c.incomplete = true
			c.end()
		}
	case writing:
		c.pump()
	}
}

// deliver writes pushed messages while the connection waits for input. It runs in the turn of a messenger.
func (c *conn) deliver() bool {
	if c.state != reading || c.lost || c.up.state == broken {
		return true // step looks at Called
	}
	if c.client.Backlog() > 0 {
		return false
	}
	from := c.reply.Mark()
	c.client.EmitPushed(&c.reply)
	c.judge(from)
	more := c.client.Resume(false)
	c.unwritten = c.reply.Segments(c.unwritten[:0])
	c.state, c.afterWrite = writing, c.resumeReading
	if more {
		c.afterWrite = c.start
	}
	c.poke()
	return true
}

// wake handles an interruption of the wait for input.
func (c *conn) wake() {
	c.woken, c.state = false, running
	if c.lost && c.client.Ahead() {
		c.start()
		return
	}
	from := c.reply.Mark()
	cut := c.client.EmitPushed(&c.reply)
	c.judge(from)
	c.flushBacklog(c.client.Backlog(), func() {
		switch {
		case cut != "", c.stopping && c.client.Withdraw():
			c.end()
		case c.client.Postponed():
			c.start()
		default:
			c.resumeReading()
		}
	})
}

// resumeReading returns to reading, in a step of its own.
func (c *conn) resumeReading() {
	c.state = reading
	c.poke()
}

func (c *conn) read() {
	if l := c.loop; l != nil {
		if !l.serving {
			l.await(c)
			return
		}
		if l.sharing.Takes(c.client) && l.read(c) {
			return
		}
	}
	buf := c.client.LimitRead(c.client.Buffer())
	n := c.up.read(buf)
	switch {
	case n > 0:
		fillRubbish(buf[n:])
		c.client.Filled(n)
		if n == len(buf) {
			c.client.ReadOn(c)
		}
		c.start()
	default:
		c.client.Release()
		if c.lost || c.up.state != open {
			c.end()
		}
	}
}

// ReadArrived implements node.Input.
func (c *conn) ReadArrived(buffer []byte) int {
	n := c.up.read(buffer)
	fillRubbish(buffer[n:])
	return n
}

// start starts the next round of commands, or returns to reading if there is none.
func (c *conn) start() {
	if c.judged >= len(c.times) { // else a round that was interrupted continues
		c.roundAt, c.times, c.judged = c.w.Now().UnixMicro(), c.times[:0], 0
	}
	if c.lost {
		c.client.Hangup()
	}
	c.state = running // before Start, which may let messengers run
	if c.client.Start() == node.Running {
		c.await()
		return
	}
	c.flush(func() {
		if c.lost || c.client.Closing() {
			c.end()
			return
		}
		c.resumeReading()
	})
}

func (c *conn) await() {
	c.client.OnDone(func() { c.schedule(c.roundDone) })
}

func (c *conn) roundDone() {
	if !c.client.Finished() {
		c.await()
		return
	}
	c.emit()
}

func (c *conn) emit() {
	c.times = c.client.Times(c.times[:0])
	from := c.reply.Mark()
	more := c.client.Emit(&c.reply)
	c.judge(from)
	if more {
		c.flush(func() {
			c.state = running
			c.client.OnDone(func() { c.schedule(c.emit) })
		})
		return
	}
	c.start()
}

// judge passes the replies that were emitted since from to the peer's checks, before they are written.
func (c *conn) judge(from resp.Mark) {
	if c.replied == nil {
		return
	}
	before := len(c.emitted)
	add := func(b []byte) { c.emitted = append(c.emitted, b...) }
	c.reply.Range(from, c.reply.Mark(), add)
	c.w.hashSent(c.emitted[before:])
	for fresh := c.emitted[before:]; len(fresh) > 0 && !c.w.Failed(); {
		n, done, err := c.scan.Scan(fresh)
		c.pending, fresh = append(c.pending, fresh[:n]...), fresh[n:]
		if err == nil && !done {
			return
		}
		v, _, err := resp.Decode(c.pending)
		if err != nil {
			c.w.Failf("%s: the node sent %q, which is no reply: %v", c.lane, c.pending[:min(80, len(c.pending))], err)
			return
		}
		c.replied(Reply{Value: v, Raw: c.pending, At: c.takeTime(v)})
		c.pending = nil
	}
}

// takeTime returns the time for Reply.At.
func (c *conn) takeTime(v resp.Value) int64 {
	if v.Kind == resp.KindPush || c.judged >= len(c.times) {
		return c.roundAt
	}
	at := c.times[c.judged]
	c.judged++
	if at == 0 {
		return c.roundAt
	}
	return at * 1000
}

// received notes that the client has read bytes, which must be the next ones that the node has emitted.
func (c *conn) received(got []byte) bool {
	if !bytes.HasPrefix(c.emitted, got) {
		c.w.Failf("%s: the client received %.80q, but the node emitted %.80q", c.lane, got, c.emitted)
		return false
	}
	c.emitted = c.emitted[len(got):]
	return true
}

// flush writes all emitted replies, however slowly the peer reads, and then calls next.
func (c *conn) flush(next func()) {
	c.state, c.afterWrite = writing, next
	c.unwritten = c.reply.Segments(c.unwritten[:0])
	c.pump()
}

// flushBacklog is flush, but also writes so many bytes of a subscriber's backlog, in parts.
func (c *conn) flushBacklog(bytes int, next func()) {
	if bytes == 0 {
		c.flush(next)
		return
	}
	c.flush(func() { c.flushBacklog(c.client.EmitBacklog(&c.reply, bytes), next) })
}

// pump writes as many bytes as the network has room for.
func (c *conn) pump() {
	for len(c.unwritten) > 0 && !c.lost {
		room := c.down.room()
		if c.down.unread == 0 {
			room = max(room, len(c.unwritten[0])/16) // a large reply takes at most some hundred pieces
		}
		n := min(len(c.unwritten[0]), room)
		if n <= 0 {
			return // onRoom pokes
		}
		c.down.send(slices.Clone(c.unwritten[0][:n]))
		c.client.Written(n)
		c.unwritten[0] = c.unwritten[0][n:]
		if len(c.unwritten[0]) == 0 {
			c.unwritten = c.unwritten[1:]
		}
	}
	clear(c.unwritten)
	fillRubbish(c.reply.Buf)
	c.reply.Reset()
	next := c.afterWrite
	c.afterWrite = nil
	next()
}

func (c *conn) end() {
	if c.client.Ahead() { // CLIENT PAUSE has interrupted the round: its rest runs after the pause
		c.lost, c.incomplete = true, true
		c.state = reading
		return
	}
	c.state, c.registered = ended, false
	c.withdrawn = c.stopping && !c.lost && c.client.DisconnectReason() == ""
	c.client.OnWake(nil)
	c.client.Close()
	c.down.end(closed)
	c.w.Tracef("%s ends", c.lane)
	c.over()
}

// toPeer returns a function that calls f, unless the peer has left this connection in the meantime.
func (c *conn) toPeer(f func()) func() {
	return func() {
		if c.peer.conn == c {
			f()
		}
	}
}

// String describes the state of the connection, for traces.
func (c *conn) String() string {
	left := 0
	for _, b := range c.unwritten {
		left += len(b)
	}
	return fmt.Sprintf("%s is %s; up %d of %d bytes unread, down %d, to write %d; %d commands without a reply; %+v", c.lane,
		[...]string{"reading", "running", "writing", "ended"}[c.state], c.up.unread, len(c.up.arrived), c.down.unread, left, len(c.peer.waiting), c.peer.style)
}
