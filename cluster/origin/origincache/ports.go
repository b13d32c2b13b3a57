package origincache

import (
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/commit"
	"duva/cluster/session"
	"duva/resp"
)

// This file defines the interfaces through which the package calls its node. The adapters are in
// cluster/node/origins.go.

// Server is an Engine's view of its node. Any goroutine may call its methods, unless their comments say otherwise.
type Server interface {
	// Now returns the time at which commands take effect.
	Now() cache.Millis

	// Replicated reports whether the node belongs to a cluster that has all keys in one shard.
	Replicated() bool

	// Paused reports whether changing keys is currently forbidden, for example by CLIENT PAUSE or DEBUG SLEEP.
	Paused() bool

	// MemoryFull reports whether the node has reached maxmemory.
	MemoryFull() bool

	// Log returns the Log that orders the writes of a shard, or of Whole. The node must have a log. The result is nil
	// for a shard that a split has yet to create. A shard that has split keeps its Log, which is sealed.
	Log(shard int) *Log

	// Logs returns the Logs of the current shards, or a standalone server's only Log, if it has one. It does not
	// allocate, and the caller must not modify the result.
	Logs() []*Log

	// After runs f on the node actor after a delay, even if that actor's mailbox is full.
	After(pause time.Duration, f func())

	// HoldShards calls f after a delay, while holding all shard actors and the journal.
	HoldShards(pause time.Duration, f func())

	// HoldAll is like HoldShards, but also holds the node actor.
	HoldAll(pause time.Duration, f func())

	// Tracks reports whether any client has CLIENT TRACKING. The caller holds a shard actor.
	Tracks() bool

	// HasBlocked reports whether any client is blocked in a command such as BLPOP, on a node without a log. The caller
	// holds a shard actor.
	HasBlocked() bool

	// Wake makes the clients that are blocked on the given keys retry their commands. The caller holds a shard actor,
	// and must not use the slice afterwards.
	Wake(keys []cache.Key)

	// AnnounceAll calls ShardPort.Announce for every shard actor. The caller holds them all.
	AnnounceAll()

	// SumBacklogs calls Shard.SumBacklogs on every shard actor and adds up the results. The caller holds them all.
	SumBacklogs() []BacklogSum

	// RemoveSetting removes the origin with the given pattern from the configuration. The caller holds all actors.
	RemoveSetting(pattern string)
}

// Mailbox runs functions on a shard actor or on the journal. After each function, the actor completes the requests that
// have finished.
type Mailbox interface {
	// TellNext sends f as actor.Ref.TellNext does, so the caller must be in a turn of an actor. It returns false if the
	// mailbox is full or the node has stopped.
	TellNext(f func()) bool

	// After sends f after a delay, even if the mailbox is full, unless stop is called first. Any goroutine may call it.
	After(pause time.Duration, f func()) (stop func())
}

// ShardPort is a Shard's view of its shard actor. The caller holds that actor, unless a comment says otherwise.
type ShardPort interface {
	Mailbox

	// Tell sends f at once. It returns false if the mailbox is full or the node has stopped. Any goroutine may call it.
	Tell(f func()) bool

	// MustTell is like Tell, but panics if the mailbox is full.
	MustTell(f func())

	// Hold calls f later, while holding the actor. Unlike the Mailbox methods, it does not complete requests
	// afterwards. Any goroutine may call it.
	Hold(f func())

	// Announce sends the tracking invalidations and keyspace events for changes to the actor's keys. It must be called
	// before replying to the clients that are waiting for those changes.
	Announce()

	// Complete calls Announce, and ends the requests that the actor's logs have run or returned in this turn.
	Complete()

	// HasRoom reports whether maxmemory has room for the value that a call stores, or will have after evictions.
	HasRoom(c *cache.Call) bool

	// Settle evicts keys, or triggers eviction, if the stored values have exceeded maxmemory.
	Settle()

	// AdoptIndexes applies the current search index definitions to the actor's keys, so that cache.Space.Indexes is up
	// to date.
	AdoptIndexes()

	// Confirm uses a linearizable read to check that this node leads the given logs, which belong to the actor. On
	// success it runs the last callback while holding the actor. Otherwise it calls failed, from any goroutine.
	Confirm(logs []*Log, failed func(error), then func())
}

// LogPort is a Log's view of its node. Its Mailbox belongs to the log's actor, which is a shard actor or the journal.
// Unless a comment says otherwise, the caller holds a shard actor that owns keys of the log.
type LogPort interface {
	Mailbox

	// MustTellNext is like TellNext, but panics if the mailbox is full.
	MustTellNext(f func())

	// Submit passes the node's own commands to the log, in a later turn of the log's actor.
	Submit(p Proposal) *Batch

	// SubmitNow is like Submit, but a shard's log takes the commands in the current turn.
	SubmitNow(p Proposal) *Batch

	// Ours reports whether this node is responsible for the log, as its leader or as a standalone server. The latter is
	// responsible even while it replays the log.
	Ours() bool

	// AwaitsLead reports whether this node led the shard's parent until the split, and is about to lead the shard.
	AwaitsLead() bool

	// Installing reports whether a snapshot is replacing a shard's keys and backlogs, or failed while doing so. It is
	// always false for the journal.
	Installing() bool

	// Used reports whether a shard's log has applied any command, or installed a snapshot, since it was last reset. It
	// is always false for the journal.
	Used() bool

	// Bound returns the memory that a script or SORT in the next entry may add: see cache.Call.Bound.
	Bound() (bound, spare cache.Mebibytes)

	// Name returns the log's number as it appears in replies. Any goroutine may call it.
	Name() string
}

// Sender is the node's side of a request in a log. Every commit.Request's Sender must implement it. The log's actor
// calls it while it owns the request.
type Sender interface {
	// FromClient reports whether the request came from a client rather than from the node itself.
	FromClient() bool

	// MayBlock reports whether the request's next command may block, as BLPOP does.
	MayBlock() bool

	// Completion returns the join that hands the request back to its sender. It is nil for some of the node's own
	// requests, such as evictions and pops on behalf of blocked clients.
	Completion() *actor.Join

	// SetAwaited records whether the request is waiting for keys. If so, its client resubmits it to the same node,
	// instead of treating its return as a leadership change.
	SetAwaited(awaited bool)

	// SetNeedsLeader records whether only the shard's leader can run the request's next command.
	SetNeedsLeader(needs bool)
}

// senderOf returns the Sender of a request.
func senderOf(r *commit.Request) Sender { return r.Sender.(Sender) }

// Caller is the client of an ORIGIN command. Only Command.Run may call its methods, unless a comment says otherwise.
type Caller interface {
	// Later defers the reply until after Run returns. The returned function may be called once, from any goroutine. The
	// node actor then runs write in a separate turn.
	Later() (reply func(write func(*resp.Reply)))

	// LaterOr is like Later, for a command that may fail. If done is called with an error, the reply is prefix followed
	// by that error. Otherwise write appends the reply.
	LaterOr(prefix string, write func(*resp.Reply)) (done func(error))

	// Session returns the client's session.
	Session() *session.Session

	// Routes returns the routes that the session used to send the command here. It is nil on a standalone server.
	Routes() *session.Routes

	// SetSynced records whether the client sent ORIGIN SYNC on its own behalf. If so, its later reads must see the
	// deletions that it waited for, even with --reads local.
	SetSynced(synced bool)

	// Repeat makes the session route the command again. If the session finds no leader, reason becomes the reply. Only
	// the write function passed to Later's result may call it, instead of appending a reply.
	Repeat(reason string)
}
