package cache

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/resp"
)

func forked(shards, owners int) Layout {
	return *(&Layout{Shards: shards, Owners: owners, Databases: 3, HashKey: [2]uint64{5, 7}}).Fork()
}

// divideSome continues the walk in a random shard, and may split the shard if it is divided.
func divideSome(s *Space, r *rand.Rand, work int) {
	present := s.layout.Present()
	shard := present[r.IntN(len(present))]
	children := s.layout.Children(shard)
	if len(present) < 12 && children != nil && s.born(shard).divide(1+r.IntN(work)) && r.IntN(8) == 0 {
		splitNow(s, shard)
	}
}

// The key of each operation is computed before the split that may precede it.
func TestStorageAndCutsAgreeWithAModelWhileShardsSplit(t *testing.T) {
	simtest.Slow(t)
	for seed := range max(3, simtest.Rounds(*seeds)) {
		t.Run(fmt.Sprintf("seed %d", seed), func(t *testing.T) {
			r, shards := rand.New(rand.NewPCG(seed, 2)), 1+int(seed%3)
			p := newPair(t, forked(shards, 1+r.IntN(shards))).restless()
			cut := p.begin(AllShards)
			p.between = func() {
				if p.seed > 1200 && r.IntN(8) == 0 {
					divideSome(p.space, r, 24_000)
				}
				if r.IntN(100) == 0 {
					cut.step(t, r.IntN(len(cut.parts)), false)
				}
				if r.IntN(400) == 0 {
					cut.finish(t)
					p.all()
					choices := append([]int{AllShards}, p.real.layout.Present()...)
					cut = p.begin(choices[r.IntN(len(choices))])
				}
			}
			for len(p.real.layout.Present()) == shards {
				p.run(r, 4000)
			}
			p.space.Unsplit()
			require.Len(t, p.real.layout.Present(), shards)
			for shard := range shards {
				p.space.SetLed(shard, true)
			}
			p.run(r, 300)
			cut.finish(t)
		})
	}
}

// splitNow splits a shard, whose children the node leads.
func splitNow(s *Space, shard int) {
	for !s.Divide(shard) {
	}
	s.Split(shard)
	for _, child := range s.layout.Children(shard) {
		s.SetLed(child, true)
	}
}

func newSplitClient(t testing.TB, shards int) *testClient {
	k := NewKeyspace(forked(shards, min(shards, 2)))
	return &testClient{t: t, keys: k, all: k.All(), table: testTable(), now: testNow}
}

// logged runs a command as a script in a log does.
func (tc *testClient) logged(cmd *Command, args ...string) resp.Value {
	var r resp.Reply
	command := [][]byte{[]byte(cmd.Name)}
	for _, arg := range args {
		command = append(command, []byte(arg))
	}
	c := tc.call(cmd, command, &r)
	c.Marks, c.Level = Scripted, loggedScanLevel
	tc.all.Do(c)
	v, _, err := resp.Decode(r.AppendTo(nil))
	require.NoError(tc.t, err)
	return v
}

func partNamed(name string) *Command {
	return Parts[slices.IndexFunc(Parts, func(c *Command) bool { return c.Name == name })]
}

func TestEachSearchEqualsAScanWhileShardsSplit(t *testing.T) {
	for seed := range uint64(max(4, simtest.Rounds(*seeds))) {
		m := &indexModel{indexClient: newIndexClient(t, 1+int(seed%2)), r: rand.New(rand.NewPCG(seed, 3)), keys: 60}
		m.json = seed%4 == 3
		for range 150 {
			m.store(m.key())
		}
		m.create()
		m.splits = true
		for round := range 12 {
			if round == int(seed%12)+3 {
				m.upheaval()
			}
			m.check(seed)
		}
		m.all.Unsplit()
		require.Zero(t, m.all.Stats().IndexBytes)
	}
}

func TestASplitRebuildsNoIndex(t *testing.T) {
	ic := newIndexClient(t, 1)
	ic.line(documentIndex)
	ic.fillDocuments(0, 600)
	ic.build()
	require.False(t, ic.all.Divide(0), "the work for the index counts")
	splitNow(ic.all, 0)
	require.False(t, ic.all.BuildIndexes(ic.now))
	ic.all.ClearShard(2)
	require.Equal(t, ic.all.count(0), ic.total("*"))
}

// observed returns what replicas must agree on, and the marks of origins.
func (tc *testClient) observed(cursor string) (facts []string) {
	digest := &Command{Name: "digest", Run: (*Space).Digest}
	facts = append(facts, tc.logged(tc.table.Lookup([]byte("scan")), cursor, "COUNT", "40").String(),
		tc.logged(tc.table.Lookup([]byte("randomkey"))).String(), tc.logged(digest).String(),
		fmt.Sprint(tc.all.Stats().Databases, tc.all.Changes(), tc.all.Evictable()))
	cut, state := tc.all.CutShard(0), uint64(0)
	for done := false; !done; {
		var items Items
		done = cut.Step(0, &items)
		state += items.State()
		for i := items.Cursor(); i.Next(); {
			facts = append(facts, fmt.Sprint(i.DB, string(i.Key), i.Firm, i.Loaded))
		}
	}
	note := func(db int, key []byte, at Millis) { facts = append(facts, fmt.Sprint(db, key, at)) }
	for tc.all.Due(tc.now, 1000, note) {
	}
	slices.Sort(facts)
	return append(facts, fmt.Sprint(state, cut.Version()))
}

func TestAReplicaThatDividesEqualsOneThatDoesNot(t *testing.T) {
	plain, divided, r := newSplitClient(t, 1), newSplitClient(t, 1), rand.New(rand.NewPCG(1, 4))
	for step := range 3000 {
		key, ttl := strconv.Itoa(r.IntN(500)), strconv.Itoa(1+r.IntN(3000))
		commands := [][]string{
			{"SET", key, "v", "PX", ttl}, {"HSETEX", key, "PX", ttl, "FIELDS", "1", ttl, "v"}, {"HSET", key, "f", "v"},
			{"XADD", key, "*", "f", "v"}, {"RENAME", key, ttl}, {"MOVE", key, "1"}, {"PTTL", key}, {"DBSIZE"},
		}
		command, k := commands[r.IntN(len(commands))], plain.keys.layout.Key([]byte(key))
		if step%700 == 699 {
			command = []string{"SWAPDB", "0", strconv.Itoa(1 + step/2100)}
		}
		require.Equal(t, plain.do(command...), divided.do(command...), command)
		for _, tc := range []*testClient{plain, divided} {
			tc.now++
			switch step % 20 {
			case 0:
				tc.all.retime(&k, tc.now+5000, true)
			case 1:
				tc.all.Outdate(&k, tc.now, tc.now+1000)
			}
		}
		if step > 1200 && step%6 == 0 {
			divided.all.born(0).divide(1)
		}
		if step%150 == 0 {
			cursor := strconv.FormatUint(firstLoggedCursor+uint64(r.Uint32()), 10)
			require.Equal(t, plain.observed(cursor), divided.observed(cursor), "step %d", step)
		}
	}
	splitNow(divided.all, 0)
	require.Equal(t, plain.observed("0"), divided.observed("0"))
}

// scanCluster is scan with a cursor for the whole cluster.
func (tc *testClient) scanCluster(args ...string) (cursor string, keys []string) {
	shard := strconv.Itoa(tc.keys.layout.ShardOfCursor([]byte(args[0])))
	v := tc.logged(partNamed("shardscan"), append([]string{shard}, args...)...)
	for _, key := range v.List[1].List {
		keys = append(keys, string(key.Text))
	}
	return string(v.List[0].Text), keys
}

func TestACursorMissesNoKeyAcrossSplits(t *testing.T) {
	for seed := range uint64(12) {
		tc, r := newSplitClient(t, 1+int(seed%3)), rand.New(rand.NewPCG(seed, 5))
		seen, scan := fill(tc, 600), tc.scan
		if seed%2 == 0 {
			scan = tc.scanCluster
		}
		for cursor, calls := "0", 0; cursor != "0" || calls == 0; calls++ {
			require.Less(t, calls, 5000)
			divideSome(tc.all, r, 90_000)
			var keys []string
			cursor, keys = scan(cursor, "COUNT", "3")
			for _, key := range keys {
				delete(seen, key)
			}
		}
		require.Empty(t, seen)
		require.Greater(t, tc.keys.layout.Numbers(), tc.keys.layout.Shards)
	}
}

func TestACursorPassesKeysThatItCannotTellApart(t *testing.T) {
	tc, byPosition := newSplitClient(t, 1), map[uint64]string{}
	splitNow(tc.all, 0)
	for i := 0; tc.all.count(0) == 0; i++ {
		key := "{a}" + strconv.Itoa(i)
		position := tc.keys.layout.Key([]byte(key)).Hash >> (32 + coarseBits)
		if byPosition[position] != "" {
			tc.do("MSET", key, "v", byPosition[position], "v")
		}
		byPosition[position] = key
	}
	for range 2 {
		_, keys := tc.scanCluster(strconv.FormatUint(tc.keys.layout.CursorOf(3), 10), "COUNT", "1")
		require.Len(t, keys, 2)
		tc.all.Divide(3)
	}
}

func TestCursorsFitIntoDoublesAndKeepTheirFormInFirstShards(t *testing.T) {
	const position = scanEnd - 1<<coarseBits
	for _, shards := range []int{1, 12, 208} {
		l := forked(shards, 1)
		order := hash(nil, l.HashKey) >> (64 - orderBits)
		require.Equal(t, (order<<32|7)*uint64(shards)+uint64(shards-1), clusterCursor.encode(&l, shards-1, 7))
		for form, limit := range map[cursorForm]uint64{nodeCursor: FirstScriptCursor, clusterCursor: 1 << 53} {
			require.LessOrEqual(t, form.later(&l)+ShardNumbers<<(32+form.markBits-form.coarseBits), limit)
			for shard := 0; l.Names(shard); shard += 7 {
				got, at, _ := form.decode(&l, form.encode(&l, shard, position))
				require.Equal(t, [2]uint64{uint64(shard), position}, [2]uint64{uint64(got), at})
				require.Equal(t, l.firstAncestor(shard),
					l.ShardOfCursor(strconv.AppendUint(nil, l.CursorOf(shard), 10)))
			}
		}
	}
}

func TestAWalkInFlightCountsEachKeyOnce(t *testing.T) {
	tc, r := newSplitClient(t, 2), rand.New(rand.NewPCG(1, 6))
	fill(tc, 1500)
	tc.db = 2
	fill(tc, 20)
	stats := func(l *Layout, between func()) string {
		c := &Call{Args: [][]byte{nil, nil, []byte("SLOTSRANGE"), []byte("9"), []byte("16000")}, Reply: new(resp.Reply)}
		w := WalkSlotStats(l, c)
		for w.Only(func(shard int) bool { return shard < 2 }); !w.Done(); between() {
			w.slice = 10
			w.Step(tc.keys.Owned(l.Owner(w.Shard())))
		}
		w.Finish()
		return string(c.Reply.AppendTo(nil))
	}
	want, ahead := stats(tc.all.layout, func() {}), tc.all.layout.Fork()
	ahead.Split(1)
	require.True(t, want == stats(ahead, func() {}), "with a layout that is ahead")
	require.True(t, want == stats(tc.all.layout, func() { divideSome(tc.all, r, 90_000) }), "during splits")
	require.False(t, tc.all.layout.Has(0))
}

func TestViewsAndPartsFollowASplit(t *testing.T) {
	tc := newSplitClient(t, 2)
	fill(tc, 500)
	parent, draft := tc.all.Only(func(shard int) bool { return shard == 0 }), NewDraft(*tc.all.layout)
	size := func(shard string) resp.Value { return tc.logged(partNamed("shardsize"), shard) }
	keys := size("0").Int
	for !tc.all.Divide(0) {
	}
	require.Equal(t, errAbsent, size("3").Err())
	require.EqualValues(t, keys, tc.all.EvictableIn(0))

	views := make(chan *Space)
	go func() { views <- tc.all.Only(func(shard int) bool { return shard == 0 }) }()
	tc.keys.Owned(0).Split(0)
	require.EqualValues(t, 500-keys, tc.all.Evictable(), "the children are not led")
	child := tc.all.Only(func(shard int) bool { return shard == 3 })
	splitNow(tc.all, 3)
	tc.all.ClearShard(0)
	require.Equal(t, errAbsent, tc.logged(&ClearShard, "0").Err())
	require.EqualValues(t, keys, parent.count(0))
	require.EqualValues(t, keys, (<-views).Counts().Keys)
	require.EqualValues(t, keys-size("2").Int, child.count(0))

	k := tc.all.layout.Key([]byte("b"))
	require.EqualValues(t, 2, k.Shard)
	require.True(t, parent.Has(&k))
	require.False(t, child.Has(&k))
	require.False(t, draft.IsFirm(&k))
	require.True(t, NewKeyspace(*tc.all.layout.Fork()).All().born(9).present())
	sizes := make([]ShardSize, 2)
	tc.all.EstimateShards(sizes)
	require.Positive(t, sizes[0].Bytes)
}

func TestAWalkCanWaitForASlowCut(t *testing.T) {
	tc := newSplitClient(t, 1)
	for i := range 2000 {
		tc.do("SETRANGE", strconv.Itoa(i), "8000", "v")
	}
	cut := tc.all.CutShard(0)
	for !tc.all.CutsLag(0) {
		require.False(t, tc.all.Divide(0))
	}
	_, _, copied := cut.Progress(0)
	require.Less(t, copied, 2*maxCopied)
	for tc.all.CutsLag(0) {
		require.False(t, cut.Step(0, new(Items)))
	}
}

// BenchmarkDivide divides a shard of a million keys, and reports the mean slice and the growth of the tables.
func BenchmarkDivide(b *testing.B) {
	steps := 0
	for b.Loop() {
		b.StopTimer()
		k := NewKeyspace(forked(2, 1))
		fillKeys(k, 2*benchKeys)
		s := k.All()
		before := s.Stats().TableBytes
		b.StartTimer()
		for steps++; !s.Divide(0); {
			steps++
		}
		b.ReportMetric(float64(s.Stats().TableBytes-before)/benchKeys, "B/key")
	}
	b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(steps), "us/slice")
}

// BenchmarkBatchAroundASplit runs batches of 16 calls on a million keys. ns/op is the time for one call.
func BenchmarkBatchAroundASplit(b *testing.B) {
	for _, state := range []string{"before", "during", "after"} {
		k := NewKeyspace(forked(12, 1))
		fillKeys(k, benchKeys)
		s, r := k.All(), rand.New(rand.NewPCG(1, 2))
		for _, sh := range k.shards {
			for state == "during" && !s.Divide(sh.number) && sh.division.passed[0] < scanEnd/2 {
			}
			if state == "after" {
				splitNow(s, sh.number)
			}
		}
		keys, args := make([]Key, 1<<17), [][]byte{make([]byte, 64)}
		for i := range keys {
			keys[i] = k.layout.Key(benchKey(nil, r.IntN(benchKeys)))
		}
		for _, cmd := range []*Command{&benchGet, &benchSet} {
			b.Run(state+"/"+cmd.Name, func(b *testing.B) {
				calls, batch := make([]Call, 16), new(Batch)
				defer cpuTime(b)(b.N)
				for i := 0; i < b.N; i += len(calls) {
					batch.Reset()
					for j := range calls {
						calls[j] = Call{Cmd: cmd, Args: args, Keys: keys[(i+j)%len(keys):][:1], Now: testNow}
						batch.Add(&calls[j])
					}
					s.Run(batch)
				}
			})
		}
	}
}
