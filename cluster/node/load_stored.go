package node

import (
	"fmt"

	"duva/actor"
	"duva/persist/rdb"
)

// A snapshot may hold compressed values, which the node keeps as they are, whatever its own setting is.

// storedItem adds a compressed value, or a part of one, to the part for its shard actor.
func (a *dumpLoader) storedItem(e *rdb.Event) error {
	l := a.load
	p, owner := l.partFor(e)
	if err := l.stored.Add(p, e); err != nil {
		return fmt.Errorf("offset %d: key %q: %w", e.Offset, e.Key[:min(len(e.Key), 128)], err)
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

// prepareShardActors lets all shard actors accept compressed values when the node reads its first one. It reports
// whether the reading must pause for that.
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

// endStored follows the last part of a load, and reports whether the load has to wait for one more. That part returns
// after a round of training, so that the entries after the snapshot are compressed with its dictionaries.
func (a *dumpLoader) endStored() (waits bool) {
	l := a.load
	if err := l.stored.EndFile(); err != nil {
		l.fail(err)
	}
	if !l.compressed || l.result.err != nil {
		return false
	}
	l.compressed = false
	a.node.ports.Logger.Info("loaded a snapshot with compressed values", "from", l.name, "keys", l.result.loaded,
		"bytes", l.in.Offset())
	l.parts[0] = &loadPart{adopts: true}
	a.send(0)
	return true
}
