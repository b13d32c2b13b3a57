package node

import (
	"math"
	"strings"
	"sync"

	"duva/cache"
	"duva/cluster/findings"
)

// events has the last events of this server. Events are rare, so one lock is enough.
type events struct {
	mu sync.Mutex
	findings.Events
}

// Note adds an event for HEALTH EVENTS. kind is one of package findings, and text is one sentence. Any goroutine may call it.
func (n *Node) Note(kind, text string) {
	n.events.mu.Lock()
	defer n.events.mu.Unlock()
	n.events.Add(n.sys.NowMillis(), kind, text)
}

// noteCommand adds an event for a command of a client that has changed the server. Its passwords are left out.
func (c *Client) noteCommand(kind string, call *cache.Call) {
	c.node.Note(kind, "Client "+c.addr+" ran "+strings.Join(shownArgs(call, slowArgs, slowArgBytes), " ")+".")
}

// healthEvents: HEALTH EVENTS [count]
func healthEvents(a *nodeActor, _ *Client, call *cache.Call) {
	count := int64(10)
	if len(call.Args) > 2 {
		n, ok := cache.ParseInt(call.Args[2])
		if !ok || n < -1 || len(call.Args) > 3 {
			call.Reply.Error("ERR count should be greater than or equal to -1")
			return
		}
		if count = n; n < 0 {
			count = math.MaxInt32
		}
	}
	e, r := &a.node.events, call.Reply
	e.mu.Lock()
	defer e.mu.Unlock()
	list := e.Latest(int(min(count, math.MaxInt32)))
	r.Array(len(list))
	for _, event := range list {
		r.Map(4)
		r.BulkString("id")
		r.Int(event.ID)
		r.BulkString("time")
		r.Int(event.At)
		r.BulkString("kind")
		r.BulkString(event.Kind)
		r.BulkString("text")
		r.BulkString(event.Text)
	}
}
