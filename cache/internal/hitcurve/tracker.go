package hitcurve

import (
	"math"
	"math/bits"
)

const (
	// firstThreshold makes a tracker begin with one in four keys. More would slow down the reads of a small cache.
	firstThreshold = 1 << 30
	// reach is the multiple of the cache's memory beyond which a tracker forgets a key.
	reach = 8
	// maxIdle is the time after which it does so in any case, before its clock repeats.
	maxIdle = 1 << 30
	// leastFoldMillis limits the processor time. If half as many uses as the table has entries take less time, the
	// tracker follows fewer keys, down to an eighth of its capacity.
	leastFoldMillis = 125
	// leastWindow is the number of uses that Age keeps at least, for each key that the table can hold.
	leastWindow = 32
	// mostUnfilled limits Tracker.unfilled in both directions, so that it follows a change of the clients.
	mostUnfilled = 256
	// mostMisses limits the weight of one key in Counts.repeated.
	mostMisses = 16
)

// Tracker follows a sample of the keys of one table. Its caller reports only the keys that it Tracks.
type Tracker struct {
	threshold uint32

	entries []entry // a hash table with linear probing; at most three quarters are in use
	keys    int     // entries in use

	clock    uint32 // counts the uses of tracked keys
	foldedAt uint32 // its value at the last fold
	foldTime int64  // of that fold, in Unix milliseconds

	// The reads since the last fold:
	idle  [idleBuckets]uint32 // of keys that more memory could have kept, by their idle time
	never uint32              // of other keys
	lost  uint32              // those in idle that have missed

	// The evicted keys that clients have missed, less twice those that they have then stored again. If this is
	// positive, most keys of the class stay missing.
	unfilled [classes]int16

	policy Policy
	totals Totals // as of the last fold
	window uint64 // the uses that counts remembers
	counts Counts

	counted   int        // the keys of the last census, without those that were pruned
	meanBytes float64    // see MeanBytes
	densities *densities // nil: the curve is that of LRU
}

// Policy describes how a cache evicts.
type Policy struct {
	Memory    int64 // its limit, or 0
	Volatile  bool  // keys without a deadline stay
	ByDensity bool  // it is LHD
}

// entry is a tracked key.
type entry struct {
	id       uint64 // 0: the entry is free
	deadline int64  // in Unix milliseconds; 0: none
	used     uint32 // Tracker.clock at its last use
	bytes    uint32
	hits     uint8 // up to mostHits
	gap      uint8 // the bucket of the longest idle time that a cache must have bridged to have the key now
	evicted  bool
	misses   uint8 // since its eviction, up to mostMisses
}

// pins reports whether a key stays at any size.
func (t *Tracker) pins(e *entry) bool { return t.policy.Volatile && e.deadline == 0 }

// idleBucket returns the bucket of the idle time for which a cache must keep its keys to have this one.
func (t *Tracker) idleBucket(e *entry) uint8 {
	return max(e.gap, uint8(bucket(uint64(t.clock-e.used))))
}

func (e *entry) expired(now int64) bool { return e.deadline != 0 && e.deadline <= now }

// Totals are the counters of a cache for all its keys, tracked or not.
type Totals struct{ Hits, Misses uint64 }

// Key identifies a key. The lower half of Hash must be uniformly distributed.
type Key struct {
	Hash uint64
	DB   int
}

// id is never 0, and has the lower half of the hash.
func (k Key) id() uint64 { return (k.Hash + uint64(k.DB)<<33) | 1<<32 }

// Item describes a key that the cache has.
type Item struct {
	Bytes    int
	Deadline int64 // in Unix milliseconds; 0: none
}

// Init prepares a tracker for so many keys at most. The zero Tracker tracks none.
func (t *Tracker) Init(keys int) {
	*t = Tracker{threshold: firstThreshold, entries: make([]entry, keys*4/3)}
}

// Tracks reports whether a key with this hash belongs to the sample.
func (t *Tracker) Tracks(hash uint64) bool { return uint32(hash) < t.threshold }

func (t *Tracker) capacity() int { return len(t.entries) * 3 / 4 }

// weight returns the number of keys for which one tracked key stands.
func (t *Tracker) weight() float64 { return (1 << 32) / float64(t.threshold) }

// Restart discards all counts, because the cache has another policy or size.
func (t *Tracker) Restart(policy Policy, totals Totals) {
	t.policy, t.totals, t.window, t.counts = policy, totals, 0, Counts{}
	t.idle, t.never, t.lost, t.foldedAt = [idleBuckets]uint32{}, 0, 0, t.clock
	t.densities = nil
	if policy.ByDensity && policy.Memory > 0 {
		t.densities = &densities{reads: make([]classRead, 0, len(t.entries)/2+1), unit: 1}
	}
}

// Flushed forgets all keys, because the cache has deleted them.
func (t *Tracker) Flushed(totals Totals, now int64) {
	if t.keys > 0 {
		t.Fold(totals, now)
		t.forget()
	}
}

func (t *Tracker) forget() {
	clear(t.entries)
	t.keys, t.counted, t.threshold = 0, 0, firstThreshold
}

// Hit notes a read that has found its key. It returns false if the key is unknown. Then the caller calls Found.
func (t *Tracker) Hit(k Key) (known bool) {
	e := t.find(k.id())
	if e.id == 0 {
		return false
	}
	t.reuse(e)
	if t.unfilled[e.class()] <= 0 { // a smaller cache would have missed the key, but would get it back now
		e.gap = 0
	}
	return true
}

// Found notes the read of a key that Hit does not know. It was last used before all tracked keys.
func (t *Tracker) Found(k Key, item Item) {
	t.Stored(k, item)
	t.countRead(t.find(k.id()), idleBuckets-1)
}

// Missed notes a read that has not found its key. now is in Unix milliseconds.
func (t *Tracker) Missed(k Key, now int64) {
	e := t.find(k.id())
	if e.evicted && !e.expired(now) {
		t.reuse(e)
		t.lost++
		if e.misses == 0 {
			t.countUnfilled(e, 1)
		}
		e.misses = min(e.misses+1, mostMisses)
		return
	}
	t.never++
	t.clock++
	t.Deleted(k)
}

func (t *Tracker) countUnfilled(e *entry, change int16) {
	count := &t.unfilled[e.class()]
	*count = min(max(-mostUnfilled, *count+change), mostUnfilled)
}

func (t *Tracker) reuse(e *entry) {
	e.gap = t.idleBucket(e)
	t.countRead(e, e.gap)
	t.clock++
	e.used = t.clock
}

func (t *Tracker) countRead(e *entry, idle uint8) {
	if t.pins(e) {
		t.counts.sampled++
		return
	}
	t.idle[idle]++
	if d := t.densities; d != nil {
		d.reads = append(d.reads, classRead{e.class(), idle})
	}
	if e.misses == 0 { // Stored must find the key in the class that has counted its miss
		e.hits = min(e.hits+1, mostHits)
	}
}

// Touched notes a use that is no read of this cache, such as a read at another replica.
func (t *Tracker) Touched(k Key) {
	if e := t.find(k.id()); e.id != 0 {
		t.clock++
		e.used = t.clock
	}
}

// Stored notes that a key was created or changed. The table has room for one new key after each check of Due.
func (t *Tracker) Stored(k Key, item Item) {
	e := t.find(k.id())
	if e.id == 0 {
		t.keys++
	}
	t.clock++
	if e.misses > 0 {
		t.countUnfilled(e, -2)
		t.counts.repeated += float64(e.misses-1) * t.weight()
	}
	bytes := uint32(min(item.Bytes, math.MaxInt32))
	*e = entry{id: k.id(), deadline: item.Deadline, used: t.clock, bytes: bytes, hits: e.hits}
}

// Evicted notes that the cache has given up a key which it would have kept with more memory.
func (t *Tracker) Evicted(k Key) {
	if e := t.find(k.id()); e.id != 0 {
		e.evicted = true
	}
}

// Deleted notes that no cache of any size would have a key now.
func (t *Tracker) Deleted(k Key) {
	if i := t.index(k.id()); t.entries[i].id != 0 {
		t.remove(i)
	}
}

// Due reports whether the caller must call Fold before it reports the next key.
func (t *Tracker) Due() bool {
	return int(t.clock-t.foldedAt) >= len(t.entries)/2 || t.keys >= t.capacity()
}

// Fold adds the reads since its last call to the counts, and makes room in the table. now is in Unix milliseconds.
func (t *Tracker) Fold(totals Totals, now int64) {
	// The weight of a read grows with the square of its place in the window, so a cold start soon fades.
	uses := uint64(t.clock - t.foldedAt)
	if uses > 0 {
		place := float64(t.window) / float64(t.window+uses)
		t.counts.scale(place * place)
		if t.densities != nil {
			t.densities.scale(place * place)
		}
	}
	t.counts.Hits += float64(int64(totals.Hits - t.totals.Hits)) // a cache may take back a hit or a miss
	t.counts.Misses += float64(int64(totals.Misses - t.totals.Misses))
	busy := int(uses) >= len(t.entries)/2 && now >= t.foldTime && now < t.foldTime+leastFoldMillis
	t.window, t.totals, t.foldedAt, t.foldTime = t.window+uses, totals, t.clock, now
	if uses == 0 {
		return
	}

	var c census
	t.takeCensus(&c, now)
	t.foldReads(&c, uses, now)
	t.makeRoom(t.beyondReach(&c), now, busy)
}

// census describes the tracked keys that have not expired, and that the policy may evict.
type census struct {
	bytes [idleBuckets]float64 // by their idle time
	keys  [idleBuckets]int32   // likewise

	all, resident int
	residentBytes float64
}

func (t *Tracker) takeCensus(c *census, now int64) {
	for i := range t.entries {
		e := &t.entries[i]
		if e.id == 0 || e.expired(now) || t.pins(e) {
			continue
		}
		b, size := t.idleBucket(e), float64(e.bytes)
		c.bytes[b] += size
		c.keys[b]++
		c.all++
		if !e.evicted {
			c.resident, c.residentBytes = c.resident+1, c.residentBytes+size
		}
	}
}

// foldReads converts the idle times of the reads since the last fold into distances.
func (t *Tracker) foldReads(c *census, uses uint64, now int64) {
	var ages [idleBuckets]uint8
	weight, younger := t.weight(), 0.0
	for b, reads := range &t.idle {
		if reads == 0 && c.keys[b] == 0 {
			continue
		}
		distance := (younger + c.bytes[b]/2) * weight
		t.counts.byDistance[bucket(uint64(distance))] += float64(reads) * weight
		t.counts.sampled += uint64(reads)
		if t.densities != nil {
			ages[b] = ageOf(distance, t.policy.Memory)
		}
		younger += c.bytes[b]
	}
	if t.densities != nil {
		t.foldDensities(&ages, uses, now)
	}
	// Misses of keys that only replace deleted or expired ones do not make the sample grow.
	first := min(int(t.never), c.all-t.counted)
	t.counts.first[bucket(uint64(younger*weight))] += float64(first) * weight
	t.counts.never += float64(t.never) * weight
	t.counts.lost += float64(t.lost) * weight
	t.counts.sampled += uint64(t.never)
	t.counts.keys = max(t.counts.keys, t.keys)
	t.idle, t.never, t.lost = [idleBuckets]uint32{}, 0, 0
	t.counted, t.meanBytes = c.all, c.residentBytes/float64(max(1, c.resident))
}

// beyondReach returns the idle time from which on no size of the curve would have a key. LHD keeps small keys far
// longer than LRU does, so then the number of keys counts, too.
func (t *Tracker) beyondReach(c *census) uint32 {
	bytes, keys := reach*float64(t.policy.Memory)/t.weight(), 0
	if t.densities != nil {
		keys = reach * c.resident
	}
	for b := 0; b < idleBuckets && t.policy.Memory > 0; b++ {
		if bytes < 0 && keys <= 0 {
			return uint32(min(bucketStart(b), maxIdle))
		}
		bytes, keys = bytes-c.bytes[b], keys-int(c.keys[b])
	}
	return maxIdle
}

// makeRoom adapts the threshold to the number of keys. It first forgets those that have been idle for so long.
func (t *Tracker) makeRoom(idle uint32, now int64, busy bool) {
	switch {
	case t.keys >= t.capacity():
		for t.prune(idle, now); t.keys > t.capacity()*7/8; t.prune(idle, now) {
			t.lowerThreshold()
		}
	case busy && t.keys > t.capacity()/8:
		t.lowerThreshold()
		t.prune(idle, now)
	case t.keys < t.capacity()/16 && t.threshold < firstThreshold: // most keys are gone, so the sample is too small
		t.forget()
	case t.clock%(maxIdle/2) < uint32(len(t.entries)):
		t.prune(maxIdle, now)
	}
}

func (t *Tracker) lowerThreshold() { t.threshold -= (t.threshold + 7) / 8 }

func (t *Tracker) prune(idle uint32, now int64) {
	for i := range t.entries {
		for e := &t.entries[i]; e.id != 0 && (!t.Tracks(e.id) || t.clock-e.used >= idle || e.expired(now)); {
			if !e.expired(now) && !t.pins(e) {
				t.counted--
			}
			t.remove(i)
		}
	}
}

// Age halves the window of the reads that count, unless it would become too short for an estimate.
func (t *Tracker) Age() { t.window = max(t.window/2, min(t.window, leastWindow*uint64(t.capacity()))) }

// Counts returns a copy of the counts as of the last Fold.
func (t *Tracker) Counts() *Counts {
	counts := t.counts
	if t.densities != nil {
		counts.cells = t.densities.cells()
	}
	return &counts
}

// MeanBytes estimates the mean size of the keys that the cache has and may evict, as of the last Fold.
func (t *Tracker) MeanBytes() float64 { return t.meanBytes }

// find returns the entry of an id, or else the free one that it would get.
func (t *Tracker) find(id uint64) *entry { return &t.entries[t.index(id)] }

func (t *Tracker) index(id uint64) int {
	i := t.home(id)
	for t.entries[i].id != id && t.entries[i].id != 0 {
		i = t.next(i)
	}
	return i
}

// home returns the first entry that an id may have. It depends on all bits, because keys of one shard may share some.
func (t *Tracker) home(id uint64) int {
	i, _ := bits.Mul64(id*0x9E3779B97F4A7C15, uint64(len(t.entries)))
	return int(i)
}

func (t *Tracker) next(i int) int {
	if i+1 == len(t.entries) {
		return 0
	}
	return i + 1
}

// remove frees an entry. It moves later ones back, so that no search ends too early at the gap.
func (t *Tracker) remove(gap int) {
	for i := t.next(gap); t.entries[i].id != 0; i = t.next(i) {
		// As unsigned numbers, these differences are in the order of the distances around the table.
		if uint(i-t.home(t.entries[i].id)) >= uint(i-gap) {
			t.entries[gap], gap = t.entries[i], i
		}
	}
	t.entries[gap] = entry{}
	t.keys--
}

// Buckets of a logarithmic histogram, with eight for each doubling.
const (
	idleBuckets     = 256 // for 32 bits
	distanceBuckets = 384 // for more than 500 TB
)

// bucket returns the bucket of a number.
func bucket(n uint64) int {
	if n < 8 {
		return int(n)
	}
	shift := bits.Len64(n) - 4
	return min(8*shift+int(n>>shift), distanceBuckets-1)
}

// bucketStart returns the least number of a bucket.
func bucketStart(b int) float64 {
	if b < 8 {
		return float64(b)
	}
	return math.Ldexp(float64(8+b%8), b/8-1)
}
