package hitcurve

import (
	"math"
	"math/bits"
)

const (
	// firstThreshold makes a tracker start with one key in four. Tracking more would slow down reads in a small cache.
	firstThreshold = 1 << 30
	// A tracker may forget a key whose reuse distance is more than reach times the cache's memory limit.
	reach = 8
	// maxIdle is the idle time, counted in accesses to tracked keys, after which a key is forgotten whatever its
	// distance. This happens before the tracker's clock wraps around.
	maxIdle = 1 << 30
	// minFoldMillis limits CPU time. A Fold is due after half as many accesses as the table has entries. If those take
	// less time than this, the tracker follows fewer keys, down to an eighth of its capacity.
	minFoldMillis = 125
	// minWindow is the minimum length to which Age shrinks the window, in accesses per key that the table can hold.
	minWindow = 32
	// maxUnfilled clamps Tracker.unfilled in both directions, so that it adapts when clients change their behavior.
	maxUnfilled = 256
	// maxMisses limits one key's contribution to Counts.repeated.
	maxMisses = 16
)

// Tracker follows a sample of the keys in one table. The caller reports only the keys for which Tracks returns true.
type Tracker struct {
	threshold uint32

	entries []entry // hash table with linear probing; at most three quarters full
	keys    int     // entries in use

	clock    uint32 // number of accesses to tracked keys
	foldedAt uint32 // clock at the last fold
	foldTime int64  // time of the last fold, in Unix milliseconds

	// The reads since the last fold:
	idle  [idleBuckets]uint32 // reads of keys that more memory could have kept, by idle time
	never uint32              // misses that no amount of memory would avoid
	lost  uint32              // misses on evicted keys, which t.idle also counts

	// unfilled counts, per class (size and hit count), the evicted keys that clients missed, minus twice those that
	// they then stored again. If it is positive, most keys in the class are not refilled after a miss.
	unfilled [classes]int16

	policy Policy
	totals Totals // as of the last fold
	window uint64 // number of accesses that t.counts covers
	counts Counts

	counted   int        // keys in the last census, minus those pruned since
	meanBytes float64    // see MeanBytes
	densities *densities // nil if the curve is based on LRU
}

// Policy describes how a cache evicts.
type Policy struct {
	Memory    int64 // the memory limit, or 0
	Volatile  bool  // keys without a deadline are never evicted
	ByDensity bool  // the policy is LHD
}

// entry is a tracked key.
type entry struct {
	id       uint64 // 0 if the entry is free
	deadline int64  // in Unix milliseconds, or 0 for none
	used     uint32 // Tracker.clock at the last access
	bytes    uint32
	hits     uint8 // up to maxHits
	gap      uint8 // bucket of the longest idle time that the key must have survived to be cached now
	evicted  bool
	misses   uint8 // since eviction, up to maxMisses
}

// pins reports whether a key is kept at any size, because the policy can't evict it.
func (t *Tracker) pins(e *entry) bool { return t.policy.Volatile && e.deadline == 0 }

// idleBucket returns the bucket of the idle time for which a cache must keep keys in order to still have e.
func (t *Tracker) idleBucket(e *entry) uint8 {
	return max(e.gap, uint8(bucket(uint64(t.clock-e.used))))
}

func (e *entry) expired(now int64) bool { return e.deadline != 0 && e.deadline <= now }

// Totals holds a cache's counters for all keys, tracked or not.
type Totals struct{ Hits, Misses uint64 }

// Key identifies a key. The lower half of Hash must be uniformly distributed.
type Key struct {
	Hash uint64
	DB   int
}

// id returns a nonzero ID that preserves the lower half of the hash.
func (k Key) id() uint64 { return (k.Hash + uint64(k.DB)<<33) | 1<<32 }

// Item describes a cached key.
type Item struct {
	Bytes    int
	Deadline int64 // in Unix milliseconds, or 0 for none
}

// Init prepares the tracker to follow at most the given number of keys. A zero Tracker tracks nothing.
func (t *Tracker) Init(keys int) {
	*t = Tracker{threshold: firstThreshold, entries: make([]entry, keys*4/3)}
}

// Tracks reports whether a key with this hash belongs to the sample.
func (t *Tracker) Tracks(hash uint64) bool { return uint32(hash) < t.threshold }

func (t *Tracker) capacity() int { return len(t.entries) * 3 / 4 }

// weight returns how many keys each tracked key represents.
func (t *Tracker) weight() float64 { return (1 << 32) / float64(t.threshold) }

// Restart discards all counts. Call it when the cache's policy or size changes.
func (t *Tracker) Restart(policy Policy, totals Totals) {
	t.policy, t.totals, t.window, t.counts = policy, totals, 0, Counts{}
	t.idle, t.never, t.lost, t.foldedAt = [idleBuckets]uint32{}, 0, 0, t.clock
	t.densities = nil
	if policy.ByDensity && policy.Memory > 0 {
		t.densities = &densities{reads: make([]classRead, 0, len(t.entries)/2+1), unit: 1}
	}
}

// Flushed forgets all keys. Call it when the cache has deleted them.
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

// Hit records a read that found its key. It returns false if the tracker doesn't know the key, in which case the caller
// must call Found.
func (t *Tracker) Hit(k Key) (known bool) {
	e := t.find(k.id())
	if e.id == 0 {
		return false
	}
	t.reuse(e)
	if t.unfilled[e.class()] <= 0 { // a smaller cache would have missed, but the client would refill it now
		e.gap = 0
	}
	return true
}

// Found records a read of a key that Hit didn't know. The key is assumed to have been idle for longer than all tracked
// keys.
func (t *Tracker) Found(k Key, item Item) {
	t.Stored(k, item)
	t.countRead(t.find(k.id()), idleBuckets-1)
}

// Missed records a read that did not find its key. now is in Unix milliseconds.
func (t *Tracker) Missed(k Key, now int64) {
	e := t.find(k.id())
	if e.evicted && !e.expired(now) {
		t.reuse(e)
		t.lost++
		if e.misses == 0 {
			t.countUnfilled(e, 1)
		}
		e.misses = min(e.misses+1, maxMisses)
		return
	}
	t.never++
	t.clock++
	t.Deleted(k)
}

func (t *Tracker) countUnfilled(e *entry, change int16) {
	count := &t.unfilled[e.class()]
	*count = min(max(-maxUnfilled, *count+change), maxUnfilled)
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
	if e.misses == 0 { // after a miss, the class must not change until Stored has seen the key
		e.hits = min(e.hits+1, maxHits)
	}
}

// Touched records an access other than a read on this cache, such as a read on another replica.
func (t *Tracker) Touched(k Key) {
	if e := t.find(k.id()); e.id != 0 {
		t.clock++
		e.used = t.clock
	}
}

// Stored records that a key was created or changed. The table is only guaranteed to have room for one new key, so the
// caller must check Due before it reports another.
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

// Evicted records that the cache evicted a key that it would have kept with more memory.
func (t *Tracker) Evicted(k Key) {
	if e := t.find(k.id()); e.id != 0 {
		e.evicted = true
	}
}

// Deleted records that a key is gone regardless of the cache's size.
func (t *Tracker) Deleted(k Key) {
	if i := t.index(k.id()); t.entries[i].id != 0 {
		t.remove(i)
	}
}

// Due reports whether the caller must call Fold before it reports the next key.
func (t *Tracker) Due() bool {
	return int(t.clock-t.foldedAt) >= len(t.entries)/2 || t.keys >= t.capacity()
}

// Fold adds the reads since the last fold to the counts, and makes room in the table. now is in Unix milliseconds.
func (t *Tracker) Fold(totals Totals, now int64) {
	// A read's weight grows with the square of its position in the window, so the effect of a cold start fades quickly.
	uses := uint64(t.clock - t.foldedAt)
	if uses > 0 {
		place := float64(t.window) / float64(t.window+uses)
		t.counts.scale(place * place)
		if t.densities != nil {
			t.densities.scale(place * place)
		}
	}
	t.counts.Hits += float64(int64(totals.Hits - t.totals.Hits)) // signed, because a cache may undo a hit or miss
	t.counts.Misses += float64(int64(totals.Misses - t.totals.Misses))
	busy := int(uses) >= len(t.entries)/2 && now >= t.foldTime && now < t.foldTime+minFoldMillis
	t.window, t.totals, t.foldedAt, t.foldTime = t.window+uses, totals, t.clock, now
	if uses == 0 {
		return
	}

	var c census
	t.takeCensus(&c, now)
	t.foldReads(&c, uses, now)
	t.makeRoom(t.beyondReach(&c), now, busy)
}

// census describes the tracked keys that are evictable and have not expired.
type census struct {
	bytes [idleBuckets]float64 // by idle time bucket
	keys  [idleBuckets]int32   // by idle time bucket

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
	// A miss counts as the first read of a key only if the sample grew. The others only replaced deleted or expired
	// keys.
	first := min(int(t.never), c.all-t.counted)
	t.counts.first[bucket(uint64(younger*weight))] += float64(first) * weight
	t.counts.never += float64(t.never) * weight
	t.counts.lost += float64(t.lost) * weight
	t.counts.sampled += uint64(t.never)
	t.counts.keys = max(t.counts.keys, t.keys)
	t.idle, t.never, t.lost = [idleBuckets]uint32{}, 0, 0
	t.counted, t.meanBytes = c.all, c.residentBytes/float64(max(1, c.resident))
}

// beyondReach returns the idle time at which no size on the curve would still hold a key. LHD keeps small keys far
// longer than LRU does, so under LHD the younger keys must also number reach times the cached keys.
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

// makeRoom lowers the threshold if the table is full or the tracker is busy, and then also forgets keys whose idle time
// has reached the given limit. If too few keys are left, it restarts the sample.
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

// Age halves the window of counted reads, but not below the length that an estimate needs.
func (t *Tracker) Age() { t.window = max(t.window/2, min(t.window, minWindow*uint64(t.capacity()))) }

// Counts returns a copy of the counts as of the last Fold.
func (t *Tracker) Counts() *Counts {
	counts := t.counts
	if t.densities != nil {
		counts.cells = t.densities.cells()
	}
	return &counts
}

// MeanBytes estimates the mean size of the cached, evictable keys, as of the last Fold.
func (t *Tracker) MeanBytes() float64 { return t.meanBytes }

// find returns the entry for id, or the free entry where it would be inserted.
func (t *Tracker) find(id uint64) *entry { return &t.entries[t.index(id)] }

func (t *Tracker) index(id uint64) int {
	i := t.home(id)
	for t.entries[i].id != id && t.entries[i].id != 0 {
		i = t.next(i)
	}
	return i
}

// home returns the index at which probing for id starts. It depends on all bits, because keys in the same shard may
// have some bits in common.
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

// remove frees an entry. It shifts later entries back, so that no probe stops early at the gap.
func (t *Tracker) remove(gap int) {
	for i := t.next(gap); t.entries[i].id != 0; i = t.next(i) {
		// As unsigned numbers, these differences compare in the same order as the distances around the table.
		if uint(i-t.home(t.entries[i].id)) >= uint(i-gap) {
			t.entries[gap], gap = t.entries[i], i
		}
	}
	t.entries[gap] = entry{}
	t.keys--
}

// The sizes of the logarithmic histograms, which have eight buckets per doubling.
const (
	idleBuckets     = 256 // covers 32 bits
	distanceBuckets = 384 // covers more than 500 TB
)

// bucket returns the bucket for n.
func bucket(n uint64) int {
	if n < 8 {
		return int(n)
	}
	shift := bits.Len64(n) - 4
	return min(8*shift+int(n>>shift), distanceBuckets-1)
}

// bucketStart returns the smallest number in a bucket.
func bucketStart(b int) float64 {
	if b < 8 {
		return float64(b)
	}
	return math.Ldexp(float64(8+b%8), b/8-1)
}
