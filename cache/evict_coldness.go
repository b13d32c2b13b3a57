package cache

import "math/bits"

// Coldness says how well an item suits eviction, in a form that can be compared between shards, shard actors and nodes: the higher it
// is, the sooner the item should go. 0 means that there is no item to evict.
//
// It has a class in its upper bits and an amount in the lower ones. Classes are compared exactly, and amounts by their ratio: see Floor.
//
//	policy      class                                 amount
//	LRU         0                                     the idle time of the item
//	LFU         the lower the counter, the higher     the number of items around it that are used as rarely
//	LHD         0                                     a time that grows with the cost of a hit
//	random      0                                     the mean idle time of the items around it
//	TTL         the nearer the deadline, the higher   the same
//
// So where a policy leaves a choice, those shards give way whose items have stayed longest or are most numerous. An item that has expired
// has the highest class.
type Coldness uint64

const (
	amountBits   = 40
	mostAmount   = 1<<amountBits - 1
	expiredClass = lfuMost + 1
)

func coldnessOf(class int, amount int64) Coldness {
	return Coldness(class)<<amountBits | Coldness(min(amount+1, mostAmount))
}

// Floor returns the least coldness that counts as equal to c: three quarters of its amount. Samples are not exact, and a shard that may
// evict its own items need not wait for another one.
func (c Coldness) Floor() Coldness { return c - c&mostAmount/4 }

// Victim is an item that the policy evicts next. Key aliases the Space.
type Victim struct {
	DB       int
	Key      []byte
	Deadline Millis
	Bytes    int64  // that its eviction frees
	ID       uint64 // tells it from the other items of the node until the Space changes
}

// AllShards stands for all shards of a Space that the node leads.
const AllShards = -1

// Coldest is Victims for a caller that compares shards. The Space must be that of one owner. Coldest visits items of a shard, or of
// AllShards, whose coldness is at least floor, until they have the given number of bytes. It returns the bytes of the items that it has
// visited. They may be fewer, because one call visits 16 items at most.
func (s *Space) Coldest(shard int, now Millis, seed uint64, floor Coldness, bytes int64, visit func(Victim)) (visited int64) {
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
		v := Victim{DB: it.d.db, Key: it.key(), Deadline: it.deadline(), Bytes: int64(it.memory() + it.indexShare()), ID: uint64(it.d.shard.number)<<32 | uint64(it.s.ref)}
		visited += v.Bytes
		visit(v)
	}
	return visited
}

// Sampled returns the number of items that Coldest and Coldness have rated so far, as a measure of their work. The
// Space must be that of one owner.
func (s *Space) Sampled() int { return s.stores[0].found.rated }

// probeVictims is the number of victims that Space.Coldness searches. It rates the last one, so that a rare item does not decide.
const probeVictims = 4

// Coldness returns the coldness of the items that Coldest would find in a shard, or in AllShards.
func (s *Space) Coldness(shard int, now Millis, seed uint64) Coldness {
	st, only, items := s.population(shard)
	if items == 0 {
		return 0
	}
	found := st.sample(only, now, seed, min(items/maxVictims, probeVictims))
	if len(found) == 0 {
		return coldnessOf(0, 0) // the items are rare, and the search continues next time
	}
	if st.lhd != nil {
		return st.coldness(st.lhd.decisive(found), items, now)
	}
	return st.coldness(found[len(found)-1], items, now)
}

// population returns the store and the shard to sample, and the number of the items that may be evicted there.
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

// coldness rates a candidate of the last search, which sampled the given number of items.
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
