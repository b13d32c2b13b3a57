package node

import (
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cache/script"
	"duva/cluster/acl"
	"duva/cluster/commit"
	"duva/cluster/commit/entry"
	"duva/cluster/findings"
	"duva/config"
	"duva/persist/vfs"
	"duva/resp"
)

// Shape holds the properties of a server or cluster that affect how its log is applied.
type Shape struct {
	Shards     int // the cluster's initial shard count; 0 for a standalone server, whose only shard is Whole
	Replicated bool
	Databases  int
	SpreadKeys string // the cluster's permanent spread-keys list
}

// Offline rebuilds one shard from a snapshot and log entries, using the same code as a normal startup. It is a node
// with no clients, peers or files, and with active expiration turned off. Its methods are synchronous. After an error,
// the caller must call Close.
type Offline struct {
	node     *Node
	shard    int
	applying offlineWitness
	panicked chan error // buffers the first panic
}

// EntryError means that a log entry has caused a panic.
type EntryError struct {
	Index uint64
	err   error
}

func (e *EntryError) Error() string {
	return fmt.Sprintf("entry %d cannot be applied: %v", e.Index, e.err)
}

// NewOffline returns an empty shard. shard must be Whole or one of the cluster's initial shards.
func NewOffline(shape Shape, shard int) (*Offline, error) {
	cfg, err := config.Load(nil, nil, nil)
	if err != nil {
		return nil, err
	}
	cfg.Shards, cfg.Databases, cfg.MaxMemory, cfg.Save = max(shape.Shards, 1), shape.Databases, 0, nil
	cfg.Compression = true     // uncompressed, the data of a node that used compression may not fit in RAM
	cfg.RDBCompression = false // compressing the dump would prolong the outage
	o := &Offline{shard: shard, panicked: make(chan error, 1)}
	ports := Ports{Cores: 1, Disk: vfs.Discard, Witness: &o.applying}
	switch {
	case shape.Shards == 0:
		ports.Journal = closedJournal{}
	case shape.Replicated:
		ports.Cluster, ports.Submitter = noPeers{}, noPeers{}
	default:
		ports.Cluster = noPeers{}
	}
	o.node = New(actor.New(actor.Options{OnPanic: o.notePanic}), cfg, ports)
	if shape.SpreadKeys != "" {
		o.node.layout.Spread.Set(shape.SpreadKeys)
	}
	o.node.lazy.Store(true)
	o.applying.node = o.node
	return o, nil
}

func (o *Offline) notePanic(_ string, value any, _ []byte) {
	err := fmt.Errorf("%v", value)
	if index := o.applying.open.Load(); index != 0 {
		err = &EntryError{index, err}
	}
	select {
	case o.panicked <- err:
	default:
	}
}

// await calls f with all shard actors held, and waits until done is called or an actor panics.
func (o *Offline) await(f func(done func(error))) error {
	ended := make(chan error, 1)
	done := func(err error) { ended <- err }
	new(actor.Hold).Start(func() { f(done) }, o.node.shardTokens()...)
	select {
	case err := <-ended:
		return err
	case err := <-o.panicked:
		return err
	}
}

// Install replaces the keys with those in a snapshot.
func (o *Offline) Install(snapshot io.Reader) error {
	return o.await(func(done func(error)) { o.node.InstallShard(o.shard, snapshot, done) })
}

// Apply applies entries, and returns the timestamps of those that ran a flush.
func (o *Offline) Apply(entries []Entry) (flushes []cache.Millis, err error) {
	o.applying.flushes = nil
	err = o.await(func(done func(error)) { o.node.Apply(o.shard, entries, func() { done(nil) }) })
	return o.applying.flushes, err
}

// Descend turns the shard into the given descendant by splitting it repeatedly, and deletes the keys in all other
// slots.
func (o *Offline) Descend(to int) error {
	if to == o.shard {
		return nil
	}
	n := o.node
	parent, ok := n.layout.Parent(to)
	if !ok {
		return fmt.Errorf("shard %d does not descend from shard %d", to, o.shard)
	}
	if err := o.Descend(parent); err != nil {
		return err
	}
	o.shard = to
	return o.await(func(done func(error)) {
		n.SplitShard(parent, func() {
			for _, child := range n.layout.Children(parent) {
				if child != to {
					n.shards[n.layout.Owner(child)].space.ClearShard(child)
				}
			}
			done(nil)
		})
	})
}

// Count returns the number of keys, and the number of writes that have not reached their origins, including rejected
// ones.
func (o *Offline) Count() (keys int64, unsent int, err error) {
	err = o.await(func(done func(error)) {
		stats := o.node.all.Stats()
		keys = keysOf(&stats)
		unsent = o.node.logOf(o.shard).origins.Missing()
		done(nil)
	})
	return keys, unsent, err
}

// Dump writes the keys as an RDB file. See Node.BackupShard.
func (o *Offline) Dump(w io.Writer) error {
	return o.await(func(done func(error)) {
		o.node.BackupShard(o.shard, func(p CutPart, next func()) {
			err := p.Err
			if err == nil {
				_, err = w.Write(p.Data)
			}
			if err != nil || p.Last {
				done(err)
				return
			}
			next()
		})
	})
}

// Close stops the actors.
func (o *Offline) Close() { o.node.sys.Stop() }

// offlineWitness is the Witness of an Offline.
type offlineWitness struct {
	node    *Node
	open    atomic.Uint64  // the index of the entry being applied, or 0
	flushes []cache.Millis // flushes seen by the current Apply
}

func (w *offlineWitness) Opens(_ int, e *Entry) bool {
	w.open.Store(e.Index)
	return true
}

func (w *offlineWitness) Closed(int) {
	w.open.Store(0)
	if at := w.node.TakeFlush(); at != 0 {
		w.flushes = append(w.flushes, at)
	}
}

// closedJournal is the Journal of an Offline. It accepts no entries.
type closedJournal struct{}

func (closedJournal) Propose(int, uint64, []byte) bool { return false }
func (closedJournal) Complete() bool                   { return true }
func (closedJournal) Filled()                          {}
func (closedJournal) Rewrite() bool                    { return false }
func (closedJournal) Facts() JournalFacts              { return JournalFacts{} }
func (closedJournal) SyncLog(done func(synced bool))   { done(false) }
func (closedJournal) LogLags() bool                    { return false }
func (closedJournal) Void() error                      { return errOffline }
func (closedJournal) Retire() bool                     { return true }
func (closedJournal) End(done func())                  { done() }
func (closedJournal) Delete() error                    { return errOffline }

// noPeers is the Cluster and the Submitter of an Offline. It refuses every request.
type noPeers struct{}

var errOffline = errors.New("ERR the node is offline")

func (noPeers) Propose(int, uint64, []byte) bool              { return false }
func (noPeers) Confirm(int, uint64) bool                      { return false }
func (noPeers) Leased(int, uint64) bool                       { return false }
func (noPeers) Time(now time.Time, _ time.Duration) time.Time { return now }
func (noPeers) Copies() int                                   { return 0 }
func (noPeers) OwnsDefault() bool                             { return false }
func (noPeers) Line(int) Line                                 { return nil }
func (noPeers) LineTo(string) Line                            { return nil }
func (noPeers) Rewrite() bool                                 { return false }
func (noPeers) Rewriting() (running, failed bool)             { return false, false }
func (noPeers) LogLags() bool                                 { return false }
func (noPeers) SyncTime() time.Duration                       { return 0 }
func (noPeers) SyncLog(done func(synced bool))                { done(false) }
func (noPeers) AdoptUsers(_ *acl.Users, done func())          { done() }
func (noPeers) Info(string) [][2]string                       { return nil }
func (noPeers) Facts() *findings.Cluster                      { return new(findings.Cluster) }
func (noPeers) Memory() int64                                 { return 0 }
func (noPeers) Obstacle() string                              { return errOffline.Error() }
func (noPeers) Submit(uint64, []byte, bool) (uint64, bool)    { return 0, false }
func (noPeers) Append(_, _ uint64, _ []byte) bool             { return false }
func (noPeers) Decline([20]byte, uint64, End)                 {}
func (noPeers) Committed() uint64                             { return 0 }

func (noPeers) Acknowledged(marks []uint64, done func([]uint64, int)) { done(marks, 0) }

func (noPeers) UsersAfterRestart(*config.Config, *acl.Users) (*acl.Users, error) {
	return nil, errOffline
}

func (noPeers) Run(call *cache.Call, _ func() func(func(*resp.Reply))) {
	call.Reply.Error(errOffline.Error())
}

func (noPeers) ChangeUsers(_ func(*acl.Users) (*acl.Users, error), done func(error)) {
	done(errOffline)
}

func (noPeers) ChangeLibraries(_ func(*script.Libraries) (*script.Libraries, error), done func(error)) {
	done(errOffline)
}

func (noPeers) Forward(_ int, _ int8, _ []byte, _ bool, reply func([]byte, bool, error)) func(string) {
	reply(nil, false, errOffline)
	return func(string) {}
}

// To roll back to the state before a bad entry, --recover has to know which entry caused a crash or deleted all keys.
// The rest of this file provides that information.

// Witness is told which entry each of a node's logs is applying. The logs call it concurrently.
type Witness = commit.Witness

// Witness returns Ports.Witness.
func (n *Node) Witness() Witness { return n.ports.Witness }

// OutlineOf describes a log entry without its keys and values.
func OutlineOf(data []byte) entry.Outline { return entry.OutlineOf(data) }

// TakeFlush calls cache.Space.TakeFlush for all shards.
func (n *Node) TakeFlush() cache.Millis { return n.all.TakeFlush() }
