package node

import (
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/session"
	"duva/resp"
)

// waitForCopies: WAIT numreplicas timeout. In a cluster each write is on the disks of a majority before its client gets
// the reply. So the reply is the number of other nodes that surely have every write, and it comes at once unless the client
// asks for more. Then the client waits until the cluster has grown, or until its timeout. A transaction never waits.
func waitForCopies(a *nodeActor, c *Client, call *cache.Call) {
	wanted, ok := cache.ParseInt(call.Args[1])
	if !ok {
		call.Reply.Error(cache.ErrNotInteger)
		return
	}
	limit, ok := timeout(call, call.Args[2])
	if !ok {
		return
	}
	copies := a.node.copies()
	if copies >= wanted || c.work.kind == session.Exec {
		call.Reply.Int(copies)
		return
	}
	if limit == 0 {
		limit = longestPause
	}
	w := &copiesWait{client: c, wanted: wanted, until: a.node.sys.Elapsed() + limit, silent: c.work.round.Silent()}
	c.copies, c.waits = w, true
	c.public.blocked.Store(true)
	a.lookLater(w)
}

// copiesWait is a client that waits in WAIT. Its round has ended without a reply, as in BLPOP.
type copiesWait struct {
	client *Client
	wanted int64
	until  time.Duration
	silent bool // the client has turned replies off
}

func (*copiesWait) toNode() {}

// copiesPeriod is the time between two looks at the number of copies.
const copiesPeriod = time.Second

func (a *nodeActor) lookLater(w *copiesWait) {
	actor.After(a.node.sys, min(w.until-a.node.sys.Elapsed(), copiesPeriod), a.node.nodeRef, nodeMessage(w))
}

// look ends the wait if there are enough copies now or the client's time is over.
func (a *nodeActor) look(w *copiesWait) {
	switch copies := a.node.copies(); {
	case w.client.copies != w || a.clients[w.client.ID()] != w.client: // it was unblocked, or has disconnected
	case copies < w.wanted && a.node.sys.Elapsed() < w.until:
		a.lookLater(w)
	default:
		w.end(func(r *resp.Reply) { r.Int(copies) })
	}
}

// end ends the wait with a reply.
func (w *copiesWait) end(write func(*resp.Reply)) {
	w.client.copies = nil
	w.client.public.blocked.Store(false)
	var r resp.Reply
	if !w.silent {
		write(&r)
	}
	w.client.answer(r.AppendTo(nil))
}

// copies returns the number of other nodes that have every acknowledged write.
func (n *Node) copies() int64 {
	if n.ports.Cluster == nil {
		return 0
	}
	return int64(n.ports.Cluster.Copies())
}

var waitCommands = []command{
	{run: waitForCopies, Command: cache.Command{Name: "wait", Flags: cache.NoScript, Categories: cache.CategoryConnection, Group: "generic", Since: "3.0.0", Complexity: "O(1)",
		Summary: "Returns how many other nodes have every acknowledged write on disk.", Syntax: "numreplicas:integer timeout:integer", Tips: "request_policy:all_shards response_policy:agg_min"}},
}
