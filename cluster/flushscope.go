package cluster

import (
	"time"

	"duva/cluster/session"
)

// A client that empties or backs up a sharded cluster lists the masters, and then sends FLUSHALL, FLUSHDB or SYNC to
// each. Leaders may move in between, and the client would then miss a shard. So the scope of these commands on a node
// is wider than its present shards: it has those that the node leads, that it should lead, or that it has led lately.
// While no leader moves, each shard is in the scope of one node.

// The times for which a shard stays in the scope of its former leader.
const (
	flushTerm = time.Minute
	dumpTerm  = 10 * time.Minute // a backup takes longer, and deletes nothing
)

// masterTime records when this node was the master of a shard.
type masterTime struct {
	lasts bool          // it leads the shard, or is the preferred leader
	ever  bool          // it has been the master, or may have been before its start
	ended time.Duration // when it noticed the end; 0: at its start
}

// note records whether the node is the master at the time now.
func (t *masterTime) note(master bool, now time.Duration) {
	if t.lasts && !master {
		t.ended = now
	}
	t.lasts, t.ever = master, t.ever || master
}

// within reports whether the node has been the master during the term before now.
func (t *masterTime) within(term, now time.Duration) bool {
	return t.lasts || t.ever && now-t.ended < term
}

// markFlushScope marks the routes of the shards in this node's scope. After a restart the node does not know which
// shards it has led, so it counts all of which it has a replica.
func (a *memberActor) markFlushScope(routes []session.Route) {
	self, now := a.m.self.Load(), a.now()
	for _, s := range a.shown.Present() {
		t, shard := &a.masterTimes[s], &a.shown.Shards[s]
		t.note(a.serves[s].leads || leads(&a.reports[group(s)].View) || shard.Preferred() == self.Node, now)
		t.ever = t.ever || a.restarted && (shard.Wants(self.Node) || a.reports[group(s)].View.Self != 0)
		routes[s].Flushed, routes[s].Dumped = t.within(flushTerm, now), t.within(dumpTerm, now)
	}
}
