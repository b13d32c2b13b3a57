package replica

import (
	"time"

	"duva/raft"
)

const (
	replayTime    = 5 * time.Second        // target replay time, divided among all of a node's groups
	minReplayTime = 250 * time.Millisecond // minimum share of one group
	replayFactor  = 10                     // replay may always take this many times as long as the last snapshot
)

// timedState is a StateMachine that measures how long it takes to apply entries.
type timedState interface {
	// Spent returns how long the last span (the entries of one Apply call) took to apply, excluding time spent waiting
	// for other work.
	Spent() time.Duration
}

// replayCost bounds the restart time. At startup, all entries since the last snapshot are replayed. The log limits
// their size, but a short entry, such as a script, may run for a long time. So a group also takes a snapshot when its
// entries have taken too long to apply. The limit grows with the duration of the last snapshot, so that a large group
// doesn't spend all its time on snapshots.
type replayCost struct {
	entries  time.Duration // time spent applying entries since the last snapshot was started or requested
	began    raft.Time     // when the last snapshot started being written or installed
	snapshot time.Duration // how long the last snapshot took to write or install
	bytes    int64         // its size
}

// begin records that a snapshot has started being written or installed.
func (e *replayCost) begin(now raft.Time) { e.entries, e.began = 0, now }

// hear records the duration and size of a snapshot if news says that it has finished.
func (e *replayCost) hear(news *raft.SnapEvent, now raft.Time) {
	if news.Kind == raft.SnapTaken || news.Kind == raft.SnapInstalled {
		e.snapshot, e.bytes = time.Duration(now-e.began), int64(news.Ref.Bytes)
	}
}

// add adds the time spent applying a span, and reports whether a snapshot is due. groups is the number of groups on the
// node.
func (e *replayCost) add(spent time.Duration, groups int) (due bool) {
	e.entries += spent
	if e.entries < max(replayTime/time.Duration(max(groups, 1)), minReplayTime, replayFactor*e.snapshot) {
		return false
	}
	e.entries = 0
	return true
}

// countReplayCost is called after each span. It does nothing on a Host without a disk, which never replays entries.
func (g *group) countReplayCost() {
	d := g.driver
	state, timed := g.state.(timedState)
	if timed && d.host.volatile == nil && g.replayCost.add(state.Spent(), len(d.groups)) && !g.view.Taking {
		g.requestSnapshot()
	}
}
