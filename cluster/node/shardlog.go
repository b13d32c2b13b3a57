package node

import (
	"duva/actor"
	"duva/cluster/node/internal/commit"
)

// shardLog connects the pipeline of a shard with the shard's replica. It implements commit.Log and commit.Cluster.
type shardLog struct {
	*shardActor
	s *replicated
}

// startLogs prepares the logs of an actor of a member.
func (a *shardActor) startLogs() {
	a.commits, a.firstLog = commit.NewExecutor(a.space), a.owner
	for s := range a.logs {
		log := &shardLog{a, s}
		s.Cluster, s.Publishes = log, a.node.Replicated() // each node of a replicated server publishes all keyspace events
		s.start(&a.executor, log)
		a.space.SetLed(s.Number, s.Submits) // such a node evicts for its own writes
	}
}

// Due lets writes linger for others, unless a loop collects them anyway. Without writes, the quotas of other nodes may ask for evictions.
func (l *shardLog) Due() bool {
	s, sys := l.s, l.node.sys
	if s.Writes() == 0 {
		return len(s.grants) > 0
	}
	if sys.Batching() {
		return true
	}
	wait := s.Linger()
	if wait > 0 && !s.batching.timed {
		s.batching.timed = true
		actor.After(sys, wait, l.node.shardRefs[l.owner], shardMessage(lingered{s.Number}))
	}
	return wait == 0
}

func (l *shardLog) Propose(id uint64, data []byte) (term uint64, ok bool) {
	if l.s.Submits {
		return l.node.ports.Submitter.Submit(id, data, l.s.Leads())
	}
	return 0, l.node.ports.Cluster.Propose(l.s.Number, id, data)
}

func (l *shardLog) Confirm(id uint64) bool { return l.node.ports.Cluster.Confirm(l.s.Number, id) }

func (l *shardLog) Starved() {
	l.publishUsage()
	l.node.quotas.press()
}

func (l *shardLog) HoldAll(f func()) {
	l.everywhere(func() {
		f()
		l.complete()
	})
}

func (l *shardLog) Append(term, id uint64, data []byte) bool {
	routes := l.node.shared.Routes() // a new cluster serves no client until its nodes have their copies
	return routes != nil && routes.Shards[0].Led && l.node.ports.Submitter.Append(term, id, data)
}

func (l *shardLog) Decline(to [20]byte, id uint64, end End) {
	l.node.ports.Submitter.Decline(to, id, end)
}

// batching has the messages for which a shard waits, so that more writes share its next entry.
type batching struct {
	timed     bool                         // a lingered message is on its way
	postponed bool                         // a collected message is on its way
	collected actor.Envelope[shardMessage] // carries it
	post      func()                       // sends it
}

type (
	lingered  struct{ shard int } // the writes of a shard have waited long enough for further ones
	collected struct{ shard int } // all requests of a loop's batch have arrived
)

func (lingered) toShard()  {}
func (collected) toShard() {}

// postpone makes a shard advance when all requests of an open batch have arrived, and reports whether there is such a batch.
func (a *shardActor) postpone(s *replicated) bool {
	b := &s.batching
	if b.post == nil {
		b.collected.Message, b.post = collected{s.Number}, func() { a.node.shardRefs[a.owner].Post(&b.collected) }
	}
	b.postponed = b.postponed || a.node.sys.Postpone(actor.Collect, b.post)
	return b.postponed
}
