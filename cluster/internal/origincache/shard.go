package origincache

import (
	"duva/cache"
	"duva/cluster/tracking"
	"duva/cluster/waiting"
)

// Shard is the part of an Engine in one shard actor. A load, a notice and a client's write may concern the same key at
// the same time, and the wrong order would leave an old value in the cache. So all decisions about a key are taken in
// the turns of the actor that owns it, where they need no lock.
//
// Only a holder of that actor may call the methods of a Shard. They may be called on a node without origins.
type Shard struct {
	loader *loader // nil: the node has no origins. Each request reads it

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

// SetLogs takes the Logs of the actor's present shards. A member of a cluster calls it whenever they change.
func (s *Shard) SetLogs(logs []*Log) { s.logs = logs }

// Sweep does the work that no request causes: it refreshes values before they expire, and repeats the commands that a
// log has refused. The actor calls it hz times a second, unless a pause forbids changes.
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

// NoteItems notes the values of origins among the items of a dump or snapshot, which the actor has just created. Such
// values need the same health checks and maintenance as those that this process has loaded.
func (s *Shard) NoteItems(items *cache.Items) {
	for i := items.Cursor(); s.loader != nil && i.Next(); {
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

// The calls by which a node changes keys because of their origins have these instead of the id of a client. The node's
// cache.Watcher recognizes them.
const (
	LoadingClient = -1 // a loaded value is stored
	SilentClient  = -2 // only the deadline of the value changes, so clients may keep their copies
)

// leads reports whether this node decides about the origin of a key: it is standalone, or leads the shard.
func (s *Shard) leads(k *cache.Key) bool {
	return !s.engine.clustered || s.engine.server.Log(int(k.Shard)).Leads()
}

// leadsSoon is leads, but also true between a split and the lead of its children. Work that only a leader does waits
// then, because no other node would do it.
func (s *Shard) leadsSoon(key []byte) bool {
	k := s.engine.layout.Key(key)
	return s.leads(&k) || s.engine.server.Log(int(k.Shard)).port.AwaitsLead()
}

// timeIn returns the time at which a change in a shard takes effect. A former leader with a faster clock may have
// written the last entry. Then a short TTL would be over at once if it began at the time of this node.
func (s *Shard) timeIn(shard int) cache.Millis {
	if !s.engine.clustered {
		return s.engine.now()
	}
	return s.engine.server.Log(shard).Time()
}

// logNumbers returns the numbers of the logs for the actor's keys. Without a log, all keys count as one log, too.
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
