package origincache

import (
	"duva/cache"
	"duva/cluster/node/tracking"
	"duva/cluster/node/waiting"
)

// Shard is the Engine's state for one shard actor. A load, a notice and a client's write may affect the same key at the
// same time, and handling them in the wrong order would leave an old value in the cache. So all decisions about a key
// are made on the actor that owns it, where they need no lock.
//
// Callers of a Shard's methods must hold that actor. The exported methods are safe to call on a node without origins.
type Shard struct {
	loader *loader // nil if the node has no origins; read on every request

	engine  *Engine
	port    ShardPort
	owner   int
	space   *cache.Space
	tracked *tracking.Table
	watched *waiting.Table
	logs    []*Log // see SetLogs
}

// ShardOptions are the parts of a shard actor that a Shard uses.
type ShardOptions struct {
	Port    ShardPort
	Space   *cache.Space    // the actor's keys
	Tracked *tracking.Table // the clients that may hold copies of them
	Watched *waiting.Table  // the keys that clients watch
}

// Init adds a Shard to an Engine. The node calls it for each shard actor in the order of their numbers, before
// Engine.Start. The Shard must not be copied afterwards.
func (s *Shard) Init(e *Engine, o ShardOptions) {
	*s = Shard{engine: e, port: o.Port, owner: len(e.shards), space: o.Space, tracked: o.Tracked, watched: o.Watched}
	e.shards = append(e.shards, s)
}

// SetLogs sets the Logs of the actor's current shards. A cluster member calls it whenever they change.
func (s *Shard) SetLogs(logs []*Log) { s.logs = logs }

// Sweep does the periodic background work: it refreshes values before they expire, and retries the commands that a log
// refused. The actor calls it from its own periodic sweep, but not while a pause forbids writes.
func (s *Shard) Sweep(now cache.Millis) {
	if s.loader == nil {
		return
	}
	s.expireOverLimit(now)
	s.refresh(now)
	if s.engine.hasLog() {
		s.sendAgain(now)
		s.unloadPostponed(now)
		s.announceCleanups()
	}
}

// NoteItems registers the origin values among the items that the actor has just created from an RDB file or snapshot.
// They need the same health checks and maintenance as values that this process loaded.
func (s *Shard) NoteItems(items *cache.Items) {
	for i := items.Keys(); s.loader != nil && i.Next(); {
		if id := s.loader.table.Line(i.Key); id >= 0 && i.DB == 0 && i.Loaded {
			s.engine.origins[id].noteCached(i.Key, i.Deadline)
			if looksEdited(i.Deadline, i.Firm) {
				s.loader.maintenance[id].edit(i.Key)
			}
			if m := s.loader.maintenance[id]; i.Firm {
				m.noteFirm(i.Deadline)
				m.planScan()
			}
		}
	}
}

// Calls that apply the result of a load to the cache use these values in place of a client ID. The node's cache.Watcher
// recognizes them.
const (
	LoadingClient = -1 // the call stores a value, or deletes a key that its origin does not have
	SilentClient  = -2 // only the deadline of the value changes, so clients may keep their copies

	// UncachedClient lends a value that must not be cached. Clients must drop their copies, but a WATCH stays valid.
	UncachedClient = -3
)

// leads reports whether this node is the one that talks to a key's origin, because it is standalone or leads the shard.
func (s *Shard) leads(k *cache.Key) bool {
	return !s.engine.clustered || s.engine.server.Log(int(k.Shard)).Leads()
}

// leadsSoon is like leads, but is also true after a split while this node waits to lead the child shard. Leader-only
// work must be kept during that time, because no other node would do it.
func (s *Shard) leadsSoon(key []byte) bool {
	k := s.engine.layout.Key(key)
	return s.leads(&k) || s.engine.server.Log(int(k.Shard)).port.AwaitsLead()
}

// timeIn returns the time at which a change in a shard takes effect. A former leader with a faster clock may have
// written the last entry, in which case a short TTL based on this node's clock would expire immediately.
func (s *Shard) timeIn(shard int) cache.Millis {
	if !s.engine.clustered {
		return s.engine.now()
	}
	return s.engine.server.Log(shard).Time()
}

// logNumbers returns the numbers of the logs for the actor's keys. On a standalone server that is Whole, even if there
// is no log.
func (s *Shard) logNumbers() (numbers []int) {
	if !s.engine.clustered {
		return []int{Whole}
	}
	for _, l := range s.logs {
		numbers = append(numbers, l.Number)
	}
	return numbers
}

// afterBatch calls f in a turn of the actor when a batch has ended.
func (s *Shard) afterBatch(b *Batch, f func()) { b.Done.OnZero(func() { s.port.MustTell(f) }) }
