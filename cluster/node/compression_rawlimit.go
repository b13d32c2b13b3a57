package node

import (
	"duva/cluster/findings"
	"duva/cluster/internal/level"
)

// Below level.CompressedSnapshots, snapshots are uncompressed, so the raw size of the data must fit on disk. This file
// derives a limit on the raw size, which only applies to clusters below that level.

// compressesSnapshots reports whether the feature level allows compressed snapshots. It also considers the level at
// startup, because the routes show an older level until the meta group has replayed its log, and that must not cause
// evictions.
func (n *Node) compressesSnapshots() bool {
	reached := n.level()
	if n.ports.LevelAtStart != nil {
		reached = max(reached, n.ports.LevelAtStart())
	}
	return reached >= level.CompressedSnapshots
}

// followDisk updates the raw size limit, and fills in the compression-related fields of d.
func (n *Node) followDisk(d *findings.Disk) {
	m, maxMemory := &n.memory, n.Config().MaxMemory
	d.Saved = m.compression.saved.Load()
	if n.compressesSnapshots() {
		m.compression.rawLimit.Store(0)
		return
	}
	m.limitRaw(d.Space, maxMemory)
	d.Needed = m.diskNeeded(maxMemory)
}

// The manual recommends a disk of diskFactor times maxmemory, plus diskBase, for a node with a write-ahead log. Here we
// apply that rule to the raw size of the data.
const (
	diskFactor = 3
	diskBase   = 128 << 20
)

// limitRaw derives the maximum raw data size from the disk space available to the log. Snapshots are stored at their
// raw size, and all writes would fail if they outgrew the disk, so the node treats this limit like maxmemory.
func (m *memory) limitRaw(space, maxMemory int64) {
	c := &m.compression
	if space == 0 || maxMemory == 0 {
		c.rawLimit.Store(0)
		return
	}
	// Another program may fill the disk briefly. That must not evict keys that were within the previous limit.
	fitted := min(c.rawLimit.Load(), m.raw())
	c.rawLimit.Store(max(maxMemory, (space-diskBase)/diskFactor, fitted))
}

// raw returns the memory that the keys would take without compression.
func (m *memory) raw() int64 { return m.ofOwners() + m.compression.saved.Load() }

// limitRoom caps room, the headroom below maxmemory, at the headroom below the raw limit, converted to compressed
// bytes.
func (c *compression) limitRoom(used, room int64) int64 {
	saved := c.saved.Load()
	if saved <= 0 || c.rawLimit.Load() == 0 {
		return room
	}
	raw := float64(used + saved)
	return min(room, int64((float64(c.rawLimit.Load())-raw)*float64(used)/raw))
}

// diskNeeded estimates the disk space that the log will need once maxmemory is filled with values like the current
// ones. It returns 0 if maxmemory is not set, or if compression has saved little memory so far.
func (m *memory) diskNeeded(maxMemory int64) int64 {
	used := m.ofOwners()
	if m.compression.saved.Load() <= max(used/8, maxMemory/32) || maxMemory == 0 {
		return 0
	}
	return int64(float64(m.raw())/float64(used)*float64(maxMemory))*diskFactor + diskBase
}

// Capacity returns an upper bound on the total size of the snapshots of all keys, or 0 if there is none.
func (n *Node) Capacity() int64 {
	c := &n.memory.compression
	if !n.compressesSnapshots() && (n.Config().Compression || c.saved.Load() > 0) {
		return c.rawLimit.Load()
	}
	return n.Config().MaxMemory
}
