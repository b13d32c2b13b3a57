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

// HeapRoom returns the bytes that the heap may take under Ports.Memory and ProcessStats.DataLimit; 0: not known.
func HeapRoom(memory, dataLimit int64) int64 {
	room := max(memory-processBytes, memory/2)
	if dataLimit == 0 {
		return room
	}
	mapped := max(dataLimit-mappedBytes, dataLimit/4)
	mapped -= mapped / 8 // for gaps, because Go never unmaps memory
	if memory == 0 {
		return mapped
	}
	return min(room, mapped)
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

// boundGrowth sets script.Store.Bound.
func (n *Node) boundGrowth() {
	m := &n.memory
	m.room = HeapRoom(n.ports.Memory, n.ports.Process().DataLimit)
	n.shared.Scripts.Bound = func(s *cache.Space) cache.Mebibytes {
		return boundAt(n, max(m.ofOwners(), int64(s.Used())))
	}
}

// Bound implements commit.Env. It measures the executor's own keys, because their usage may lack the last entry.
func (a *executor) Bound() cache.Mebibytes {
	m := &a.node.memory
	used := m.ofOwners() + int64(a.space.Used())
	for _, o := range a.owners {
		used -= m.owners[o].bytes.Load()
	}
	return boundAt(a.node, used)
}
