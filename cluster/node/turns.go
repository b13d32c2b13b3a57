package node

import (
	"fmt"
	"time"

	"duva/actor"
	"duva/config"
)

// The state of an actor has no lock. Other code may touch it only in a turn of that actor, or while an actor.Hold has
// the actor's token, which counts as a turn. This file has the functions that get there. They are not interchangeable:
//
//	function                        owns                      caller             begins
//	Node.holdAllAndWait             all actors                not in a turn      at once; the caller blocks
//	Node.holdAndWait                the given actors          not in a turn      at once; the caller blocks
//	Node.holdAll                    all actors                any goroutine      by a timer
//	Node.holdShards                 shard actors, journal     any goroutine      by a timer
//	Node.holdNode                   the node actor            any goroutine      by a timer
//	shardActor.schedule             this actor                any goroutine      by a timer
//	shardActor.scheduleAfterInput   this actor                any goroutine      after the input of the sockets
//	shardActor.inBackground         this actor                any goroutine      likewise, when a core is spare
//	shardActor.everywhere           shard actors, journal     this actor         by a timer
//	waiter.whileStill               the owners of its queues  any goroutine      by a timer, if the client still waits
//	Node.certainly                  the node actor            any goroutine      by a timer
//	logState.after                  the actor of the log      any goroutine      by a timer
//	Node.tellShard                  the actor of the log      in a turn          in the order of the calls
//	shardActor.continueOnWorker     this actor                this actor         like tellShard, on a worker
//
// "All actors" are those in Node.tokens: the node actor, the shard actors and the journal.
//
// Only the first two block, or run their function before they return. Timers keep no order: of two calls, the later
// one may run first. So the messages of a replica, which must follow the order of its log, use tellShard.
//
// None of these drops its work while the node runs. Timers and holds find room in a full mailbox, and tellShard panics.
//
// After a task from logState.after or tellShard, the actor completes the requests that have ended. A function under a
// hold has to do that itself, with shardActor.complete. Otherwise their clients wait for a later turn.

// holdAllAndWait runs f while it holds the tokens of all actors, and waits for it. It returns false if the node has
// stopped. Do not call it from a turn of an actor.
func (n *Node) holdAllAndWait(f func()) bool { return n.holdAndWait(n.tokens, f) }

// holdAndWait is holdAllAndWait for some tokens.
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

// holdAll calls f after the time d, while it holds the tokens of all actors.
func (n *Node) holdAll(d time.Duration, f func()) {
	new(actor.Hold).StartAfter(n.sys, d, f, n.tokens...)
}

// holdShards calls f after the time d, while it holds the tokens of all shard actors and of the journal.
func (n *Node) holdShards(d time.Duration, f func()) {
	new(actor.Hold).StartAfter(n.sys, d, f, n.shardTokens()...)
}

// holdNode calls f after the time d, while it holds the token of the node actor.
func (n *Node) holdNode(d time.Duration, f func()) {
	new(actor.Hold).StartAfter(n.sys, d, f, n.nodeToken()...)
}

// schedule calls f in a later turn of the actor. Any goroutine may call it.
func (a *shardActor) schedule(f func()) {
	new(actor.Hold).StartAfter(a.node.sys, 0, f, a.node.shardRefs[a.owner].Token())
}

// scheduleAfterInput calls f in a later turn of the actor, after the commands that have reached the sockets meanwhile.
// A message to itself would let only those pass that are in its mailbox.
func (a *shardActor) scheduleAfterInput(f func()) {
	new(actor.Hold).StartPatiently(a.node.sys, f, a.node.shardRefs[a.owner].Token())
}

// inBackground is scheduleAfterInput after the time d, for a slice of work that may keep all actors busy for long.
func (a *shardActor) inBackground(d time.Duration, f func()) {
	new(actor.Hold).StartInBackground(a.node.sys, d, f, a.node.shardRefs[a.owner].Token())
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

// tellShard sends a message of a replica to the shard's actor, at the end of a turn. The mailbox has room for
// replicaMessages of each shard. If it is full, the actor has stood still for seconds, and the node stops, because its
// state would miss the message.
func (n *Node) tellShard(shard int, m shardMessage) {
	ref := n.journalOr(shard)
	n.certain(ref, m, ref.TellNext(m))
}

// after runs a task in a turn of a log's actor, after a pause.
func (s *logState) after(pause time.Duration, t task) {
	actor.After(s.on.node.sys, pause, s.on.node.journalOr(s.Number), shardMessage(t))
}

// continueOnWorker makes a worker goroutine handle a message of a replica, after the messages that wait.
//
// Such a message usually runs on the goroutine that reads the connection to another node. A script of seconds would cut
// this node off there, with all its shards. So a shard actor moves to a worker before it applies a span that may stall,
// or runs the scripts of reads that have been confirmed.
func (a *shardActor) continueOnWorker(shard int, m shardMessage) {
	a.node.shardRefs[a.owner].Detach()
	a.node.tellShard(shard, m)
}

// scriptsRunOnWorkers reports whether all long scripts run on workers, because each waits for a message of a replica.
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
