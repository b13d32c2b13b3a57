package node

import (
	"slices"
	"strconv"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/node/handler"
	"duva/cluster/session"
	"duva/cluster/session/trait"
	"duva/resp"
)

// waitForCopies: WAIT numreplicas timeout. In a cluster each write is on the disks of a majority before its client gets the reply. If the
// client asks for no more, it gets this number at once. Otherwise it waits until the other followers have the writes, or until its timeout.
// A transaction never waits.
func waitForCopies(a *nodeActor, c *Client, call *cache.Call) {
	wanted, ok := cache.ParseInt(call.Args[1])
	if !ok {
		call.Reply.Error(cache.ErrNotInteger)
		return
	}
	limit, ok := handler.ParseTimeout(call, call.Args[2])
	if !ok {
		return
	}
	copies := a.node.copies()
	if copies >= wanted || c.work.kind == session.Exec {
		call.Reply.Int(copies)
		return
	}
	if limit == 0 {
		limit = handler.LongestWait
	}
	w := &copiesWait{cmd: call.Cmd, client: c, wanted: wanted, until: a.node.sys.Elapsed() + limit, silent: c.work.round.Silent(), relayed: c.sess.Relays(), pause: firstLook}
	c.copies, c.waits = w, true
	c.setBlocked(true)
	a.node.countCopies(w)
}

// copiesWait is a client that waits in WAIT or WAITAOF. Its round has ended without a reply, as in BLPOP.
type copiesWait struct {
	cmd     *cache.Command
	client  *Client
	wanted  int64
	until   time.Duration
	silent  bool      // the client has turned replies off
	relayed bool      // the client is another node, so its wait is not passed on
	disks   *diskWait // nil: the command is WAIT

	// These belong to Cluster.Acknowledged until it sends the copiesWait to the node actor.
	marks        []uint64
	routes       *session.Routes // under which askLeadersForCopies has set the marks
	acknowledged int64
	counted      bool          // acknowledged is new; otherwise the pause has ended
	pause        time.Duration // until the next count
}

func (*copiesWait) toNode() {}

// The pause between two counts of the copies doubles from firstLook to copiesPeriod.
const (
	firstLook    = 200 * time.Microsecond
	copiesPeriod = 250 * time.Millisecond
)

// countCopies counts the copies of the client's writes, and then sends the wait to the node actor.
func (n *Node) countCopies(w *copiesWait) {
	w.counted = true
	if n.shared.LooksStandalone() && !w.relayed {
		n.askLeadersForCopies(w)
		return
	}
	n.countOwnCopies(w, func(copies int64) {
		w.acknowledged = copies
		n.certainly(w)
	})
}

// countOwnCopies counts the copies in the shards that this node leads. done may be called in a turn of any actor.
func (n *Node) countOwnCopies(w *copiesWait, done func(copies int64)) {
	if !n.Clustered() {
		done(0)
		return
	}
	n.ports.Cluster.Acknowledged(w.marks, func(marks []uint64, nodes int) {
		w.marks = marks
		done(int64(nodes))
	})
}

// look ends the wait if there are enough copies now or the client's time is over.
func (a *nodeActor) look(w *copiesWait) {
	left := w.until - a.node.sys.Elapsed()
	switch copies := max(a.node.copies(), w.acknowledged); {
	case a.isOver(w):
	case !w.counted:
		a.node.countCopies(w)
	case w.disks != nil:
		a.syncCopies(w, copies)
	case copies < w.wanted && left > 0:
		a.lookAgain(w, min(left, w.pause))
	default:
		w.end(func(r *resp.Reply) { r.Int(copies) })
	}
}

// isOver reports whether a wait has ended already: its client has its reply, was unblocked, or has disconnected.
func (a *nodeActor) isOver(w *copiesWait) bool {
	return w.client.copies != w || a.clients[w.client.ID()] != w.client
}

// lookAgain counts the copies again after a pause.
func (a *nodeActor) lookAgain(w *copiesWait, pause time.Duration) {
	actor.After(a.node.sys, pause, a.node.nodeRef, nodeMessage(w))
	w.counted, w.pause = false, min(2*w.pause, copiesPeriod)
}

// giveUp ends the wait with the numbers that are known.
func (w *copiesWait) giveUp() {
	if w.disks != nil {
		w.end(w.disks.append)
		return
	}
	w.end(func(r *resp.Reply) { r.Int(w.client.node.copies()) })
}

// end ends the wait with a reply.
func (w *copiesWait) end(write func(*resp.Reply)) {
	w.client.copies = nil
	w.client.setBlocked(false)
	var r resp.Reply
	if !w.silent {
		write(&r)
	}
	w.client.node.tally.CountUnblocked(w.cmd, &r)
	w.client.answer(r.AppendTo(nil))
}

// copies returns the number of other nodes that have every acknowledged write.
func (n *Node) copies() int64 {
	if !n.Clustered() {
		return 0
	}
	return int64(n.ports.Cluster.Copies())
}

var waitCommands = []command{
	{run: waitForCopies, Command: cache.Command{Name: "wait", Flags: cache.NoScript, Categories: cache.CategoryConnection, Group: "generic", Since: "3.0.0", Complexity: "O(1)", Traits: trait.AllShards | trait.Inspects,
		Summary: "Returns how many other nodes have every acknowledged write on disk.", Syntax: "numreplicas:integer timeout:integer", Tips: "request_policy:all_shards response_policy:agg_min"}},
}

// askLeadersForCopies is countCopies for a client that sees one server. Its writes may be in any shard, and only the
// leader of a shard knows how far the others are. So each leader runs the WAIT, for copiesPeriod at most, and the least
// count holds. Such a count includes this node and not the leader, which gives the same number.
func (n *Node) askLeadersForCopies(w *copiesWait) {
	routes := n.shared.Routes()
	if routes != w.routes { // this node may lead other shards now
		w.routes, w.marks = routes, nil
	}
	shards := oneForEachLeader(routes)
	counts, join := make([]int64, len(shards)), new(actor.Join)
	limit := max(time.Millisecond, min(w.until-n.sys.Elapsed(), copiesPeriod)).Milliseconds()
	wait := resp.AppendCommandString(nil, "WAIT", strconv.FormatInt(w.wanted, 10), strconv.FormatInt(limit, 10))
	join.Add(len(shards))
	for i, shard := range shards {
		done := func(copies int64) {
			counts[i] = copies
			join.Done()
		}
		if routes.Shards[shard].Led {
			n.countOwnCopies(w, done)
			continue
		}
		if routes.Shards[shard].Address == "" {
			done(0)
			continue
		}
		n.ports.Cluster.Forward(shard, 2, wait, true, func(answer []byte, _ bool, _ error) {
			reply, _, _ := resp.Decode(answer) // without a number, no copy is known
			done(reply.Int)
		})
	}
	join.OnZero(func() {
		w.acknowledged = max(w.acknowledged, slices.Min(counts))
		n.certainly(w)
	})
}

// oneForEachLeader returns one shard of each leader, and one of those without a leader.
func oneForEachLeader(routes *session.Routes) (shards []int) {
	seen := map[session.Route]bool{}
	for _, shard := range routes.Layout.Present() {
		leader := session.Route{Led: routes.Shards[shard].Led, Address: routes.Shards[shard].Address}
		if !seen[leader] {
			seen[leader], shards = true, append(shards, shard)
		}
	}
	return shards
}
