package node

import (
	"duva/cache"
	"duva/cluster/internal/commit"
	"duva/cluster/internal/commit/entry"
	"duva/cluster/internal/indexset"
	"duva/cluster/internal/storage/datadir"
	"duva/persist/vfs"
)

// This file has the traces that a running node leaves for --recover.

// Witness learns which entry each log of a node is applying. Logs call it at the same time.
type Witness = commit.Witness

// Witness returns that of the Ports.
func (n *Node) Witness() Witness { return n.ports.Witness }

// OutlineOf describes a log entry without its keys and values.
func OutlineOf(data []byte) entry.Outline { return entry.OutlineOf(data) }

// TakeFlush is cache.Space.TakeFlush for all shards.
func (n *Node) TakeFlush() cache.Millis { return n.all.TakeFlush() }

// keepingDropped returns a change that saves the definitions of a standalone server before it drops all of them, as a
// flush does. Its log does not have them, unlike that of a cluster.
func (n *Node) keepingDropped(change indexset.Change) indexset.Change {
	return func(present *indexset.Set) (*indexset.Set, error) {
		next, err := change(present)
		if err != nil || !n.journaled() || len(next.All()) > 0 || len(present.All()) == 0 {
			return next, err
		}
		if err := vfs.WriteFile(n.ports.Disk, datadir.DroppedIndexes, indexStore.encode(n, present)); err != nil {
			n.ports.Logger.Warn("cannot keep the definitions of the dropped indexes for --recover", "error", err)
		}
		return next, nil
	}
}
