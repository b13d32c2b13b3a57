package node

import (
	"sync"

	"duva/cluster/node/handler"
)

// Some applications send INFO on every page load while thousands of idle connections are open. The node actor therefore
// keeps running totals over all clients, and only revisits the clients that changed since the last count. Shared
// counters would be simpler, but every core would write to them on every command.

// clientSums holds the statistics of one client, or the totals over all clients.
type clientSums struct {
	totals
	// Client.small, for authenticated and unauthenticated clients respectively.
	small, smallOfStrangers                 int64
	blocked, subscribers, watching, watched int
}

// replace updates the totals by replacing a client's former statistics with its current ones.
func (s *clientSums) replace(former *clientSums, now clientSums) {
	s.commands += now.commands - former.commands
	s.in += now.in - former.in
	s.out += now.out - former.out
	s.reads += now.reads - former.reads
	s.writes += now.writes - former.writes
	s.small += now.small - former.small
	s.smallOfStrangers += now.smallOfStrangers - former.smallOfStrangers
	s.blocked += now.blocked - former.blocked
	s.subscribers += now.subscribers - former.subscribers
	s.watching += now.watching - former.watching
	s.watched += now.watched - former.watched
	*former = now
}

// sums returns the client's current statistics. Every change to the underlying fields must be followed by a call to
// noteChange.
func (c *Client) sums() clientSums {
	p, watched := &c.public, int(c.public.watched.Load())
	s := clientSums{
		totals: totals{p.commands.Load(), p.in.Load(), p.out.Load(), p.reads.Load(), p.writes.Load()},
		small:  c.small(), blocked: handler.Flag(p.blocked.Load()), subscribers: handler.Flag(c.Subscribed()),
		watching: min(watched, 1), watched: watched,
	}
	if p.stranger.Load() {
		s.small, s.smallOfStrangers = 0, s.small
	}
	return s
}

// changedClients lists the clients that need to be recounted. Each appears at most once, and the list is emptied on
// every tick.
type changedClients struct {
	mu         sync.Mutex
	ids, spare []int64 // spare is the previous ids, kept for reuse; only the node actor uses it
}

// noteChange marks the client for recounting. It is safe for concurrent use.
func (c *Client) noteChange() {
	if c.public.counted.Load() && c.public.counted.Swap(false) {
		list := &c.node.nodeActor.changed
		list.mu.Lock()
		list.ids = append(list.ids, c.ID())
		list.mu.Unlock()
	}
}

// setBlocked records whether the client is blocked, and returns the previous value.
func (c *Client) setBlocked(blocked bool) bool {
	defer c.noteChange()
	return c.public.blocked.Swap(blocked)
}

// count updates c's contribution to the totals.
func (a *nodeActor) count(c *Client) {
	c.public.counted.Store(true) // set first, so that a concurrent change marks the client again
	a.sums.replace(&c.summed, c.sums())
}

// countChanged brings the sums up to date and returns them. The cumulative totals include clients that have
// disconnected.
func (a *nodeActor) countChanged() clientSums {
	list := &a.changed
	list.mu.Lock()
	list.ids, list.spare = list.spare[:0], list.ids
	list.mu.Unlock()
	for _, id := range list.spare {
		if c := a.clients[id]; c != nil {
			a.count(c)
		}
	}
	a.node.memory.smallClients.Store(a.sums.small)
	a.node.memory.smallStrangers.Store(a.sums.smallOfStrangers)
	return a.sums
}
