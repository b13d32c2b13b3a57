package node

import (
	"slices"
	"sync/atomic"
	"time"

	"duva/cache"
	"duva/cluster/node/indexset"
)

// lifetimeTick is how often the node actor checks the running queries. Shard actors also check a query's deadline
// before each slice, so the tick only matters while a query waits for another node.
const lifetimeTick = 10 * time.Millisecond

// errAbandoned reaches only a client that has closed just the sending side of its connection.
const errAbandoned indexset.Refusal = "ERR the search was canceled because its connection was closed: " +
	"keep the connection open until the reply arrives"

// lifetime ends a query over all shards when its timeout expires or its client disconnects. The query still completes
// in the usual way, but with an error: local shards stop at their next slice, and the connections to other nodes are
// closed, which those nodes see as a disconnect of their client. A nil *lifetime never ends a query.
//
// It is owned by the node actor, except for the method err.
type lifetime struct {
	client    *Client
	place     int           // index in lifetimes.running
	deadline  time.Duration // by actor.System.Elapsed; 0 if there is no timeout
	departure departure
	abandoned atomic.Bool
	cancels   []func(reason error) // see onExpiry
}

// lifetimes holds the running queries, at most one per client. It is owned by the node actor.
type lifetimes struct {
	node    *Node
	running []*lifetime
	ticking bool // a call to tick is scheduled
}

// watchQuery starts the lifetime of the client's query, without a timeout. The caller must call end before it replies.
func (c *Client) watchQuery() *lifetime {
	all := &c.node.indexes.lifetimes
	l := &lifetime{client: c, place: len(all.running), departure: c.newDeparture()}
	l.abandoned.Store(c.abandons)
	all.running = append(all.running, l)
	all.tickLater()
	return l
}

// end stops watching the query. It must be called once.
func (l *lifetime) end() {
	if l != nil {
		all := &l.client.node.indexes.lifetimes
		last := len(all.running) - 1
		all.running[l.place], all.running[last].place = all.running[last], l.place
		all.running = slices.Delete(all.running, last, last+1)
	}
}

// err returns the reason why the query must stop, or nil if it may continue. It is safe for concurrent use.
func (l *lifetime) err() error {
	switch {
	case l == nil:
	case l.abandoned.Load():
		return errAbandoned
	case l.deadline != 0 && l.client.node.sys.Elapsed() >= l.deadline:
		return indexset.Refusal(cache.ErrSearchTimeout)
	}
	return nil
}

// onExpiry registers a function that the node actor calls if the query must stop.
func (l *lifetime) onExpiry(cancel func(reason error)) {
	if l != nil {
		l.cancels = append(l.cancels, cancel)
	}
}

// check probes the connection if that is due, and cancels the query's requests to other nodes if it must stop.
func (l *lifetime) check() {
	c := l.client
	c.abandons = c.abandons || c.hasLeft(&l.departure)
	l.abandoned.Store(c.abandons)
	if err := l.err(); err != nil {
		cancels := l.cancels
		l.cancels = nil
		for _, cancel := range cancels {
			cancel(err)
		}
	}
}

func (all *lifetimes) tickLater() {
	if !all.ticking && len(all.running) > 0 {
		all.ticking = true
		all.node.holdNode(lifetimeTick, all.tick)
	}
}

func (all *lifetimes) tick() {
	all.ticking = false
	for _, l := range slices.Clone(all.running) { // a canceled query may end at once
		l.check()
	}
	all.tickLater()
}
