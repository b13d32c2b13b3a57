package replica

import (
	"time"

	"duva/raft"
)

const (
	replayTime      = 5 * time.Second        // that all groups of a node divide among themselves
	leastReplayTime = 250 * time.Millisecond // of one group
	replayFactor    = 10                     // the entries may always take so many times as long as the last snapshot
)

// timedState is a StateMachine that measures its work.
type timedState interface {
	// Spent returns the time that the last span has taken, without its waits for other work.
	Spent() time.Duration
}

// replayCost bounds the time that a restart needs. A start applies all entries since the last snapshot again. The log
// limits their bytes, but a short entry, such as a script, may run long. So a group also takes a snapshot when its
// entries have taken much time. That limit grows with the time of the last snapshot, so that a large group does not
// spend its time on snapshots.
type replayCost struct {
	entries  time.Duration // since the last snapshot began, or was asked for
	began    raft.Time     // of that snapshot
	snapshot time.Duration // that it took to write or install
	bytes    int64         // its size
}

// begin notes that a snapshot is being written or installed.
func (e *replayCost) begin(now raft.Time) { e.entries, e.began = 0, now }

// hear notes the end of that work.
func (e *replayCost) hear(news *raft.SnapEvent, now raft.Time) {
	if news.Kind == raft.SnapTaken || news.Kind == raft.SnapInstalled {
		e.snapshot, e.bytes = time.Duration(now-e.began), int64(news.Ref.Bytes)
	}
}

// add counts the time of a span on a node with some groups, and reports whether a snapshot is due.
func (e *replayCost) add(spent time.Duration, groups int) (due bool) {
	e.entries += spent
	if e.entries < max(replayTime/time.Duration(max(groups, 1)), leastReplayTime, replayFactor*e.snapshot) {
		return false
	}
	e.entries = 0
	return true
}

// countReplayCost follows each span. A Host without a disk never repeats entries.
func (g *group) countReplayCost() {
	d := g.driver
	state, timed := g.state.(timedState)
	if timed && d.host.volatile == nil && g.replayCost.add(state.Spent(), len(d.groups)) && !g.view.Taking {
		g.requestSnapshot()
	}
}
