package groups

import (
	"time"

	"duva/raft"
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

// NoteScope records whether this node is the master of a shard now, and reports whether the shard is in the scope of
// its flushes and of its dumps. A restarted node does not know which shards it has led, so it counts all of which it
// has a replica.
func (t *Table) NoteScope(shard int, self raft.NodeID, restarted bool, now time.Duration) (flushed, dumped bool) {
	master, place, own := &t.masters[shard], &t.shown.Shards[shard], &t.reports[Of(shard)].View
	master.note(t.serving[shard].leads || Leads(own) || place.Preferred() == self, now)
	if restarted && (place.Wants(self) || own.Self != 0) {
		master.ever = true
	}
	return master.within(flushTerm, now), master.within(dumpTerm, now)
}
