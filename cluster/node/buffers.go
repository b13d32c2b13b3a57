package node

import (
	"math"
	"runtime"
	"sync/atomic"
	"time"

	"duva/cluster/commit"
	"duva/cluster/findings"
)

// clientBytes is the memory of a connection without its buffers: the stack of its goroutine, the socket's descriptor
// and the Client. TestIdleConnectionsAreCheap of package netio measures it.
const clientBytes = 8 << 10

// chargedFrom is the size from which a client's buffer counts as used memory at once, by an atomic addition. The node
// actor adds up the smaller buffers once a second and for INFO. Most clients have no buffers while they wait, because
// buffers are pooled.
const chargedFrom = commit.SmallWrite

// buffers are the sizes of a client's buffers in bytes, as of its last wait for input or for a slow connection. Only
// the driver changes them, and only if the size differs: a client that sends a command and reads the reply causes no
// writes here.
type buffers struct {
	query, free   atomic.Int64 // input that has not run yet; free space behind it
	ahead         atomic.Int64 // further input, which the driver keeps: see Client.ReadAhead
	waiting, kept atomic.Int64 // replies that the connection has not accepted yet; size of their buffers
	shared        atomic.Int64 // values in those replies that count only once for all clients: see resp.Shared
	small         atomic.Int64 // part of the buffers that the client is not charged for at once: see chargedFrom
}

// roundBytes is the memory of a round with few commands and of its input. A node with a log counts it for each client
// whose commands are under way, since thousands may wait for a log together. Any other node has one round per core.
// TestWaitingClientsOfAMemberAreSmall measures it.
const roundBytes = 10 << 10

// small returns the memory that the client is not charged for at once.
func (c *Client) small() int64 {
	n := c.public.buffers.small.Load()
	if c.node.HasLog() && c.public.active.Load() < 0 {
		n += roundBytes
	}
	return n
}

// set stores n unless it is already there, which keeps the cache line shared.
func set(to *atomic.Int64, n int) {
	if to.Load() != int64(n) {
		to.Store(int64(n))
	}
}

// publishBuffers updates the sizes that other goroutines read.
func (c *Client) publishBuffers() {
	b := &c.public.buffers
	query, free, kept := c.sess.Buffered(), c.sess.Free(), int(b.kept.Load())
	set(&b.query, query)
	set(&b.free, free)
	set(&b.small, max(0, query+free-c.account.input)+max(0, kept-c.account.output))
	c.noteChange()
}

// Waiting reports that n bytes of replies wait for a slow connection, in buffers of the given size. Both are 0 when
// the connection has accepted all replies.
func (c *Client) Waiting(n, memory int) {
	b := &c.public.buffers
	if n == 0 && b.waiting.Load() == 0 {
		return
	}
	c.endRequest() // a client that does not read must not delay others
	set(&b.waiting, n)
	set(&b.kept, memory)
	switch {
	case c.inbox.exempt != 0:
		c.exemptOutput(memory)
	case memory < chargedFrom:
		memory = 0
	}
	c.charge(&c.account.output, memory)
	c.publishBuffers()
}

// shareReplies lets the long replies of all clients share their values.
func (n *Node) shareReplies() {
	n.ports.Replies.Bounds.Shared = &n.memory.replies
	n.memory.replies.WhenGarbage = func(object *byte, f func()) (stop func()) {
		return runtime.AddCleanup(object, func(f func()) { f() }, f).Stop
	}
	n.memory.replies.Room = n.memory.roomForReplies
}

// roomForReplies implements resp.Shared.Room. Only compressed values can add up to more than the machine has.
func (m *memory) roomForReplies() int64 {
	if m.compression.saved.Load() <= 0 {
		return math.MaxInt64
	}
	return m.sheet().RoomForReplies()
}

// noteUnwritten notes the bytes of the replies that remain in the round, and the part of them that is shared.
func (c *Client) noteUnwritten(held, shared int) {
	c.unwritten = held
	set(&c.public.buffers.shared, shared)
	if shared > 0 {
		c.node.watchClients()
	}
}

// chargeInput charges the client for a buffer of input, unless it is small.
func (c *Client) chargeInput(bytes int) {
	if bytes < chargedFrom {
		bytes = 0
	}
	c.recognize() // the client or the password may have changed since the last charge
	c.charge(&c.account.input, bytes)
}

// ReadAhead charges the client for input that the driver keeps while the client does not read its replies. It reports whether
// client-query-buffer-limit allows more. The driver may call it from another goroutine while it waits for a write.
func (c *Client) ReadAhead(bytes int) (more bool) {
	c.charge(&c.account.ahead, bytes)
	set(&c.public.buffers.ahead, bytes)
	return int64(bytes) < c.node.Config().QueryBufferLimit
}

// Encrypts charges the client for the memory that the driver keeps for TLS. The driver calls it after Open, and from
// the goroutine that reads whenever that memory grows.
func (c *Client) Encrypts(bytes int) { c.charge(&c.account.encryption, bytes) }

// DisconnectForInput is Disconnect for a client that exceeds client-query-buffer-limit.
func (c *Client) DisconnectForInput(reason string) {
	c.node.queryDisconnects.Add(1)
	c.Disconnect(reason)
}

// queued returns the number of bytes in the client's inbox.
func (c *Client) queued() int64 {
	if !c.inbox.full.Load() {
		return 0
	}
	c.inbox.mu.Lock()
	defer c.inbox.mu.Unlock()
	return int64(c.inbox.pushed.Len())
}

// input returns the size of the client's input buffers.
func (c *Client) input() int64 {
	return c.public.buffers.query.Load() + c.public.buffers.free.Load() + c.public.buffers.ahead.Load()
}

func (c *Client) output() int64 {
	return c.public.buffers.kept.Load() + c.public.buffers.shared.Load() + c.queued()
}

// recentTicks is the number of seconds that client_recent_max_input_buffer and client_recent_max_output_buffer cover,
// as in Redis.
const recentTicks = 8

// recent holds the largest buffers of any client in each of the last ticks.
type recent struct {
	input, output [recentTicks]int64
	next          int
}

// largestBuffers returns the sizes of the largest input and output buffers.
func (a *nodeActor) largestBuffers() (input, output int64) {
	for _, c := range a.clients {
		input, output = max(input, c.input()), max(output, c.output())
	}
	return input, output
}

// Clients for which more than stuckBytes have waited for stuckTime are a finding.
const (
	stuckBytes = 1 << 20
	stuckTime  = 20 * time.Second
)

// reading records the progress of a client that reads its replies.
type reading struct {
	sent  int64         // bytes, as of since
	since time.Duration // when the client had last read something, or had read everything
}

// stuck returns the clients that do not read their replies. A client that needs long to read a single reply may be among them.
func (a *nodeActor) stuck(now time.Duration) (s findings.Stuck) {
	for _, c := range a.clients {
		r, waiting, sent := &c.reading, max(c.public.buffers.waiting.Load(), c.queued()), c.public.out.Load()
		if waiting < stuckBytes || sent != r.sent || r.since == 0 {
			*r = reading{sent, now}
		}
		if now-r.since < stuckTime {
			continue
		}
		if s.Clients++; waiting > s.Bytes {
			s.ID, s.Address, s.Bytes, s.Time = int64(c.ID()), c.addr, waiting, now-r.since
		}
	}
	return s
}
