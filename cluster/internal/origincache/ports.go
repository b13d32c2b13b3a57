package origincache

import (
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/internal/commit"
	"duva/cluster/session"
	"duva/resp"
)

// This file has all that the package needs from its node. The adapters are in cluster/node/origins.go.

// Server is the node around an Engine. Any goroutine may call its methods, unless their comments say otherwise.
type Server interface {
	// Now returns the time at which commands take effect.
	Now() cache.Millis

	// Level returns the feature level in force: see package level.
	Level() int

	// Replicated reports whether the node belongs to a cluster that has all keys in one shard.
	Replicated() bool

	// Paused reports whether CLIENT PAUSE or DEBUG SLEEP forbids changes of the keys.
	Paused() bool

	// MemoryFull reports whether the node has reached maxmemory.
	MemoryFull() bool

	// Log returns the Log that orders the writes of a shard, or of Whole. The node must have a log. The result is nil
	// for a shard that no split has created yet. A shard that has split keeps its Log, which is sealed.
	Log(shard int) *Log

	// Logs returns the Logs of the present shards, the only one of a standalone server, or none. It does not allocate,
	// and the caller must not change the result.
	Logs() []*Log

	// After calls f in a turn of the node actor, after a pause. It does so even if that actor's mailbox is full.
	After(pause time.Duration, f func())

	// HoldShards calls f after a pause, while it holds all shard actors and the journal.
	HoldShards(pause time.Duration, f func())

	// HoldAll is HoldShards, but holds the node actor too.
	HoldAll(pause time.Duration, f func())

	// Tracks reports whether any client has CLIENT TRACKING. The caller holds a shard actor.
	Tracks() bool

	// HasBlocked reports whether any client of a node without a log waits in a command such as BLPOP. The caller holds
	// a shard actor.
	HasBlocked() bool

	// Wake makes the clients that wait for some keys in that way send their commands again. The caller holds a shard
	// actor, and passes the memory of the keys.
	Wake(keys []cache.Key)

	// AnnounceAll is ShardPort.Announce for all shard actors. The caller holds them.
	AnnounceAll()

	// SumBacklogs adds up the results of Shard.SumBacklogs, which it calls anew. The caller holds all shard actors.
	SumBacklogs() []BacklogSum

	// RemoveSetting removes the origin with a pattern from the settings. The caller holds all actors.
	RemoveSetting(pattern string)
}

// Mailbox runs functions in the turns of a shard actor or of the journal. After each of them, the actor completes the
// requests that have ended.
type Mailbox interface {
	// TellNext sends f as actor.Ref.TellNext does, so the caller must be in a turn of an actor. It returns false if the
	// mailbox is full or the node has stopped.
	TellNext(f func()) bool

	// After sends f after a pause, unless stop is called first. It does so even if the mailbox is full. Any goroutine
	// may call it.
	After(pause time.Duration, f func()) (stop func())
}

// ShardPort is the shard actor around a Shard. The caller holds that actor, unless a comment says otherwise.
type ShardPort interface {
	Mailbox

	// Tell sends f at once. It returns false if the mailbox is full or the node has stopped. Any goroutine may call it.
	Tell(f func()) bool

	// MustTell is Tell for a function that must not be lost. It panics if the mailbox is full.
	MustTell(f func())

	// Hold calls f later, while it holds the actor. Unlike a Mailbox, it completes no requests afterwards. Any
	// goroutine may call it.
	Hold(f func())

	// Announce sends the invalidations and the keyspace events that changes of the actor's keys have caused. It must
	// precede the replies to the clients that wait for these changes.
	Announce()

	// Complete calls Announce, and ends the requests that the actor's logs have run or returned in this turn.
	Complete()

	// HasRoom reports whether maxmemory has room for the value that a call stores, or will have after evictions.
	HasRoom(c *cache.Call) bool

	// Settle evicts keys, or causes that, if the stored values have exceeded maxmemory.
	Settle()

	// AdoptIndexes gives the actor's keys the present definitions of search indexes, so that cache.Space.Indexes is up
	// to date.
	AdoptIndexes()

	// Confirm checks with a linearizable read that this node leads some of the actor's logs. Afterwards it calls either
	// failed from any goroutine, or then while it holds the actor.
	Confirm(logs []*Log, failed func(error), then func())
}

// LogPort is the part of the node around a Log. Its Mailbox is that of the log's actor: the owner of the shard, or the
// journal. The caller holds an owner of the log's keys, unless a comment says otherwise.
type LogPort interface {
	Mailbox

	// MustTellNext is TellNext for a function that must not be lost. It panics if the mailbox is full.
	MustTellNext(f func())

	// Submit passes commands of the node itself to the log, in a later turn of the log's actor.
	Submit(p Proposal) *Batch

	// SubmitNow is Submit, but the log of a shard takes the commands in this turn.
	SubmitNow(p Proposal) *Batch

	// Ours reports whether this node answers for the log: it is the leader, or a standalone server, which does so even
	// while it replays the log.
	Ours() bool

	// AwaitsLead reports whether this node has led the shard's parent until its split, and is about to lead the shard.
	AwaitsLead() bool

	// Installing reports whether a snapshot is replacing the keys and the backlogs, or has failed to.
	Installing() bool

	// Used reports whether the log has applied any command, or installed a snapshot, since it was last reset.
	Used() bool

	// Bound returns the memory that a script or SORT in the next entry may add: see cache.Call.Bound.
	Bound() (bound, spare cache.Mebibytes)

	// Name returns the number of the log as replies show it. Any goroutine may call it.
	Name() string
}

// Sender is the node's side of a request in a log. The Sender of each commit.Request must implement it. The actor of
// the log calls it while it owns the request.
type Sender interface {
	// FromClient reports whether a client has sent the request, and not the node itself.
	FromClient() bool

	// MayBlock reports whether the next command of the request may wait for a value, as BLPOP does.
	MayBlock() bool

	// Completion returns the join that returns the request to its client. It is nil if nobody waits in that way, as
	// with evictions and the pops of blocked clients.
	Completion() *actor.Join

	// SetAwaited notes whether the request waits for keys. Its client then sends it to the same node again, and does
	// not take its return for a change of the leader.
	SetAwaited(awaited bool)

	// SetNeedsLeader notes whether only the leader of the shard can run the next command of the request.
	SetNeedsLeader(needs bool)
}

// senderOf returns the Sender of a request.
func senderOf(r *commit.Request) Sender { return r.Sender.(Sender) }

// Caller is the client of an ORIGIN command. Only Command.Run may call its methods, unless a comment says otherwise.
type Caller interface {
	// Later postpones the reply until after Run. Any goroutine may call the result, once. The node actor then runs
	// write in a turn of its own.
	Later() (reply func(write func(*resp.Reply)))

	// LaterOr is Later for a command that may fail. If done gets an error, the reply is this error behind the prefix.
	// Otherwise write appends the reply.
	LaterOr(prefix string, write func(*resp.Reply)) (done func(error))

	// Session returns the session of the client.
	Session() *session.Session

	// Routes returns the routes by which the session has sent the command here. It is nil on a standalone server.
	Routes() *session.Routes

	// SetSynced notes whether the client has sent ORIGIN SYNC for itself. From then on its reads must see the deletions
	// for which it has waited, even with --reads local.
	SetSynced(synced bool)

	// Repeat makes the session route the command again. The reason becomes the reply if it finds no leader. Only the
	// write function of Later may call it, instead of appending a reply.
	Repeat(reason string)
}
