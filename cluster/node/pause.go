package node

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/commit"
	"duva/cluster/node/handler"
	"duva/cluster/session"
	"duva/resp"
)

// pauses holds the mode of CLIENT PAUSE and DEBUG SLEEP, and the clients that wait: for the end of a pause, or in a
// cluster until the leader of a shard is known (see Node.awaitLeader). Shard actors read the mode too: no key expires and
// none is evicted during a pause.
//
// Sessions postpone commands according to the mode. Some batches may already be on their way to shard actors when a
// pause begins: these actors stop them if they contain writes. The mode is set under the tokens of all shard actors,
// so no key changes after CLIENT PAUSE has replied. In a cluster, writes may be on their way through a log then, and the
// reply comes when they have taken effect. When the pause ends, the waiting clients are woken. A client that
// disconnects before never runs its postponed commands.
type pauses struct {
	mode atomic.Uint32 // a session.Pause; only the node actor sets it

	mu      sync.Mutex
	waiting []*Client // in order of arrival; at most one entry per connection
	looking bool      // the timer for clients that wait for a leader is armed
}

func (p *pauses) now() session.Pause { return session.Pause(p.mode.Load()) }

// still reports whether a pause is in force, during which no key may expire or be evicted.
func (p *pauses) still() bool { return p.mode.Load() != 0 }

// stops reports whether a batch must wait for the end of a pause.
func (p *pauses) stops(b *cache.Batch) bool { return p.still() && commit.HasWrite(b) }

// starves reports whether a batch must wait for the end of a pause because its next command needs keys of origins. The log does not
// accept the loaded values before. A command that reads a single key gets its value all the same: see shardActor.lend.
func (n *Node) starves(b *cache.Batch) bool {
	return n.pauses.still() && n.HasLog() && b.Waits > 0 && b.Reader() == nil
}

// postpone adds a client to those that are woken when the pause ends. It returns false if the mode is no longer the
// one for which the client would wait.
func (p *pauses) postpone(c *Client, mode session.Pause) bool {
	c.endPatience() // this is no wait for a leader
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.now() != mode {
		return false
	}
	p.add(c, 0)
	return true
}

// add notes that a client waits. The caller holds mu.
func (p *pauses) add(c *Client, until time.Duration) {
	c.until = until
	if !c.setBlocked(true) {
		p.waiting = append(p.waiting, c)
	}
}

// take removes those waiting clients that f selects. The caller holds mu, and wakes them when it has released it.
func (p *pauses) take(f func(*Client) bool) (woken []*Client) {
	p.waiting = slices.DeleteFunc(p.waiting, func(c *Client) bool {
		if !f(c) {
			return false
		}
		c.setBlocked(false)
		woken = append(woken, c)
		return true
	})
	return woken
}

func wakeAll(woken []*Client) {
	for _, c := range woken {
		c.Wake()
	}
}

// forget removes a client that disconnects.
func (p *pauses) forget(c *Client) {
	if !c.public.blocked.Load() {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiting = slices.DeleteFunc(p.waiting, func(other *Client) bool { return other == c })
}

// set puts a mode in force. If the new mode stops fewer commands than the old one, it wakes the clients that wait for the
// end of a pause, and each checks its next command again.
func (p *pauses) set(mode session.Pause) {
	p.mu.Lock()
	before := p.now()
	p.mode.Store(uint32(mode))
	var woken []*Client
	if mode < before {
		woken = p.take(func(c *Client) bool { return c.until == 0 })
	}
	p.mu.Unlock()
	wakeAll(woken)
}

// pauseState is the node actor's state of pauses. Times are those of actor.System.Elapsed.
type pauseState struct {
	mode  session.Pause // set by CLIENT PAUSE
	until time.Duration // end of CLIENT PAUSE
	sleep time.Duration // end of the last DEBUG SLEEP
	stop  func()        // stops the timer for until
	quiet int           // number of operations under way, such as DEBUG RELOAD, that forbid writes
}

// pauseOver tells the node actor that a CLIENT PAUSE may be over.
type pauseOver struct{}

// sleepOver asks the node actor to reply to DEBUG SLEEP.
type sleepOver struct{ reply func(func(*resp.Reply)) }

func (pauseOver) toNode() {}
func (sleepOver) toNode() {}

// setPause combines CLIENT PAUSE, DEBUG SLEEP and operations that forbid writes into one mode, and puts it in force.
func (a *nodeActor) setPause() {
	p, now := &a.pause, a.node.sys.Elapsed()
	if now >= p.until {
		p.mode = session.NoPause
	}
	mode := p.mode
	if p.quiet > 0 {
		mode = max(mode, session.PauseWrites)
	}
	if now < p.sleep {
		mode = session.Asleep
	}
	a.node.pauses.set(mode)
}

// hush(1) begins an operation that forbids writes, and hush(-1) ends it. The caller of hush(1) holds all tokens, so
// that no write is under way.
func (a *nodeActor) hush(more int) {
	a.pause.quiet += more
	a.setPause()
}

// clientPause: CLIENT PAUSE timeout [WRITE|ALL]. As in Redis, a new pause can only extend the one in force: it never
// shortens it and never stops fewer commands. The command runs under all tokens: see pauses.
//
// In a cluster it replies when the entries under way have ended. So no write of this node's clients changes a key after the
// reply. The other nodes of a replicated cluster pause too.
func clientPause(a *nodeActor, c *Client, call *cache.Call) {
	mode := session.PauseAll
	switch {
	case len(call.Args) > 4:
		appendSubcommandSyntax(call)
		return
	case len(call.Args) == 4 && cache.Is(call.Args[3], "write"):
		mode = session.PauseWrites
	case len(call.Args) == 4 && !cache.Is(call.Args[3], "all"):
		call.Reply.Error("ERR CLIENT PAUSE mode must be WRITE or ALL")
		return
	}
	length, ok := handler.ParseTimeout(call, call.Args[2])
	if !ok {
		return
	}
	p, now := &a.pause, a.node.sys.Elapsed()
	p.mode = max(p.mode, mode)
	p.until = max(p.until, now+length)
	if p.stop != nil {
		p.stop()
	}
	p.stop = actor.After(a.node.sys, p.until-now, a.node.nodeRef, nodeMessage(pauseOver{}))
	a.setPause()
	entries := a.node.underWay()
	switch {
	case entries != nil && c.concernsOthers():
		command, reply := resp.AppendCommand(nil, call.Args...), c.later()
		entries.OnZero(func() { a.node.askPeers(command, reply, joinedOKs) })
	case entries != nil:
		reply := c.later()
		entries.OnZero(func() { reply((*resp.Reply).OK) })
	case !c.askOthers(call, joinedOKs):
		call.Reply.OK()
	}
}

// underWay returns a Join that completes when the writes of this node's clients that are in a log now have taken effect, or
// nil if there are none. The caller holds the tokens of all actors.
func (n *Node) underWay() *actor.Join {
	var entries *actor.Join
	for _, s := range n.logs.present() {
		if s.Writing() {
			if entries == nil {
				entries = new(actor.Join)
			}
			entries.Add(1)
			s.quiet = append(s.quiet, entries.Done)
		}
	}
	return entries
}

// clientUnpause: CLIENT UNPAUSE. As in Redis, it has to wait itself if the pause stops all commands.
func clientUnpause(a *nodeActor, c *Client, call *cache.Call) {
	join := joinedOKs
	if a.pause.until > a.node.sys.Elapsed() && c.sess.SeesOneServer() && a.node.shared.Routes().Absent > 0 {
		join = func(_ []resp.Value, to *resp.Reply) {
			to.Error("UNKNOWN a node does not answer and may still be paused: send CLIENT UNPAUSE again when it is back")
		}
	}
	a.pause.until = 0
	a.setPause()
	if !c.askOthers(call, join) {
		call.Reply.OK()
	}
}

// sleep serves no client for the time d, and then replies to the DEBUG SLEEP of c. Sleeps of several clients add up,
// as if each had blocked the server.
func (a *nodeActor) sleep(c *Client, d time.Duration) {
	p, now := &a.pause, a.node.sys.Elapsed()
	p.sleep = max(p.sleep, now) + min(d, handler.LongestWait)
	c.work.round.Spend(d)
	actor.After(a.node.sys, p.sleep-now, a.node.nodeRef, nodeMessage(sleepOver{c.later()}))
	a.setPause()
}

// pauseCommands are the commands for CLIENT PAUSE and UNPAUSE.
var pauseCommands = []command{
	{run: clientPause, shards: true, Command: cache.Command{Name: "client|pause"}},
	{run: clientUnpause, Command: cache.Command{Name: "client|unpause"}},
}
