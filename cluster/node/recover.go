package node

import (
	"fmt"
	"io"
	"sync/atomic"

	"duva/actor"
	"duva/cache"
	"duva/config"
	"duva/persist/vfs"
)

// Shape has the properties of a server or cluster on which the effect of its log depends.
type Shape struct {
	Shards     int // with which the cluster began; 0: the server is standalone, and its only shard is Whole
	Replicated bool
	Databases  int
}

// Offline rebuilds one shard from a snapshot and entries, with the code that a start uses. It is a node without
// clients, peers and files, in which no key expires. Its methods wait for their results. After an error, call Close.
type Offline struct {
	node     *Node
	shard    int
	applying offlineWitness
	panicked chan error // has room for the first panic
}

// EntryError means that a log entry has caused a panic.
type EntryError struct {
	Index uint64
	err   error
}

func (e *EntryError) Error() string {
	return fmt.Sprintf("entry %d cannot be applied: %v", e.Index, e.err)
}

// NewOffline returns an empty shard, which is Whole or one of those with which the cluster began.
func NewOffline(shape Shape, shard int) (*Offline, error) {
	cfg, err := config.Load(nil, nil, nil)
	if err != nil {
		return nil, err
	}
	cfg.Shards, cfg.Databases, cfg.MaxMemory, cfg.Save = max(shape.Shards, 1), shape.Databases, 0, nil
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

// await calls f while it holds all shard actors, and waits until done has been called, or an actor has panicked.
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

// Install replaces the keys by those of a snapshot.
func (o *Offline) Install(snapshot io.Reader) error {
	return o.await(func(done func(error)) { o.node.InstallShard(o.shard, snapshot, done) })
}

// Apply applies entries. It returns the times of those that have run a flush.
func (o *Offline) Apply(entries []Entry) (flushes []cache.Millis, err error) {
	o.applying.flushes = nil
	err = o.await(func(done func(error)) { o.node.Apply(o.shard, entries, func() { done(nil) }) })
	return o.applying.flushes, err
}

// Descend splits the shard until it is the given descendant, and deletes the keys of other slots.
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

// Count returns the number of keys, and that of the writes which their origins lack, including refused ones.
func (o *Offline) Count() (keys int64, unsent int, err error) {
	err = o.await(func(done func(error)) {
		stats := o.node.all.Stats()
		keys = keysOf(&stats)
		unsent = o.node.logOf(o.shard).origins.Missing()
		done(nil)
	})
	return keys, unsent, err
}

// Dump writes the keys as an RDB file: see Node.BackupShard.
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
	open    atomic.Uint64  // the index of the open entry, or 0
	flushes []cache.Millis // of the present Apply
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
