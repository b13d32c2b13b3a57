package cache

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
)

// collect adds an element of some bytes to a collection of each type.
var collect = map[string]func(l *limited, key string, bytes int){
	"set":        func(l *limited, key string, bytes int) { l.do("SADD", key, string(filler[:bytes])) },
	"sorted set": func(l *limited, key string, bytes int) { l.do("ZADD", key, "1", string(filler[:bytes])) },
	"list":       func(l *limited, key string, bytes int) { l.do("RPUSH", key, string(filler[:bytes])) },
	"stream":     func(l *limited, key string, bytes int) { l.do("XADD", key, "*", "f", string(filler[:bytes])) },
}

// Each tag is written after its entries, and is as large as all of them. So LRU evicts the entries first. Under LHD,
// the share of entries without a tag swings between 1% and 15%, so the test averages it over many points in time
// and two seeds.
func TestTagsDoNotLeaveBeforeTheirEntries(t *testing.T) {
	simtest.Slow(t)
	const tags, entries, sampleInterval = 800, 10, 200
	untagged := func(order Order, add func(*limited, string, int), seed uint64) float64 {
		l, found, lost := newLimited(t, order, 2, 1<<20), 0.0, 0.0
		l.calls = seed * 1e6
		for i := range tags * entries {
			l.write(strconv.Itoa(i), 300)
			if i%entries == entries-1 {
				add(l, "0"+strconv.Itoa(i/entries), 3000)
			}
			if i < tags*entries/3 || i%sampleInterval != sampleInterval-1 {
				continue
			}
			for entry := range i {
				if l.has(strconv.Itoa(entry)) {
					found++
					lost += float64(oneIf(!l.has("0" + strconv.Itoa(entry/entries))))
				}
			}
		}
		return lost / found
	}
	for name, add := range collect {
		mean := (untagged(LeastHitDensity, add, 0) + untagged(LeastHitDensity, add, 1)) / 2
		assert.Less(t, mean, untagged(LeastRecent, add, 0)+0.02, name)
	}
}

// An owner with few keys soon has a queue as its oldest one.
func TestAQueueStaysWhileOtherOwnersHaveFarOlderKeys(t *testing.T) {
	simtest.Slow(t)
	const bytes, writes = 40_000, 1500
	shortestStay := func(order Order) int {
		l, shortest, queues := newLimited(t, order, 64, 16<<20), writes, map[string]int{}
		for i := range writes {
			l.write(strconv.Itoa(i), bytes)
			if i%10 != 0 {
				continue
			}
			l.sweep()
			for key, written := range queues {
				if !l.has(key) {
					shortest = min(shortest, i-written)
					delete(queues, key)
				}
			}
			key := fmt.Sprint("0", i)
			collect["list"](l, key, 3*bytes)
			queues[key] = i
		}
		return shortest
	}
	assert.GreaterOrEqual(t, shortestStay(LeastHitDensity), shortestStay(LeastRecent))
}

func TestUnreadCollectionsDriveOutNoKeysThatLRUKeeps(t *testing.T) {
	simtest.Slow(t)
	const rows = 800 // they take nearly half of the memory
	misses := func(order Order) (n int64) {
		l, r := newLimited(t, order, 2, 1<<20), rand.New(rand.NewPCG(1, 2))
		for i := range 20_000 {
			n += oneIf(!l.use(strconv.Itoa(r.IntN(rows)), 500))
			if i%4 == 0 {
				collect["set"](l, fmt.Sprint("0", i), 1000)
				l.write("last", 1) // evicts for the set
			}
		}
		return n
	}
	assert.Less(t, misses(LeastHitDensity), misses(LeastRecent)*11/10)
}

func TestAFewCollectionsLeaveLHDItsGain(t *testing.T) {
	simtest.Slow(t)
	misses := func(order Order) (n float64) {
		l, r := newLimited(t, order, 2, 2<<20), rand.New(rand.NewPCG(1, 2))
		for i := range 60_000 {
			x := r.Float64()
			row := int(8000 * x * x * x)
			n += float64(oneIf(!l.use(strconv.Itoa(row), 100<<(row%7))))
			if i%200 == 0 {
				collect["set"](l, fmt.Sprint("0", i), 3000)
			}
		}
		return n
	}
	ratio := misses(LeastHitDensity) / misses(LeastRecent)
	t.Logf("%.3f", ratio)
	assert.Less(t, ratio, 0.85)
}
