package cache

import (
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache/evict/hittest"
	"duva/resp"
)

// limited is a keyspace that keeps to a limit as a standalone node does: it evicts from the owner with the coldest
// keys.
type limited struct {
	*testClient
	limit int
	calls uint64
	cold  []Coldness // by owner
	reply resp.Reply
}

func newLimited(t testing.TB, order Order, owners, limit int) *limited {
	k := NewKeyspace(Layout{Shards: owners, Owners: owners, Databases: 1})
	l := &limited{testClient: &testClient{t: t, keys: k, all: k.All(), table: testTable(), now: testNow}, limit: limit}
	l.cold = make([]Coldness, owners)
	l.setPolicy(order)
	l.sweep()
	return l
}

func (l *limited) setPolicy(order Order) {
	l.all.SetEviction(Eviction{Order: order, Samples: 5, Dense: true, Limit: int64(l.limit)})
}

func (l *limited) sweep() {
	l.all.Due(l.now, 1, func(int, []byte, Millis) {})
	for owner := range l.cold {
		l.cold[owner] = l.keys.Owned(owner).Coldness(AllShards, l.now, l.calls)
	}
}

// run runs a command for one key. Each takes a millisecond.
func (l *limited) run(cmd *Command, key string, more ...[]byte) {
	l.reply.Reset()
	args := append([][]byte{[]byte(cmd.Name), []byte(key)}, more...)
	l.all.Do(&Call{Cmd: cmd, Args: args, Keys: []Key{l.all.layout.Key(args[1])}, Now: l.now, Reply: &l.reply})
	l.calls++
	l.now++
	if l.calls%1000 == 0 {
		l.sweep()
	}
}

func (l *limited) read(key string) (hit bool) {
	l.run(l.table.Lookup([]byte("strlen")), key)
	return string(l.reply.Buf) != ":0\r\n"
}

var filler = []byte(strings.Repeat("v", 1<<20))

func (l *limited) write(key string, bytes int) {
	l.run(l.table.Lookup([]byte("set")), key, filler[:bytes])
	for l.all.Used() > l.limit {
		owner := 0
		for o, cold := range l.cold {
			if cold == 0 { // no sweep has seen its keys yet
				cold = l.keys.Owned(o).Coldness(AllShards, l.now, l.calls)
				l.cold[o] = cold
			}
			if cold > l.cold[owner] {
				owner = o
			}
		}
		space, victims := l.keys.Owned(owner), []victim(nil)
		l.calls++
		space.Coldest(AllShards, l.now, l.calls, l.cold[owner].Floor(), int64(l.all.Used()-l.limit), func(v Victim) {
			victims = append(victims, victim{key: string(v.Key), deadline: v.Deadline})
		})
		for _, v := range victims {
			l.run(&Evict, v.key, strconv.AppendInt(nil, v.deadline, 10))
		}
		if victims == nil || l.calls%4 == 0 {
			l.cold[owner] = space.Coldness(AllShards, l.now, l.calls)
		}
	}
}

// use reads a key, and writes it after a miss.
func (l *limited) use(key string, bytes int) (hit bool) {
	if hit = l.read(key); !hit {
		l.write(key, bytes)
	}
	return hit
}

func (l *limited) replay(keys, sizes []int) (misses int) {
	for _, key := range keys {
		if !l.use(strconv.Itoa(key), sizes[key]) {
			misses++
		}
	}
	return misses
}

// flood writes keys that nobody reads.
func (l *limited) flood(keys, bytes int) {
	for range keys {
		l.write("log:"+strconv.FormatUint(l.calls, 10), bytes)
	}
}

// The exact LRU has no tables, so it has room for a few more values than the keyspace. A loop gets no hits from
// the quarter of the memory that has its newest keys.
func TestLHDMissesLessThanAnExactLRU(t *testing.T) {
	simtest.Slow(t)
	const room, bytes = 1000, 4000
	most := map[string]float64{"zipf": 0.92, "scans": 0.94, "loop": 0.63, "shifts": 1, "recent": 1.04, "sizes": 0.75}
	for seed := range uint64(simtest.Rounds(3)) {
		for _, w := range hittest.Seeded(seed, 50_000, room, bytes) {
			l := newLimited(t, LeastHitDensity, 1+3*int(seed%2), room*bytes)
			ratio := float64(l.replay(w.Keys, w.Sizes)) / float64(w.LRUMisses(room*bytes))
			t.Logf("%s, seed %d: %.3f", w.Name, seed, ratio)
			assert.Less(t, ratio, most[w.Name], "%s, seed %d", w.Name, seed)
		}
	}
}

// hotHitRate reads hot keys that take half of the memory, and for each of them three keys that nobody reads again.
func (l *limited) hotHitRate(r *rand.Rand, prefix string, reads int) float64 {
	const bytes = 4000
	hits := 0
	for range reads {
		if l.use(prefix+strconv.Itoa(r.IntN(l.limit/bytes/2)), bytes) {
			hits++
		}
		for range 3 {
			l.use("once:"+strconv.FormatUint(l.calls, 10), bytes)
		}
	}
	return float64(hits) / float64(reads)
}

func TestAScanDrivesOutNoHotKeysAndColdOnesLeave(t *testing.T) {
	simtest.Slow(t)
	r := rand.New(rand.NewPCG(1, 2))
	l := newLimited(t, LeastRecent, 4, 4<<20)
	l.hotHitRate(r, "a:", 1000)
	require.Less(t, l.hotHitRate(r, "a:", 1000), 0.6, "LRU loses them")
	l.setPolicy(LeastHitDensity)
	for _, prefix := range []string{"a:", "b:", "c:"} {
		l.hotHitRate(r, prefix, 5000)
		assert.Greater(t, l.hotHitRate(r, prefix, 1000), 0.95, prefix)
	}
}

func TestACacheThatNobodyReadsKeepsItsNewestKeys(t *testing.T) {
	const room, bytes, written = 1000, 4000, 20_000
	l := newLimited(t, LeastHitDensity, 4, room*bytes)
	for key := range written {
		l.write(strconv.Itoa(key), bytes)
	}
	for key := written - room/4; key < written; key++ {
		require.True(t, l.read(strconv.Itoa(key)), "key %d", key)
	}
}

func TestLargeKeysInUseAndNewKeysSurviveAFloodOfSmallOnes(t *testing.T) {
	l := newLimited(t, LeastHitDensity, 4, 2<<20)
	l.write("catalog", 300_000)
	for step := range 60 {
		page := "page:" + strconv.Itoa(step)
		l.write(page, 20_000)
		l.flood(50, 100)
		require.True(t, l.read(page), page)
		l.flood(500, 100)
		require.True(t, l.read("catalog"), "step %d", step)
	}
	assert.Greater(t, l.all.Stats().Evicted, uint64(10_000))
}

func TestSmallKeysInUseSurviveAFloodOfLargeOnes(t *testing.T) {
	const keys = 5000
	l, misses := newLimited(t, LeastHitDensity, 4, 4<<20), 0
	for i := range 5 * keys {
		if !l.use(strconv.Itoa(i%keys), 100) && i >= keys {
			misses++
		}
		if i%50 == 0 && i >= keys {
			l.flood(1, 100_000)
		}
	}
	assert.Less(t, misses, 4*keys/8, "LRU loses each of them before its next read")
}

func TestAFewLargeKeysThatNobodyReadsMakeTheirOwnerTheColdest(t *testing.T) {
	coldness := func(large int) (sum Coldness) {
		l := newLimited(t, LeastHitDensity, 1, 64<<20)
		l.flood(large, 500_000)
		for i := range 1000 {
			l.use(strconv.Itoa(i%100), 2000)
		}
		for seed := range uint64(20) {
			sum += l.all.Coldness(AllShards, l.now, seed)
		}
		return sum
	}
	assert.Greater(t, coldness(3), 2*coldness(0))
}

// Nodes compare these numbers, and take memory from the shards with the highest.
func TestEqualShardsAreEquallyColdAtAnOldNodeANewOneAndOneWithLRU(t *testing.T) {
	coldness := func(order Order, keys int) (sum Coldness) {
		l := newLimited(t, order, 1, 4<<20)
		l.flood(keys, 4000)
		l.now += 2000 // a pause makes all of them colder
		l.sweep()
		for seed := range uint64(20) {
			sum += l.all.Coldness(0, l.now, seed)
		}
		return sum
	}
	lru := coldness(LeastRecent, 3000)
	assert.InEpsilon(t, uint64(lru), uint64(coldness(LeastHitDensity, 3000)), 0.25)
	assert.InEpsilon(t, uint64(lru), uint64(coldness(LeastHitDensity, 30_000)), 0.25)
}

func TestTheHistoryCountsAndExistsOnlyWhileMemoryIsShort(t *testing.T) {
	l := newLimited(t, LeastHitDensity, 4, 1<<20)
	history := func() (bytes int) {
		for _, st := range l.all.stores {
			bytes += st.historyBytes()
		}
		return bytes
	}
	l.flood(5000, 20)
	assert.Zero(t, history())
	l.flood(20_000, 20)
	assert.InDelta(t, 0.02, float64(history())/float64(l.limit), 0.01)
	used, bytes := l.all.Used(), history()
	l.setPolicy(LeastRecent)
	assert.Equal(t, used-bytes, l.all.Used())
}

func TestAChangeOfThePolicyKeepsTheOrderOfTheKeys(t *testing.T) {
	const keys, bytes = 900, 4000
	for _, tt := range []struct{ from, to Order }{{LeastRecent, LeastHitDensity}, {LeastHitDensity, LeastRecent}} {
		for day := range Millis(4) { // the tag depends on the date
			l := newLimited(t, tt.from, 1, 4<<20)
			l.now += day * 50 * 86_400_000
			l.sweep()
			for i := range keys {
				l.write(strconv.Itoa(i), bytes)
				l.now += 100
				l.sweep()
			}
			l.setPolicy(tt.to)
			l.sweep()
			l.flood(keys/3, bytes)
			require.NotZero(t, l.all.Stats().Evicted)
			for i := keys * 2 / 3; i < keys; i++ {
				require.True(t, l.read(strconv.Itoa(i)), "%+v, key %d", tt, i)
			}
		}
	}
}

func TestKeysThatWereIdleForMinutesKeepTheirOrderRightAfterAChangeOfThePolicy(t *testing.T) {
	const keys, bytes = 200, 4000
	l := newLimited(t, LeastRecent, 1, 1<<20)
	for i := range keys {
		l.write(strconv.Itoa(i), bytes)
		l.now += 10_000
		l.sweep()
	}
	l.setPolicy(LeastHitDensity)
	l.sweep()
	l.flood(keys/2, bytes)
	for i := keys * 2 / 3; i < keys; i++ {
		require.True(t, l.read(strconv.Itoa(i)), "key %d", i)
	}
}

func TestABurstAfterAQuietChangeOfThePolicyEvictsTheOldKeysFirst(t *testing.T) {
	const keys, sessions, bytes = 4000, 100, 1000
	l := newLimited(t, LeastRecent, 1, 4<<20)
	l.flood(keys, bytes)
	l.setPolicy(LeastHitDensity)
	for range 600 {
		l.now += 100
		l.sweep()
	}
	for i := range sessions {
		l.write("session:"+strconv.Itoa(i), bytes)
	}
	l.flood(keys/6, bytes)
	for i := range sessions {
		require.True(t, l.read("session:"+strconv.Itoa(i)), "session %d", i)
	}
}

func TestEvictionsAfterAChangeOfThePolicyReadNoNamesOfProtectedKeys(t *testing.T) {
	l := newLimited(t, LeastRecent, 1, 1<<20)
	l.flood(2000, 500)
	l.setPolicy(LeastHitDensity)
	l.flood(50, 500)
	st := l.all.stores[0]
	var runs [sampleBatch]sampleRun
	r, budget := draws(1), duePages
	batch := st.drawRuns(runs[:], maxRunGroups, &r, &budget)
	st.lhd.ratings = new(ratings)
	for n := range batch {
		st.findEvictable(&batch[n], maxRunGroups)
		st.lhd.rateRun(&batch[n], n, batch[n].items, true, l.now)
	}
	st.lhd.ratings.byScore.start(len(batch))
	best, ok := st.lhd.ratings.byScore.pop(batch)
	require.True(t, ok)
	assert.True(t, best.protected(), "checking the names of all samples takes ten times as long")
}

func TestIdleTimesAreTrueOrRefusedAroundLHD(t *testing.T) {
	l := newLimited(t, LeastHitDensity, 1, 4<<20)
	l.write("k", 10)
	assert.Contains(t, l.do("OBJECT", "IDLETIME", "k"), "-ERR An LHD maxmemory policy is selected")
	assert.Contains(t, l.do("OBJECT", "FREQ", "k"), "-ERR An LFU maxmemory policy is not selected")
	l.setPolicy(LeastRecent)
	for seconds := 1; seconds < 5; seconds++ { // before and after the sweep has converted the key
		l.now += 1000
		assert.Equal(t, ":"+strconv.Itoa(seconds)+"\r\n", l.do("OBJECT", "IDLETIME", "k"))
		l.sweep()
	}
}

func TestAReplicaLearnsFromTheReadsOfAnotherOne(t *testing.T) {
	const room, bytes = 1000, 4000
	w := hittest.Seeded(1, 50_000, room, bytes)[0]
	leader, follower := newLimited(t, LeastHitDensity, 1, room*bytes), newLimited(t, LeastHitDensity, 1, room*bytes)
	misses := 0
	for i, key := range w.Keys {
		if i%100 == 0 {
			leader.all.ReceiveReads(leader.now, follower.all.TakeReads(follower.now, make([]byte, 0, 4096)))
		}
		if name := strconv.Itoa(key); !follower.read(name) {
			misses++
			follower.run(follower.table.Lookup([]byte("set")), name, filler[:bytes])
			leader.run(leader.table.Lookup([]byte("set")), name, filler[:bytes])
		}
		for leader.all.Used() > leader.limit {
			var victim string
			leader.all.Victims(leader.now, leader.calls, 1, func(_ int, key []byte, _ Millis) { victim = string(key) })
			leader.run(&Evict, victim, zero)
			follower.run(&Evict, victim, zero)
		}
	}
	assert.Less(t, float64(misses)/float64(w.LRUMisses(room*bytes)), 0.93)
}

func TestLHDAllocatesNothingForACommand(t *testing.T) {
	l := newLimited(t, LeastHitDensity, 1, 1<<20)
	l.flood(20_000, 100)
	var calls []*Call
	for i := range 5000 {
		l.write(strconv.Itoa(i), 100)
		args := [][]byte{[]byte("get"), []byte(strconv.Itoa(i))}
		keys := []Key{l.all.layout.Key(args[1])}
		calls = append(calls, &Call{Cmd: l.table.Lookup(args[0]), Args: args, Keys: keys, Now: l.now, Reply: &l.reply})
	}
	assert.Zero(t, testing.AllocsPerRun(3, func() {
		for _, c := range calls {
			l.reply.Reset()
			l.all.Do(c)
		}
	}))
}

// BenchmarkGETByPolicy measures pipelined hits of equally popular keys. Without a policy, MEMORY CURVE tracks no key.
func BenchmarkGETByPolicy(b *testing.B) {
	for _, keys := range []int{10_000, 100_000} {
		for _, policy := range []string{"none", "lru", "lhd"} {
			b.Run(strconv.Itoa(keys)+"/"+policy, func(b *testing.B) {
				p := newPair(b, Layout{Shards: 16, Owners: 4, Databases: 1})
				if order, ok := map[string]Order{"lru": LeastRecent, "lhd": LeastHitDensity}[policy]; ok {
					p.space.SetEviction(Eviction{Order: order, Dense: true, Limit: 1 << 30})
				}
				p.space.Due(p.now, 1, nil)
				all := make([]Key, keys)
				for i := range all {
					all[i] = *p.key("key:" + strconv.Itoa(i))
					p.space.set(p.call(0), &all[i], filler[:100], 0)
				}
				r, get, calls := rand.New(rand.NewPCG(1, 2)), testTable().Lookup([]byte("get")), make([]Call, 16)
				var batch Batch
				for i := 0; b.Loop(); i = (i + 1) % len(calls) {
					k := r.IntN(keys)
					calls[i] = Call{Cmd: get, Keys: all[k : k+1], Now: p.now}
					if batch.Add(&calls[i]); i == len(calls)-1 {
						p.space.Run(&batch)
						batch.Reset()
					}
				}
			})
		}
	}
}

func TestAGrowingHistoryIsChargedGradually(t *testing.T) {
	l := newLimited(t, LeastHitDensity, 1, 1<<20)
	st := l.all.stores[0]
	for _, limit := range []int{1 << 20, 4 << 20} {
		l.limit = limit
		l.setPolicy(LeastHitDensity)
		largestStep := 0
		for range limit / 40 {
			before := st.historyBytes()
			l.flood(1, 20)
			largestStep = max(largestStep, st.historyBytes()-before)
		}
		assert.Less(t, largestStep, 1000)
		assert.Equal(t, st.lhd.history.Bytes(), st.historyBytes(), "in the end, all of it counts")
		assert.Greater(t, st.historyBytes(), limit/100)
	}
}
