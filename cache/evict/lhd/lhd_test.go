package lhd

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTheBucketsCoverAllAges(t *testing.T) {
	widths := make([]float32, ages)
	for age := range uint32(tickMask + 1) {
		widths[bucket(age)]++
	}
	for b, w := range widths {
		assert.Equal(t, w, width(b), "bucket %d", b)
	}
}

func TestAnyBitsHaveACell(t *testing.T) {
	for class := range State(1 << (StateBits - classShift)) {
		s := class<<classShift | readsMask
		assert.Less(t, int(s.Cell(tickMask)), Cells)
		assert.Less(t, s.Hit(9), State(1<<StateBits))
	}
}

func TestABurstCountsAsOneHit(t *testing.T) {
	once := New(0).Hit(10)
	assert.Equal(t, once.Cell(20), once.Hit(10).Hit(10).Cell(20))
	assert.NotEqual(t, once.Cell(20), New(10).Cell(20))
	assert.NotEqual(t, once.Cell(20), New(9).Hit(10).Cell(20), "the gap is part of the class")
}

func TestAKeyThatIsOnlyWrittenLosesItsHits(t *testing.T) {
	hot := New(0).Hit(1).Hit(2)
	assert.Equal(t, hot.Cell(2), hot.Written(3).Cell(3), "a write after a read keeps the class")
	assert.False(t, hot.Written(3).Written(4).Unread())
	assert.True(t, hot.Written(3).Written(4).Written(5).Unread())
}

func TestAKeyThatIsWrittenAfterARareReadHasAClassOfItsOwn(t *testing.T) {
	session := New(0).Hit(500).Written(500)
	assert.True(t, session.Rewritten())
	assert.False(t, session.Unread())
	assert.True(t, session.Hit(500).Written(500).Rewritten(), "the next page of the same visit")
	assert.True(t, session.Hit(1000).Written(1000).Rewritten(), "the next visit")
	assert.True(t, session.Written(1000).Unread(), "a write without a read")
	for gap := range Tick(maxAge) {
		require.True(t, New(0).Hit(gap).Written(gap).Written(gap).Unread(), "two writes after a gap of %d", gap)
	}
}

func TestEachKindOfUnreadKeysHasCellsOfItsOwn(t *testing.T) {
	cells := map[Cell]bool{}
	for group := range Groups {
		for _, bytes := range []int{255, 256, 1024, 1 << 30} {
			s := New(7).As(KindOf(group, bytes))
			cells[s.Cell(7)] = true
			assert.True(t, s.Unread())
			assert.Zero(t, s.Hits())
			assert.Equal(t, New(7).Hit(9), s.Hit(9), "a hit replaces the kind")
		}
	}
	assert.Len(t, cells, kinds-1, "one class belongs to rewritten keys")
}

func TestOnlyKeysWithRegularHitsArePreferred(t *testing.T) {
	var m Model
	var waits Waits
	for cell := range waits {
		waits[cell] = 100
	}
	m.PreferRegular(&waits, maxAge)
	for _, gap := range []Tick{1, 30, 1000} {
		s := New(0)
		for hits := range Tick(maxHits) {
			now := (hits + 1) * gap
			s = s.Hit(now)
			assert.Equal(t, s.Hits() >= regularHits, waits[s.Cell(now+gap)] < 100, "%d hits, gap %d", s.Hits(), gap)
		}
	}
}

func TestAProtectionLastsForAPartOfTheMemory(t *testing.T) {
	const memory, ticks = 1 << 20, 1024 // in which that memory is evicted
	var turnover Turnover
	assert.Greater(t, turnover.Protection(0, 5), uint32(maxAge), "nothing has been evicted")
	for now := range Tick(5 * ticks) {
		turnover.Count(memory/ticks, memory, memory, now)
		if now > 2*ticks {
			require.InDelta(t, 0.27*ticks, turnover.Protection(0, now), 0.01*ticks)
			require.InDelta(t, 1.02*ticks, turnover.Protection(Grades-1, now), 0.01*ticks)
		}
	}
	assert.Equal(t, 160, turnover.HitProgress(160, 5*ticks))
	assert.Equal(t, 10, turnover.HitProgress(160, 8*ticks), "keys age slowly while none is evicted")
}

func TestOnlyWritesShortenAProtection(t *testing.T) {
	const memory, step = 1 << 20, 1 << 20 / memorySteps
	var turnover Turnover
	assert.False(t, turnover.Count(0, memory, memory, 1), "the policy begins in a full cache")
	assert.False(t, turnover.Count(memory/2, memory/2, memory, 2), "another node has lowered its limit")
	assert.True(t, turnover.Count(step, memory/2, memory, 3), "keys are replaced")
	assert.True(t, turnover.Count(0, memory/2+step, memory, 4), "the cache grows again")
	turnover.Adopt(nil, memory/2+9*step, 4)
	assert.False(t, turnover.Count(0, memory/2+9*step, memory, 5), "the last shard was loaded in the tick before")
}

func TestACacheThatWasOnceLargerCountsItsEvictions(t *testing.T) {
	const memory, step = 1 << 20, 1 << 20 / memorySteps
	for name, left := range map[string]int64{"after FLUSHALL": 0, "after some deletions": 3 * memory} {
		var turnover Turnover
		turnover.Count(0, 5*memory, 5*memory, 1)
		turnover.Count(0, left, 5*memory, 2)
		assert.False(t, turnover.Count(max(0, left-memory), min(left, memory), memory, 3), "a lower limit %s", name)
		assert.True(t, turnover.Count(step, memory, memory, 4), "keys are replaced %s", name)
	}
}

// Each owner publishes its size before it reports its evictions, and another owner may report in between.
func TestEvictionsForALowerLimitDoNotCountIfTheyAreReportedLate(t *testing.T) {
	const memory = 1 << 20
	var turnover Turnover
	turnover.Count(0, 5*memory, 5*memory, 1)
	assert.False(t, turnover.Count(memory, 3*memory, memory, 2))
	assert.False(t, turnover.Count(memory, 3*memory, memory, 2))
}

func TestAnOldKeyNeverSeemsNew(t *testing.T) {
	s := New(0)
	for now := Tick(1); now < 5*tickMask; now++ {
		if now%SweepTicks == 0 {
			s = s.Capped(now)
		}
		require.GreaterOrEqual(t, s.Age(now), min(uint32(now), maxAge))
	}
}

func TestWithoutDataOlderKeysWaitLonger(t *testing.T) {
	var waits Waits
	new(Model).Update(&waits)
	assert.True(t, slices.IsSorted(waits[:ages]), "%v", waits[:ages])
	assert.Positive(t, waits[0])
}

// A cell in which keys have spent more time without a hit must not seem worse than an older one that few have reached.
func TestWithoutHitsOlderKeysWaitLonger(t *testing.T) {
	var m Model
	for range 100 {
		for age := range Tick(TurnTicks) {
			m.Saw([]Cell{New(0).Cell(age)})
		}
	}
	var waits Waits
	m.Update(&waits)
	assert.True(t, slices.IsSorted(waits[:ages]), "%v", waits[:ages])
}

// slowWait is the definition of a wait: it tries each age at which the cache could give up.
func slowWait(rates []float32, from int) float64 {
	best, hit, ticks, alive := math.Inf(1), 0.0, 0.0, 1.0
	for age := from; age < ages; age++ {
		p := -math.Expm1(-float64(rates[age] * width(age)))
		hit, ticks, alive = hit+alive*p, ticks+alive*p/float64(rates[age]), alive*(1-p)
		best = min(best, ticks/hit)
	}
	return best
}

func TestTheWaitsAreTheBestOverAllAges(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		var rates, waits [ages]float32
		for age := range rates {
			rates[age] = float32(math.Exp(-10*r.Float64())) / 4 / width(age)
		}
		bestWaits(&waits, &rates)
		for age, wait := range waits {
			require.InEpsilon(t, slowWait(rates[:], age), wait, 0.02, "age %d of %v", age, rates)
		}
	}
}

func TestAKeyOfALoopBecomesMoreValuableAsItAges(t *testing.T) {
	const period = 100
	var m Model
	for range 1000 {
		m.Saw([]Cell{New(0).Cell(period / 4), New(0).Cell(period / 2), New(0).Cell(period - 10)})
		m.Hit([]Cell{New(0).Cell(period)})
	}
	var waits Waits
	m.Update(&waits)
	assert.Less(t, waits[New(0).Cell(period-10)], waits[New(0).Cell(period/4)])
}

func TestALargeKeyAdvancesTimeByHalfATickAtMost(t *testing.T) {
	assert.Equal(t, insertProgress, InsertProgress(10, 100, 1000))
	assert.Equal(t, 50*insertProgress, InsertProgress(5000, 100, 1000))
	assert.Equal(t, 500, InsertProgress(1<<30, 100, 1000))
}

func TestAKeyThatReturnsContinuesItsClass(t *testing.T) {
	const evicted, deleted, unknown = 1<<32 | 1<<30, 2<<32 | 2<<30, 3<<32 | 1<<30
	var h History
	h.Fit(100, 1<<20)
	state := New(0).Hit(3)
	h.Evicted(evicted, state)
	h.Deleted(deleted, state)
	assert.Equal(t, []Cell{state.Cell(9)}, h.Sweep(nil, h.Slots(), 9), "only an evicted key could have been hit")

	before, counts := h.Missed(evicted, 40)
	assert.True(t, counts)
	assert.Equal(t, state.Cell(40), before.Cell(40))
	for _, hash := range []uint64{deleted, unknown} {
		_, counts = h.Missed(hash, 40)
		assert.False(t, counts)
	}
	assert.Equal(t, state.Hit(40).Cell(40), h.Returned(evicted, 41).Cell(41))
	assert.Equal(t, state.Hit(40).Cell(40), h.Returned(deleted, 41).Cell(41))
	assert.Equal(t, New(41), h.Returned(unknown, 41))
	assert.Empty(t, h.Sweep(nil, h.Slots(), 42), "the cache has the key again, and counts it itself")
}

func TestTheHistoryTakesAtMostThreePercent(t *testing.T) {
	var h History
	for _, tt := range []struct{ keys, memory int }{
		{1e6, 10 << 20}, {1e6, 9 << 20}, {10, 9 << 20}, {1e6, 100}, {0, 1 << 30},
	} {
		h.Fit(tt.keys, tt.memory)
		assert.LessOrEqual(t, h.Bytes(), min(tt.memory*3/100, 64*tt.keys), "%+v", tt)
		assert.GreaterOrEqual(t, h.Bytes(), min(tt.memory/100-1, 4*tt.keys), "%+v", tt)
	}
}

func TestASecondWorkloadReplacesWhatTheFirstHasTaught(t *testing.T) {
	const first, second = Cell(0), Cell(ages) // the youngest keys of two classes
	var m Model
	var waits Waits
	serve := func(popular Cell, updates int) {
		for range updates {
			m.Saw([]Cell{first, second})
			m.Hit(slices.Repeat([]Cell{popular}, 20))
			m.Update(&waits)
		}
	}
	serve(first, 300)
	serve(second, 10)
	assert.Less(t, waits[first], waits[second], "a short change must not erase the counts")
	serve(second, 90)
	assert.Less(t, waits[second], waits[first], "recent hits count more than three times as many old ones")
}

func TestAnAdoptedTurnoverShortensNoProtection(t *testing.T) {
	const memory, now = 1 << 20, 3000
	turnedIn := func(ticks int64) (turnover Turnover) {
		for tick := range Tick(now) {
			turnover.Count(memory/ticks, memory, memory, tick)
		}
		return turnover
	}
	fast, slow := turnedIn(200), turnedIn(1000)
	for _, tt := range []struct{ own, other, want Turnover }{
		{Turnover{}, slow, slow}, {fast, slow, slow}, {slow, fast, slow}, {slow, Turnover{}, Turnover{}},
	} {
		tt.own.Adopt(tt.other.StepAges(now), memory, now)
		for grade := range Grades {
			assert.Equal(t, tt.want.Protection(grade, now), tt.own.Protection(grade, now), "grade %d", grade)
		}
	}
}
