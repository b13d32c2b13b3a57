package node

import (
	"cmp"
	"slices"

	"duva/actor"
	"duva/cluster/node/internal/backlog"
	"duva/resp"
)

// This file handles subscribers that are far behind. They share their messages, so their drivers must not copy a whole
// inbox to a buffer for output.

const (
	backlogFrom = 256 << 10 // the longest inbox of a subscriber that is emitted at once
	backlogStep = 64 << 10  // the part of a longer one that is emitted at a time
)

// Backlog returns the bytes in the inbox if the driver has to write them with EmitBacklog, and else 0.
func (c *Client) Backlog() int {
	if !c.inbox.full.Load() {
		return 0
	}
	return c.lockedBacklog()
}

func (c *Client) lockedBacklog() int {
	c.inbox.mu.Lock()
	defer c.inbox.mu.Unlock()
	return c.backlog()
}

// backlog is Backlog for a caller that holds inbox.mu.
func (c *Client) backlog() int {
	in := &c.inbox
	needsAll := in.answered || c.switched // only EmitPushed ends a wait, and adapt needs whole messages
	if in.pushed.Len() <= backlogFrom || needsAll || !c.admission.enabled || !c.Subscribed() {
		return 0
	}
	return in.pushed.Len()
}

// EmitBacklog appends the next part of a backlog of some bytes to out, and returns the bytes that are left. The driver
// writes nothing else until none are left, because a part may end within a message.
func (c *Client) EmitBacklog(out *resp.Reply, bytes int) (left int) {
	in, step := &c.inbox, min(bytes, backlogStep)
	in.mu.Lock()
	defer in.mu.Unlock()
	var freed int
	out.Buf, freed = in.pushed.Take(slices.Grow(out.Buf, step), step)
	c.node.countPushed(-freed)
	in.leaving.Store(int64(out.Len()))
	if c.sess.Subscribed() {
		c.noteSubscriptions() // the node may have ended some: see channels.dropShards
	}
	return bytes - step
}

// inboxesEndanger reports whether unread messages are about to exhaust the memory of the machine.
func (n *Node) inboxesEndanger() bool {
	m := &n.memory
	h := m.heap.Load()
	if h == nil {
		return false
	}
	return backlog.Usage{
		Queues:    m.inboxes.Load(),
		Total:     m.total() + m.logs.Load(),
		MaxMemory: n.Config().MaxMemory,
		Heap:      h.most,
	}.Endangered()
}

// watchInboxes calls the node actor if the inboxes have grown to a dangerous size. It looks once for each mebibyte.
func (n *Node) watchInboxes(before, now int64) {
	looks := now > backlog.HarmlessBytes && now>>20 != before>>20
	if looks && n.inboxesEndanger() && n.memory.watching.CompareAndSwap(false, true) {
		actor.After(n.sys, 0, n.nodeRef, nodeMessage(tooManyBytes{}))
	}
}

// furthestBehind is the reason that the log gives for an evicted subscriber.
const furthestBehind = "unread messages are about to exhaust the machine's memory, and this subscriber has the most"

// evictSubscribers disconnects the subscribers that are furthest behind, until the process is out of danger.
func (a *nodeActor) evictSubscribers() {
	if a.node.memory.inboxes.Load() <= backlog.HarmlessBytes || !a.node.inboxesEndanger() {
		return
	}
	type lag struct {
		client *Client
		bytes  int64
	}
	var lags []lag
	for _, c := range a.byID(nil) {
		p := c.public.profile.Load()
		protected := p != nil && p.noEvict
		if bytes := c.queued(); bytes > backlogStep && c.Subscribed() && !protected {
			lags = append(lags, lag{c, bytes})
		}
	}
	slices.SortStableFunc(lags, func(x, y lag) int { return cmp.Compare(y.bytes, x.bytes) })
	for _, l := range lags {
		if !a.node.inboxesEndanger() {
			return
		}
		if l.client.DisconnectReason() == "" {
			a.evictedSubscribers++
		}
		l.client.Disconnect(furthestBehind)
		l.client.shut(true) // at once, because only this shows how much of its memory others still need
	}
}
