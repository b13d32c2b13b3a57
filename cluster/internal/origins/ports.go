// Package origins runs read-through, write-through, write-behind and following on one node.
package origins

import (
	"log/slog"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/internal/commit"
	"duva/cluster/origin"
	"duva/cluster/session"
	"duva/cluster/tracking"
	"duva/cluster/waiting"
	"duva/config"
	"duva/resp"
)

// Server is the node around an Engine.
type Server interface {
	Now() cache.Millis
	Level() int
	Paused() bool
	Replicated() bool
	MemoryFull() bool
	CountUnsent(bytes int64)
	Tracks() bool
	Log(shard int) *Log
	Logs() []*Log
	Announce(owners []int)
	Wake(keys []cache.Key)
	Settings() []config.Origin
	RemoveSetting(pattern string)
	Report() []BacklogSum
	Later(pause time.Duration, f func())
}

// Mailbox runs functions in the turns of one actor.
type Mailbox interface {
	Tell(f func()) bool
	TellNext(f func()) bool
	After(pause time.Duration, f func()) (stop func())
}

// ShardPort is a shard actor.
type ShardPort interface {
	Mailbox
	Complete()
	Settle()
	HasRoom(c *cache.Call) bool
	AdoptIndexes()
	Confirm(shards []int, failed func(error), then func())
	Logs() []*Log
}

// LogPort is a log.
type LogPort interface {
	Mailbox
	Submit(b *cache.Batch, done *actor.Join, judge commit.Judge, urgent, now bool)
	AwaitsLead() bool
	Used() bool
	Bound() cache.Mebibytes
}

// Sender is the commit.Sender of a request.
type Sender interface {
	Request() Request
}

// Request shows the parts of a node's request that origins use.
type Request struct {
	Batch              *cache.Batch
	Done               *actor.Join
	Shard              int
	FromClient         bool
	Awaited, Elsewhere *bool
}

// Caller is the client of an ORIGIN command.
type Caller interface {
	Later() func(func(*resp.Reply))
	Session() *session.Session
	Routes() *session.Routes
	SetSynced(bool)
	Repeat() func(reason string)
}

// Options are the fixed parts of a node.
type Options struct {
	Server    Server
	System    *actor.System
	Layout    *cache.Layout
	Shared    *session.Shared
	Logger    *slog.Logger
	Ports     []origin.Origin
	Clustered bool
	RunID     string
	Tokens    *[]actor.Token
}

// ShardOptions are the fixed parts of a shard actor.
type ShardOptions struct {
	Port    ShardPort
	Owner   int
	Space   *cache.Space
	Tracked *tracking.Table
	Watched *waiting.Table
}
