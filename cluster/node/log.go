package node

import (
	"slices"
	"sync/atomic"
	"time"

	"duva/cluster/internal/origincache"
)

// A node has no log, one log for all shards, or one for each shard. The functions of this file hide the difference, so
// that origins, jobs and reports work alike for a standalone server and a member of a cluster.

// logOf returns the log that orders the writes of a shard, or of Whole. The node must have a log. The result is nil
// for a shard that is not born. A shard that has split keeps its log, which takes nothing any more.
func (n *Node) logOf(shard int) *logState {
	switch logs := n.logs.now.Load().byNumber; {
	case !n.Clustered():
		return logs[0]
	case shard < len(logs):
		return logs[shard]
	}
	return nil
}

// ours reports whether this node answers for the log. A standalone server does so even while it replays the log.
func (s *logState) ours() bool { return s.Leads() || s.Number == Whole }

// take adds a request of the node itself. The caller holds an owner of the log's keys.
func (s *logState) take(r *request) {
	if s.Number == Whole {
		s.on.node.tellShard(Whole, r)
		return
	}
	s.Add(r.ordered())
	s.Advance()
}

// ApplyingTime returns the time that the last span of a log has taken, which a start would spend again. The replica
// may call it between two spans.
func (n *Node) ApplyingTime(shard int) time.Duration {
	if s := n.logOf(shard); s != nil {
		return s.Spent()
	}
	return 0
}

// logTable has the logs of a node. A split replaces the log of a shard while other actors and the replicas look up
// theirs. So the table is an immutable logSet that the owner of the shard replaces, and any goroutine may read it
// without a lock.
type logTable struct{ now atomic.Pointer[logSet] }

// logSet is a state of a logTable. It never changes.
type logSet struct {
	byNumber []*logState // also those of shards that have split; nil for a shard that is not born
	present  []*logState // in the order of their slots

	origins []*origincache.Log // those of present, so that package origincache gets them without an allocation
}

func newLogSet(byNumber, present []*logState) *logSet {
	return &logSet{byNumber: byNumber, present: present, origins: originLogs(present)}
}

// set replaces all logs. They are numbered from 0, or there is one for Whole.
func (t *logTable) set(logs ...*logState) { t.now.Store(newLogSet(logs, logs)) }

// present returns the logs of the present shards. The caller must not change the result.
func (t *logTable) present() []*logState {
	set := t.now.Load()
	if set == nil {
		return nil
	}
	return set.present
}

// presentOrigins is present for package origincache.
func (t *logTable) presentOrigins() []*origincache.Log {
	set := t.now.Load()
	if set == nil {
		return nil
	}
	return set.origins
}

// split replaces the log of a present shard by those of its children.
func (t *logTable) split(parent *logState, children []*logState) {
	for {
		old := t.now.Load()
		byNumber := make([]*logState, max(len(old.byNumber), children[len(children)-1].Number+1))
		next := newLogSet(byNumber, withChildren(old.present, parent, children))
		copy(next.byNumber, old.byNumber)
		for _, s := range children {
			next.byNumber[s.Number] = s
		}
		if t.now.CompareAndSwap(old, next) { // or another owner has split one of its shards meanwhile
			return
		}
	}
}

// unsplit makes the logs of the first shards the present ones. The others stay, because late messages may name them.
// The caller holds all shard actors.
func (t *logTable) unsplit(first []*logState) {
	t.now.Store(newLogSet(slices.Concat(first, t.now.Load().byNumber[len(first):]), first))
}

// withChildren returns a copy of some logs in which the children have the place of their parent.
func withChildren(logs []*logState, parent *logState, children []*logState) []*logState {
	i := slices.Index(logs, parent)
	return slices.Concat(logs[:i], children, logs[i+1:])
}
