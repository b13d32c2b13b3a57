package node

import (
	"duva/cluster/findings"
	"duva/cluster/internal/level"
)

// A cluster below level.CompressedSnapshots has raw snapshots, so there the raw size of the keys must fit on the disk.
// No other node needs this file.

// compressesSnapshots reports whether the level allows that. After a start, the routes have an older level until the
// meta group has replayed its log, and no key may be evicted for that.
func (n *Node) compressesSnapshots() bool {
	reached := n.level()
	if n.ports.LevelAtStart != nil {
		reached = max(reached, n.ports.LevelAtStart())
	}
	return reached >= level.CompressedSnapshots
}

// followDisk renews the raw limit, and completes the facts about the disk.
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

// The manual's rule for the disk of a log is diskFactor times the data, and diskBase.
const (
	diskFactor = 3
	diskBase   = 128 << 20
)

// limitRaw derives the most raw data from the space of the log. Snapshots have the raw size, and on a disk that they
// have outgrown, all writes would fail. So at this limit the node acts as it does at maxmemory.
func (m *memory) limitRaw(space, maxMemory int64) {
	c := &m.compression
	if space == 0 || maxMemory == 0 {
		c.rawLimit.Store(0)
		return
	}
	// Another program may fill the disk for a moment, for which no key that fitted before is evicted.
	fitted := min(c.rawLimit.Load(), m.raw())
	c.rawLimit.Store(max(maxMemory, (space-diskBase)/diskFactor, fitted))
}

// raw returns the memory that the keys would take without compression.
func (m *memory) raw() int64 { return m.ofOwners() + m.compression.saved.Load() }

// limitRoom lowers the room below maxmemory to that below the raw limit, counted in compressed bytes.
func (c *compression) limitRoom(used, room int64) int64 {
	saved := c.saved.Load()
	if saved <= 0 || c.rawLimit.Load() == 0 {
		return room
	}
	raw := float64(used + saved)
	return min(room, int64((float64(c.rawLimit.Load())-raw)*float64(used)/raw))
}

// diskNeeded returns the space that the log needs when maxmemory is full of values like the present ones, or 0 if that
// cannot be told yet.
func (m *memory) diskNeeded(maxMemory int64) int64 {
	used := m.ofOwners()
	if m.compression.saved.Load() <= max(used/8, maxMemory/32) || maxMemory == 0 {
		return 0
	}
	return int64(float64(m.raw())/float64(used)*float64(maxMemory))*diskFactor + diskBase
}

// Capacity returns the most that the snapshots of all keys can take, or 0 if nothing limits them.
func (n *Node) Capacity() int64 {
	c := &n.memory.compression
	if !n.compressesSnapshots() && (n.Config().Compression || c.saved.Load() > 0) {
		return c.rawLimit.Load()
	}
	return n.Config().MaxMemory
}
