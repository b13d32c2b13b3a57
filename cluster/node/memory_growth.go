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

	leastProcessBytes = 14 << 20 // processBytes without its margin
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

// heap has the limits that the machine or the container sets, in bytes. They are 0 if they are not known.
type heap struct {
	machine int64 // see Ports.Memory
	most    int64 // see heapMost
	peak    int64 // that the heap may reach for a moment, as for a long reply
	ceiling int64 // of the keys; the rest is for the runtime, for garbage and for the consumers that drain them
}

func heapOf(memory, dataLimit int64) heap {
	room := HeapRoom(memory, dataLimit)
	h := heap{machine: memory, most: heapMost(memory, dataLimit), ceiling: room - room/32}
	h.peak = h.most
	if dataLimit == 0 { // on a tiny machine, processBytes would leave less than the manual promises
		h.ceiling = max(h.ceiling, (memory-processBytes/2)/9*8)
		h.peak = max(h.peak, memory-leastProcessBytes)
	}
	return h
}

const (
	exhausted  cache.Mebibytes = 1 // the keys are at their ceiling: see cache.Mebibytes.Usable
	leastBound cache.Mebibytes = 2 // otherwise
)

// budget returns the cache.Call.Bound and cache.Call.Spare of a log entry, or of a script without a log. held says that
// maxmemory holds the keys. It then evicts keys or refuses writes, so the ceiling need not.
func (h heap) budget(used int64, held bool) (bound, spare cache.Mebibytes) {
	free := h.most - used
	switch {
	case h.most == 0:
		return 0, 0
	case used >= h.ceiling && !held: // writes may use the first half of the reserve
		return exhausted, mebibytes(free - (h.most-h.ceiling)/2)
	}
	// The cache counts content, which the allocator may round up by a quarter. Close to the ceiling, a write that has
	// begun must still be able to finish, so it gets a part of the reserve.
	bound = max(mebibytes((h.ceiling-used)/4*3), mebibytes(free/4), leastBound)
	// Working memory and the values of a script are free again at once, so they get more of the reserve.
	return bound, mebibytes(free/2 - bound.Bytes())
}

func mebibytes(bytes int64) cache.Mebibytes {
	return cache.Mebibytes(min(max(bytes, 0)>>20, math.MaxUint32))
}

// budgetAt is heap.budget for a node whose keys have some bytes.
func budgetAt(n *Node, keys int64) (bound, spare cache.Mebibytes) {
	return n.memory.heap.Load().budget(keys+n.memory.logs.Load(), keys-keys/32 < n.Config().MaxMemory)
}

// fitHeap adjusts the budgets to the present memory of the container, and returns that. For wait, see Ports.MemoryNow.
func (n *Node) fitHeap(wait bool, dataLimit int64) int64 {
	memory := n.ports.Memory
	if n.ports.MemoryNow != nil {
		memory = n.ports.MemoryNow(wait)
	}
	n.memory.heap.Store(new(heapOf(memory, dataLimit)))
	return memory
}

// boundGrowth sets script.Store.Bound and script.Store.Spare.
func (n *Node) boundGrowth() {
	m := &n.memory
	n.fitHeap(false, n.ports.Process().DataLimit)
	keys := func(s *cache.Space) int64 { return max(m.ofOwners(), int64(s.Used())) }
	n.shared.Scripts.Bound = func(s *cache.Space) cache.Mebibytes {
		bound, _ := budgetAt(n, keys(s))
		return bound
	}
	n.shared.Scripts.Spare = func(s *cache.Space) cache.Mebibytes {
		_, spare := budgetAt(n, keys(s))
		return spare
	}
}

// Bound implements commit.Env. It measures the executor's own keys, because their usage may lack the last entry.
func (a *executor) Bound() (bound, spare cache.Mebibytes) {
	m := &a.node.memory
	used := m.ofOwners() + int64(a.space.Used())
	for _, o := range a.owners {
		used -= m.owners[o].bytes.Load()
	}
	return budgetAt(a.node, used)
}
