package node

import (
	"duva/cache"
	"duva/config"
)

// limits is the state that a shard actor needs to keep to maxmemory. It changes only while the tokens of all shard
// actors are held.
//
// Eviction is one policy for the whole node. Each actor publishes the coldness of the keys that it would evict next, and evicts only keys
// that are about as cold as the coldest of any actor. If it has none, it asks the others. This file has the parts that all nodes share.
// A node without a log evicts between the commands of a batch: see evict_standalone.go. With a log, evictions are
// commands in the log: see evict_log.go.
type limits struct {
	bytes  int64 // maxmemory; 0: this node has no limit
	evicts bool  // false: the policy is noeviction
}

// relief asks a shard actor to make room: another actor needs memory, its own last turn did not finish, or a node has sent new quotas.
type relief struct{}

func (relief) toShard() {}

// Bounds on the evictions of one turn.
const (
	reliefSamples = 2048 // items rated before the turn ends: about 80 victims, or 0.2 ms in a large cache
	reliefKeys    = 256  // keys dropped from the table for CLIENT TRACKING
	reliefMisses  = 4    // searches without a result after which a turn ends
)

// setMemory puts maxmemory, its policy and maxmemory-clients in force. The caller holds the tokens of all shard actors,
// or they have not started yet.
func (n *Node) setMemory(cfg *config.Config) {
	protection := n.setPolicy(cfg)
	eviction := evictionOf(cfg)
	eviction.Volatile = eviction.Volatile || protection == config.ProtectsPersistent
	eviction.AllKeys = protection == config.ProtectsNone
	n.all.SetEviction(eviction)
	n.all.SetEncodings(cache.Encodings{
		HashFields: int(cfg.HashEntries), HashBytes: int(cfg.HashValue), SetIntegers: int(cfg.SetIntegers),
		SetMembers: int(cfg.SetEntries), SetBytes: int(cfg.SetValue),
		SortedSetMembers: int(cfg.SortedSetEntries), SortedSetBytes: int(cfg.SortedSetValue),
	})
	termsOf(cfg, Level).Configure(n.all) // an entry of a log brings its own values
	if !n.HasLog() {                     // otherwise replicas and a restart need the same bytes
		n.all.SetSketches(cache.Sketches{SparseBytes: int(max(1, cfg.SketchBytes)), Caches: true})
	}
	n.all.SetCompression(compressionOf(cfg, &n.ports))
	n.planMemory(cfg)
	for _, a := range n.shards {
		a.limits.bytes = cfg.MaxMemory
		a.limits.evicts = protection != config.ProtectsAll
		a.measureAll()
		a.publishUsage()
		a.compressor.used = a.compressor.used || cfg.Compression // only now, because the node may not be complete yet
	}
	n.memory.clientsLimit.Store(cfg.ClientsLimit())
	if cfg.MaxMemory == 0 || n.memory.counted(cfg.MaxMemory) <= cfg.MaxMemory {
		return
	}
	for owner := range n.shards {
		n.askRelief(owner)
	}
}

// evictionOf translates the eviction policy from the settings to the cache.
func evictionOf(cfg *config.Config) cache.Eviction {
	e := cache.Eviction{
		Samples: cfg.MaxMemorySamples, LogFactor: cfg.LFULogFactor, DecayMinutes: cfg.LFUDecayTime,
		Dense: cfg.MaxMemory != 0, Limit: cfg.MaxMemory,
		Volatile: cfg.MaxMemoryPolicy.Protection() == config.ProtectsPersistent,
	}
	switch cfg.MaxMemoryPolicy {
	case config.AllKeysLFU, config.VolatileLFU:
		e.Order = cache.LeastFrequent
	case config.AllKeysRandom, config.VolatileRandom:
		e.Order = cache.AtRandom
	case config.VolatileTTL:
		e.Order = cache.NearestDeadline
	case config.AllKeysLRM, config.VolatileLRM:
		e.Order = cache.LeastModified
	case config.AllKeysLHD, config.VolatileLHD:
		e.Order = cache.LeastHitDensity
	}
	return e
}

// full reports whether the node exceeds maxmemory and no actor can evict anything. Any goroutine may call it.
func (n *Node) full() bool {
	limit := n.Config().MaxMemory
	return limit != 0 && n.memory.counted(limit) > limit && !n.memory.evictable() && !n.memory.shrinking()
}

// askRelief sends a relief message to a shard actor, unless one is in its mailbox already.
func (n *Node) askRelief(owner int) {
	u := &n.memory.owners[owner]
	if u.asked.CompareAndSwap(false, true) && !n.shardRefs[owner].Tell(relief{}) {
		u.asked.Store(false)
	}
}

// relieveAfterInput is askRelief for work that may last long. The requests that have reached the sockets run before
// its next slice. Any goroutine may call it.
func (a *shardActor) relieveAfterInput() {
	if a.node.memory.owners[a.owner].asked.CompareAndSwap(false, true) {
		a.inBackground(0, func() { a.Receive(relief{}) })
	}
}

// counted returns the memory that is compared with maxmemory.
func (a *shardActor) counted() int64 { return a.node.memory.counted(a.limits.bytes) }

// settleReads runs after a round that only reads. Its client waits for no eviction or compression, but the round may
// have taken memory, as for CLIENT TRACKING.
func (a *shardActor) settleReads() {
	a.publishUsage()
	if m := &a.node.memory; a.counted() > a.limits.bytes && (m.evictable() || m.shrinking()) {
		a.relieveAfterInput()
	}
}

// settle runs after any other round. If maxmemory is set, it evicts whatever the round added beyond the limit, or causes that.
func (a *shardActor) settle() {
	if a.limits.bytes == 0 {
		return
	}
	a.free(0)
	a.publishUsage()
	n := a.node
	if a.counted() <= a.limits.bytes || n.pauses.still() || n.askCrowded() || !n.memory.evictable() {
		return
	}
	switch {
	case n.quotas != nil:
		n.quotas.reportUrgently()
	case n.journaled():
		n.journal.closeSoon()
	default:
		a.evict(0)
	}
}

// relief handles a relief message. While the node exceeds maxmemory, it first frees memory that no key needs.
func (a *shardActor) relief() {
	n := a.node
	if a.limits.bytes != 0 && !n.pauses.still() {
		if a.crowded() && (a.counted() > a.limits.bytes || n.HasLog() && a.counted() > a.limits.bytes-a.limits.bytes/slackPart*2) {
			a.tracked.Drop(reliefKeys)
			a.relieveAfterInput()
		}
	}
	a.free(0)
	switch {
	case n.quotas != nil:
		a.relieveShards()
	case n.journaled():
		n.journal.closeSoon() // writes may wait for room
	}
	a.settle()
}

// free frees a slice of the memory of deleted containers and cleared databases, and reports whether there was one. Then the actor continues
// in a later turn, and no actor evicts meanwhile. For lacking, see compressFirst.
func (a *shardActor) free(lacking int64) bool {
	freed := a.space.Free() || a.compressFirst(lacking)
	if freeing := &a.node.memory.owners[a.owner].freeing; freeing.Load() != freed {
		freeing.Store(freed)
	}
	if freed {
		a.relieveAfterInput()
	}
	return freed
}

// hasRoom reports whether there is memory for a value that the node stores by itself, or will be after evictions.
func (a *shardActor) hasRoom(c *cache.Call) bool {
	brings, n := a.space.Growth(c).Brings, a.node
	reach := a.limits.bytes
	switch {
	case a.space.Judge(c) != cache.Accepted:
		return false
	case n.Clustered():
		room, _ := a.roomOf(n.logOf(int(c.Keys[0].Shard)))
		reach = min(room.Reach, room.Limit)
	case a.limits.bytes == 0:
		return true
	case !n.memory.evictable() && !n.memory.shrinking():
		reach -= a.counted()
	}
	return brings < reach || reach > 0 && brings < chargedFrom
}

// evictable reports whether the policy allows the eviction of some item of the actor, here or by the leader of its shard.
func (a *shardActor) evictable() bool {
	if !a.node.Clustered() {
		return a.limits.evicts && a.space.HasEvictable()
	}
	for s := range a.logs {
		follows := !s.Leads() && a.ownReport != nil && a.node.quotas.rowOf(a.ownReport, s.Number) != nil
		if follows && s.cold != 0 || a.limits.evicts && a.space.EvictableIn(s.Number) > 0 {
			return true
		}
	}
	return false
}

// measureAll samples and publishes the coldness of all keys of an actor of a node that stands alone.
func (a *shardActor) measureAll() cache.Coldness {
	var cold cache.Coldness
	if a.limits.bytes != 0 && a.limits.evicts && !a.node.Clustered() {
		cold = a.space.Coldness(cache.AllShards, a.node.now(), a.node.sys.Uint64())
		a.measuredBytes = a.space.Live()
	}
	a.node.memory.owners[a.owner].cold.Store(uint64(cold))
	return cold
}

// coldestOf returns the actor with the coldest keys among some owners, or nil if none has keys to evict.
func (n *Node) coldestOf(owners []int) (a *shardActor) {
	coldest := uint64(0)
	for _, o := range owners {
		if cold := n.memory.owners[o].cold.Load(); cold > coldest {
			a, coldest = n.shards[o], cold
		}
	}
	return a
}

// choose adds the eviction of keys of a shard, or of cache.AllShards, to a job, until they have the given bytes or the job has so many items.
// It takes only keys whose coldness reaches floor, and returns their bytes.
func (a *shardActor) choose(j *job, shard int, floor cache.Coldness, bytes int64, items int) (chosen int64) {
	if !a.limits.evicts || a.free(bytes) || a.node.memory.freeing() {
		return 0
	}
	now := a.node.now()
	add := func(v cache.Victim) {
		if j.evict(v) {
			chosen += v.Bytes
		}
	}
	for misses := 0; chosen < bytes && len(j.items) < items && len(j.text) < proposedText && misses < reliefMisses; {
		before := chosen
		a.space.Coldest(shard, now, a.node.sys.Uint64(), floor, bytes-chosen, add)
		if chosen == before {
			misses++
		}
	}
	return chosen
}

// copiesPart limits the table for CLIENT TRACKING to an eighth of its actor's share of maxmemory while memory is short. Beyond that,
// the actor drops keys from the table and sends invalidations to their clients. It does so before any actor evicts an
// item or refuses a command: reading a key again costs less than losing a value.
const copiesPart = 8

// leastCrowded is the size up to which a table for CLIENT TRACKING is never shrunk, because that would free next to
// nothing. So with a tiny maxmemory, commands are refused and do not wait for such a table.
const leastCrowded = 64 << 10

// crowded reports whether the table for CLIENT TRACKING exceeds its part of maxmemory.
func (a *shardActor) crowded() bool {
	bytes, limit := int64(a.tracked.Bytes()), a.limits.bytes
	if bytes <= leastCrowded {
		return false
	}
	return bytes > (limit-a.node.memory.sheet().CountedClients())/int64(len(a.node.shards))/copiesPart
}

// askCrowded asks all actors with a crowded table for CLIENT TRACKING to shrink it, and reports whether there are any.
func (n *Node) askCrowded() (found bool) {
	for o := range n.memory.owners {
		if n.memory.owners[o].crowded.Load() {
			n.askRelief(o)
			found = true
		}
	}
	return found
}
