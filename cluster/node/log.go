package node

import (
	"slices"
	"sync/atomic"
	"time"

	"duva/cluster/origin/origincache"
)

// A node has either no log, one log for all shards, or one log per shard. This file hides the difference, so that
// origins, jobs and reports work the same way on a standalone server and on a cluster member.

// logOf returns the log that orders the writes of a shard, or of Whole. The node must have a log. It returns nil for a
// shard that has not been created yet. A shard that has split keeps its log, which no longer accepts anything.
func (n *Node) logOf(shard int) *logState {
	switch logs := n.logs.now.Load().byNumber; {
	case !n.Clustered():
		return logs[0]
	case shard < len(logs):
		return logs[shard]
	}
	return nil
}

// ours reports whether this node is in charge of the log. A standalone server always is, even during replay.
func (s *logState) ours() bool { return s.Leads() || s.Number == Whole }

// take adds one of the node's own requests to the log. The caller must hold an actor that owns some of the log's keys.
func (s *logState) take(r *request) {
	if s.Number == Whole {
		s.on.node.tellShard(Whole, r)
		return
	}
	s.Add(r.ordered())
	s.Advance()
}

// ApplyingTime returns how long the log's last span (batch) of committed entries took to apply, which is also what
// replaying it at startup would cost. The replica may call it between spans.
func (n *Node) ApplyingTime(shard int) time.Duration {
	if s := n.logOf(shard); s != nil {
		return s.Spent()
	}
	return 0
}

// logTable holds a node's logs. A split replaces a shard's log while other actors and the replicas are looking up
// theirs. The table is therefore an immutable logSet that the shard's owner swaps atomically, and any goroutine may
// read it without a lock.
type logTable struct{ now atomic.Pointer[logSet] }

// logSet is an immutable version of a logTable.
type logSet struct {
	byNumber []*logState // includes shards that have split; nil for shards not created yet
	present  []*logState // in slot order

	origins []*origincache.Log // parallel to present, so that package origincache gets them without allocating
}

func newLogSet(byNumber, present []*logState) *logSet {
	return &logSet{byNumber: byNumber, present: present, origins: originLogs(present)}
}

// set replaces all logs. They must either be numbered from 0, or be a single log for Whole.
func (t *logTable) set(logs ...*logState) { t.now.Store(newLogSet(logs, logs)) }

// present returns the logs of the current shards. The caller must not modify the result.
func (t *logTable) present() []*logState {
	set := t.now.Load()
	if set == nil {
		return nil
	}
	return set.present
}

// presentOrigins is like present, but returns each log's origincache.Log.
func (t *logTable) presentOrigins() []*origincache.Log {
	set := t.now.Load()
	if set == nil {
		return nil
	}
	return set.origins
}

// split replaces a shard's log with the logs of its children.
func (t *logTable) split(parent *logState, children []*logState) {
	for {
		old := t.now.Load()
		byNumber := make([]*logState, max(len(old.byNumber), children[len(children)-1].Number+1))
		next := newLogSet(byNumber, withChildren(old.present, parent, children))
		copy(next.byNumber, old.byNumber)
		for _, s := range children {
			next.byNumber[s.Number] = s
		}
		if t.now.CompareAndSwap(old, next) { // retry if another owner has split a shard concurrently
			return
		}
	}
}

// unsplit makes the logs of the initial shards current again. The other logs are kept, because late messages may still
// refer to them. The caller must hold all shard actors.
func (t *logTable) unsplit(first []*logState) {
	t.now.Store(newLogSet(slices.Concat(first, t.now.Load().byNumber[len(first):]), first))
}

// withChildren returns a copy of logs in which parent is replaced by children.
func withChildren(logs []*logState, parent *logState, children []*logState) []*logState {
	i := slices.Index(logs, parent)
	return slices.Concat(logs[:i], children, logs[i+1:])
}
