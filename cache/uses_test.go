package cache

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const usedKeys, unusedKeys = 100, 900

// withUsedKeys returns a keyspace that is nearly full. Its oldest keys have just been read so many times.
func withUsedKeys(t *testing.T, order Order, reads int) *limited {
	l := newLimited(t, order, 1, 1200_000)
	for i := range usedKeys + unusedKeys {
		l.write(strconv.Itoa(i), 1000)
	}
	l.now += 30_000
	for i := range reads * usedKeys {
		l.read(strconv.Itoa(i % usedKeys))
	}
	return l
}

func (l *limited) usedKeysAfterAFlood() (left int) {
	l.flood(500, 1000)
	for i := range usedKeys {
		left += int(oneIf(l.read(strconv.Itoa(i))))
	}
	return left
}

func TestACutCarriesTheUsesBesideItsState(t *testing.T) {
	const lru, lfu, lhd = LeastRecent, LeastFrequent, LeastHitDensity
	changes := [][2]Order{{lru, lru}, {lfu, lfu}, {lhd, lhd}, {lru, lhd}, {lfu, lhd}, {lhd, lru}, {lhd, lfu}}
	for _, orders := range changes {
		from, to := withUsedKeys(t, orders[0], 3), newLimited(t, orders[1], 1, 1200_000)
		cut, state := from.all.Cut(), uint64(0)
		cut.KeepUses(from.now)
		to.now = from.now
		for done := false; !done; {
			items := Items{UseTime: cut.UseTime()}
			done = cut.Step(0, &items)
			state += items.State()
			require.NoError(t, to.all.Load(&items, to.now))
		}
		assert.Equal(t, from.state(), state)
		to.sweep()
		assert.GreaterOrEqual(t, to.usedKeysAfterAFlood(), 97, "orders %v", orders)
	}
}

func TestAReplicaRecallsTheUsesOfAnotherOne(t *testing.T) {
	for _, order := range []Order{LeastRecent, LeastFrequent, LeastHitDensity} {
		from, to := withUsedKeys(t, order, 3), withUsedKeys(t, order, 0)
		to.now = from.now
		asked := to.all.UseMark()
		to.read("100")
		for cursor, more := uint64(0), true; more; more = cursor != 0 {
			var list []byte
			list, cursor = from.all.AppendUses(nil, 0, cursor, 2000, from.now)
			for cut := range 40 {
				to.all.ReceiveUses(list[:cut], 0, asked, to.now)
			}
			to.all.ReceiveUses(list, 0, asked, to.now)
		}
		assert.GreaterOrEqual(t, to.usedKeysAfterAFlood(), 97, "order %d", order)
		assert.True(t, to.read("100"), "order %d: the other replica did not know this read", order)
	}
}

func TestARecallKeepsTheReadsThatAreStillOnTheirWay(t *testing.T) {
	for lists := range 3 { // that have been taken between the read and the question
		from, to := withUsedKeys(t, LeastHitDensity, 3), withUsedKeys(t, LeastHitDensity, 0)
		to.all.TakeReads(to.now, make([]byte, 1000))
		to.read("100")
		to.flood(50, 10) // ticks pass
		for range lists {
			to.all.TakeReads(to.now, make([]byte, 1000))
		}
		asked := to.all.UseMark()
		list, _ := from.all.AppendUses(nil, 0, 0, 1<<20, from.now)
		to.all.ReceiveUses(list, 0, asked, to.now)
		to.flood(500, 1000)
		assert.Equal(t, lists < 2, to.has("100"), "after %d lists; two take long enough to arrive", lists)
	}
}

func TestAReplicaRecallsTheTurnoverOfAnotherOne(t *testing.T) {
	from, to := withUsedKeys(t, LeastHitDensity, 3), withUsedKeys(t, LeastHitDensity, 0)
	from.flood(3000, 1000)
	to.all.publishLoaded()
	list, _ := from.all.AppendUses(nil, 0, 0, 2000, from.now)
	to.all.ReceiveUses(list, 0, to.all.UseMark(), to.now)
	want, got := &from.all.stores[0].lhd.shared.protection, &to.all.stores[0].lhd.shared.protection
	for grade := range want {
		assert.Less(t, got[grade].Load(), uint32(oldestTick), "otherwise keys leave by their age alone")
		assert.Equal(t, want[grade].Load(), got[grade].Load(), "grade %d", grade)
	}
}

func TestACutHasTheKeysOfTheFormerPolicyAsTheOldest(t *testing.T) {
	l := withUsedKeys(t, LeastRecent, 1)
	l.setPolicy(LeastHitDensity)
	l.sweep()
	l.write("first", 10)
	l.write("busy", 10)
	for range 2000 { // ticks pass, but no time
		l.read("busy")
	}
	cut, ages := l.all.Cut(), map[string]uint16{}
	cut.KeepUses(l.now)
	for done := false; !done; {
		var items Items
		done = cut.Step(0, &items)
		for c := items.Cursor(); c.Next(); {
			ages[string(c.Key)] = c.Use.Ticks
		}
	}
	assert.GreaterOrEqual(t, ages["0"], ages["first"])
	assert.Greater(t, ages["500"], ages["0"], "it was idle for longer before the change")
}

// copyTo loads a cut into another keyspace at the same time, and returns the idle times that the cut has.
func (l *limited) copyTo(t *testing.T, to *limited) map[string]uint32 {
	cut, idle := l.all.Cut(), map[string]uint32{}
	cut.KeepUses(l.now)
	to.now = l.now
	for done := false; !done; {
		var items Items
		done = cut.Step(0, &items)
		for c := items.Cursor(); c.Next(); {
			idle[string(c.Key)] = c.Use.Idle
		}
		require.NoError(t, to.all.Load(&items, to.now))
	}
	return idle
}

func TestShardsThatLoadInTurnEndNoProtection(t *testing.T) {
	const shards, limit = 12, 1 << 20
	l := newLimited(t, LeastHitDensity, 1, limit)
	for shard := range shards {
		snapshot := newLimited(t, LeastHitDensity, 1, limit)
		for i := range 130 {
			snapshot.write("log:"+strconv.Itoa(shard)+"-"+strconv.Itoa(i), 500)
		}
		snapshot.copyTo(t, l)
		l.flood(40, 10) // the rest of the shard's log
	}
	protection := l.all.stores[0].lhd.shared.protection[0].Load()
	assert.Greater(t, protection, uint32(l.all.UseMark()), "the clients have written next to nothing")
}

func TestIdleTimesUnderLHDAreSecondsAtAnyPace(t *testing.T) {
	l, written := newLimited(t, LeastHitDensity, 1, 8<<20), map[string]Millis{}
	for i, pause := range []Millis{0, 3600_000, 0, 20_000, 0} {
		key := strconv.Itoa(i)
		written[key] = l.now
		l.write(key, 10)
		l.flood(1000, 10)
		l.sweep()
		l.now += pause
		l.sweep()
	}
	for restarts := range 2 {
		next := newLimited(t, LeastHitDensity, 1, 8<<20)
		idle := l.copyTo(t, next)
		for key, at := range written {
			want := uint32(l.now/1000 - at/1000)
			assert.LessOrEqual(t, idle[key], want, "key %s after %d restarts", key, restarts)
			assert.InDelta(t, want, idle[key], 2, "key %s after %d restarts", key, restarts)
		}
		l = next
	}
}

func TestResumeUsesKeepsWhatALogDoesKnow(t *testing.T) {
	for _, tt := range []struct {
		order        Order
		early, later Millis // the times for which the keys are unused in the end
	}{{LeastRecent, 120_000, 60_000}, {LeastFrequent, 120_000, 60_000}, {LeastModified, 720_000, 60_000}} {
		l := newLimited(t, tt.order, 1, 1<<20)
		l.now -= l.now % 60_000
		start := l.now + 600_000
		l.write("early", 1)
		l.now = start + 60_000
		l.write("after the start", 1)
		l.all.ResumeUses(AllShards, 0, start)
		for key, want := range map[string]Millis{"early": tt.early, "after the start": tt.later} {
			k := l.all.layout.Key([]byte(key))
			unused := l.all.store(&k).unusedFor(l.all.locate(0, &k).s, start+120_000)
			assert.Equal(t, want, unused, "order %d, %s", tt.order, key)
		}
	}
}
