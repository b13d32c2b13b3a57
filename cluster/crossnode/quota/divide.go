package quota

import (
	"math"

	"duva/cache"
	"duva/cluster/internal/sliceutil"
)

// Never is the eviction floor (see Divide) of a node that has plenty of free memory: no key is cold enough to be
// evicted on that node's behalf.
const Never cache.Coldness = math.MaxUint64

// Reserve returns how much of its limit a node keeps free, so that warm shards can grow while cold ones make room.
func Reserve(limit int64) int64 { return limit / 64 }

// Need is what a node knows about the memory demand of a shard that it holds.
type Need struct {
	Cold  cache.Coldness // coldness of the keys that its leader would evict next; 0 if it can evict none
	Wants int64          // bytes by which the shard's pending writes would grow it
}

// Divide divides a node's memory among its shards. It sets quotas[i] to the number of bytes by which the shard of
// needs[i] may grow or, if negative, must shrink. It returns the floor, which is the minimum coldness of keys that may
// be evicted on this node's behalf. The quotas add up to at most the free memory.
func Divide(limit, used int64, needs []Need, quotas []int64) (floor cache.Coldness) {
	left, reserve := max(0, limit-used), Reserve(limit)
	spare := limit - used - reserve
	var coldest cache.Coldness
	for i, n := range needs {
		coldest, spare, quotas[i] = max(coldest, n.Cold), spare-n.Wants, 0
		if n.Wants <= left { // all or nothing, because a partial quota is useless to a large write
			quotas[i], left = n.Wants, left-n.Wants
		}
	}
	if spare > reserve {
		spread(left, needs, quotas, func(Need) bool { return true })
		return Never
	}
	floor = max(1, coldest.Floor())
	cold := func(n Need) bool { return n.Cold >= floor }
	for i, n := range needs {
		// A node's only shard always counts as cold, even if the node doesn't know its coldness yet.
		if (cold(n) || len(needs) == 1) && quotas[i] < n.Wants {
			// This shard evicts its own keys to cover the shortfall, so other shards need not shrink for it.
			quotas[i] = max(0, left-reserve)
			left, spare = left-quotas[i], spare+n.Wants-quotas[i]
		}
	}
	if spare > 0 {
		spread(spare, needs, quotas, func(Need) bool { return true })
	} else {
		spread(spare, needs, quotas, cold)
	}
	spread(min(left, reserve), needs, quotas, func(n Need) bool { return !cold(n) })
	return floor
}

// spread distributes bytes evenly over the quotas of the chosen shards, rounding down.
func spread(bytes int64, needs []Need, quotas []int64, chosen func(Need) bool) {
	n := int64(sliceutil.Count(needs, chosen))
	if bytes < 0 {
		bytes -= n - 1
	}
	for i, need := range needs {
		if chosen(need) {
			quotas[i] += bytes / n
		}
	}
}
