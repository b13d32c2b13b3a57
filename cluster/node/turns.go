package node

import (
	"fmt"
	"time"

	"duva/actor"
	"duva/config"
)

// An actor's state has no lock. Code may only access it during one of that actor's turns (runs), or while an actor.Hold
// has the actor's token, which counts as a turn. This file contains the functions that run code in a turn. They are not
// interchangeable:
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
// Only the first two block, or run their function before they return. Timers are unordered: of two calls, the later one
// may run first. A replica's messages must follow its log order, so they use tellShard.
//
// None of these drops its work while the node is running. Timers and holds are delivered even to a full mailbox, and
// tellShard panics rather than drop a message.
//
// After a task from logState.after or tellShard, the actor completes any finished requests. A function that runs under
// a hold has to do that itself, with shardActor.complete, or their clients will wait until a later turn.

// holdAllAndWait runs f with the tokens of all actors held, and waits for it to finish. It returns false if the node
// has stopped. It must not be called from an actor.
func (n *Node) holdAllAndWait(f func()) bool { return n.holdAndWait(n.tokens, f) }

// holdAndWait is like holdAllAndWait, but only holds the given tokens.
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

// holdAll calls f after d, with the tokens of all actors held.
func (n *Node) holdAll(d time.Duration, f func()) {
	new(actor.Hold).StartAfter(n.sys, d, f, n.tokens...)
}

// holdShards calls f after d, with the tokens of all shard actors and the journal held.
func (n *Node) holdShards(d time.Duration, f func()) {
	new(actor.Hold).StartAfter(n.sys, d, f, n.shardTokens()...)
}

// holdNode calls f after d, with the node actor's token held.
func (n *Node) holdNode(d time.Duration, f func()) {
	new(actor.Hold).StartAfter(n.sys, d, f, n.nodeToken()...)
}

// schedule calls f in a later turn of the actor. It is safe for concurrent use.
func (a *shardActor) schedule(f func()) {
	new(actor.Hold).StartAfter(a.node.sys, 0, f, a.node.shardRefs[a.owner].Token())
}

// scheduleAfterInput calls f in a later turn of the actor, after any commands that have reached the sockets by then. If
// the actor sent itself a message instead, only the commands already in its mailbox would run first.
func (a *shardActor) scheduleAfterInput(f func()) {
	new(actor.Hold).StartPatiently(a.node.sys, f, a.node.shardRefs[a.owner].Token())
}

// inBackground is like scheduleAfterInput with a delay of d, for one slice of a job that may keep all actors busy for a
// long time.
func (a *shardActor) inBackground(d time.Duration, f func()) {
	new(actor.Hold).StartInBackground(a.node.sys, d, f, a.node.shardRefs[a.owner].Token())
}

// everywhere calls f with all shard actors and the journal held, soon after the current turn.
func (a *shardActor) everywhere(f func()) {
	new(actor.Hold).StartAfter(a.node.sys, 0, func() {
		a.commits.HoldsAll = true
		f()
		a.commits.HoldsAll = false
	}, a.node.shardTokens()...)
}

// whileStill calls f with the owners of the waiter's queues held, unless the client has stopped waiting by then.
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

// tellShard sends a replica's message to the shard's actor, at the end of the current turn. The mailbox has room for
// replicaMessages per shard. If it is full, the actor has been stalled for seconds, and the node panics, because
// dropping the message would corrupt its state.
func (n *Node) tellShard(shard int, m shardMessage) {
	ref := n.journalOr(shard)
	n.certain(ref, m, ref.TellNext(m))
}

// after runs t on the log's actor after pause.
func (s *logState) after(pause time.Duration, t task) {
	actor.After(s.on.node.sys, pause, s.on.node.journalOr(s.Number), shardMessage(t))
}

// continueOnWorker makes a worker goroutine handle a replica's message, after the messages that are already queued.
//
// Such a message usually runs on the goroutine that reads the connection from another node. A script that ran there for
// seconds would cut off this node and all its shards. A shard actor therefore moves to a worker before it applies log
// entries that may take long, or runs read-only scripts that were waiting for a read confirmation.
func (a *shardActor) continueOnWorker(shard int, m shardMessage) {
	a.node.shardRefs[a.owner].Detach()
	a.node.tellShard(shard, m)
}

// scriptsRunOnWorkers reports whether all long scripts run on worker goroutines. With linearizable reads in a cluster,
// every script first waits for a message from a replica, and then goes through continueOnWorker.
func (n *Node) scriptsRunOnWorkers() bool {
	return n.Clustered() && n.Config().Reads == config.ReadsLinearizable
}

// journalOr returns a shard's actor, or the journal for Whole.
func (n *Node) journalOr(shard int) actor.Ref[shardMessage] {
	if shard == Whole {
		return n.journal.ref
	}
	return n.shardRefs[n.layout.Owner(shard)]
}

// certain panics if an actor's mailbox has rejected m while the node is running.
func (n *Node) certain(to actor.Ref[shardMessage], m shardMessage, taken bool) {
	if !taken && !n.sys.Stopped() {
		panic(fmt.Sprintf("node: an actor %q does not take %T", to.Name(), m))
	}
}
