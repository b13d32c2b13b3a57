package node

import (
	"math"

	"duva/cache"
)

// A short command or a script can add far more to the keys than its own length. With a log, one that exhausts the
// memory would end each replica, and again at each start. So each log entry and each script gets a bound, with or
// without maxmemory, and fails if it would take more. This file derives that bound from the free memory.

// The memory that a process needs beside its heap. ulimit -d also counts pages that are never touched, such as the
// stacks of threads.
const (
	processBytes = 32 << 20
	mappedBytes  = 192 << 20
)

// heapMost returns the bytes that the heap can get under Ports.Memory and ProcessStats.DataLimit; 0: not known.
func heapMost(memory, dataLimit int64) int64 {
	room := max(memory-processBytes, memory/2)
	if dataLimit == 0 {
		return room
	}
	mapped := max(dataLimit-mappedBytes, dataLimit/4)
	if memory == 0 {
		return mapped
	}
	return min(room, mapped)
}

// HeapRoom returns the part of heapMost that the heap may take for long.
func HeapRoom(memory, dataLimit int64) int64 {
	if dataLimit == 0 {
		return heapMost(memory, 0)
	}
	mapped := heapMost(0, dataLimit)
	return min(heapMost(memory, dataLimit), mapped-mapped/8) // the rest is for gaps, because Go never unmaps memory
}

// boundOf returns the most that one log entry or script may add to keys that use a part of the HeapRoom.
//
// The keys have a ceiling, above which the room is for garbage and snapshots. The bound is less than the distance to
// it, because the cache counts content, and the allocator may round that up by a quarter. Near and above the ceiling a
// little is left, so that ordinary scripts work: maxmemory is the setting that refuses those. In the last twentieth of
// the room the bound is exhausted.
func boundOf(room, used int64) cache.Mebibytes {
	if room == 0 {
		return 0
	}
	if used > room-room/20 {
		return exhausted
	}
	ceiling := room - room/8
	little := min((room-used)/32, cache.MaxReplicated)
	return cache.Mebibytes(min(max((ceiling-used)/5*4, little, leastBound.Bytes())>>20, math.MaxUint32))
}

const (
	exhausted  cache.Mebibytes = 1 // a script may add little more than its arguments: see cache.Gain
	leastBound cache.Mebibytes = 2 // otherwise
)

// boundAt is boundOf for a node whose keys have some bytes. It is not exhausted while maxmemory holds the keys.
func boundAt(n *Node, keys int64) cache.Mebibytes {
	bound := boundOf(n.memory.room, keys+n.memory.logs.Load())
	if bound == exhausted && keys-keys/32 < n.Config().MaxMemory {
		return leastBound
	}
	return bound
}

// spareAt returns the cache.Call.Spare that goes with boundAt. Working memory and the values of a script are free again
// at once, so they may use the reserve above the ceiling. Together with the bound they get half of what the heap can
// still get. The other half is for their garbage, for rounding and for gaps.
func spareAt(n *Node, keys int64) cache.Mebibytes {
	free := n.memory.most - keys - n.memory.logs.Load()
	return cache.Mebibytes(min(max(free/2-boundAt(n, keys).Bytes(), 0)>>20, math.MaxUint32))
}

// boundGrowth sets script.Store.Bound and script.Store.Spare.
func (n *Node) boundGrowth() {
	m := &n.memory
	dataLimit := n.ports.Process().DataLimit
	m.room, m.most = HeapRoom(n.ports.Memory, dataLimit), heapMost(n.ports.Memory, dataLimit)
	keys := func(s *cache.Space) int64 { return max(m.ofOwners(), int64(s.Used())) }
	n.shared.Scripts.Bound = func(s *cache.Space) cache.Mebibytes { return boundAt(n, keys(s)) }
	n.shared.Scripts.Spare = func(s *cache.Space) cache.Mebibytes { return spareAt(n, keys(s)) }
}

// Bound implements commit.Env. It measures the executor's own keys, because their usage may lack the last entry.
func (a *executor) Bound() (bound, spare cache.Mebibytes) {
	m := &a.node.memory
	used := m.ofOwners() + int64(a.space.Used())
	for _, o := range a.owners {
		used -= m.owners[o].bytes.Load()
	}
	bound, spare = boundAt(a.node, used), spareAt(a.node, used)
	if more := min(beyondMaxMemory(a.node, used), bound+spare); more > bound {
		return more, bound + spare - more
	}
	return bound, spare
}

// beyondMaxMemory returns the least bound of a log entry while maxmemory holds the keys, or else 0. A full cache may
// always be at the ceiling, but its commands must still be able to store large results. These do not pile up, because
// the next writes evict keys or are refused. So an entry gets a quarter of the memory beyond maxmemory.
func beyondMaxMemory(n *Node, keys int64) cache.Mebibytes {
	limit := n.Config().MaxMemory
	if keys-keys/32 >= limit {
		return 0
	}
	free := max(n.memory.most-max(keys, limit), 0) - n.memory.logs.Load()
	return cache.Mebibytes(min(max(free/4, 0)>>20, math.MaxUint32))
}
