package node

import (
	"slices"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/commit"
	"duva/cluster/session"
)

// Limits for clients that wait because no leader of a shard is known. A new leader is known everywhere some 300 ms after
// the death of the old one, so most clients never see an error.
const (
	longestWait  = commit.Patience       // in all, for the commands of one round; then they get an error
	returnedWait = 10 * time.Millisecond // before a shard that has returned a batch receives it again without new routes
	lookPeriod   = 10 * time.Millisecond // resolution of these times
)

// leaderWait returns the time for which commands wait for a leader. The clients of a replicated cluster know no
// CLUSTERDOWN and do not retry, so all their commands wait as long as the writes of a follower do.
func (n *Node) leaderWait() time.Duration {
	if n.shared.LooksStandalone() {
		return commit.SubmitPatience
	}
	return longestWait
}

// waitedLong asks the node actor for a call of endWaits.
type waitedLong struct{}

func (waitedLong) toNode() {}

// SetRoutes puts new routes in force: see session.Routes. It wakes the clients that wait for a leader, and each checks its
// next command again. Any goroutine may call it.
func (n *Node) SetRoutes(r *session.Routes) {
	n.pauses.mu.Lock()
	n.shared.SetRoutes(r)
	woken := n.pauses.take(func(c *Client) bool { return c.until != 0 })
	n.pauses.mu.Unlock()
	wakeAll(woken)
	n.certainly(leadsMoved{})
}

// shown returns the shards that commands without keys use: all, or in a cluster those of session.Routes.Shows.
// The caller holds some owners. Commands that do not hold all of them read no keys there.
// routes are those of the round: by later ones, a command that was admitted for all shards might see only some.
func (n *Node) shown(routes *session.Routes, owners []int) *cache.Space {
	if routes != nil && n.sharded() && len(owners) == len(n.owners) {
		return n.all.Only(routes.Shows)
	}
	return n.all
}

// endWaits wakes the clients that have waited long enough for a leader.
func (n *Node) endWaits() {
	p, now := &n.pauses, n.sys.Elapsed()
	p.mu.Lock()
	woken := p.take(func(c *Client) bool { return c.until != 0 && c.until <= now })
	p.looking = slices.ContainsFunc(p.waiting, func(c *Client) bool { return c.until != 0 })
	if p.looking {
		n.lookLater()
	}
	p.mu.Unlock()
	wakeAll(woken)
}

func (n *Node) lookLater() { actor.After(n.sys, lookPeriod, n.nodeRef, nodeMessage(waitedLong{})) }

// awaitLeader adds a client to those that are woken by new routes, after the time most at the latest. It returns false if
// the routes are no longer the ones for which the client would wait.
func (c *Client) awaitLeader(routes *session.Routes, most time.Duration) bool {
	now := c.node.sys.Elapsed()
	switch {
	case c.patience != 0:
	case c.sess.Relays(): // the other node must get its answer in time, and waits on by itself
		c.patience = now + longestWait
	default:
		c.patience = now + c.node.leaderWait()
	}
	p := &c.node.pauses
	p.mu.Lock()
	defer p.mu.Unlock()
	if c.node.shared.Routes() != routes {
		return false
	}
	p.add(c, min(c.patience, now+most))
	if !p.looking {
		p.looking = true
		c.node.lookLater()
	}
	return true
}

// endPatience notes that the client no longer waits for a leader.
func (c *Client) endPatience() {
	c.patience = 0
	c.sess.GiveUp(false)
}

// next is the next step for a batch that its shard has not completed.
type next uint8

const (
	send     next = iota // the shard receives it again
	wait                 // the client waits for a leader
	answered             // the session has answered the rest
	forward              // another node runs the next command, or the transaction
)

// reroute decides how batch i continues. A shard returns a batch, or the rest of it, when this node has ceased to lead the
// shard before it wrote the commands to the log. The session knows the new leader as soon as new routes are set. Until
// then the client waits, leaderWait at most. A shard also returns a batch after each slice of a command that takes long.
func (c *Client) reroute(w *work, i int) next {
	ask := &w.asks[i]
	returned := ask.batch.First == ask.first && ask.batch.Slices() == ask.slices && !ask.awaited
	if !returned {
		c.endPatience()
	}
	for {
		now := c.node.sys.Elapsed()
		if ask.elsewhere {
			c.sess.Miss()
		}
		waits, forwards := c.sess.Reroute(w.round, i, c.patience != 0 && now >= c.patience)
		w.followTargets()
		ask = &w.asks[i]
		routes := w.round.Routes()
		ask.elsewhere = ask.elsewhere && ask.first == ask.batch.First // the session has not answered the command
		if ask.first = ask.batch.First; ask.first == nil {
			c.endPatience()
			return answered
		}
		ask.slices = ask.batch.Slices()
		most := longestWait
		if !waits {
			if !returned || routes != ask.routes || forwards && !ask.far {
				ask.routes, ask.awaited, ask.elsewhere, ask.far = routes, false, false, forwards
				if forwards {
					return forward
				}
				return send
			}
			most = returnedWait
		}
		if c.awaitLeader(routes, most) {
			return wait
		}
	}
}

// followTargets adapts the messages of a round to its batches, which a split changes. No message may be under way.
func (w *work) followTargets() {
	targets, known := w.round.Targets(), w.asks[:w.asked]
	if len(targets) > len(w.posts) {
		w.grow(len(targets))
		copy(w.asks, known)
	}
	for i, shard := range targets {
		if i >= len(known) {
			w.prepare(i, shard, &w.client.join).routes = nil
		}
		w.asks[i].batch, w.asks[i].shard = w.round.Batch(i), shard
	}
	w.asked = len(targets)
}

// HasAllDatabases reports whether clients may use other databases than 0. They may not in a sharded cluster whose nodes have not agreed on
// their number. Any goroutine may call it.
func (n *Node) HasAllDatabases() bool { return !n.shared.OneDatabase(n.shared.Routes()) }
