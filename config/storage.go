package config

import (
	"fmt"
	"time"
)

// Storage says where the nodes of a cluster keep their keys and their logs.
type Storage string

// The kinds of storage.
const (
	StorageDisk   Storage = "disk"
	StorageMemory Storage = "memory"
)

// InMemory reports whether the server is a node in a cluster that keeps no files.
func (c *Config) InMemory() bool { return c.Storage == StorageMemory }

// replaceInMemory is the default of replace-after with storage memory. It is short because a stopped node comes back
// empty, so its data has to be copied again whether or not the cluster waits for it.
const replaceInMemory = 30 * time.Second

// storageFaults checks for conflicts between storage memory and other settings.
func (c *Config) storageFaults() (all []Fault) {
	if !c.InMemory() {
		return nil
	}
	switch {
	case !c.Member():
		return []Fault{{Setting: "storage", Value: string(c.Storage),
			Problem: `it requires cluster or replicated; to turn off a standalone server's saves, set save ""`}}
	case len(c.Join) == 0:
		all = append(all, Fault{Setting: "join", Problem: "list the addresses of all nodes, including this one. " +
			"A node with storage memory remembers nothing, so it would create a second cluster after a restart"})
	}
	if c.AppendOnly {
		all = append(all, Fault{Setting: "appendonly", Value: "yes",
			Problem: "nodes with storage memory have no write-ahead log; remove appendonly, or use storage disk"})
	}
	if len(c.Save) > 0 && (c.givenSave || c.settled != nil) {
		all = append(all, Fault{Setting: "save", Value: join(c.Save, " ", SavePoint.String),
			Problem: "nodes with storage memory write no RDB file; remove save, or use storage disk"})
	}
	if c.MaxDisk != 0 {
		all = append(all, Fault{Setting: "maxdisk", Value: fmt.Sprint(c.MaxDisk),
			Problem: "nodes with storage memory do not use the disk; remove maxdisk, or use storage disk"})
	}
	for i := range c.Origins {
		if o := &c.Origins[i]; o.Behind {
			all = append(all, Fault{Setting: "origin", Value: o.Pattern,
				Problem: "write behind requires a write-ahead log, and storage memory would lose " +
					"pending writes: use write through, or storage disk"})
		}
	}
	return all
}
