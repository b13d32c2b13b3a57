package hitcurve

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// keyOf returns a key with a random hash.
func keyOf(n int) Key { return Key{Hash: rand.NewPCG(uint64(n), 7).Uint64()} }

// loop reads keys of 100 bytes in a circle, through a cache that evicts each at once. after is called for each key.
func loop(keys int, item Item, after func(*Tracker, Key)) *Counts {
	var t Tracker
	t.Init(1024)
	var totals Totals
	for i := range 30 * keys {
		totals.Misses++
		if k := keyOf(i % keys); t.Tracks(k.Hash) {
			t.Missed(k, 1000)
			t.Stored(k, item)
			after(&t, k)
			if t.Due() {
				t.Fold(totals, 1000+int64(i))
			}
		}
	}
	t.Fold(totals, 1000)
	return t.Counts()
}

func TestALoopHitsOnlyIfItFits(t *testing.T) {
	for _, keys := range []int{2000, 30_000} { // with the second number, the tracker lowers its threshold
		counts, bytes := loop(keys, Item{Bytes: 100}, (*Tracker).Evicted), float64(100*keys)
		require.True(t, counts.Enough())
		assert.InDelta(t, 0, counts.HitRate(bytes*0.8, bytes/2), 0.03, "%d keys", keys)
		assert.InDelta(t, 1, counts.HitRate(bytes*1.2, bytes/2), 0.03, "%d keys", keys)
	}
}

func TestNoMemoryHelpsKeysThatWereDeletedOrHaveExpired(t *testing.T) {
	assert.Zero(t, loop(2000, Item{Bytes: 100}, (*Tracker).Deleted).HitRate(1e9, 1e5))
	assert.Zero(t, loop(2000, Item{Bytes: 100, Deadline: 1000}, (*Tracker).Evicted).HitRate(1e9, 1e5))
	assert.Zero(t, loop(2000, Item{Bytes: 100}, func(*Tracker, Key) {}).HitRate(1e9, 1e5), "they were flushed")
}

func TestAnEvictedKeyWouldHaveHitOnlyUntilItsDeadline(t *testing.T) {
	for deadline, hopeless := range map[int64]bool{0: false, 1001: false, 1000: true, 999: true} {
		var tracker Tracker
		tracker.Init(24)
		for _, d := range []int64{5000, deadline} { // the second life of the key must not keep the first deadline
			tracker.Stored(keyOf(1), Item{Bytes: 100, Deadline: d})
			tracker.Evicted(keyOf(1))
		}
		tracker.Missed(keyOf(1), 1000)
		tracker.Fold(Totals{Misses: 1}, 1000)
		assert.Equal(t, hopeless, tracker.Counts().never > 0, "a read at 1000 of a key with the deadline %d", deadline)
	}
}

func TestAFewKeysAreNoBasisForAnEstimate(t *testing.T) {
	assert.False(t, loop(200, Item{Bytes: 100}, (*Tracker).Evicted).Enough())
	assert.False(t, new(Counts).Enough())
}

func TestTheTableAgreesWithAMap(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	var tracker Tracker
	tracker.Init(24)
	want := map[Key]bool{}
	for range 20_000 {
		k := keyOf(r.IntN(12))
		k.DB = r.IntN(2)
		if want[k] = r.IntN(4) > 0; want[k] {
			tracker.Stored(k, Item{Bytes: 1})
		} else {
			tracker.Deleted(k)
		}
		for k, known := range want {
			require.Equal(t, known, tracker.find(k.id()).id != 0)
		}
	}
}

func TestEachCurveRisesWithinItsBounds(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	for range 300 {
		c := Counts{Hits: 1000 * r.Float64(), Misses: 1000 * r.Float64(), never: 1000 * r.Float64()}
		for range r.IntN(10) {
			c.byDistance[bucket(r.Uint64N(1<<r.IntN(30)))] = 500 * r.Float64()
		}
		for _, present := range []float64{1 << 20, math.Inf(1)} {
			assert.InDelta(t, c.Hits/(c.Hits+c.Misses), c.HitRate(present, present), 1e-9)
			last := 0.0
			for bytes := -1e5; bytes < 5e6; bytes += 1e5 {
				rate := c.HitRate(bytes, present)
				require.True(t, last <= rate+1e-9 && rate <= 1, "%v at %v bytes, after %v", rate, bytes, last)
				last = rate
			}
		}
	}
}

func TestABusyTrackerFollowsFewerKeys(t *testing.T) {
	for millis, want := range map[int64]int{1000: 500, 10: 128} {
		var tracker Tracker
		tracker.Init(1024)
		now := int64(0)
		for i := range 200_000 {
			if k := keyOf(i % 2000); tracker.Tracks(k.Hash) {
				tracker.Stored(k, Item{Bytes: 1})
			}
			if tracker.Due() {
				now += millis
				tracker.Fold(Totals{}, now)
			}
		}
		assert.InEpsilon(t, want, tracker.keys, 0.2, "%d ms between two folds", millis)
	}
}
