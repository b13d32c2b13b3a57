package cache

import (
	"math"
	"unsafe"

	"duva/cache/internal/hitcurve"
)

// This file follows a sample of the keys for MEMORY CURVE, under any policy. Package hitcurve explains the method. A
// key outside the sample costs a command one comparison.

const (
	// The owners of a keyspace track so many keys together, in some 350 KB, but each at least leastTrackedKeys.
	trackedKeys      = 8192
	leastTrackedKeys = 128

	// curveAging is the time after which the window of the reads that count is halved.
	curveAging Millis = 60 * 60_000

	// leastCurveRoom is the part of a size that must be left for keys which may be evicted, because it is an estimate.
	leastCurveRoom = 0.05
)

// restartCurve discards the counts, because the hit rate so far is that of another limit or policy.
func (st *store) restartCurve(first bool) {
	if first {
		st.curve.Init(max(trackedKeys/st.layout.Owners, leastTrackedKeys))
	}
	e := st.eviction
	policy := hitcurve.Policy{Memory: e.Limit / int64(st.layout.Owners), Volatile: e.Volatile, ByDensity: st.lhd != nil}
	st.curve.Restart(policy, st.readTotals())
}

func (st *store) readTotals() hitcurve.Totals {
	return hitcurve.Totals{Hits: st.hits, Misses: st.misses}
}

func curveKey(db int, k *Key) hitcurve.Key { return hitcurve.Key{Hash: k.Hash, DB: db} }

// Awaits notes that a call has not run yet, and will have to wait for the origin of a key. For a read that is one miss,
// and trackRead takes back the later lookups of the call. A write counts only if it reads the key, as GETEX does.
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

// trackRead notes a read of a key that is tracked or was awaited. If it has missed, it is the zero item.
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

// trackWrites notes the sizes that a write has left its keys with.
func (s *Space) trackWrites(c *Call) {
	for i := range c.Keys {
		if k := &c.Keys[i]; s.store(k).curve.Tracks(k.Hash) {
			s.trackWrite(c, k)
		}
	}
}

// trackWrite is trackWrites for one tracked key. Expiry and eviction are no deletions: the tracker knows of them.
func (s *Space) trackWrite(c *Call, k *Key) {
	st := s.store(k)
	if it := s.locate(c.DB, k); it.ok() {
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

// ageCurve is the part of the periodic sweep.
func (st *store) ageCurve(now Millis) {
	if period := now / curveAging; period != st.curvePeriod {
		st.curvePeriod = period
		st.curve.Age()
	}
}

// ReadSample describes the recent reads of one owner, for HitCurve. It never changes.
type ReadSample struct {
	counts      *hitcurve.Counts
	items, used int // bytes, as item.memory and Space.Used count them
	evictable   int // the part of items that the policy may evict
}

// SampleReads returns the present ReadSample. The Space must be that of one owner, and have had a call of SetEviction.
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
	if evictable < keys { // the keys that stay are not estimated themselves: the sample would miss a few long queues
		sample.evictable = min(sample.items, int(float64(evictable)*st.curve.MeanBytes()))
	}
	return sample
}

// CurvePoint is the estimated hit rate with some amount of memory.
type CurvePoint struct {
	Factor  float64 // of the present size
	Bytes   int64
	HitRate float64 // from 0 to 1
}

// curveFactors has the sizes of a curve, relative to the present one.
var curveFactors = [...]float64{0.25, 0.3, 0.35, 0.4, 0.5, 0.6, 0.7, 0.85, 1, 1.2, 1.4, 1.7, 2, 2.5, 3, 3.5, 4}

// HitCurve estimates the hit rates from a quarter to four times the limit, from the samples of all owners. Without a
// limit, the sizes are relative to the memory in use. other is the part of that memory which the owners do not have.
// The result is nil if there have been too few reads. It leaves out the sizes that the keys which must stay would fill,
// and those for which it has seen too few keys, but never the present one.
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
		if factor != 1 && (room < leastCurveRoom*bytes || !counts.Know(room)) {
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
