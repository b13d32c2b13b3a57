package node

import (
	"sync/atomic"

	"duva/actor"
	"duva/cluster/session"
)

// A dump, a log and some snapshots have raw values, which arrive faster than the node learns to compress them. They
// have fitted before, so when they near maxmemory, the node first runs a round of training and waits for its sweep.
// Meanwhile it evicts nothing, and the loader pauses.

// fitting is the state of that work.
type fitting struct {
	runs  atomic.Bool
	tight atomic.Bool  // the last one has ended near the limit, so the next one begins only above it
	rest  atomic.Int64 // bytes to load before the next one, because the last one was in vain

	// These belong to the trainer actor.
	misses  int64 // fittings that were in vain
	trained bool  // a round has begun for it
	saved   int64 // compression.saved at that time
}

// fittingMargin is the room for the parts that are on their way to one shard actor when the loader pauses.
const fittingMargin = loadAhead * 64 << 10

// nearLimit returns the counted memory from which a fitting is due.
func (n *Node) nearLimit(limit int64) int64 {
	return limit - min(limit/16, fittingMargin*int64(len(n.shards)))
}

// wantsFitting begins a fitting if one is due, and reports whether one runs.
func (a *shardActor) wantsFitting() bool {
	n, limit := a.node, a.limits.bytes
	f := &n.memory.compression.fitting
	possible := limit != 0 && a.limits.evicts && f.rest.Load() <= 0 && a.recovers() && n.Config().Compression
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

// recovers reports whether the actor gets keys from a file, or from entries that are older than the process.
func (a *shardActor) recovers() bool {
	start := 1000 * (a.node.nodeActor.began + 1)
	for _, s := range a.ownLogs {
		if at := s.AppliedTime(); s.install != nil || at != 0 && at < start {
			return true
		}
	}
	return a.node.shared.Refuses(session.Loading)
}

// continueFitting follows a round or its sweep, and reports whether the trainer has further work.
func (a *trainerActor) continueFitting(swept bool) bool {
	n, limit := a.node, a.node.Config().MaxMemory
	c := &n.memory.compression
	f, counted := &c.fitting, n.memory.counted(limit)
	tight := limit != 0 && counted > n.nearLimit(limit)
	gained := swept && c.saved.Load() > f.saved+limit/slackPart
	switch {
	case !f.runs.Load():
		return false
	case tight && (!f.trained || gained): // the survey of an earlier round may have missed the newest keys
		f.trained, f.saved = true, c.saved.Load()
		a.visit(0)
		return true
	case tight && !swept:
		a.awaitSweep(0)
		return true
	case tight && counted > limit:
		f.misses++
		f.rest.Store(f.misses * limit)
	}
	f.trained = false
	f.tight.Store(tight)
	f.runs.Store(false)
	return false
}

// awaitSweep tells the trainer when the shard actors from one on have nothing left to compress, or the node has room.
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

// shrinkValues compresses a slice of values, and reports whether more may follow.
func (a *shardActor) shrinkValues() bool {
	_, more := a.space.Compress()
	freed := a.space.Free()
	a.publishUsage()
	return more || freed
}
