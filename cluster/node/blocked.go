package node

import (
	"bytes"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/node/handler"
	"duva/cluster/node/waiting"
	"duva/resp"
)

// A client whose BLPOP finds no value waits in the queues of its keys (waiting.Queues). Its round ends without a reply, so
// that it needs no scratch space, and its driver watches the connection as for a client that a pause has stopped. The reply
// comes through the client's inbox.
//
// On a node without a log, one table has the queues of all keys; see poppers.go for nodes with a log. It changes only while all
// shard actors are held, and each of them may read it in its turns. A batch that may create a value for which a client
// waits is returned before it runs, and then runs while all shard actors are held: see runServing. So a client that waits for
// keys of several shard actors is served once, and BLMOVE pops and pushes in one instant.

// waiter is a client that waits.
type waiter struct {
	waiting.Place[*waiter]
	client *Client
	queues *waiting.Queues[*waiter]
	call   cache.Call // with copies of the arguments
	owner  int16      // of the first key
	left   bool       // the wait has ended
	proto  int8
	silent bool          // the client has turned replies off
	stop   func()        // stops the timer; nil: the client waits for ever
	until  time.Duration // when the timer fires, by actor.System.Elapsed

	// A client of XREADGROUP CLAIM asks again at the time due, when a pending entry has been idle for long enough.
	due        cache.Millis
	stopRemind func() // nil: there is no such time

	// With a log the client may be Away: its pop is under way. ending is then the reply if the pop finds nothing, because the
	// client's time is over or it was unblocked.
	ending *resp.Reply

	clusterPosition
}

// waitedInVain ends the wait of a client after its timeout.
type waitedInVain struct{ w *waiter }

func (waitedInVain) toNode() {}

// block makes the client of a call wait that has found no value in a Space. The caller holds the owners of the queues, and the client's round
// is under way.
func (c *Client) block(space *cache.Space, call *cache.Call, queues *waiting.Queues[*waiter]) *waiter {
	w := &waiter{client: c, queues: queues, proto: c.sess.Proto(), silent: c.work.round.Silent()}
	w.call = cache.Call{Cmd: call.Cmd, Args: cloneArgs(call.Args), DB: call.DB, Client: call.Client, Marks: call.Marks}
	keys, _ := call.Cmd.CountKeys(w.call.Args)
	for i := range keys {
		w.call.Keys = append(w.call.Keys, c.node.layout.Key(w.call.Args[call.Cmd.KeyAt(w.call.Args, i)]))
	}
	w.owner = int16(c.node.layout.Owner(int(w.call.Keys[0].Shard))) // the timers below read it without a token
	w.Place = waiting.Place[*waiter]{Client: w, DB: call.DB, Keys: w.call.Awaited(), Kind: call.Cmd.Awaits()}
	if w.call.Reads() {
		w.Reader = &w.call
	}
	if _, claims := w.call.Claims(); claims {
		w.Remind = w.remind
		w.Plan(space, call.Now)
	}
	if after := call.Timeout(); after > 0 {
		left := time.Duration(min(after, handler.LongestWait.Milliseconds())) * time.Millisecond
		w.until = c.node.sys.Elapsed() + left
		w.stop = actor.After(c.node.sys, left, c.node.nodeRef, nodeMessage(waitedInVain{w}))
	}
	queues.Join(&w.Place)
	c.waiter, c.waits, c.waitsAt = w, true, w.owner
	c.setBlocked(true)
	c.node.waiters.Add(1)
	return w
}

// remind makes the client ask again at a time, unless it will do so earlier. The caller holds the owners of the queues.
func (w *waiter) remind(at cache.Millis) {
	if w.stopRemind != nil && w.due <= at {
		return
	}
	w.forgetReminder()
	n := w.client.node
	left := time.Duration(min(max(1, at-n.now()), handler.LongestWait.Milliseconds())) * time.Millisecond
	w.due, w.stopRemind = at, actor.After(n.sys, left, n.nodeRef, nodeMessage(claimDue{w}))
}

func (w *waiter) forgetReminder() {
	if w.stopRemind != nil {
		w.stopRemind()
		w.stopRemind = nil
	}
}

// claimDue is the reminder of a client that claims pending entries.
type claimDue struct{ w *waiter }

func (claimDue) toNode() {}

// claimAgain makes the client ask again after its reminder. If its command is under way, it may find nothing, so the reminder is repeated.
func (w *waiter) claimAgain() {
	const retryMillis = 10
	if w.forgetReminder(); w.Away {
		w.remind(w.client.node.now() + retryMillis)
	} else if !w.gone() {
		w.again()
	}
}

// leave ends the wait without a reply. The caller holds the owners of the queues.
func (w *waiter) leave() {
	if w.client.waiter != w {
		panic("node: a client was served twice")
	}
	w.queues.Leave(&w.Place)
	w.stopAdvertising()
	if w.stop != nil {
		w.stop()
	}
	w.forgetReminder()
	w.client.waiter, w.left = nil, true
	w.client.node.waiters.Add(-1)
	w.client.setBlocked(false)
}

// end ends the wait and sends the reply. The caller holds the owners of the queues.
func (w *waiter) end(reply *resp.Reply) {
	w.leave()
	w.client.node.tally.CountUnblocked(w.call.Cmd, reply)
	var answer []byte
	if !w.silent {
		answer = reply.AppendTo(nil)
	}
	w.client.answer(answer)
}

// gone ends the wait of a client that is being disconnected, and reports whether it is.
func (w *waiter) gone() bool {
	if w.client.DisconnectReason() == "" {
		return false
	}
	w.end(new(resp.Reply))
	return true
}

// giveUp ends the wait with the reply for a timeout.
func (w *waiter) giveUp() {
	r := resp.Reply{Proto: w.proto}
	r.NullArray()
	w.endUnserved(&r)
}

// endUnserved ends the wait, unless the client is being served.
func (w *waiter) endUnserved(reply *resp.Reply) {
	if w.Away {
		w.ending = reply
		return
	}
	w.end(reply)
}

// queueTokens returns the owners of a client's queues, given the owner of its first key. In a cluster that is the only
// one. A hold of the others would stop them while any shard runs a long script.
func (n *Node) queueTokens(owner int16) []actor.Token {
	if n.Clustered() {
		return n.shardTokens()[owner : owner+1]
	}
	return n.shardTokens()
}

// leaveQueues ends the wait of a client that disconnects. The driver calls it.
func (c *Client) leaveQueues() {
	if !c.waits {
		return
	}
	new(actor.Hold).Start(func() {
		if c.waiter != nil {
			c.waiter.endUnserved(new(resp.Reply))
		}
	}, c.node.queueTokens(c.waitsAt)...)
}

// waitingClients returns the queues of a node that stands alone. XREAD does not pass the log, but waits for entries that come from there.
func (n *Node) waitingClients() *waiting.Queues[*waiter] {
	if n.journaled() {
		return &n.journal.queues
	}
	return &n.queues
}

// concerns reports whether a batch may create a value for which a client waits.
func (n *Node) concerns(b *cache.Batch) bool {
	if n.queues.Len() > 0 {
		for c := b.First; c != nil; c = c.Next {
			if n.queues.Concerns(c) {
				return true
			}
		}
	}
	return false
}

// runServing runs a batch while all shard actors are held. After each call, or after a whole transaction, it serves the
// clients that wait for the new values.
func (n *Node) runServing(b *cache.Batch) {
	for c := b.First; c != nil; c = b.First {
		var rest *cache.Call
		if !b.Whole {
			rest, c.Next = c.Next, nil
		}
		n.all.Run(b)
		ran := b.First == nil // else the replies are long enough, the call takes long, or a key has to be loaded
		if ran {
			n.serve(c)
		}
		if !b.Whole {
			c.Next = rest
		}
		if !ran {
			return
		}
		b.First = rest
	}
}

// serve lets clients pop the values that a chain of calls has just created, in the order of the clients' arrival.
func (n *Node) serve(first *cache.Call) {
	var filled []*waiting.Queue[*waiter]
	last := first
	for c := first; c != nil; c = c.Next {
		filled, last = n.queues.Filled(n.all, c, filled), c
	}
	for i := 0; i < len(filled); {
		p, key := filled[i].Next(n.all, last.Now)
		if p == nil || n.popsThrough(p, key) { // see wake
			filled[i] = nil // a later BLMOVE may fill it again
			i++
			continue
		}
		w := p.Client
		n.pushInvalidations(n.owners) // those of earlier writes precede the reply
		if w.Reader != nil && w.client.DisconnectReason() == "" && w.read(n.all, key, last.Now) {
			continue
		}
		reply := resp.Reply{Proto: w.proto}
		if w.client.DisconnectReason() == "" {
			c := w.call
			c.Narrow(key)
			c.Now, c.Seed, c.Reply = last.Now, last.Seed, &reply
			n.all.Do(&c)
			filled = n.queues.Filled(n.all, &c, filled) // BLMOVE may have created a value for another client
		}
		w.end(&reply)
	}
}

// runOwn runs the deletions of a node without a log. If clients wait for one of the keys, they are served soon after the present turn:
// a stream may have taken their group with it.
func (a *shardActor) runOwn(j *job, now cache.Millis) {
	j.run(a.space, now)
	n := a.node
	if n.queues.Len() == 0 {
		return
	}
	var awaited []cache.Key
	for i := range j.calls {
		if c := &j.calls[i]; n.queues.Concerns(c) {
			awaited = append(awaited, n.layout.Key(bytes.Clone(c.Keys[0].Bytes)))
		}
	}
	if awaited != nil {
		new(actor.Hold).StartAfter(n.sys, 0, func() {
			n.serve(&cache.Call{Cmd: &cache.ExpireDue, Keys: awaited, Now: n.now()})
		}, n.shardTokens()...)
	}
}

// read serves a client that reads streams, unless this changes the stream: it gets new entries, or the error that its stream or group does
// not exist any more.
func (w *waiter) read(space *cache.Space, key int, now cache.Millis) (served bool) {
	_, fault := space.Ready(&w.call, key, now)
	reply := resp.Reply{Proto: w.proto}
	switch {
	case fault != "":
		reply.Error(fault)
	case w.call.Cmd.Flags&cache.Write != 0:
		return false
	default:
		c := w.call
		c.Narrow(key)
		c.Now, c.Reply = now, &reply
		space.Do(&c)
	}
	w.end(&reply)
	return true
}

// clientUnblock: CLIENT UNBLOCK id [TIMEOUT|ERROR]
func clientUnblock(a *nodeActor, self *Client, call *cache.Call) {
	args := call.Args
	switch {
	case len(args) > 4:
		appendSubcommandSyntax(call)
		return
	case len(args) == 4 && !cache.Is(args[3], "timeout") && !cache.Is(args[3], "error"):
		call.Reply.Error("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR")
		return
	}
	id, ok := cache.ParseInt(args[2])
	if !ok {
		call.Reply.Error(cache.ErrNotInteger)
		return
	}
	c, withError := a.clients[id], len(args) == 4 && cache.Is(args[3], "error")
	fault := func(r *resp.Reply) { r.Error("UNBLOCKED client unblocked via CLIENT UNBLOCK") }
	switch {
	case c == nil && self.askOthers(call, joinedCounts(0)):
		return
	case c == nil || c.waiter == nil && c.copies == nil && c.far == nil:
		call.Reply.Int(0)
		return
	case c.far != nil && withError:
		c.far.end("ERROR")
	case c.far != nil:
		c.far.end("TIMEOUT")
	case c.copies != nil && withError:
		c.copies.end(fault)
	case c.copies != nil:
		c.copies.giveUp()
	case withError:
		var r resp.Reply
		fault(&r)
		c.waiter.endUnserved(&r)
	default:
		c.waiter.giveUp()
	}
	call.Reply.Int(1)
}

var blockedCommands = []command{
	{run: clientUnblock, shards: true, Command: cache.Command{Name: "client|unblock"}},
}
