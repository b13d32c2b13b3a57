package cache

import (
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

func (p *pair) sweep() { p.space.Due(p.now, 1, func(int, []byte, Millis) {}) }

func TestKeysOfTheSameSecondAreEvictedInTheirOrder(t *testing.T) {
	p := oneShard(t)
	p.now = 1_800_000_000_000
	p.space.SetEviction(Eviction{Order: LeastRecent, Samples: maxSamples})
	p.sweep()
	for i := range 50 {
		p.set(strconv.Itoa(i), "v")
		p.now += 10
	}
	var victims []string
	p.space.Victims(p.now, 1, 3, func(_ int, key []byte, _ Millis) { victims = append(victims, string(key)) })
	assert.Equal(t, []string{"0", "1", "2"}, victims)
}

// Pages are split and merged while the stamps are aged, and the clock makes steps of all sizes.
func TestIdleTimesStayExactWhileStampsAge(t *testing.T) {
	p, r := oneShard(t), rand.New(rand.NewPCG(1, 2))
	p.now = 1_800_000_000_000
	used := map[string]Millis{}
	for round := range simtest.Rounds(300) {
		p.now += r.Int64N([]Millis{100, 1 << periodBits, 1 << periodBits, 5 << periodBits}[r.IntN(4)])
		for range r.IntN(4) {
			p.sweep()
		}
		for range 200 {
			key := strconv.Itoa(r.IntN(3000))
			if _, exists := used[key]; round/30%2 == 0 {
				p.set(key, "v")
				used[key] = p.now
			} else if exists {
				p.del(key)
				delete(used, key)
			}
		}
		for key, at := range used {
			it, _ := p.space.find(p.call(0), p.key(key))
			if got, want := it.idle(p.now), p.now/1000-at/1000; got != want {
				require.Equal(t, want, got, "key %s in round %d", key, round)
			}
		}
	}
}
