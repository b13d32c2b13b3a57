package node

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"duva/cluster/node/pubsubqueue"
	"duva/resp"
)

// inbox holds the messages that other actors send to a client: invalidations, pub/sub messages and lines of MONITOR.
// The driver writes them between the replies of two rounds. It also holds the reason if the connection must be
// closed.
//
// A client whose inbox exceeds client-output-buffer-limit is disconnected: if the node dropped single messages, the
// client would not notice that it has missed one.
type inbox struct {
	mu      sync.Mutex
	pushed  pubsubqueue.Queue
	over    time.Duration // since when the inbox has exceeded the soft limit, by actor.System.Elapsed; 0: it does not
	reason  string        // why the connection must be closed; "" if it need not be
	wake    func()        // interrupts the driver's wait for input
	write   func() bool   // writes the messages while the driver waits: see OnMessage
	leaving atomic.Int64  // bytes of the last output with pushed messages that are not written yet; only the driver changes it
	full    atomic.Bool
	exempt  int32 // see Client.ExemptUnsent; only the driver changes it
	output  int32 // see Client.exemptOutput; only the driver uses it

	answered bool      // pushed has the reply for which the client has waited: see waiter
	again    *repeated // the client has waited, and its session must run the command again
	watching bool      // the client receives lines of MONITOR
	shut     bool      // drops all messages: see Client.unsubscribe
}

// Written reports that the driver has written n bytes to the connection.
func (c *Client) Written(n int) {
	c.long = c.long || n > longReply
	c.public.out.Add(int64(n))
	c.public.writes.Add(1)
	c.noteChange()
	if left := c.inbox.leaving.Load(); left > 0 {
		c.inbox.leaving.Store(max(0, left-int64(n)))
	}
}

// Push sends b, one or more complete RESP messages, to the client between the replies of two rounds. The inbox keeps b, which
// must not change. Push never blocks and must be called in a turn. It returns false if the
// client is being disconnected.
func (c *Client) Push(b []byte) (ok bool) { return c.push(b, nil) }

// push is Push. If other clients get b too, shared is their common message.
func (c *Client) push(b []byte, shared *pubsubqueue.Message) (ok bool) {
	c.node.woken.Add(1)
	now := c.node.sys.Elapsed() // not under the lock: a simulation may run other steps here, which need the lock
	c.send(func(in *inbox) {
		ok = c.within(len(b), now)
		switch {
		case !ok || in.shut:
		case shared != nil:
			c.node.countPushed(in.pushed.Share(shared))
		default:
			c.node.countPushed(in.pushed.Keep(b))
		}
	})
	return ok
}

// answer sends the reply for which the client has waited. It must be called in a turn.
func (c *Client) answer(reply []byte) {
	c.node.woken.Add(1)
	c.send(func(in *inbox) {
		in.answered = true
		if in.reason == "" {
			c.node.countPushed(in.pushed.Keep(reply))
		}
	})
}

// repeated is a command that a session must run again: see session.Session.Repeat.
type repeated struct {
	args   [][]byte
	silent bool
}

// repeat ends the wait of a client without a reply. Its session receives the command again, and finds out where to run it.
func (c *Client) repeat(r repeated) {
	c.inbox.mu.Lock()
	c.inbox.again = &r
	c.inbox.mu.Unlock()
	c.answer(nil)
}

// countPushed adds to the memory of all inboxes. They count as memory of clients, even if the subscriber
// has not authenticated, because only authenticated clients cause messages.
func (n *Node) countPushed(bytes int) {
	now := n.memory.inboxes.Add(int64(bytes))
	if bytes > 0 {
		n.watchInboxes(now-int64(bytes), now)
		n.watchClients()
	}
}

// shut empties the inbox. If on is true, the inbox drops all further messages until shut(false).
func (c *Client) shut(on bool) {
	in := &c.inbox
	in.mu.Lock()
	defer in.mu.Unlock()
	in.shut = on
	c.node.countPushed(-in.pushed.Clear())
}

// RESP3 messages that do not exist in RESP2, and messages that exist there as arrays. The latter are without their
// first byte.
var (
	threeOnly = []string{">2\r\n$10\r\ninvalidate\r\n", ">2\r\n$21\r\ntracking-redir-broken\r\n"}
	messages  = []string{"3\r\n$7\r\nmessage\r\n", "4\r\n$8\r\npmessage\r\n", "3\r\n$8\r\nsmessage\r\n", "3\r\n$12\r\nsunsubscribe\r\n"}
)

// adapt converts pushed messages for a client that has changed from RESP3 to RESP2 since they were pushed. Messages
// in RESP2 need no conversion: a client cannot change to RESP3 while it has such messages. The caller is the driver
// and holds inbox.mu.
func (c *Client) adapt(pushed []byte) []byte {
	if !c.switched || c.sess.Proto() == 3 {
		return pushed
	}
	kept := make([]byte, 0, len(pushed)) // other clients may share pushed
	begins := func(b []byte, with []string) bool {
		return slices.ContainsFunc(with, func(s string) bool { return len(b) >= len(s) && string(b[:len(s)]) == s })
	}
	for left := pushed; len(left) > 0; {
		var s resp.Scanner
		n, done, err := s.Scan(left)
		if !done || err != nil {
			panic(fmt.Sprintf("node: pushed bytes are not a RESP message: %.80q", left))
		}
		at := len(kept)
		if !begins(left, threeOnly) {
			kept = append(kept, left[:n]...)
		}
		if begins(left[1:], messages) {
			kept[at] = '*'
		}
		left = left[n:]
	}
	return kept
}

// closeInbox drops all unwritten messages and refuses new ones.
func (c *Client) closeInbox() {
	c.Disconnect("the connection has ended")
	c.ExemptUnsent(0)
	in := &c.inbox
	in.mu.Lock()
	defer in.mu.Unlock()
	c.node.countPushed(-in.pushed.Clear())
	in.leaving.Store(0)
	in.wake, in.write = nil, nil
}

// Disconnect closes the connection after the round under way; no later command runs. The log and the driver see the reason.
func (c *Client) Disconnect(reason string) {
	c.inbox.put(func(in *inbox) {
		if in.reason == "" {
			in.reason = reason
		}
	})
}

// Wake interrupts the driver's wait for input.
func (c *Client) Wake() { c.inbox.put(func(*inbox) {}) }

// Woken returns how often a client was sent a message, or the value for which it has waited.
func (n *Node) Woken() uint64 { return n.woken.Load() }

// Awaited reports whether a client waits for a value.
func (n *Node) Awaited() bool { return n.waiters.Load() > 0 }

// put changes the inbox and wakes the driver.
func (in *inbox) put(change func(*inbox)) {
	in.mu.Lock()
	change(in)
	wake := in.wake
	in.full.Store(true)
	in.mu.Unlock()
	if wake != nil {
		wake()
	}
}

// OnWake sets the function that interrupts the driver's wait for input, because there is a message to write or the
// connection must be closed. Any goroutine may call f at any time. OnWake itself calls it if the inbox is not empty.
func (c *Client) OnWake(f func()) {
	c.inbox.mu.Lock()
	c.inbox.wake = f
	c.inbox.mu.Unlock()
	if f != nil && c.inbox.full.Load() {
		f()
	}
}

// Called reports whether the driver must call EmitPushed.
func (c *Client) Called() bool { return c.inbox.full.Load() }

// DisconnectReason returns why the connection must be closed, or "" if it need not be.
func (c *Client) DisconnectReason() string {
	if !c.inbox.full.Load() {
		return ""
	}
	c.inbox.mu.Lock()
	defer c.inbox.mu.Unlock()
	return c.inbox.reason
}

// EmitPushed appends the messages of the inbox to out, unless they are a Backlog. The driver calls it between rounds.
// It returns why the connection must be closed, or "".
func (c *Client) EmitPushed(out *resp.Reply) (reason string) { return c.emitPushed(out, false) }

// emitPushed is EmitPushed. UNSUBSCRIBE, which calls it while the driver waits, needs a backlog too.
func (c *Client) emitPushed(out *resp.Reply, withBacklog bool) (reason string) {
	in := &c.inbox
	if !in.full.Load() {
		return ""
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	if !withBacklog && c.backlog() > 0 {
		return in.reason
	}
	if in.pushed.Len() > 0 {
		out.Buf = slices.Grow(out.Buf, in.pushed.Len())
		for piece := range in.pushed.Pieces() {
			out.Buf = append(out.Buf, c.adapt(piece)...)
		}
		c.node.countPushed(-in.pushed.Clear())
		in.leaving.Store(int64(out.Len()))
		if c.sess.Subscribed() {
			c.noteSubscriptions() // the node may have ended some: see channels.dropShards
		}
	}
	if in.answered {
		in.answered, c.answered = false, true
		if in.again != nil {
			c.sess.Repeat(in.again.args, in.again.silent)
			c.timer.Answer(-1) // its first round has counted it
			in.again = nil
		}
	}
	in.full.Store(in.reason != "")
	return in.reason
}
