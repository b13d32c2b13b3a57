package cache

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/resp"
)

// victim is an item that Victims has returned.
type victim struct {
	db       int
	key      string
	deadline Millis
}

// victims returns the victims for a seed.
func (p *pair) victims(seed uint64, limit int) (all []victim) {
	p.space.Victims(p.now, seed, limit, func(db int, key []byte, deadline Millis) {
		all = append(all, victim{db, string(key), deadline})
	})
	return all
}

// apply runs the command that evicts v.
func (p *pair) apply(v victim) bool {
	var r resp.Reply
	c := &Call{Cmd: &Evict, Args: [][]byte{[]byte("evict"), []byte(v.key), strconv.AppendInt(nil, v.deadline, 10)}, Keys: []Key{*p.key(v.key)}, DB: v.db, Now: p.now, Reply: &r}
	p.space.Do(c)
	return string(r.Buf) == ":1\r\n"
}

// evict evicts n items, or fewer if there are no more victims, and returns them.
func (p *pair) evict(n int) (gone []victim) {
	for seed := uint64(1); len(gone) < n; seed++ {
		named := p.victims(seed, n-len(gone))
		if len(named) == 0 {
			break
		}
		for _, v := range named {
			require.True(p.t, p.apply(v), "%v was just selected", v)
			gone = append(gone, v)
		}
	}
	return gone
}

func lru() Eviction { return Eviction{Order: LeastRecent, Samples: 5, LogFactor: 10, DecayMinutes: 1} }

func TestLRUEvictsTheOldestItems(t *testing.T) {
	p := newPair(t, Layout{Shards: 4, Owners: 1, Databases: 2})
	p.space.SetEviction(lru())
	const n = 20_000
	for i := range n {
		p.space.set(p.call(i%2), p.key(fmt.Sprint(i)), []byte("v"), 0)
	}
	p.now += 100_000
	for i := range n / 2 {
		_, ok := p.space.lookupRead(p.call(i%2), p.key(fmt.Sprint(i)))
		require.True(t, ok)
	}
	p.now += 100_000
	gone := p.evict(n / 4)
	require.Len(t, gone, n/4)
	wrong := 0
	for _, v := range gone {
		if i, _ := strconv.Atoi(v.key); i < n/2 {
			wrong++
		}
	}
	assert.LessOrEqual(t, wrong, n/4/1000, "recently used items among %d evicted ones", len(gone))
	assert.Equal(t, uint64(n/4), p.space.Stats().Evicted)
	assert.Equal(t, n-n/4, p.space.count(0)+p.space.count(1))
}

func TestLFUEvictsRarelyUsedItems(t *testing.T) {
	simtest.Slow(t)
	p := oneShard(t)
	e := lru()
	e.Order = LeastFrequent
	p.space.SetEviction(e)
	const n = 10_000
	for i := range n {
		p.set(fmt.Sprint(i), "v")
	}
	for range 100 {
		for i := range n / 2 {
			p.space.lookupRead(p.call(0), p.key(fmt.Sprint(i)))
		}
	}
	wrong := 0
	for _, v := range p.evict(n / 4) {
		if i, _ := strconv.Atoi(v.key); i < n/2 {
			wrong++
		}
	}
	assert.LessOrEqual(t, wrong, n/4/500)
}

func TestVolatilePoliciesEvictOnlyItemsWithADeadline(t *testing.T) {
	simtest.Slow(t)
	for _, order := range []Order{LeastRecent, LeastFrequent, AtRandom, NearestDeadline} {
		for _, every := range []int{2, 1000} {
			p := newPair(t, Layout{Shards: 4, Owners: 1, Databases: 2})
			e := lru()
			e.Order, e.Volatile = order, true
			p.space.SetEviction(e)
			const n = 20_000
			want := map[string]bool{}
			for i := range n {
				deadline := Millis(0)
				if i%every == 0 {
					deadline = p.now + 1000 + Millis(i)
					want[fmt.Sprint(i)] = true
				}
				p.space.set(p.call(i%2), p.key(fmt.Sprint(i)), []byte("v"), deadline)
			}
			assert.Equal(t, len(want), p.space.Evictable())
			for _, v := range p.evict(n) {
				require.True(t, want[v.key], "%s has no deadline or was evicted before", v.key)
				delete(want, v.key)
			}
			assert.Empty(t, want, "all items with a deadline are evicted, order %d", order)
			assert.Zero(t, p.space.Evictable())
		}
	}
}

func TestTTLPolicyEvictsTheNearestDeadlines(t *testing.T) {
	p := oneShard(t)
	p.space.SetEviction(Eviction{Order: NearestDeadline, Volatile: true, Samples: 5})
	const n = 20_000
	for _, i := range rand.New(rand.NewPCG(1, 2)).Perm(n) {
		p.space.set(p.call(0), p.key(fmt.Sprint(i)), []byte("v"), p.now+1000+Millis(i))
	}
	late := 0
	for _, v := range p.evict(n / 10) {
		if v.deadline > p.now+1000+n/5 {
			late++
		}
	}
	assert.LessOrEqual(t, late, n/10/20, "evicted items whose deadline is not among the nearest fifth")
}

func TestRandomPolicyEvictsEvenly(t *testing.T) {
	simtest.Slow(t)
	p := newPair(t, Layout{Shards: 4, Owners: 1, Databases: 1})
	p.space.SetEviction(Eviction{Order: AtRandom, Samples: 5})
	const n = 40_000
	for i := range n {
		p.set(fmt.Sprint(i), "v")
	}
	var tenths [10]int
	for _, v := range p.evict(n / 4) {
		i, _ := strconv.Atoi(v.key)
		tenths[i*10/n]++
	}
	for i, got := range tenths {
		assert.InDelta(t, n/40, got, n/40/4, "of tenth %d", i)
	}
}

func TestExpiredItemsAreEvictedFirst(t *testing.T) {
	p := oneShard(t)
	p.space.SetEviction(lru())
	p.set("old", "v")
	p.now += 60_000
	p.space.set(p.call(0), p.key("due"), []byte("v"), p.now+1)
	p.now++
	named := p.victims(1, 2)
	require.Len(t, named, 2)
	assert.Equal(t, "due", named[0].key)
	assert.True(t, p.apply(named[0]))
	assert.Zero(t, p.space.Stats().Evicted, "the item counts as expired")
	assert.Equal(t, uint64(1), p.space.Stats().Expired)
}

// An item is not evicted if a command has changed its deadline after it was selected.
func TestEvictionIsCheckedAgain(t *testing.T) { // seed:A1
	p := oneShard(t)
	p.space.SetEviction(Eviction{Order: AtRandom, Volatile: true, Samples: 5})
	p.space.set(p.call(0), p.key("k"), []byte("v"), p.now+1000)
	named := p.victims(1, 16)
	require.Equal(t, []victim{{0, "k", p.now + 1000}}, named)
	it, _ := p.space.find(p.call(0), p.key("k"))
	it.setDeadline(0)
	assert.False(t, p.apply(named[0]), "after a PERSIST")
	p.space.set(p.call(0), p.key("k"), []byte("w"), p.now+2000)
	assert.False(t, p.apply(named[0]), "after a SET EX")
	p.del("k")
	assert.False(t, p.apply(named[0]), "after a DEL")
}

func TestVictimsDependOnTheSeedOnly(t *testing.T) {
	fill := func() *pair {
		p := newPair(t, Layout{Shards: 4, Owners: 1, Databases: 1})
		p.space.SetEviction(lru())
		for i := range 5000 {
			p.now += 100
			p.set(fmt.Sprint(i), "v")
		}
		return p
	}
	one, two := fill(), fill()
	for seed := range uint64(50) {
		a := one.victims(seed, 16)
		assert.Equal(t, a, two.victims(seed, 16))
		require.Len(t, a, 16)
		seen := map[string]bool{}
		for _, v := range a {
			assert.False(t, seen[v.key], "%s is selected once", v.key)
			seen[v.key] = true
		}
	}
	assert.NotEqual(t, one.victims(1, 16), one.victims(2, 16))
}

// The expected values are from the description of lfu-log-factor in redis.conf.
func TestTheAccessCounterIsALogarithm(t *testing.T) {
	for _, tt := range []struct{ factor, uses, want, off int }{
		{0, 100, 104, 3}, {0, 1000, 255, 0}, {1, 100, 18, 8}, {1, 1000, 49, 15}, {10, 100, 10, 5}, {10, 1000, 18, 7}, {100, 1000, 11, 5},
		{10, 100_000, 142, 25}, {100, 100_000, 49, 15},
	} {
		p := oneShard(t)
		p.space.SetEviction(Eviction{Order: LeastFrequent, LogFactor: tt.factor, DecayMinutes: 1})
		p.set("k", "v")
		seeds := draws(tt.factor)
		for range tt.uses {
			c := p.call(0)
			c.Seed = seeds.next()
			p.space.lookupRead(c, p.key("k"))
		}
		it, _ := p.space.find(p.call(0), p.key("k"))
		assert.InDelta(t, tt.want, it.d.st.frequency(it.s, p.now), float64(tt.off), "factor %d, %d accesses", tt.factor, tt.uses)
	}
}

func TestTheAccessCounterDecaysByTheMinute(t *testing.T) {
	p := oneShard(t)
	e := Eviction{Order: LeastFrequent, LogFactor: 0, DecayMinutes: 2}
	p.space.SetEviction(e)
	p.now = 60_000 * 1_000_000
	p.set("k", "v")
	for range 15 {
		p.space.lookupRead(p.call(0), p.key("k"))
	}
	it, _ := p.space.find(p.call(0), p.key("k"))
	for _, tt := range []struct{ minutes, want int }{{0, 20}, {1, 20}, {2, 19}, {3, 19}, {20, 10}, {40, 0}, {500, 0}, {-1, 20}, {minuteMask + 1, 20}} {
		assert.Equal(t, tt.want, it.d.st.frequency(it.s, p.now+Millis(tt.minutes)*60_000), "%d minutes later", tt.minutes)
	}
	e.DecayMinutes = 0
	p.space.SetEviction(e)
	assert.Equal(t, 20, it.d.st.frequency(it.s, p.now+60_000*1000), "never")
	p.now += 60_000 * 10
	p.set("k", "w")
	assert.Equal(t, 21, it.d.st.frequency(it.s, p.now), "a SET keeps and increments the counter")
}

// If the clock is set back by a few minutes, the items that were accessed last must not appear as the oldest.
func TestAnAccessInTheFutureIsRecent(t *testing.T) {
	p := oneShard(t)
	p.set("k", "v")
	it, _ := p.space.find(p.call(0), p.key("k"))
	assert.Equal(t, int64(0), it.idle(p.now-600_000))
	assert.Equal(t, int64(600), it.idle(p.now+600_000))
}

func TestObjectFreqAndIdleTimeDependOnThePolicy(t *testing.T) {
	tc := newTestClient(t)
	tc.do("SET", "k", "v")
	assert.Equal(t, "-"+errNoLFU+"\r\n", tc.do("OBJECT", "FREQ", "k"))
	assert.Equal(t, ":0\r\n", tc.do("OBJECT", "IDLETIME", "k"))
	tc.all.SetEviction(Eviction{Order: LeastFrequent, LogFactor: 10, DecayMinutes: 1})
	tc.do("SET", "new", "v")
	assert.Equal(t, ":5\r\n", tc.do("OBJECT", "FREQ", "new"))
	assert.Equal(t, "-"+errLFU+"\r\n", tc.do("OBJECT", "IDLETIME", "new"))
	assert.Equal(t, "$-1\r\n", tc.do("OBJECT", "FREQ", "none"))
	assert.Equal(t, "$-1\r\n", tc.do("OBJECT", "IDLETIME", "none"))
}

func TestOnlyCommandsThatNeedMemoryAreRefused(t *testing.T) {
	tc := newTestClient(t)
	tc.do("SET", "k", "v")
	tc.all.SetRefusing(true)
	for _, line := range []string{"SET k w", "APPEND k w", "INCR n", "MSET a 1 b 2", "COPY k l"} {
		assert.Equal(t, "-OOM command not allowed when used memory > 'maxmemory'.\r\n", tc.do(words(t, line)...), line)
	}
	assert.Equal(t, "$1\r\nv\r\n", tc.do("GET", "k"))
	assert.Equal(t, ":1\r\n", tc.do("EXPIRE", "k", "10"))
	assert.Equal(t, ":1\r\n", tc.do("DEL", "k"))
	tc.all.SetRefusing(false)
	assert.Equal(t, "+OK\r\n", tc.do("SET", "k", "w"))
}

// Evicting frees memory whatever the sizes of the values are: the free part of the chunks stays below about an
// eighth.
func TestEvictionMakesRoom(t *testing.T) {
	simtest.Slow(t)
	p := newPair(t, Layout{Shards: 4, Owners: 1, Databases: 1})
	e := lru()
	e.Dense = true
	p.space.SetEviction(e)
	r := rand.New(rand.NewPCG(3, 4))
	const limit = 8 << 20
	written, highest := 0, 0
	for i := 0; written < 10*limit; i++ {
		p.now += 10
		// The sizes change over time, so that classes fill up and become empty again.
		n := int(math.Exp2(4 + 9*r.Float64() + float64(written*4/limit%4)))
		p.space.set(p.call(0), p.key(fmt.Sprint(i)), make([]byte, n), 0)
		written += n
		for p.space.Used() > limit {
			named := p.victims(r.Uint64(), 1)
			require.Len(t, named, 1, "there are items to evict")
			require.True(t, p.apply(named[0]))
		}
		highest = max(highest, p.space.Stats().Bytes)
	}
	assert.Greater(t, p.space.Used(), limit*9/10, "no more than necessary is evicted")
	assert.Less(t, highest, limit*5/4, "used memory and free cells")
}
