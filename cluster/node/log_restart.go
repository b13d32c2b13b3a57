package node

import "time"

// stopSnapshotTime is the time from the beginning of a stop after which it waits for no snapshot. Docker kills a server
// after 10 s, which is the shortest grace period, and the server also has to hand over its shards and finish its replies.
const stopSnapshotTime = 5 * time.Second

// PrepareRestart is the part of a stop that takes snapshots, if these make the restart shorter or if NeedsUses.
// A member of a cluster hands over its shards first, so the stop cannot be called off afterwards.
// spent is the time that the stop has taken so far. PrepareRestart calls done within a few seconds, on any goroutine.
func (n *Node) PrepareRestart(spent time.Duration, done func()) {
	if !n.preparesRestart() || spent >= stopSnapshotTime {
		done()
		return
	}
	n.ports.PrepareRestart(stopSnapshotTime-spent, done)
}

// preparesRestart reports whether a stop may take snapshots. It must not wait for a script.
func (n *Node) preparesRestart() bool {
	return n.ports.PrepareRestart != nil && n.HasLog() && !n.incomplete() && !n.RunsScript()
}

// NeedsUses reports whether keys may soon be evicted by their last use, which a snapshot has and a log has not. A cache
// that is half empty learns the uses anew before it is full.
func (n *Node) NeedsUses() bool {
	cfg := n.Config()
	return evictsByUse(cfg) && cfg.MaxMemory > 0 && n.memory.ofOwners() > cfg.MaxMemory/2
}

// ReplaysSlowly reports whether a replay of the log would spend most of its time on compressing values.
func (n *Node) ReplaysSlowly() bool {
	return n.Config().Compression && n.memory.compression.saved.Load() > n.memory.ofOwners()/2
}
