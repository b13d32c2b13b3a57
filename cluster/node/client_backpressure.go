package node

import (
	"sync"
	"sync/atomic"

	"duva/cluster/node/internal/requestgate"
	"duva/cluster/session"
	"duva/resp"
)

// backpressure carries out the decisions of package requestgate for the clients of a node. Short requests only read shut.
type backpressure struct {
	on   atomic.Bool // maxmemory is set
	shut atomic.Bool // requestgate.Gate.Shut
	_    [56]byte    // keeps the lock out of the cache line that all clients read

	mu      sync.Mutex // guards the following fields, and the tickets of all clients
	gate    requestgate.Gate[*Client]
	ticking bool // a timer will call tickGate
}

// admission is a client's part of backpressure. Only the driver changes it, apart from ticket.
type admission struct {
	enabled bool // see Client.EnableBackpressure
	probes  bool // Client.LimitRead has shortened the last read
	left    bool // see Client.EndDelay
	stage   requestStage
	delayed atomic.Bool // the ticket waited when the driver last looked
	length  int         // as the gate knows it
	ticket  requestgate.Ticket[*Client]
}

// requestStage is the last thing that a driver has told the gate about its large request.
type requestStage uint8

const (
	noLargeRequest requestStage = iota
	requestAnnounced
	requestUploading
	requestRunning
)

// changeGate calls change under the lock, and then wakes the clients that may continue.
func (n *Node) changeGate(change func(*requestgate.Gate[*Client])) {
	b := &n.memory.backpressure
	admitted := make([]*Client, 0, 8)
	b.mu.Lock()
	change(&b.gate)
	for t := b.gate.Admit(); t != nil; t = b.gate.Admit() {
		admitted = append(admitted, t.Client)
	}
	setFlag(&b.shut, b.gate.Shut())
	needsTimer := !b.ticking && b.gate.Active()
	b.ticking = b.ticking || needsTimer
	b.mu.Unlock()
	if needsTimer {
		n.sys.After(requestgate.TickTime, n.tickGate)
	}
	for _, c := range admitted {
		c.Wake()
	}
}

func (n *Node) tickGate() {
	n.changeGate(func(g *requestgate.Gate[*Client]) {
		n.memory.backpressure.ticking = false
		g.Tick()
	})
}

// limitRequests gives large requests their share of the present plan.
func (n *Node) limitRequests() {
	share := n.memory.plan.Load().RequestsShare()
	n.memory.backpressure.on.Store(share != 0)
	n.changeGate(func(g *requestgate.Gate[*Client]) { g.Share = share })
}

func (b *backpressure) figures() requestgate.Figures {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.gate.Figures()
}

// Congested reports whether so many requests wait in their sockets that the machine may run out of memory. Any
// goroutine may call it.
func (n *Node) Congested() bool {
	b := &n.memory.backpressure
	return b.shut.Load() && b.figures().Congested(n.memory.plan.Load().WaitingShare())
}

// EnableBackpressure declares that the driver obeys Delayed, LimitRead and Backlog.
func (c *Client) EnableBackpressure() {
	c.admission.enabled = true
	c.admission.ticket.Client = c
}

// gated reports whether the client's large requests count. Those that another node forwards count only there: two
// nodes that forward to each other would otherwise wait for each other. Nobody without the password can delay others.
func (c *Client) gated() bool {
	return c.admission.enabled && c.node.memory.backpressure.on.Load() && !c.sess.Relays() && !c.Locked()
}

// Delayed reports whether the rest of a large request must stay in the socket until the client is woken. The driver
// watches the connection meanwhile, and calls EndDelay if the client leaves.
func (c *Client) Delayed() bool { return c.admission.delayed.Load() && c.stillDelayed() }

func (c *Client) stillDelayed() bool {
	b := &c.node.memory.backpressure
	b.mu.Lock()
	waits := c.admission.ticket.Waits()
	b.mu.Unlock()
	if !waits {
		c.public.active.Store(int64(c.node.sys.Elapsed())) // the delay does not count for the timeout of idle clients
		c.admission.delayed.Store(false)
	}
	return waits
}

// EndDelay reports that a Delayed client has closed its side of the connection. The driver then reads the request.
func (c *Client) EndDelay() {
	c.admission.left = true
	c.node.changeGate(func(g *requestgate.Gate[*Client]) { g.Abandon(&c.admission.ticket) })
}

// chargeAbandoned charges a client that has left for its input. No key is evicted for that, because it has only moved
// here from the socket.
func (c *Client) chargeAbandoned(held int) {
	c.charge(&c.account.input, held)
	c.noteStoring(held)
}

// LimitRead returns the part of a buffer that the next read may fill. While large requests have to wait, the first read
// of a request takes only enough to find out its length.
func (c *Client) LimitRead(buffer []byte) []byte {
	c.admission.probes = c.node.memory.backpressure.shut.Load() && c.sess.Buffered() == 0
	if c.admission.probes {
		return buffer[:min(len(buffer), resp.ShelvedBytes)]
	}
	return buffer
}

// weighRound tells the gate about the result of session.Session.Next. before is the unfinished input before that call.
func (c *Client) weighRound(w *work, before int) {
	a := &c.admission
	if w.kind == session.Idle {
		c.announceRequest()
		return
	}
	const companions = 4 // a large command often shares its round with a few short ones
	length := before - c.sess.Unfinished()
	large := length >= requestgate.LargeBytes*max(1, w.round.Calls()/companions)
	switch {
	case a.stage == noLargeRequest && !(large && c.gated()):
		return
	case a.stage == requestRunning && length <= a.length: // all rounds of one read keep its memory
		return
	}
	a.stage, a.length = requestRunning, max(0, length)
	a.delayed.Store(false)
	slow := c.node.origins.Any()
	c.node.changeGate(func(g *requestgate.Gate[*Client]) { g.Run(&a.ticket, a.length, slow) })
}

// announceRequest asks the gate for room if the input ends with the beginning of a large request.
func (c *Client) announceRequest() {
	c.endRequest()
	a, length := &c.admission, c.sess.Expected()
	if length < requestgate.LargeBytes || length <= a.length || c.Postponed() || !c.gated() {
		return
	}
	a.stage, a.length = max(a.stage, requestAnnounced), length
	c.node.changeGate(func(g *requestgate.Gate[*Client]) {
		g.Ask(&a.ticket, length)
		a.delayed.Store(a.ticket.Waits())
	})
}

// awaitUpload is called before the driver waits with a request that it has announced.
func (c *Client) awaitUpload() {
	if c.Delayed() {
		c.sess.Shelve()
		return
	}
	c.admission.stage = requestUploading
	c.node.changeGate(func(g *requestgate.Gate[*Client]) { g.Upload(&c.admission.ticket) })
}

// settleRequest passes on the result of start. A request ceases to count when it has run, and also when it waits for a
// value, for a leader or for the end of a pause, because other requests could run meanwhile.
func (c *Client) settleRequest(p Progress) Progress {
	a := &c.admission
	if a.stage != noLargeRequest && p == NeedInput && (a.stage == requestRunning || c.Postponed()) {
		c.leaveGate()
	}
	return p
}

// endRequest ceases to count a request that has run.
func (c *Client) endRequest() {
	if c.admission.stage == requestRunning {
		c.leaveGate()
	}
}

func (c *Client) leaveGate() {
	a := &c.admission
	if a.stage == noLargeRequest {
		return
	}
	a.stage, a.length = noLargeRequest, 0
	a.delayed.Store(false)
	c.node.changeGate(func(g *requestgate.Gate[*Client]) { g.Leave(&a.ticket) })
}
