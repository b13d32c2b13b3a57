package node

import (
	"fmt"

	"duva/actor"
	"duva/cache"
	"duva/persist/rdb"
)

// Snapshots, and RDB files written with save-compressed, may contain compressed values. The node keeps them compressed,
// regardless of its own settings.

// storedItem adds a compressed value, or a piece of one, to the loadPart for its shard actor.
func (a *dumpLoader) storedItem(e *rdb.Event) error {
	l := a.load
	p, owner := l.partFor(e)
	if err := l.addStored(p, e); err != nil {
		return err
	}
	if e.Type == rdb.TypeStored {
		l.result.loaded++
	}
	l.compressed = true
	if p.Full() && a.acceptsCompressed {
		a.send(owner)
	}
	return nil
}

func (l *loading) addStored(to *cache.Items, e *rdb.Event) error {
	if err := l.stored.Add(to, e); err != nil {
		return fmt.Errorf("offset %d: key %q: %w", e.Offset, e.Key[:min(len(e.Key), 128)], err)
	}
	return nil
}

// skip discards an item. A compressed item must still be parsed, because it may introduce a dictionary that later items
// use.
func (l *loading) skip(e *rdb.Event) error {
	if !e.Type.Stored() {
		if l.skipping {
			return l.stored.EndFile() // fails, because the container is missing its last part
		}
		return nil
	}
	l.skipping = e.Type == rdb.TypeStoredPart
	l.skipped.Reset()
	return l.addStored(&l.skipped, e)
}

// prepareShardActors makes all shard actors accept compressed values when the node reads its first one. It reports
// whether reading must pause until that is done.
func (a *dumpLoader) prepareShardActors() (pauses bool) {
	if !a.load.compressed || a.acceptsCompressed {
		return false
	}
	n := a.node
	a.acceptsCompressed, a.load.queued = true, true
	new(actor.Hold).StartAfter(n.sys, 0, func() {
		n.all.AcceptCompressed()
		for _, shard := range n.shards {
			shard.compressor.used = true
		}
		n.loaderRef.Tell(loadMore{})
	}, n.shardTokens()...)
	return true
}

// endStored runs after the last part of a load. If the load succeeded and had compressed values, it sends an extra,
// empty part that requests a training round, and returns true. The loader gets that part back when the round ends, so
// the writes that follow are compressed with the loaded dictionaries.
func (a *dumpLoader) endStored() (waits bool) {
	l := a.load
	if err := l.stored.EndFile(); err != nil {
		l.fail(err)
	}
	if !l.compressed || l.result.err != nil {
		return false
	}
	l.compressed = false
	if l.into != nil { // for an RDB file, the node actor logs the load instead
		a.node.ports.Logger.Info("loaded a snapshot with compressed values", "from", l.name, "keys", l.result.loaded,
			"bytes", l.in.Offset())
	}
	l.parts[0] = &loadPart{adopts: true, model: l.stored.Model()}
	a.send(0)
	return true
}
