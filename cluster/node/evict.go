package node

import (
	"duva/actor"
	"duva/cache"
	"duva/config"
)

// limits is the state that a shard actor needs to keep to maxmemory. It changes only while the tokens of all shard
// actors are held.
//
// Before a round with commands that may need memory, the actor compares the total with maxmemory. Beyond the limit, it
// evicts its own items until the total is within the limit or the actor is down to its fair share. If that is not
// enough, it asks the actors that use more than their share to evict. Only if none of them can evict anything does it
// go below its own share. If it has nothing left to evict either, it refuses the commands.
//
// As in Redis, a running command may exceed the limit; the actor evicts the excess right after the round. For large
// values it makes room before the round.
//
// All shares are equal, because keys spread evenly. A value larger than a share is soon evicted once the limit is
// reached.
//
// A turn evicts [reliefKeys] items and at least twice the bytes that the round adds. If more must be evicted, because
// maxmemory was lowered, further turns follow. Commands are not refused meanwhile.
type limits struct {
	bytes    int64 // maxmemory; 0: no limit, and the other fields have no meaning
	evicts   bool  // false: the policy is noeviction
	refusing bool  // the space refuses commands that may need memory
}

// relief asks a shard actor to evict items, because another actor needs memory or because its own last turn did not
// finish.
type relief struct{}

func (relief) toShard() {}

// Bounds on the evictions of one turn.
const (
	reliefKeys   = 256 // items that a turn may evict in any case: some 0.1 ms of work
	reliefMisses = 16  // searches without a result after which a turn ends
)

// setMemory puts maxmemory, its policy and maxmemory-clients in force. The caller holds the tokens of all shard actors,
// or they have not started yet.
func (n *Node) setMemory(cfg *config.Config) {
	n.all.SetEviction(evictionOf(cfg))
	n.all.SetEncodings(cache.Encodings{
		HashFields: int(cfg.HashEntries), HashBytes: int(cfg.HashValue), SetIntegers: int(cfg.SetIntegers),
		SortedSetMembers: int(cfg.SortedSetEntries), SortedSetBytes: int(cfg.SortedSetValue),
	})
	if !n.HasLog() { // otherwise replicas and a restart need the same bytes
		n.all.SetSketches(cache.Sketches{SparseBytes: int(max(1, cfg.SketchBytes)), Caches: true})
	}
	n.garbage.limit(cfg.MaxMemory)
	for _, a := range n.shards {
		a.limits.bytes = cfg.MaxMemory
		a.limits.evicts = cfg.MaxMemoryPolicy != config.NoEviction
		a.refuse(false)
		a.publishUsage()
	}
	n.memory.clientsLimit.Store(cfg.ClientsLimit())
	if cfg.MaxMemory == 0 || n.memory.counted(cfg.MaxMemory) <= cfg.MaxMemory {
		return
	}
	for _, a := range n.shards {
		if a.limits.evicts {
			n.askRelief(a.owner)
		}
	}
}

// evictionOf translates the eviction policy from the settings to the cache.
func evictionOf(cfg *config.Config) cache.Eviction {
	e := cache.Eviction{
		Samples: cfg.MaxMemorySamples, LogFactor: cfg.LFULogFactor, DecayMinutes: cfg.LFUDecayTime,
		Dense: cfg.MaxMemory != 0,
	}
	switch cfg.MaxMemoryPolicy {
	case config.AllKeysLFU, config.VolatileLFU:
		e.Order = cache.LeastFrequent
	case config.AllKeysRandom, config.VolatileRandom:
		e.Order = cache.AtRandom
	case config.VolatileTTL:
		e.Order = cache.NearestDeadline
	}
	switch cfg.MaxMemoryPolicy {
	case config.VolatileLRU, config.VolatileLFU, config.VolatileRandom, config.VolatileTTL:
		e.Volatile = true
	}
	return e
}

// full reports whether the node exceeds maxmemory and no actor can evict anything. Any goroutine may call it.
func (n *Node) full() bool {
	limit := n.Config().MaxMemory
	if limit == 0 || n.memory.counted(limit) <= limit {
		return false
	}
	for i := range n.memory.owners {
		if u := &n.memory.owners[i]; u.victim.Load() || u.crowded.Load() {
			return false
		}
	}
	return true
}

// askRelief sends a relief message to a shard actor, unless one is in its mailbox already.
func (n *Node) askRelief(owner int) {
	u := &n.memory.owners[owner]
	if u.asked.CompareAndSwap(false, true) && !n.shardRefs[owner].Tell(relief{}) {
		u.asked.Store(false)
	}
}

// fairShare returns the part of maxmemory that one shard actor may use when memory is short. The memory of clients is
// deducted first.
func (n *Node) fairShare(maxMemory int64) int64 {
	return (maxMemory - min(n.memory.ofClients(), maxMemory/2)) / int64(len(n.memory.owners))
}

// counted returns the memory that is compared with maxmemory.
func (a *shardActor) counted() int64 { return a.node.memory.counted(a.limits.bytes) }

// settle runs after each round. If maxmemory is set, it evicts whatever the round added beyond the limit.
func (a *shardActor) settle() {
	if a.limits.bytes == 0 {
		return
	}
	a.publishUsage()
	if (a.limits.evicts || a.crowded()) && a.counted() > a.limits.bytes && !a.node.pauses.still() {
		a.relieve(0, 0)
	}
}

// makeRoom evicts items so that a batch fits under maxmemory, if it is set. If that is impossible, the space refuses the commands of
// the batch that may need memory.
func (a *shardActor) makeRoom(b *cache.Batch) {
	if a.limits.bytes == 0 {
		return
	}
	brings := demand(b, a.limits.bytes)
	if brings == 0 {
		return
	}
	ahead := brings
	if ahead < chargedFrom {
		ahead = 0 // as in Redis, a running command may exceed the limit by a little
	}
	if a.counted()+ahead <= a.limits.bytes {
		a.refuse(false)
		return
	}
	a.refuse(ahead >= a.limits.bytes || !a.relieve(brings, ahead))
}

// demand returns the size of the arguments of all calls that may need memory; 0 if there is no such call. A call such
// as SETRANGE can make a long value of few bytes. If the value would be longer than maxmemory, demand adds maxmemory:
// the value could never stay, but many items would be evicted for it.
func demand(b *cache.Batch, maxMemory int64) (n int64) {
	for c := b.First; c != nil; c = c.Next {
		if c.Cmd.Flags&cache.DenyOOM != 0 {
			n++
			for _, arg := range c.Args {
				n += int64(len(arg))
			}
			if c.Cmd.Reach != 0 && c.Reach() > maxMemory {
				n += maxMemory // refuses the batch; adding the length could overflow
			}
		}
	}
	return n
}

// share returns the part of maxmemory that the actor may use when others need more.
func (a *shardActor) share() int64 { return a.node.fairShare(a.limits.bytes) }

// evictable returns the number of items that the policy allows the actor to evict.
func (a *shardActor) evictable() int {
	if !a.limits.evicts {
		return 0
	}
	return a.space.Evictable()
}

// copiesPart limits the table for CLIENT TRACKING to an eighth of its actor's share while memory is short. Beyond that,
// the actor drops keys from the table and sends invalidations to their clients. It does so before any actor evicts an
// item or refuses a command: reading a key again costs less than losing a value.
const copiesPart = 8

// leastCrowded is the size up to which a table for CLIENT TRACKING is never shrunk, because that would free next to
// nothing. So with a tiny maxmemory, commands are refused and do not wait for such a table.
const leastCrowded = 64 << 10

// crowded reports whether the table for CLIENT TRACKING exceeds its part of the share.
func (a *shardActor) crowded() bool {
	return int64(a.tracked.Bytes()) > max(leastCrowded, a.share()/copiesPart)
}

func (a *shardActor) refuse(refuse bool) {
	if a.limits.refusing != refuse {
		a.limits.refusing = refuse
		a.space.SetRefusing(refuse)
	}
}

// relieve evicts until the calls to come fit under maxmemory. brings is the size of their arguments. ahead is the same
// size if room for it must be made in advance, else 0. relieve reports whether the calls may run: it returns false if
// no actor has anything left to evict.
func (a *shardActor) relieve(brings, ahead int64) bool {
	if a.askCrowded() && ahead == 0 {
		return true
	}
	switch a.evictDownTo(a.share(), brings, ahead) {
	case withinLimit, unfinished:
		return true
	}
	return a.askOthers() || a.evictDownTo(0, brings, ahead) != exhausted
}

// askCrowded asks all actors with a crowded table for CLIENT TRACKING to shrink it, and reports whether there are any.
func (a *shardActor) askCrowded() (any bool) {
	for o := range a.node.memory.owners {
		if a.node.memory.owners[o].crowded.Load() {
			a.node.askRelief(o)
			any = true
		}
	}
	return any
}

// askOthers asks all actors that use more than their share to evict items, and reports whether there are any.
func (a *shardActor) askOthers() (any bool) {
	share := a.share()
	for o := range a.node.memory.owners {
		if u := &a.node.memory.owners[o]; o != a.owner && u.bytes.Load() > share && u.victim.Load() {
			a.node.askRelief(o)
			any = true
		}
	}
	return any
}

// outcome is the reason why a series of evictions ended.
type outcome uint8

const (
	withinLimit outcome = iota // the total fits under maxmemory, by the last published usages
	withinShare                // the actor has gone down to the given size
	unfinished                 // the turn has evicted enough; the actor has asked itself for another turn
	exhausted                  // the actor has nothing left to evict
)

// evictDownTo frees the memory of cleared databases and evicts items, until the actor uses at most the given number of
// bytes or the total and ahead fit under maxmemory. Then it publishes the actor's usage.
func (a *shardActor) evictDownTo(bytes, brings, ahead int64) outcome {
	if a.node.HasLog() {
		return a.proposeEvictions(bytes, ahead)
	}
	defer a.publishUsage()
	others := a.counted() - a.node.memory.owners[a.owner].bytes.Load()
	before := a.used()
	for keys, misses := 0, 0; ; {
		used := a.used()
		excess := used + others + ahead - a.limits.bytes
		left := a.evictable()
		switch {
		case excess <= 0:
			return withinLimit
		case used <= bytes:
			return withinShare
		case left == 0 && a.space.Free(): // the reply depends on all the memory that this frees
			continue
		case left == 0:
			return exhausted
		case misses == reliefMisses || keys >= reliefKeys && before-used >= 2*brings:
			a.node.askRelief(a.owner)
			return unfinished
		case a.space.Free():
			keys += reliefKeys // it takes about as long
			continue
		}
		excess = min(excess, used-bytes)
		n := a.evict(excess, 1+excess/max(1, used/int64(left)))
		keys += n
		if n == 0 {
			misses++
		}
	}
}

// proposeEvictions is evictDownTo for a node with a log: it proposes to evict items of the shards that this node leads.
// They count as evicted at once, so commands run meanwhile, and further evictions follow when these have been applied.
func (a *shardActor) proposeEvictions(bytes, ahead int64) outcome {
	a.publishUsage()
	used := a.used()
	excess := a.counted() + ahead - a.limits.bytes
	left := a.evictable()
	switch {
	case excess <= 0:
		return withinLimit
	case used <= bytes:
		return withinShare
	case a.evictions.busy:
		return unfinished
	case a.space.Free():
		a.node.askRelief(a.owner)
		return unfinished
	case left == 0:
		return exhausted
	}
	excess = min(excess, used-bytes)
	limit := min(1+excess/max(1, used/int64(left)), proposedItems)
	j := &a.evictions
	j.reset()
	for misses := 0; len(j.items) == 0 && misses < reliefMisses; misses++ {
		a.space.Victims(a.node.now(), a.node.sys.Uint64(), int(limit), j.evict)
	}
	if len(j.items) == 0 {
		return exhausted
	}
	j.start(a.node, func() {
		if j.refused() {
			actor.After(a.node.sys, a.node.sweepPeriod(), a.node.shardRefs[a.owner], shardMessage(relief{}))
			return
		}
		a.node.askRelief(a.owner)
	})
	return unfinished
}

// relief handles a relief message: it evicts items, or shrinks the table for CLIENT TRACKING, if the total still
// exceeds maxmemory.
func (a *shardActor) relief() {
	a.node.memory.owners[a.owner].asked.Store(false)
	if a.limits.bytes == 0 || a.node.pauses.still() {
		return
	}
	switch {
	case a.counted() <= a.limits.bytes:
	case a.crowded():
		a.tracked.Drop(reliefKeys)
		a.publishUsage()
		a.node.askRelief(a.owner)
	default:
		a.evictDownTo(a.share(), 0, 0)
	}
}

// evict evicts up to limit items and stops early when the actor uses the given number of bytes less. It returns the
// number of items that the cache proposed; 0 if it found none.
//
// The cache only names keys, and each eviction is a command. A member of a cluster proposes these commands instead of
// running them here: see proposeEvictions.
func (a *shardActor) evict(bytes, limit int64) int {
	j, now, goal := &a.evictions, a.node.sys.NowMillis(), a.used()-bytes
	j.reset()
	a.space.Victims(now, a.node.sys.Uint64(), int(min(limit, reliefKeys)), j.evict)
	j.build(a.node.layout, now)
	for i := range j.calls {
		if i > 0 && a.used() <= goal {
			break
		}
		c := &j.calls[i]
		c.Reply, c.Next = &j.batch.Reply, nil
		a.space.Do(c)
	}
	return len(j.calls)
}
