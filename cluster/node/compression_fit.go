package node

import (
	"sync/atomic"

	"duva/actor"
	"duva/cluster/session"
)

// RDB files, logs and some snapshots contain raw values, which load faster than the node can learn to compress them. We
// know that the data used to fit in memory, so when it approaches maxmemory, the node runs a training round and waits
// for the recompression pass instead of evicting. We call this a fitting. While it runs, nothing is evicted and the
// loader pauses.

// fitting holds the state of the current fitting, and the outcome of earlier ones.
type fitting struct {
	runs    atomic.Bool
	tight   atomic.Bool  // the last fitting ended near the limit, so the next one only starts above it
	backoff atomic.Int64 // bytes to load before trying again, after an unsuccessful fitting

	// The remaining fields are owned by the trainer actor.
	failures int64 // number of unsuccessful fittings
	trained  bool  // this fitting has started a training round
	saved    int64 // compression.saved when that round started
}

// fittingMargin is the headroom for the parts that are still in flight to one shard actor when the loader pauses.
const fittingMargin = loadAhead * 64 << 10

// nearLimit returns the memory usage at which a fitting is due.
func (n *Node) nearLimit(limit int64) int64 {
	return limit - min(limit/16, fittingMargin*int64(len(n.shards)))
}

// wantsFitting starts a fitting if one is due, and reports whether one is running.
func (a *shardActor) wantsFitting() bool {
	n, limit := a.node, a.limits.bytes
	f := &n.memory.compression.fitting
	possible := limit != 0 && a.limits.evicts && f.backoff.Load() <= 0 && a.isRecovering() && n.Config().Compression
	if !possible {
		return f.runs.Load()
	}
	if !f.tight.Load() {
		limit = n.nearLimit(limit)
	}
	if a.counted() > limit {
		f.runs.Store(true)
	}
	return f.runs.Load()
}

// isRecovering reports whether the actor is loading an RDB file or a snapshot, or replaying entries that predate this
// process.
func (a *shardActor) isRecovering() bool {
	start := 1000 * (a.node.nodeActor.began + 1)
	for _, s := range a.ownLogs {
		if at := s.AppliedTime(); s.install != nil || at != 0 && at < start {
			return true
		}
	}
	return a.node.shared.Refuses(session.Loading)
}

// continueFitting is called after a training round or a recompression pass, and reports whether the trainer has more
// work.
func (a *trainerActor) continueFitting(swept bool) bool {
	n, limit := a.node, a.node.Config().MaxMemory
	c := &n.memory.compression
	f, counted := &c.fitting, n.memory.counted(limit)
	tight := limit != 0 && counted > n.nearLimit(limit)
	gained := swept && c.saved.Load() > f.saved+limit/slackPart
	switch {
	case !f.runs.Load():
		return false
	// Train again as long as it helps, because an earlier round's sample may have missed the newest keys.
	case tight && (!f.trained || gained):
		f.trained, f.saved = true, c.saved.Load()
		a.visit(0)
		return true
	case tight && !swept:
		a.awaitSweep(0)
		return true
	case tight && counted > limit:
		f.failures++
		f.backoff.Store(f.failures * limit)
	}
	f.trained = false
	f.tight.Store(tight)
	f.runs.Store(false)
	return false
}

// awaitSweep notifies the trainer once the shard actors from owner onwards have nothing left to compress, or the node
// has room.
func (a *trainerActor) awaitSweep(owner int) {
	n := a.node
	if owner == len(n.shards) {
		n.memory.compression.trainer.Tell(trainerMessage{swept: true})
		return
	}
	shard := n.shards[owner]
	new(actor.Hold).StartAfter(n.sys, 0, func() {
		limit := shard.limits.bytes
		if limit == 0 || shard.counted() <= n.nearLimit(limit) || !shard.shrinkValues() {
			owner++
		}
		a.awaitSweep(owner)
	}, n.shardRefs[owner].Token())
}

// shrinkValues compresses a slice of values, and reports whether there may be more to do.
func (a *shardActor) shrinkValues() bool {
	_, more := a.space.Compress()
	freed := a.space.Free()
	a.publishUsage()
	return more || freed
}
