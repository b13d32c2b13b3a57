package cache

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Each database has pages of its own, and those that were filled together are adjacent.
func TestEverySearchFindsTheColdKeysOfASmallDatabase(t *testing.T) {
	p := newPair(t, Layout{Shards: 1, Owners: 1, Databases: 2})
	p.space.SetEviction(lru())
	for db, keys := range []int{8_000, 24_000} {
		for i := range keys {
			p.space.set(p.call(db), p.key(fmt.Sprint(i)), []byte("v"), 0)
		}
		p.now += 100_000
	}
	hot := 0
	for _, v := range p.evict(2000) {
		hot += v.db
	}
	assert.Less(t, hot, 2000/20)
}

func TestAVolatilePolicySamplesEnoughItemsWhenFewHaveADeadline(t *testing.T) {
	p := oneShard(t)
	e := lru()
	e.Volatile = true
	p.space.SetEviction(e)
	for i := range 30_000 {
		p.space.set(p.call(0), p.key(fmt.Sprint(i)), []byte("v"), oneIf(i%60 == 0)*(p.now+1e6))
	}
	require.Len(t, p.victims(1, maxVictims), maxVictims)
	assert.GreaterOrEqual(t, p.space.Sampled(), maxVictims*e.Samples)
}

func TestATournamentYieldsEachItemOnceFromTheHighestScoreDown(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	var ranked tournament
	for range 50 {
		batch := make([]sampleRun, 1+r.IntN(sampleBatch))
		clear(ranked.entries[:len(batch)])
		var want, got []candidate
		for n := range batch {
			batch[n] = sampleRun{pn: uint32(n), first: runPlaces * r.Uint32N(pagePlaces/runPlaces)}
			for items := r.Uint32() & r.Uint32(); items != 0; items &= items - 1 {
				at, i := batch[n].lowest(items)
				c := candidate{r.Uint64() >> (11 + r.IntN(54)), batch[n].pn, i}
				ranked.set(n, at, c.score)
				want = append(want, c)
			}
		}
		ranked.start(len(batch))
		for c, ok := ranked.pop(batch); ok; c, ok = ranked.pop(batch) {
			require.True(t, got == nil || c.score <= got[len(got)-1].score)
			got = append(got, c)
		}
		require.Len(t, got, len(want))
		for _, c := range want {
			require.True(t, slices.Contains(got, c), "%v is missing", c)
		}
	}
}
