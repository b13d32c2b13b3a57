package cache

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// Keys are created and deleted between the calls, and pages are split and merged. A key that exists all the time is
// visited exactly once, and no other key twice.
func TestScanVisitsEveryKeyThatStays(t *testing.T) {
	for seed := range simtest.Rounds(*seeds) {
		r := rand.New(rand.NewPCG(seed, 4))
		p := oneShard(t)
		stays := r.IntN(3000)
		for i := range stays {
			p.set(fmt.Sprint("stays", i), "v")
		}
		others, grow := 0, seed%3
		for ; others < 4000 && grow != 0; others++ {
			p.set(fmt.Sprint("other", others), "v")
		}
		gone := 0
		seen := map[string]int{}
		limit := 1 + r.IntN(200)
		for pos, done := uint64(0), false; !done; {
			n := 0
			pos, done = p.space.scanShard(scan{from: pos, limit: limit, now: p.now}, func(key []byte, it item) {
				seen[string(key)]++
				n++
			})
			require.LessOrEqual(t, n, limit, "visits of one call")
			for range r.IntN(4 * limit) {
				if grow != 2 {
					p.set(fmt.Sprint("other", others), "v")
					others++
				} else if gone < others {
					p.del(fmt.Sprint("other", gone))
					gone++
				}
			}
		}
		checkKeyspace(t, p.real)
		for i := range stays {
			require.Equal(t, 1, seen[fmt.Sprint("stays", i)], "seed %d: visits of key %d", seed, i)
		}
		for key, n := range seen {
			require.Equal(t, 1, n, "seed %d: visits of %s", seed, key)
		}
	}
}

func TestScanFollowsTheOrderOfHashes(t *testing.T) {
	p := oneShard(t)
	for i := range 1000 {
		p.set(fmt.Sprint(i), "v")
	}
	last, calls := uint64(0), 0
	for pos, done := uint64(0), false; !done; calls++ {
		pos, done = p.space.scanShard(scan{from: pos, limit: 10, now: p.now}, func(key []byte, it item) {
			hash := p.key(string(key)).Hash >> 32
			require.GreaterOrEqual(t, hash, last)
			last = hash
		})
		require.Greater(t, pos, last)
	}
	assert.Equal(t, 100, calls)
}

// Skipping expired items also takes time, so a call may return few items or none.
func TestScanLimitsItsWorkOnExpiredItems(t *testing.T) {
	p := oneShard(t)
	for i := range 10_000 {
		p.space.set(p.call(0), p.key(fmt.Sprint(i)), nil, p.now+1)
	}
	p.now++
	calls := 0
	for pos, done := uint64(0), false; !done; calls++ {
		pos, done = p.space.scanShard(scan{from: pos, limit: 10, now: p.now}, func(key []byte, it item) { t.Errorf("%s is hidden", key) })
	}
	assert.Greater(t, calls, 10_000/(10*workPerItem+2*pagePlaces))
}

func TestScanAcceptsAnyPosition(t *testing.T) {
	p := oneShard(t)
	for _, pos := range []uint64{0, 1, scanEnd - 1, scanEnd, scanEnd + 1, 1<<64 - 1} {
		next, done := p.space.scanShard(scan{from: pos, limit: 10, now: p.now}, func([]byte, item) { t.Error("the database is empty") })
		assert.True(t, done)
		assert.Equal(t, uint64(scanEnd), next)
	}
	p.set("k", "v")
	for _, pos := range []uint64{scanEnd, scanEnd + 1, 1<<64 - 1} {
		_, done := p.space.scanShard(scan{from: pos, limit: 10, now: p.now}, func([]byte, item) { t.Error("there is no item after the end") })
		assert.True(t, done)
	}
}
