package cache

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// browse reads rows of 500 bytes until their misses have written a part of the memory. One read in so many asks for a
// new row, and the others for rows that take a third of the memory.
func (l *limited) browse(r *rand.Rand, prefix string, part float64, oneIn int) {
	for left := int(part * float64(l.limit)); left > 0; {
		row := r.IntN(l.limit / 1650)
		if r.IntN(oneIn) == 0 {
			row = r.Int()
		}
		if !l.use(prefix+strconv.Itoa(row), 500) {
			left -= 550
		}
	}
}

func (l *limited) has(key string) bool { return l.do("EXISTS", key) == ":1\r\n" }

// The keys are named like the rows, so their prefix does not help them.
func TestAKeyStaysUntilAQuarterOfTheMemoryIsWritten(t *testing.T) {
	simtest.Slow(t)
	for name, use := range map[string]func(l *limited, key string){
		"lock":   func(l *limited, key string) { l.do("SET", key, string(filler[:2500]), "NX", "EX", "99999") },
		"login":  func(l *limited, key string) { l.read(key); l.write(key, 2000) },
		"result": func(l *limited, key string) { l.write(key, 15_000) },
		"queue":  func(l *limited, key string) { l.do("RPUSH", key, string(filler[:3000]), string(filler[:3000])) },
	} {
		t.Run(name, func(t *testing.T) {
			l, r := newLimited(t, LeastHitDensity, 2, 1<<20), rand.New(rand.NewPCG(1, 2))
			l.browse(r, "row:", 2, 10)
			for i := range 10 {
				key := fmt.Sprint("row:0", i/2)
				use(l, key)
				l.browse(r, "row:", 0.22, 20)
				require.True(t, l.has(key), "round %d", i)
			}
		})
	}
}

func TestKeysOfSmallPrefixesStayAsLongAsUnderLRU(t *testing.T) {
	simtest.Slow(t)
	for rows, carts := range map[string]string{"price:": "cart:%x", ":1:product": ":1:sessions%x", "": "paid_%x"} {
		l, r := newLimited(t, LeastHitDensity, 4, 2<<20), rand.New(rand.NewPCG(1, 2))
		l.browse(r, rows, 2, 2)
		var keys []string
		for i := range 150 {
			keys = append(keys, fmt.Sprintf(carts, r.Uint64()))
			l.write(keys[i], 3000)
			l.browse(r, rows, 0.02, 2)
			l.keys.Owned(i % 4).SamplePrefixes()
			if i >= 80 {
				require.True(t, l.has(keys[i-30]), "%s, round %d", carts, i)
			}
		}
		assert.False(t, l.has(keys[0]), "the protection ends")
	}
}

func TestPolledKeysDoNotLeaveBeforeUnreadOnes(t *testing.T) {
	const keys = 1500
	l, left := newLimited(t, LeastHitDensity, 2, 2<<20), 0
	for i := range keys {
		l.write(fmt.Sprint("price:", i), 1000)
	}
	for i := 0; i < 4*keys; i += 6 {
		l.read(fmt.Sprint("price:", i%keys))
	}
	l.flood(1300, 1000)
	for i := 0; i < keys; i += 6 {
		left += int(oneIf(l.has(fmt.Sprint("price:", i))))
	}
	assert.Greater(t, left, keys/6*9/10)
}

func TestNewNamesAfterADeployMissAboutAsUnderLRU(t *testing.T) {
	simtest.Slow(t)
	misses := func(order Order) (n float64) {
		l, r := newLimited(t, order, 2, 1<<20), rand.New(rand.NewPCG(1, 2))
		for i := range 115_000 {
			x := r.Float64()
			version, row := i/100_000, int(1400*x*x)
			if i%50 == 0 {
				row = r.Int()
			}
			if !l.use(fmt.Sprintf("v%d:%d", version, row), 500) {
				n += float64(version)
			}
		}
		return n
	}
	assert.Less(t, misses(LeastHitDensity)/misses(LeastRecent), 1.4)
}

func TestAReadAtAFollowerCountsIfItIsHeardAfterTheNextWrite(t *testing.T) {
	l := newLimited(t, LeastHitDensity, 1, 1<<20)
	l.all.TakeReads(l.now, make([]byte, 0, 64))
	l.flood(2000, 1000)
	l.write("here", 10)
	l.write("there", 10)
	l.flood(100, 1000)
	reads := readList{bytes: make([]byte, 0, 64)}
	reads.add(0, []byte("there"), 0)
	policy := l.all.stores[0].lhd
	policy.shared.mu.Lock() // the tick does not end
	defer policy.shared.mu.Unlock()
	l.read("here")
	l.write("here", 10)
	l.write("there", 10)
	l.all.ReceiveReads(l.now, reads.bytes)
	cell := func(name string) int {
		k := l.all.layout.Key([]byte(name))
		state, _ := policy.state(l.all.locate(0, &k).s)
		return int(state.Cell(policy.shared.tick()))
	}
	assert.Equal(t, cell("here"), cell("there"))
}
