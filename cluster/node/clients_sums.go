package node

import (
	"sync"

	"duva/cluster/internal/command/handler"
)

// Some applications send INFO for each web page, beside thousands of idle connections. So the node actor keeps the sums
// of all clients, and visits only those that have changed since its last count. Shared counters would be simpler, but
// all cores would write to them for each command.

// clientSums has the figures of one client or of all clients together.
type clientSums struct {
	totals
	small, smallOfStrangers                 int64 // see Client.small
	blocked, subscribers, watching, watched int
}

// replace exchanges the former figures of a client for its present ones.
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

// sums returns the present figures of the client. Each change of their sources needs a call of noteChange after it.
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

// changedClients lists the clients to count again. It has each at most once, and each tick empties it.
type changedClients struct {
	mu         sync.Mutex
	ids, spare []int64 // only the node actor uses spare
}

// noteChange lists the client for the next count. Any goroutine may call it.
func (c *Client) noteChange() {
	if c.public.counted.Load() && c.public.counted.Swap(false) {
		list := &c.node.nodeActor.changed
		list.mu.Lock()
		list.ids = append(list.ids, c.ID())
		list.mu.Unlock()
	}
}

// setBlocked notes whether the client waits, and returns whether it did so before.
func (c *Client) setBlocked(blocked bool) bool {
	defer c.noteChange()
	return c.public.blocked.Swap(blocked)
}

// count renews the part of a client in the sums.
func (a *nodeActor) count(c *Client) {
	c.public.counted.Store(true) // first, so that a concurrent change lists the client again
	a.sums.replace(&c.summed, c.sums())
}

// countChanged brings the sums up to date, and returns them. Their totals include the clients that have left.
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
