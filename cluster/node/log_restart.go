package node

import "time"

// stopSnapshotTime is how long after the start of a shutdown we stop waiting for snapshots. Docker has the shortest
// grace period, killing the server after 10 s, and the server also has to hand over its shards and finish its replies.
const stopSnapshotTime = 5 * time.Second

// PrepareRestart takes snapshots during shutdown, if they make the restart faster or if NeedsUses is true. A cluster
// member hands over its shards first, so the shutdown cannot be canceled afterwards. spent is how long the shutdown has
// taken so far. done is called within a few seconds, on any goroutine.
func (n *Node) PrepareRestart(spent time.Duration, done func()) {
	if !n.preparesRestart() || spent >= stopSnapshotTime {
		done()
		return
	}
	n.ports.PrepareRestart(stopSnapshotTime-spent, done)
}

// preparesRestart reports whether a shutdown may take snapshots. The node must have a log and must not be loading its
// keys. No script may be running either, because the shutdown must not wait for one.
func (n *Node) preparesRestart() bool {
	return n.ports.PrepareRestart != nil && n.HasLog() && !n.incomplete() && !n.RunsScript()
}

// NeedsUses reports whether keys may soon be evicted based on their access history, which snapshots store but logs do
// not. A cache that is half empty relearns that history before it fills up.
func (n *Node) NeedsUses() bool {
	cfg := n.Config()
	return evictsByUse(cfg) && cfg.MaxMemory > 0 && n.memory.ofOwners() > cfg.MaxMemory/2
}

// ReplaysSlowly reports whether replaying the log is likely to spend most of its time compressing values. It judges
// that by how much memory compression saves.
func (n *Node) ReplaysSlowly() bool {
	return n.Config().Compression && n.memory.compression.saved.Load() > n.memory.ofOwners()/2
}
