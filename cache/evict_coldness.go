package cache

import "math/bits"

// Coldness rates an item as an eviction candidate, in a form that is comparable across shards, shard actors and nodes.
// The higher it is, the sooner the item should be evicted. Zero means that there is nothing to evict.
//
// The upper bits hold a class, and the lower bits an amount. Classes are compared exactly, and amounts by their ratio;
// see Floor.
//
//	policy      class                           amount
//	LRU, LRM    0                               the item's idle time
//	LFU         higher for a lower counter      the estimated number of items used at most as often
//	LHD         0                               a time that grows with the cost of a hit
//	random      0                               the mean idle time of the sampled items
//	TTL         higher for a nearer deadline    the mean idle time of the sampled items
//
// So when the policy leaves a choice, eviction favors the shards whose items are oldest or most numerous. An expired
// item has the highest class.
type Coldness uint64

const (
	amountBits   = 40
	maxAmount    = 1<<amountBits - 1
	expiredClass = lfuMost + 1
)

func coldnessOf(class int, amount int64) Coldness {
	return Coldness(class)<<amountBits | Coldness(min(amount+1, maxAmount))
}

// Floor returns the lowest coldness that counts as equal to c, which has three quarters of c's amount. Sampling is
// imprecise anyway, and a shard that may evict its own items doesn't have to wait for another shard.
func (c Coldness) Floor() Coldness { return c - c&maxAmount/4 }

// Victim is an item that the policy would evict next. Key aliases the Space's memory.
type Victim struct {
	DB       int
	Key      []byte
	Deadline Millis
	Bytes    int64  // memory freed by evicting the item
	ID       uint64 // unique among the node's items until the Space changes
}

// AllShards selects all of a Space's shards. Space.Coldest and Space.Coldness skip those that this node doesn't lead.
const AllShards = -1

// Coldest is like Victims, for a caller that compares shards. It visits items in shard (or AllShards) whose coldness is
// at least floor, until their sizes add up to bytes. It returns the total size visited, which may be less because one
// call visits at most 16 items. The Space must have a single owner.
func (s *Space) Coldest(shard int, now Millis, seed uint64, floor Coldness, bytes int64,
	visit func(Victim)) (visited int64) {
	st, only, items := s.population(shard)
	if items == 0 {
		return 0
	}
	keys := 0
	for _, d := range st.dicts {
		keys += d.keys
	}
	usual := max(1, int64((st.itemBytes()+st.indexBytes())/keys))
	for _, c := range st.sample(only, now, seed, int(min(1+bytes/usual, int64(items/maxVictims), maxVictims))) {
		if visited >= bytes || st.coldness(c, items, now) < floor {
			break
		}
		it := st.owner(c.pn).item(c.pn, c.i)
		v := Victim{DB: it.d.db, Key: it.key(), Deadline: it.deadline(), Bytes: int64(it.memory() + it.indexShare()),
			ID: uint64(it.d.shard.number)<<32 | uint64(it.s.ref)}
		visited += v.Bytes
		visit(v)
	}
	return visited
}

// Sampled returns how many items all searches for victims have rated so far, as a measure of their work. The Space must
// have a single owner.
func (s *Space) Sampled() int { return s.stores[0].found.rated }

// probeVictims is how many victims Space.Coldness looks for, so that one outlier doesn't determine the result. It rates
// the last of them or, under LHD, the one that lhdStore.decisive picks.
const probeVictims = 4

// Coldness returns the coldness of the items that Coldest would find in a shard, or in AllShards.
func (s *Space) Coldness(shard int, now Millis, seed uint64) Coldness {
	st, only, items := s.population(shard)
	if items == 0 {
		return 0
	}
	found := st.sample(only, now, seed, min(items/maxVictims, probeVictims))
	if len(found) == 0 {
		return coldnessOf(0, 0) // evictable items are rare; the search continues on the next call
	}
	if st.lhd != nil {
		return st.coldness(st.lhd.decisive(found), items, now)
	}
	return st.coldness(found[len(found)-1], items, now)
}

// population returns the store and shard to sample, and how many evictable items they contain.
func (s *Space) population(number int) (st *store, only *shard, items int) {
	st = s.stores[0]
	switch {
	case number == AllShards:
		return st, nil, st.evictable()
	case !s.born(number).present() || s.born(number).follows:
		return st, nil, 0
	}
	return st, s.born(number), s.EvictableIn(number)
}

// coldness rates a candidate from the last search. items is the size of the population that was sampled.
func (st *store) coldness(c candidate, items int, now Millis) Coldness {
	found, it := &st.found, st.owner(c.pn).item(c.pn, c.i)
	switch order := st.eviction.Order; {
	case it.due(now):
		return coldnessOf(expiredClass, 0)
	case order == LeastRecent, order == LeastModified:
		return coldnessOf(0, int64(c.score))
	case order == LeastHitDensity:
		return st.lhd.coldness(c.score)
	case order == LeastFrequent:
		frequency, rare := st.frequency(it.s, now), 0
		for _, n := range found.counts[:frequency+1] {
			rare += int(n)
		}
		return coldnessOf(lfuMost-frequency, int64(items)*int64(rare)/int64(found.samples))
	case order == NearestDeadline:
		return coldnessOf(bits.LeadingZeros64(uint64(it.deadline()-now)), found.idle/int64(found.samples))
	}
	return coldnessOf(0, found.idle/int64(found.samples))
}
