package node

import (
	"math"

	"duva/cache"
)

// leastBound lets small writes run however full the machine seems, because it may have swap space. maxmemory is the
// setting that refuses those.
const leastBound = cache.MaxReplicated

// processBytes is the memory that a process needs beside its keys, for the runtime and the buffers of logs.
const processBytes = 128 << 20

// boundOf returns the most that one command or script may add to the keys of a process that uses some of its memory.
// The other half is for spare capacity, garbage and the slack of cache.Gain. A limit of 0 is not known.
func boundOf(limit, used int64) cache.Mebibytes {
	if limit == 0 {
		return 0
	}
	return cache.Mebibytes(min(max((limit-used-processBytes)/2, leastBound)>>20, math.MaxUint32))
}

// boundGrowth sets script.Store.Bound.
func (n *Node) boundGrowth() {
	limit := n.ports.Memory
	if data := n.ports.Process().DataLimit; data != 0 && (limit == 0 || data < limit) {
		limit = data
	}
	n.shared.Scripts.Bound = func() cache.Mebibytes { return boundOf(limit, n.memory.ofOwners()) }
}

// Bound implements commit.Env.
func (a *executor) Bound() cache.Mebibytes { return a.node.shared.Scripts.Bound() }
