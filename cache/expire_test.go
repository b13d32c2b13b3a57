package cache

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAnItemIsHiddenFromItsDeadlineOn(t *testing.T) { // seed:C2
	p := oneShard(t)
	k := p.key("k")
	p.space.set(p.call(0), k, []byte("v"), p.now+10)
	for _, tt := range []struct {
		after Millis
		live  bool
	}{{0, true}, {9, true}, {10, false}, {11, false}} {
		c := p.call(0)
		c.Now += tt.after
		_, ok := p.space.find(c, k)
		assert.Equal(t, tt.live, ok, "%d ms after", tt.after)
	}
	assert.Equal(t, 1, p.space.count(0), "hidden, not deleted")
	c := p.call(0)
	c.Now += 9
	assert.False(t, p.space.removeDue(c, k), "not due yet when the deletion is applied")
	c.Now++
	assert.True(t, p.space.removeDue(c, k))
	assert.Equal(t, uint64(1), p.space.Stats().Expired)
}

// A sweep in small steps finds all expired items and no others, even if items are deleted between the steps.
func TestASweepFindsAllExpiredItems(t *testing.T) { // seed:A1
	p := newPair(t, Layout{Shards: 4, Owners: 1, Databases: 2})
	const n = 20_000
	for i := range n {
		p.space.set(p.call(i%2), p.key(fmt.Sprint(i)), []byte("v"), p.now+Millis(i%1000)+1)
	}
	for _, after := range []Millis{0, 1, 500, 999, 1000} {
		now := testNow + after
		deleted, slices := 0, 0
		for more := true; more; slices++ {
			type due struct {
				db  int
				key string
			}
			var all []due
			more = p.space.Due(now, 64, func(db int, key []byte, deadline Millis) {
				require.LessOrEqual(t, deadline, now)
				all = append(all, due{db, string(key)})
			})
			require.Less(t, len(all), 64+pagePlaces, "one slice")
			for _, d := range all {
				require.True(t, p.space.removeDue(&Call{DB: d.db, Now: now}, p.key(d.key)))
				deleted++
			}
		}
		left := p.space.count(0) + p.space.count(1)
		assert.Equal(t, n-int(after)*n/1000, left, "%d ms later", after)
	}
	checkKeyspace(t, p.real)
}

// Expired items at the beginning of the store must not keep the sweep from reaching later ones, even if their
// deletion takes long.
func TestASweepContinuesWithoutDeletions(t *testing.T) {
	p := oneShard(t)
	for i := range 5000 {
		p.space.set(p.call(0), p.key(fmt.Sprint(i)), nil, p.now+1)
	}
	p.now++
	seen := map[string]int{}
	for more := true; more; {
		more = p.space.Due(p.now, 10, func(_ int, key []byte, _ Millis) { seen[string(key)]++ })
	}
	assert.Len(t, seen, 5000)
	for key, n := range seen {
		require.Equal(t, 1, n, "visits of %s in one sweep", key)
	}
	n := 0
	p.space.Due(p.now, 1<<20, func(int, []byte, Millis) { n++ })
	assert.Equal(t, 5000, n, "the next sweep finds them again")
}

func TestASweepOpensOnlyPagesWithExpiredItems(t *testing.T) {
	p := oneShard(t)
	for i := range 5000 {
		p.space.set(p.call(0), p.key(fmt.Sprint(i)), nil, p.now+1)
		it, _ := p.space.find(p.call(0), p.key(fmt.Sprint(i)))
		it.setDeadline(p.now + 1000)
	}
	// The minima are too low now. The first sweep corrects them.
	p.space.Due(p.now+1, 10, func(_ int, key []byte, _ Millis) { t.Errorf("%s is not due", key) })
	st := p.real.stores[0]
	for pn := range st.pageEnd {
		assert.Equal(t, p.now+1000, *st.minimum(pn))
	}
}

func TestAverageTTLIsExact(t *testing.T) {
	p := oneShard(t)
	for i := range 1000 {
		p.space.set(p.call(0), p.key(fmt.Sprint(i)), nil, p.now+Millis(i))
	}
	p.set("none", "v")
	st := p.space.Stats().Databases[0]
	assert.Equal(t, []int{1001, 1000 - 1}, []int{st.Keys, st.Expires - 1})
	assert.Equal(t, Millis(499), st.AverageTTL(p.now))
	assert.Equal(t, Millis(0), st.AverageTTL(p.now+10_000))
	assert.Zero(t, (&DatabaseStats{Keys: 5}).AverageTTL(p.now))
}

func TestTheLatestDeadlineIsRoundedWithoutOverflow(t *testing.T) {
	tc := newTestClient(t)
	tc.do("SET", "k", "v", "PXAT", "9223372036854775807")
	assert.Equal(t, ":9223372036854776\r\n", tc.do("EXPIRETIME", "k"))
}
