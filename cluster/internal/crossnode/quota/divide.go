package quota

import (
	"math"

	"duva/cache"
	"duva/cluster/internal/sliceutil"
)

// Never is the floor of a node that has free memory: no key is cold enough to be evicted for it.
const Never cache.Coldness = math.MaxUint64

// reservePart makes a node keep a 64th of its limit free, so that warm shards can grow while cold ones make room.
const reservePart = 64

// Need is the state of a shard, as a node that holds it knows it.
type Need struct {
	Cold  cache.Coldness // of the keys that its leader would evict; 0: it can evict none
	Wants int64          // bytes by which its writes would make it grow
}

// Divide divides the memory of a node among its shards. It sets quotas[i] to the bytes by which the shard of needs[i] may grow, or must
// shrink, and returns the floor: the least coldness of the keys that may be evicted for this node. The quotas add up to the free memory
// at most.
func Divide(limit, used int64, needs []Need, quotas []int64) (floor cache.Coldness) {
	left, reserve := max(0, limit-used), limit/reservePart
	spare := limit - used - reserve
	var coldest cache.Coldness
	for i, n := range needs {
		coldest, spare, quotas[i] = max(coldest, n.Cold), spare-n.Wants, 0
		if n.Wants <= left { // half of the room would be of no use to a large write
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
		// The leader of the only shard evicts in any case, also if this node does not know its coldness yet.
		if (cold(n) || len(needs) == 1) && quotas[i] < n.Wants {
			// Its leader evicts what the quota lacks. Other shards pay only when it has no cold keys left.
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

// spread adds equal parts of some bytes to the quotas of the chosen shards. It rounds down.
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
