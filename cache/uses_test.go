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
				to.all.HearUses(list[:cut], 0, asked, to.now)
			}
			to.all.HearUses(list, 0, asked, to.now)
		}
		assert.GreaterOrEqual(t, to.usedKeysAfterAFlood(), 97, "order %d", order)
		assert.True(t, to.read("100"), "order %d: the other replica did not know this read", order)
	}
}
