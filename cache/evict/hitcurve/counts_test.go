package hitcurve

import (
	"container/list"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
)

const keyBytes = 100

// lru is an exact LRU cache that reports to a Tracker.
type lru struct {
	room    int // in keys
	order   list.List
	places  map[int]*list.Element
	tracker Tracker
	totals  Totals
	now     int64
}

func (l *lru) report(n int, note func(Key)) {
	if k := keyOf(n); l.tracker.Tracks(k.Hash) {
		note(k)
	}
	if l.tracker.Due() {
		l.now += 1000
		l.tracker.Fold(l.totals, l.now)
	}
}

func (l *lru) read(n int) (hit bool) {
	place, hit := l.places[n]
	if hit {
		l.totals.Hits++
		l.order.MoveToFront(place)
		l.report(n, func(k Key) { l.tracker.Hit(k) })
	} else {
		l.totals.Misses++
		l.report(n, func(k Key) { l.tracker.Missed(k, l.now) })
	}
	return hit
}

func (l *lru) write(n int) {
	l.drop(n)
	l.places[n] = l.order.PushFront(n)
	l.report(n, func(k Key) { l.tracker.Stored(k, Item{Bytes: keyBytes}) })
	if len(l.places) > l.room {
		oldest := l.order.Back().Value.(int)
		l.drop(oldest)
		l.report(oldest, l.tracker.Evicted)
	}
}

func (l *lru) use(n int) {
	if !l.read(n) {
		l.write(n)
	}
}

func (l *lru) drop(n int) {
	if place, ok := l.places[n]; ok {
		l.order.Remove(place)
		delete(l.places, n)
	}
}

// assertCurve compares the curve of a cache for 4000 keys with caches of half and twice the size.
func assertCurve(t *testing.T, step func(l *lru, r *rand.Rand, i int)) {
	t.Helper()
	simtest.Slow(t)
	const room, steps = 4000, 120_000
	run := func(room int) *Counts {
		l, r := &lru{room: room, places: map[int]*list.Element{}}, rand.New(rand.NewPCG(1, 2))
		l.tracker.Init(4096)
		l.tracker.Restart(Policy{Memory: int64(room * keyBytes)}, Totals{})
		for i := range steps {
			step(l, r, i)
		}
		return l.tracker.Counts()
	}
	counts := run(room)
	counts.Fit(room * keyBytes)
	for _, other := range []int{room / 2, room * 2} {
		c, estimate := run(other), counts.HitRate(float64(other*keyBytes), room*keyBytes)
		assert.InDelta(t, c.Hits/(c.Hits+c.Misses), estimate, 0.03, "room for %d keys", other)
	}
}

// due returns the key that is read after key i was written. Each is read once, after 1200 to 4100 writes.
func due(i int) int { return i - 1200 - i%100*30/100*100 }

func popular(r *rand.Rand) int { return int(16_000 * math.Pow(r.Float64(), 3)) }

func TestAHotKeyThatIsOftenDeletedDoesNotBendTheCurve(t *testing.T) {
	for name, topByte := range map[string]uint32{"in the sample": 0, "outside": 255} {
		t.Run(name, func(t *testing.T) {
			hot := -1
			for uint32(keyOf(hot).Hash)>>24 != topByte {
				hot--
			}
			assertCurve(t, func(l *lru, r *rand.Rand, i int) {
				l.use(popular(r))
				if i%3 == 0 {
					l.use(hot)
					l.drop(hot)
					l.report(hot, l.tracker.Deleted)
				}
			})
		})
	}
}

func TestAMissTakesRoomOnlyIfTheKeyIsStoredAgain(t *testing.T) {
	for name, refills := range map[string]bool{"stored again": true, "left missing": false} {
		t.Run(name, func(t *testing.T) {
			assertCurve(t, func(l *lru, _ *rand.Rand, i int) {
				l.write(i)
				if n := due(i); n >= 0 && !l.read(n) && refills {
					l.write(n)
				}
			})
		})
	}
}

func TestAnEvictedKeyMissesUntilItIsStoredAgain(t *testing.T) {
	assertCurve(t, func(l *lru, r *rand.Rand, i int) {
		l.write(i)
		l.read(i - r.IntN(6000))
		l.read(i - r.IntN(6000))
	})
}

func TestSeveralClientsMissAKeyBeforeOneStoresIt(t *testing.T) {
	assertCurve(t, func(l *lru, r *rand.Rand, _ int) {
		n := popular(r)
		l.read(n)
		l.use(n)
	})
}

func TestKeysThatAreStoredAgainShareACacheWithOthers(t *testing.T) {
	assertCurve(t, func(l *lru, r *rand.Rand, i int) {
		l.use(-1 - popular(r)/4)
		l.write(i)
		l.read(max(0, due(i)))
	})
}
