package node

import (
	"fmt"
	"time"

	"duva/actor"
	"duva/config"
)

// schedule runs f while it holds the tokens of all actors, and waits for it. It returns false if the node has stopped. Do
// not call it from a turn of an actor.
func (n *Node) holdAllAndWait(f func()) bool { return n.holdAndWait(n.tokens, f) }

// holdAndWait is schedule for some tokens.
func (n *Node) holdAndWait(tokens []actor.Token, f func()) bool {
	var hold actor.Hold
	var join actor.Join
	join.Bind(n.sys)
	join.Add(1)
	hold.Start(func() {
		f()
		join.Done()
	}, tokens...)
	return join.Wait()
}

// holdNode calls f after the time d, while it holds the token of the node actor. Any goroutine may call it, also in a turn.
func (n *Node) holdNode(d time.Duration, f func()) {
	new(actor.Hold).StartAfter(n.sys, d, f, n.nodeToken()...)
}

// schedule calls f in a later turn of the actor. Any goroutine may call it.
func (a *shardActor) schedule(f func()) {
	new(actor.Hold).StartAfter(a.node.sys, 0, f, a.node.shardRefs[a.owner].Token())
}

// scheduleAfterInput calls f in a later turn of the actor, after the commands that have reached the sockets meanwhile. A message to itself would
// let only those pass that are in its mailbox.
func (a *shardActor) scheduleAfterInput(f func()) {
	new(actor.Hold).StartPatiently(a.node.sys, f, a.node.shardRefs[a.owner].Token())
}

// everywhere calls f while all shard actors are held, soon after the present turn.
func (a *shardActor) everywhere(f func()) {
	new(actor.Hold).StartAfter(a.node.sys, 0, func() {
		a.commits.HoldsAll = true
		f()
		a.commits.HoldsAll = false
	}, a.node.shardTokens()...)
}

// whileStill calls f while the owners of the queues are held, unless the wait has ended before.
func (w *waiter) whileStill(f func()) {
	new(actor.Hold).StartAfter(w.client.node.sys, 0, func() {
		if !w.left {
			f()
		}
	}, w.client.node.queueTokens(w.owner)...)
}

// certainly sends the node actor a message that must not be lost. It uses a timer, because timers deliver their
// message even if the mailbox is full.
func (n *Node) certainly(m nodeMessage) { actor.After(n.sys, 0, n.nodeRef, m) }

// tellShard sends news from a replica to the shard's actor, at the end of a turn. The mailbox has room for replicaMessages of
// each shard. If it is full, the actor has stood still for seconds, and the node stops, because its state would miss the news.
func (n *Node) tellShard(shard int, m shardMessage) {
	ref := n.journalOr(shard)
	n.certain(ref, m, ref.TellNext(m))
}

// after runs a task in a turn of a log's actor, after a pause.
func (s *logState) after(pause time.Duration, t task) {
	actor.After(s.on.node.sys, pause, s.on.node.journalOr(s.Number), shardMessage(t))
}

// News from a replica usually runs on the goroutine that reads the messages of another node. A script of seconds would
// cut this node off there, with all its shards. So a shard actor moves to a worker before it applies a span that may
// stall, or runs the scripts of reads that have been confirmed.

// continueOnWorker makes a worker continue with news from a replica, after the messages that wait.
func (a *shardActor) continueOnWorker(shard int, m shardMessage) {
	a.node.shardRefs[a.owner].Detach()
	a.node.tellShard(shard, m)
}

// scriptsRunOnWorkers reports whether all long scripts run on workers, because each waits for news from a replica.
func (n *Node) scriptsRunOnWorkers() bool {
	return n.Clustered() && n.Config().Reads == config.ReadsLinearizable
}

// journalOr returns the actor of a shard, or the journal for Whole.
func (n *Node) journalOr(shard int) actor.Ref[shardMessage] {
	if shard == Whole {
		return n.journal.ref
	}
	return n.shardRefs[n.layout.Owner(shard)]
}

// certain stops the node if an actor has refused a message.
func (n *Node) certain(to actor.Ref[shardMessage], m shardMessage, taken bool) {
	if !taken && !n.sys.Stopped() {
		panic(fmt.Sprintf("node: an actor %q does not take %T", to.Name(), m))
	}
}
