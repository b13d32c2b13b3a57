package origincache

import (
	"log/slog"
	"slices"
	"sync/atomic"

	"duva/actor"
	"duva/cache"
	"duva/cluster/origin"
	"duva/cluster/session"
	"duva/config"
)

// Engine keeps one node's cache consistent with its origins. The work is spread over the shard actors, the logs and one
// actor per origin. The Engine holds their shared state and finds the right one for a key.
//
// It is not an actor itself. Each field is either constant after Start, atomic, or owned by the actor that its comment
// mentions. A node without origins also has an Engine, whose hot-path methods return immediately.
//
// An origin's ID is its index in the configuration, which package origin calls its line. A removed origin keeps its ID.
type Engine struct {
	server      Server
	sys         *actor.System
	layout      *cache.Layout
	shared      *session.Shared
	logger      *slog.Logger
	clustered   bool
	runID       string
	maxShards   int
	unsentBytes *atomic.Int64

	all     *cache.Space   // all keys, for functions that hold all shard actors; nil without origins
	shards  []*Shard       // indexed by shard actor number
	origins []*originActor // indexed by ID; nil if the node has no origins

	loadWaits  atomic.Int64 // requests that wait for missing keys
	loadBudget loadBudget
	behind     bool  // at least one origin has `write behind`
	minBacklog int64 // the smallest backlog option among those origins

	fill *fill // the running ORIGIN FILL, or nil; owned by the node actor
}

// allOrigins is used in place of an origin's ID to select all origins.
const allOrigins = -1

// Options are the parts of a node that an Engine uses.
type Options struct {
	Server Server
	System *actor.System
	Layout *cache.Layout
	Shared *session.Shared
	Logger *slog.Logger

	Clustered bool   // the node is a member of a cluster
	RunID     string // changes every time the node starts
	MaxShards int    // the maximum number of shards that the node can ever know about

	// UnsentBytes is the memory used by unsent and refused writes. The Engine keeps it up to date, and the node counts
	// it toward maxmemory.
	UnsentBytes *atomic.Int64
}

// Init prepares an Engine, which must not be copied afterwards. Every node calls it before it creates its shard actors.
func (e *Engine) Init(o Options) {
	*e = Engine{
		server: o.Server, sys: o.System, layout: o.Layout, shared: o.Shared, logger: o.Logger,
		clustered: o.Clustered, runID: o.RunID, maxShards: o.MaxShards, unsentBytes: o.UnsentBytes,
	}
}

// Start spawns an actor for each origin and makes the cache load missing keys. all covers the whole keyspace, and ports
// holds the driver for each of cfgs. A node with origins calls it once, after creating its shard actors and logs and
// before accepting clients.
func (e *Engine) Start(all *cache.Space, cfgs []config.Origin, ports []origin.Origin) {
	e.all = all
	for id := range cfgs {
		a := &originActor{engine: e, id: id, cfg: &cfgs[id], port: ports[id], size: firstSize}
		a.fresh.invalidations.Store(new(origin.Invalidations))
		a.fresh.unordered = origin.UnorderedIn(a.cfg.Get, a.cfg.Rows > 0)
		loads := e.layout.Owners * (1 + origin.MostLoads(e.layout.Owners))
		a.ref = actor.Spawn[originMessage](e.sys, "origin", 2*(loads+e.maxShards), a)
		e.origins = append(e.origins, a)
		a.scheduleProbe()
	}
	e.startBacklogs(cfgs)
	for _, s := range e.shards {
		for position, l := range s.logs {
			l.position = position
		}
		s.loader = newLoader(s, cfgs)
	}
	e.startHooks()
	all.SetOrigins(func(owner int) cache.Origins { return e.shards[owner].loader })
}

// Any reports whether the node was started with any origins. Any goroutine may call it.
func (e *Engine) Any() bool { return e.origins != nil }

// Len returns the number of origins, including removed ones. Any goroutine may call it.
func (e *Engine) Len() int { return len(e.origins) }

// presentOrigins returns the origins that have not been removed.
func (e *Engine) presentOrigins() []*originActor {
	return slices.DeleteFunc(slices.Clone(e.origins), func(o *originActor) bool { return o.removed.Load() })
}

// originOf returns a key's origin, or nil. Unlike configOf, it can be called without holding a shard actor.
func (e *Engine) originOf(key []byte) *originActor {
	for _, o := range e.presentOrigins() {
		if _, fits := origin.NewPattern(o.cfg.Pattern).Match(nil, key); fits {
			return o
		}
	}
	return nil
}

// configOf returns the configuration of a key's origin, or nil. The caller holds the key's shard actor.
func (e *Engine) configOf(k *cache.Key) *config.Origin {
	id := e.loaderOf(k).table.Line(k.Bytes)
	if id < 0 {
		return nil
	}
	return e.origins[id].cfg
}

// loaderOf returns the loader of the shard actor that owns a key.
func (e *Engine) loaderOf(k *cache.Key) *loader { return e.shards[e.layout.Owner(int(k.Shard))].loader }

// ownerOf returns the Shard of the actor that owns a key.
func (e *Engine) ownerOf(key []byte) *Shard {
	k := e.layout.Key(key)
	return e.loaderOf(&k).shard
}

// now returns the time at which commands take effect.
func (e *Engine) now() cache.Millis { return e.server.Now() }

// sharded reports whether the node is a member of a cluster whose keys are divided by slot.
func (e *Engine) sharded() bool { return e.clustered && !e.server.Replicated() }

// hasLog reports whether writes go through a log, as they do in a cluster or with appendonly.
func (e *Engine) hasLog() bool { return e.clustered || e.shared.Logged() }

// inLog reports whether a key belongs to a shard's log. Every key belongs to the log numbered Whole.
func (e *Engine) inLog(shard int, key []byte) bool {
	return shard == Whole || e.layout.Shard(e.layout.Slot(key)) == shard
}

// logPosition returns the position of a shard's log in its owner's lists of update queues and write queues.
func (e *Engine) logPosition(shard int) int {
	if !e.clustered {
		return 0
	}
	return e.server.Log(shard).position
}

// eachLed calls f for each log that this node leads, or is about to. The caller holds all shard actors.
func (e *Engine) eachLed(f func(*Log)) {
	for _, l := range e.server.Logs() {
		if l.port.Ours() || l.port.AwaitsLead() {
			f(l)
		}
	}
}
