package node

import (
	"errors"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/internal/commit"
)

// shardLog connects the write path of a shard with its Raft replica. A commit.Pipeline batches the writes into entries,
// but knows neither actors nor other nodes. shardLog passes its proposals and its confirmations of reads to the
// replica, and decides how long writes wait for others to share their entry. It implements commit.Log and
// commit.Cluster, and belongs to the shard's actor.
type shardLog struct {
	*shardActor
	s *logState

	// The shard waits for these, so that more writes share its next entry.
	lingers   bool // lingered is on its way
	lingered  task
	postponed bool // it is in postponedLogs.logs
}

// postponedLogs has the logs of an actor that wait until an event loop has read all its sockets, so that the writes of
// all its clients share an entry. One message advances all of them.
type postponedLogs struct {
	logs []*shardLog // unless this is empty, post will be called, or its message is on its way
	post func()
}

func (c *postponedLogs) advance() {
	for i := 0; i < len(c.logs); i++ { // the list may grow meanwhile
		c.logs[i].postponed = false
		c.logs[i].s.Advance()
	}
	c.logs = c.logs[:0]
}

// startLogs prepares the logs of an actor of a member.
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
		a.space.SetLed(s.Number, s.Submits) // such a node evicts for its own writes
	}
}

// setLogs replaces the logs of the actor's present shards.
func (a *shardActor) setLogs(logs []*logState) {
	a.ownLogs = logs
	a.origins.SetLogs(originLogs(logs))
}

// startLog connects the log of a shard with the actor.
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
	s.Publishes = replicated // each node publishes all keyspace events
	// Only the leader knows which loads from origins its writes overtake, so the other nodes forward their writes then.
	s.Submits = replicated && len(ports.Origins) == 0
	s.start(&a.executor, l)
	if ports.Hints != nil && replicated {
		s.hints = newBlockedHints(s, ports.Hints)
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
	routes := l.node.shared.Routes() // a new cluster serves no client until its nodes have their copies
	return routes != nil && routes.Shards[0].Led && l.node.ports.Submitter.Append(term, id, data)
}

func (l *shardLog) Decline(to [20]byte, id uint64, end End) {
	l.node.ports.Submitter.Decline(to, id, end)
}

// postpone makes a shard advance when all requests of a loop's batch have arrived, and reports whether there is such a batch.
func (l *shardLog) postpone() bool {
	c := l.postponedLogs
	if !l.postponed && (len(c.logs) > 0 || l.node.sys.Postpone(actor.Collect, c.post)) {
		l.postponed, c.logs = true, append(c.logs, l)
	}
	return l.postponed
}

// Searches and backups read the shards of a cluster directly, without a request to their logs. A deposed leader or a
// lagging follower would show them stale keys. So each shard first runs an empty read, which waits for the same
// confirmation as any other. From then on the shard has every write that was acknowledged before.

// readShard is a shard that is read beside its log.
type readShard struct {
	number  int
	applied uint64 // the index of its last entry when the empty read ran
	strict  bool   // the read is confirmed even with --reads local
}

var errUnconfirmed = errors.New("its leader cannot confirm that it still leads")

// confirm runs the empty read on some of the actor's shards. Afterwards it calls either failed, or then in a turn of
// the actor.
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
			if batches[i].First != nil || batches[i].Reply.Len() > 0 { // the shard has returned the read, or refused it
				failed(errUnconfirmed)
				return
			}
		}
		a.schedule(then)
	})
}

// replaced reports whether the replica of a shard has been replaced or removed since its confirmation.
func (a *shardActor) replaced(shard readShard) bool {
	if !a.node.Clustered() {
		return false
	}
	s := a.node.logOf(shard.number)
	return s.Suspended || s.Index() < shard.applied
}
