package node

import (
	"cmp"
	"slices"
	"time"

	"duva/actor"
)

// account is the memory that counts as used by a client from the moment of its allocation. The driver owns it. A node
// command of the client may change it too, because the driver waits for the command.
//
// Keys are evicted to make room for clients, but not for clients that have yet to authenticate: otherwise anybody who
// can connect could empty the keyspace. The memory of the latter is in a sum of its own, memory.strangers.
type account struct {
	connection    int
	encryption    int // see Client.Encrypts
	input, output int // buffers of at least chargedFrom bytes
	ahead         int // see Client.ReadAhead
	storing       int // the part of input that the commands of the round store: see noteStoring
	names         int // set by CLIENT SETNAME and CLIENT SETINFO
	subscriptions int
	prefixes      int // set by CLIENT TRACKING
	watches       int // set by WATCH
}

// Memory of a subscription, and of a prefix of CLIENT TRACKING, without their texts.
// TestAccountsMatchTheHeap measures them.
const (
	subscriptionBytes = 200
	prefixBytes       = 90
)

// charge sets one part of the client's account.
func (c *Client) charge(part *int, bytes int) {
	if bytes == *part {
		return
	}
	n := int64(bytes - *part)
	*part = bytes
	c.public.charged.Add(n)
	c.node.memory.accountOf(c.public.stranger.Load()).Add(n)
	if n > 0 {
		c.node.watchClients()
	}
}

// noteStoring notes the bytes of the large values that the commands of a round store. The node makes room for them as for all writes,
// so they do not also count against maxmemory as the client's input.
func (c *Client) noteStoring(bytes int) {
	if bytes != c.account.storing {
		c.node.memory.storing.Add(int64(bytes - c.account.storing))
		c.account.storing = bytes
	}
}

// closeAccount sets the whole account to zero.
func (c *Client) closeAccount() {
	if c.work != nil {
		c.work.repay()
	}
	c.noteStoring(0)
	c.leaveGate()
	c.node.memory.accountOf(c.public.stranger.Load()).Add(-c.public.charged.Swap(0))
	c.account = account{}
}

// recognize moves the client's charges to the other sum if the client has authenticated, or must do so again, since
// the last call.
func (c *Client) recognize() {
	stranger := c.sess.Locked()
	if c.public.stranger.Load() == stranger {
		return
	}
	n := c.public.charged.Load()
	c.node.memory.accountOf(!stranger).Add(-n)
	c.node.memory.accountOf(stranger).Add(n)
	c.public.stranger.Store(stranger)
	c.noteChange()
}

// chargeNames charges the client for the names in its profile.
func (c *Client) chargeNames(p *profile) {
	c.charge(&c.account.names, len(p.name)+len(p.libName)+len(p.libVer))
}

// chargePrefixes charges the client for its prefixes of CLIENT TRACKING.
func (c *Client) chargePrefixes(prefixes []string) {
	bytes := 0
	for _, p := range prefixes {
		bytes += prefixBytes + len(p)
	}
	c.charge(&c.account.prefixes, bytes)
}

// memory returns the memory that the client uses in bytes, with the values that it shares with other clients.
func (c *Client) memory() int64 {
	return c.public.charged.Load() + c.small() + c.queued() + c.public.buffers.shared.Load()
}

// clientsPause is the minimum time between two checks of maxmemory-clients. A check takes some microseconds per
// hundred clients.
const clientsPause = 10 * time.Millisecond

// watchClients makes the node actor check maxmemory-clients soon if all clients together exceed it. Any goroutine may
// call it after the memory of a client has grown.
func (n *Node) watchClients() {
	m := &n.memory
	if limit := m.clientsLimit.Load(); limit != 0 && m.ofClients()+m.ofStrangers() > limit && m.watching.CompareAndSwap(false, true) {
		actor.After(n.sys, clientsPause, n.nodeRef, nodeMessage(tooManyBytes{}))
	}
}

// tooManyBytes asks the node actor to check maxmemory-clients and the inboxes.
type tooManyBytes struct{}

func (tooManyBytes) toNode() {}

// evictedClient is the reason that the log gives for an evicted client.
const evictedClient = "all clients together exceed maxmemory-clients, and this one is the largest"

// evictClients disconnects the largest clients until the others fit into maxmemory-clients. As in Redis, clients with
// CLIENT NO-EVICT ON count but are never evicted.
func (a *nodeActor) evictClients() {
	m := &a.node.memory
	limit := m.clientsLimit.Load()
	if limit == 0 || m.ofClients()+m.ofStrangers() <= limit {
		return
	}
	type size struct {
		client *Client
		bytes  int64
	}
	var sizes []size
	total := int64(0)
	for _, c := range a.clients {
		if c.DisconnectReason() != "" {
			continue // it is already being disconnected
		}
		bytes := c.memory() - c.exemptBytes()
		total += bytes
		if p := c.public.profile.Load(); p == nil || !p.noEvict {
			sizes = append(sizes, size{c, bytes})
		}
	}
	if total <= limit {
		return
	}
	slices.SortFunc(sizes, func(x, y size) int {
		return cmp.Or(cmp.Compare(y.bytes, x.bytes), cmp.Compare(x.client.ID(), y.client.ID()))
	})
	for _, s := range sizes {
		if total <= limit {
			return
		}
		s.client.Disconnect(evictedClient)
		a.evictedClients++
		total -= s.bytes
	}
}
