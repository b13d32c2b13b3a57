package groups

import (
	"time"

	"duva/raft"
)

// To flush or back up a sharded cluster, a client lists the masters and then sends FLUSHALL, FLUSHDB or SYNC to each
// one. If leadership moved in between, the client would miss a shard. These commands therefore cover more than a node's
// current shards: their scope includes the shards that the node leads, should lead, or has recently led. Scopes overlap
// after a leader change or a restart, and while a shard is not led by its preferred leader.

// How long a shard stays in its former leader's scope.
const (
	flushWindow = time.Minute
	dumpWindow  = 10 * time.Minute // for SYNC: a backup takes longer than a flush, and deletes nothing
)

// masterTime records when this node was the master of a shard.
type masterTime struct {
	current bool          // the node leads the shard, or is its preferred leader
	ever    bool          // the node has been the master, or may have been before startup
	ended   time.Duration // when the node noticed that it was no longer the master; 0 means at startup
}

// note records whether the node is the master now.
func (t *masterTime) note(master bool, now time.Duration) {
	if t.current && !master {
		t.ended = now
	}
	t.current, t.ever = master, t.ever || master
}

// within reports whether the node is the master, or has been within the given window.
func (t *masterTime) within(window, now time.Duration) bool {
	return t.current || t.ever && now-t.ended < window
}

// NoteScope records whether this node is currently a shard's master, and reports whether the shard is in scope for its
// flushes and for its RDB dumps. A restarted node doesn't know which shards it led, so it includes all that it has a
// replica of.
func (t *Table) NoteScope(shard int, self raft.NodeID, restarted bool, now time.Duration) (flushed, dumped bool) {
	master, place, own := &t.masters[shard], &t.shown.Shards[shard], &t.reports[Of(shard)].View
	master.note(t.serving[shard].leads || Leads(own) || place.Preferred() == self, now)
	if restarted && (place.Wants(self) || own.Self != 0) {
		master.ever = true
	}
	return master.within(flushWindow, now), master.within(dumpWindow, now)
}
