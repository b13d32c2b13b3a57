package cache

import (
	"math"
	"unsafe"

	"duva/cache/evict/hitcurve"
)

// This file tracks a sample of the keys for MEMORY CURVE, under any eviction policy. Package hitcurve explains the
// method. For a key outside the sample, the cost to a command is one comparison.

const (
	// A keyspace's owners (shard actors) together track up to trackedKeys keys, in about 350 KB. Each has room for at
	// least minTrackedKeys.
	trackedKeys    = 8192
	minTrackedKeys = 128

	// curveAging is the interval at which the window of counted reads is halved.
	curveAging Millis = 60 * 60_000

	// minCurveRoom is the minimum fraction of a memory size that must be left for evictable keys. Sizes with less are
	// omitted from the curve, because the amount left is only an estimate.
	minCurveRoom = 0.05
)

// restartCurve discards the counts, because they were measured under a different limit or policy.
func (st *store) restartCurve(first bool) {
	if first {
		st.curve.Init(max(trackedKeys/st.layout.Owners, minTrackedKeys))
	}
	e := st.eviction
	policy := hitcurve.Policy{Memory: e.Limit / int64(st.layout.Owners), Volatile: e.Volatile, ByDensity: st.lhd != nil}
	st.curve.Restart(policy, st.readTotals())
}

func (st *store) readTotals() hitcurve.Totals {
	return hitcurve.Totals{Hits: st.hits, Misses: st.misses}
}

func curveKey(db int, k *Key) hitcurve.Key { return hitcurve.Key{Hash: k.Hash, DB: db} }

// Awaits records that a call, which has not run yet, will have to wait for k to be loaded from its origin. For a read,
// this counts as one miss, and trackRead cancels out the call's later lookups. A write counts as a miss only if it
// reads the key, as GETEX does.
func (s *Space) Awaits(c *Call, k *Key) {
	if k.awaited || c.Cmd.Flags&Write != 0 {
		k.awaited = true
		return
	}
	st := s.store(k)
	st.misses++
	if st.curve.Tracks(k.Hash) {
		st.trackRead(c, k, item{})
	}
	if st.lhd != nil {
		st.lhd.missedHere(c, k)
	}
	st.countRead(k, false)
	k.awaited = true
}

// trackRead records a read of a key that is tracked or was awaited. For a miss, pass the zero item.
func (st *store) trackRead(c *Call, k *Key, it item) {
	switch key := curveKey(c.DB, k); {
	case k.awaited && c.Cmd.Flags&Write != 0:
		if it.ok() {
			st.hits--
			st.misses++
		}
	case k.awaited && it.ok():
		st.hits--
	case k.awaited:
		st.misses--
	case !it.ok():
		st.curve.Missed(key, c.Now)
	case !st.curve.Hit(key):
		st.curve.Found(key, it.tracked())
	}
	st.foldCurveIfDue(c.Now)
}

// trackWrites records the sizes of a call's tracked keys after a write.
func (s *Space) trackWrites(c *Call) {
	for i := range c.Keys {
		if k := &c.Keys[i]; s.store(k).curve.Tracks(k.Hash) {
			s.trackWrite(c, k)
		}
	}
}

// trackWrite records a write to one tracked key. Expiration and eviction don't count as deletions, because the tracker
// already models them.
func (s *Space) trackWrite(c *Call, k *Key) {
	st := s.store(k)
	if k.edit == editedInPlace { // measuring a map would read blocks that the command has not needed
		st.curve.Touched(curveKey(c.DB, k))
		st.foldCurveIfDue(c.Now)
	} else if it := s.locate(c.DB, k); it.ok() {
		st.curve.Stored(curveKey(c.DB, k), it.tracked())
		st.foldCurveIfDue(c.Now)
	} else if c.Cmd != nil && !c.Cmd.hasPrivate(upkeep) {
		st.curve.Deleted(curveKey(c.DB, k))
	}
}

func (it item) tracked() hitcurve.Item {
	return hitcurve.Item{Bytes: it.roughMemory(), Deadline: it.deadline()}
}

func (st *store) foldCurveIfDue(now Millis) {
	if st.curve.Due() {
		st.curve.Fold(st.readTotals(), now)
	}
}

// ageCurve is called from the periodic sweep. Once per curveAging, it halves the window of counted reads.
func (st *store) ageCurve(now Millis) {
	if period := now / curveAging; period != st.curvePeriod {
		st.curvePeriod = period
		st.curve.Age()
	}
}

// ReadSample is an immutable summary of one owner's recent reads, for use by HitCurve.
type ReadSample struct {
	counts      *hitcurve.Counts
	items, used int // bytes, as counted by item.memory and Space.Used
	evictable   int // the part of items that the policy may evict
}

// SampleReads returns the current ReadSample. The Space must have a single owner, and SetEviction must have been
// called.
func (s *Space) SampleReads() *ReadSample {
	st := s.stores[0]
	st.curve.Fold(st.readTotals(), st.sweepNow)
	sample := &ReadSample{counts: st.curve.Counts(), items: st.itemBytes(), used: st.used()}
	keys, evictable := 0, 0
	for _, d := range st.dicts {
		keys, evictable = keys+d.keys, evictable+d.evictable()
		sample.items += d.keys*int(unsafe.Sizeof(place{})+1) + d.expires*int(unsafe.Sizeof(Millis(0)))
	}
	sample.evictable = sample.items
	// Estimate the evictable keys directly. Subtracting the others would be wrong if the sample missed a few long
	// queues.
	if evictable < keys {
		sample.evictable = min(sample.items, int(float64(evictable)*st.curve.MeanBytes()))
	}
	return sample
}

// CurvePoint is the estimated hit rate for one memory size.
type CurvePoint struct {
	Factor  float64 // Bytes relative to the current size
	Bytes   int64
	HitRate float64 // from 0 to 1
}

// curveFactors lists the sizes in a curve, relative to the current size.
var curveFactors = [...]float64{0.25, 0.3, 0.35, 0.4, 0.5, 0.6, 0.7, 0.85, 1, 1.2, 1.4, 1.7, 2, 2.5, 3, 3.5, 4}

// HitCurve combines the samples of all owners to estimate hit rates for sizes from a quarter to four times limit. If
// limit is 0, sizes are relative to the memory in use. The argument other is the memory in use outside the owners.
//
// The result is nil if there have been too few reads. It omits sizes that non-evictable keys would fill, and sizes for
// which too few keys have been seen, but always includes the current size.
func HitCurve(samples []*ReadSample, limit, other int64) (curve []CurvePoint) {
	var counts hitcurve.Counts
	used, items, evictable := 0.0, 1.0, 1.0
	for _, s := range samples {
		used, items, evictable = used+float64(s.used), items+float64(s.items), evictable+float64(s.evictable)
	}
	for _, s := range samples {
		counts.Add(s.counts, float64(s.evictable+1)/evictable, used/items)
	}
	fixed := float64(other) + used*(1-evictable/items)
	size, present := float64(limit), max(1, float64(limit)-fixed)
	if limit == 0 {
		size, present = used+float64(other), math.Inf(1)
	}
	if !counts.Enough() {
		return nil
	}
	counts.Fit(present)
	for _, factor := range curveFactors {
		bytes := size * factor
		room := bytes - fixed
		if factor != 1 && (room < minCurveRoom*bytes || !counts.CanEstimate(room)) {
			continue
		}
		if factor == 1 || factor > 1 && limit == 0 { // without a limit, all keys fit
			room = present
		}
		rate := math.Round(counts.HitRate(room, present)*1e4) / 1e4
		curve = append(curve, CurvePoint{factor, int64(min(bytes, 1<<62)), rate})
	}
	return curve
}
