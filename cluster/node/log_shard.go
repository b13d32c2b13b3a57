package node

import (
	"errors"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/commit"
)

// shardLog connects a shard's write path to its Raft replica. A commit.Pipeline batches writes into entries, but knows
// nothing about actors or other nodes. shardLog passes the pipeline's proposals and read confirmations to the replica,
// and decides how long writes wait for others to share their entry. It implements commit.Log and commit.Cluster, and is
// owned by the shard's actor.
type shardLog struct {
	*shardActor
	s *logState

	// The shard delays its next entry in two ways, so that more writes can share it.
	lingers   bool // a call to lingered is scheduled
	lingered  task
	postponed bool // this log is in postponedLogs.logs
}

// postponedLogs holds an actor's logs that are waiting for an event loop to read all of its sockets, so that the writes
// of all its clients share an entry. A single message advances all of these logs.
type postponedLogs struct {
	logs []*shardLog // if not empty, post will be called or its message is in flight
	post func()
}

func (c *postponedLogs) advance() {
	for i := 0; i < len(c.logs); i++ { // the list may grow during the loop
		c.logs[i].postponed = false
		c.logs[i].s.Advance()
	}
	c.logs = c.logs[:0]
}

// startLogs sets up the logs of a cluster member's shard actor.
func (a *shardActor) startLogs() {
	a.commits, a.firstLog = commit.NewExecutor(a.space), a.owner
	c := new(postponedLogs)
	envelope := &actor.Envelope[shardMessage]{Message: task(c.advance)}
	c.post = func() { a.node.shardRefs[a.owner].Post(envelope) }
	a.postponedLogs = c
	for shard := a.owner; shard < a.node.layout.Shards; shard += a.node.layout.Owners {
		s := a.node.logOf(shard)
		a.setLogs(append(a.ownLogs, s))
		a.startLog(s)
		a.space.SetLed(s.Number, s.Submits) // a node that submits entries evicts for its own writes
	}
}

// setLogs replaces the logs of the actor's current shards.
func (a *shardActor) setLogs(logs []*logState) {
	a.ownLogs = logs
	a.origins.SetLogs(originLogs(logs))
}

// startLog connects a shard's log to the actor.
func (a *shardActor) startLog(s *logState) {
	l, ports := &shardLog{shardActor: a, s: s}, &a.node.ports
	l.lingered = func() {
		l.lingers = false
		s.Advance()
	}
	replicated := ports.Submitter != nil && s.Number == 0
	s.shardLog, s.Cluster = l, l
	if b := &a.node.nodeActor.broadcaster; b.hub != nil {
		s.AppendPast = b.appendPast
	}
	s.Slotless = a.node.beganReplicated()
	s.Publishes = replicated // every node publishes all keyspace events
	// With origins, followers forward their writes instead, because only the leader knows which loads from an origin
	// are made obsolete by a write.
	s.Submits = replicated && len(ports.Origins) == 0
	s.start(&a.executor, l)
	if ports.Hints != nil && replicated {
		s.hints = newBlockedHints(s, ports.Hints)
	}
}

// Due implements commit.Log. It reports whether to try building an entry now. Writes linger to wait for others, unless
// an event loop is batching them anyway. Even without writes, other nodes' quotas may call for evictions.
func (l *shardLog) Due() bool {
	s, sys := l.s, l.node.sys
	if s.Writes() == 0 {
		return len(s.grants) > 0
	}
	if sys.Batching() {
		return true
	}
	wait := s.Linger()
	if wait > 0 && !l.lingers {
		l.lingers = true
		s.after(wait, l.lingered)
	}
	return wait == 0
}

func (l *shardLog) Propose(id uint64, data []byte) (term uint64, ok bool) {
	if l.lostReplica(l.s) {
		return 0, false
	}
	if l.s.Submits {
		return l.node.ports.Submitter.Submit(id, data, l.s.Leads())
	}
	return 0, l.node.ports.Cluster.Propose(l.s.Number, id, data)
}

func (l *shardLog) Confirm(id uint64) bool { return l.node.ports.Cluster.Confirm(l.s.Number, id) }

func (l *shardLog) After(pause time.Duration, f func()) { l.s.after(pause, f) }

func (l *shardLog) Starved() {
	l.publishUsage()
	l.node.quotas.reportUrgently()
}

func (l *shardLog) HoldAll(f func()) {
	l.everywhere(func() {
		f()
		l.complete()
	})
}

func (l *shardLog) Append(term, id uint64, data []byte) bool {
	// Check the routes too, because a new cluster must not serve clients until its nodes have their replicas.
	routes := l.node.shared.Routes()
	return routes != nil && routes.Shards[0].Led && l.node.ports.Submitter.Append(term, id, data)
}

func (l *shardLog) Decline(to [20]byte, id uint64, end End) {
	l.node.ports.Submitter.Decline(to, id, end)
}

// postpone defers advancing the shard until all requests of the event loop's current batch have arrived. It returns
// false if there is no such batch.
func (l *shardLog) postpone() bool {
	c := l.postponedLogs
	if !l.postponed && (len(c.logs) > 0 || l.node.sys.Postpone(actor.Collect, c.post)) {
		l.postponed, c.logs = true, append(c.logs, l)
	}
	return l.postponed
}

// Searches and backups read a cluster's shards directly, without going through their logs, so on a deposed leader or a
// lagging follower they would see stale keys. Each shard therefore first runs an empty read, which waits for the same
// confirmation as any other read. After that, the shard has every previously acknowledged write, unless --reads local
// has let the read skip the confirmation.

// readShard is a shard that is read directly, bypassing its log.
type readShard struct {
	number  int
	applied uint64 // the shard's applied index when the empty read ran
	strict  bool   // confirm the read even with --reads local
}

var errUnconfirmed = errors.New("its leader cannot confirm that it still leads")

// confirm runs the empty read on the given shards, which must belong to this actor. On error it calls failed. Otherwise
// it runs the success callback on the actor.
func (a *shardActor) confirm(shards []readShard, failed func(error), then func()) {
	join, batches := new(actor.Join), make([]cache.Batch, len(shards))
	join.Add(len(shards))
	for i := range shards {
		shard := &shards[i]
		read := &cache.Command{Name: "confirm", Flags: cache.ReadOnly, Run: func(*cache.Space, *cache.Call) {
			shard.applied = a.node.logOf(shard.number).Index()
		}}
		batches[i].Add(&cache.Call{Cmd: read, Args: [][]byte{[]byte(read.Name)}})
		a.Receive(&request{batch: &batches[i], owner: a.owner, shard: shard.number, done: join, strict: shard.strict})
	}
	join.OnZero(func() {
		for i := range batches {
			if batches[i].First != nil || batches[i].Reply.Len() > 0 { // the read was returned or refused
				failed(errUnconfirmed)
				return
			}
		}
		a.schedule(then)
	})
}

// replaced reports whether a shard's replica has been replaced or removed since confirm ran.
func (a *shardActor) replaced(shard readShard) bool {
	if !a.node.Clustered() {
		return false
	}
	s := a.node.logOf(shard.number)
	return s.Suspended || s.Index() < shard.applied
}
