package node

import (
	"bytes"
	"slices"
	"sync/atomic"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/crossnode/clienthints"
	"duva/config"
)

// LRU and LFU need to know which keys are read, but reads are not in the log. Any replica of a shard may be the next to
// evict its keys, either as a new leader or for its own writes in a replicated cluster, and it would then mistake hot
// keys for cold ones. Each node therefore tells the other replicas which keys its clients have read.
//
//	readLister --+                one frame for each peer               +--> readLister
//	readLister --+--> readRelay ---------------------------> readRelay --+--> readLister

const (
	mostHeardLists  = 64                   // maximum number of peers' lists queued for an actor; more are dropped
	gatherTime      = 5 * time.Millisecond // how long a period's first list waits for the other actors' lists
	typicalReplicas = 3                    // a node usually leads 1/3 of its replicas, and only those get reads
)

// startReadRelay connects the shard actors to Ports.Hints.
func (n *Node) startReadRelay() {
	if n.ports.Hints == nil {
		return
	}
	r := &readRelay{node: n, reads: clienthints.NewReads(n.ports.Hints), outgoing: map[clienthints.NodeID]*[]byte{}}
	r.ref = actor.Spawn[relayMessage](n.sys, "read relay", len(n.shards)+mostHeardLists, r)
	for _, a := range n.shards {
		a.reads = &readLister{actor: a, relay: r}
	}
}

// readLister collects one shard actor's reads, and applies the reads reported by other nodes. It is owned by that
// actor.
type readLister struct {
	actor   *shardActor
	relay   *readRelay
	ticking bool         // a tick is scheduled
	buffer  []byte       // buffer for the next list
	queued  atomic.Int32 // number of other nodes' lists in the actor's mailbox
}

// needed reports whether other nodes need this node's reads, either to evict keys or to refresh the origin keys that
// are in use. It ignores maxmemory, because any node may lower it.
func (l *readLister) needed() bool {
	cfg := l.actor.node.Config()
	order := evictionOf(cfg).Order
	byUse := order == cache.LeastRecent || order == cache.LeastFrequent || order == cache.LeastHitDensity
	return byUse && cfg.MaxMemoryPolicy != config.NoEviction || len(cfg.Origins) > 0
}

// wake starts the ticks if they are needed. The first tick runs immediately, because it starts the recording of reads.
// l may be nil.
func (l *readLister) wake() {
	if l != nil && !l.ticking && l.needed() {
		l.tick()
	}
}

func (l *readLister) tick() {
	n := l.actor.node
	l.ticking = l.needed()
	if !l.ticking {
		l.buffer = nil
	} else if l.buffer == nil {
		l.buffer = make([]byte, 0, clienthints.MaxReadBytes/max(1, len(n.shards)/typicalReplicas))
	}
	l.buffer = l.actor.space.TakeReads(l.time(), l.buffer)
	if len(l.buffer) > 0 {
		l.relay.ref.Tell(ownReads(bytes.Clone(l.buffer)))
	}
	if l.ticking {
		// Align the ticks with the expiration cycle and with the other actors.
		pause := clienthints.Period - n.sys.Elapsed()%clienthints.Period
		actor.After(n.sys, pause, n.shardRefs[l.actor.owner], shardMessage(task(l.tick)))
	}
}

// time returns the latest current time among the actor's logs.
func (l *readLister) time() (now cache.Millis) {
	for _, s := range l.actor.ownLogs {
		now = max(now, s.Time())
	}
	return now
}

// offer sends the actor a list of reads of its keys. It is safe for concurrent use.
func (l *readLister) offer(list []byte) {
	record := func() {
		l.queued.Add(-1)
		l.actor.space.ReceiveReads(l.time(), list)
	}
	if l.queued.Add(1) > mostHeardLists || !l.actor.node.shardRefs[l.actor.owner].Tell(task(record)) {
		l.queued.Add(-1)
	}
}

// readRelay groups this node's reads by peer, and other nodes' reads by shard actor.
//
// Mailbox: one list per shard actor, plus mostHeardLists frames. Anything beyond that is dropped.
type readRelay struct {
	node     *Node
	ref      actor.Ref[relayMessage]
	reads    *clienthints.Reads
	gathered [][]byte // the shard actors' lists; if there are any, a sendReads is scheduled

	outgoing map[clienthints.NodeID]*[]byte // buffers for byPeer, whose result is valid until its next call
}

// Messages to a readRelay, which takes ownership of their memory.
type (
	relayMessage interface{ toRelay() }

	ownReads   []byte
	sendReads  struct{}
	heardReads struct {
		from  clienthints.NodeID
		frame []byte
	}
)

func (ownReads) toRelay()   {}
func (sendReads) toRelay()  {}
func (heardReads) toRelay() {}

// Receive implements actor.Receiver.
func (r *readRelay) Receive(m relayMessage) {
	switch m := m.(type) {
	case ownReads:
		if len(r.gathered) == 0 {
			actor.After(r.node.sys, gatherTime, r.ref, relayMessage(sendReads{}))
		}
		r.gathered = append(r.gathered, m)
	case sendReads:
		r.reads.Send(r.byPeer(r.gathered), r.node.sys.Elapsed())
		r.gathered = nil
	case heardReads:
		r.distribute(r.reads.HandleFrame(m.from, m.frame, r.node.sys.Elapsed()))
	}
}

// byPeer returns, for each peer, the reads of the shards that it holds. In a sharded cluster it interleaves the lists,
// because the hottest keys tend to come first in each, and a slow link only carries the beginning of the result.
func (r *readRelay) byPeer(lists [][]byte) map[clienthints.NodeID][]byte {
	layout, links, result := r.node.layout, r.node.ports.Hints, map[clienthints.NodeID][]byte{}
	if r.node.Replicated() {
		all := slices.Concat(lists...)
		for _, id := range links.Peers() {
			result[id] = all
		}
		return result
	}
	var holders [][]*[]byte // per shard, its peers' outgoing lists; nil until looked up
	for len(lists) > 0 {
		for i, list := range lists {
			read, key, rest := cache.CutRead(list)
			slot := layout.Slot(key)
			shard := layout.Shard(slot)
			for len(holders) <= shard {
				holders = append(holders, nil)
			}
			if holders[shard] == nil {
				holders[shard] = r.listsFor(links.Holders(slot))
			}
			for _, to := range holders[shard] {
				*to = append(*to, read...)
			}
			lists[i] = rest
		}
		lists = slices.DeleteFunc(lists, func(list []byte) bool { return len(list) == 0 })
	}
	for id, list := range r.outgoing {
		if len(*list) == 0 {
			delete(r.outgoing, id)
		}
		result[id], *list = *list, (*list)[:0]
	}
	return result
}

// listsFor returns the outgoing lists for peers. The result is never nil.
func (r *readRelay) listsFor(peers []clienthints.NodeID) []*[]byte {
	lists := make([]*[]byte, len(peers))
	for i, id := range peers {
		if r.outgoing[id] == nil {
			r.outgoing[id] = new([]byte)
		}
		lists[i] = r.outgoing[id]
	}
	return lists
}

// distribute passes another node's reads to the shard actors that own the keys.
func (r *readRelay) distribute(list []byte) {
	layout, parts := r.node.layout, [][]byte{list}
	if layout.Owners > 1 {
		parts = make([][]byte, layout.Owners)
		for read, key, rest := cache.CutRead(list); read != nil; read, key, rest = cache.CutRead(rest) {
			owner := layout.Owner(layout.Shard(layout.Slot(key)))
			if parts[owner] == nil {
				parts[owner] = make([]byte, 0, len(list)/max(1, layout.Owners/(typicalReplicas+1)))
			}
			parts[owner] = append(parts[owner], read...)
		}
	}
	for owner, part := range parts {
		if len(part) > 0 {
			r.node.shards[owner].reads.offer(part)
		}
	}
}
