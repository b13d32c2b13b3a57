package cache

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/persist/rdb"
)

// batch returns a batch with one command, which may stop there.
func (tc *testClient) batch(args ...string) *Batch {
	b := make([][]byte, len(args))
	for i, a := range args {
		b[i] = []byte(a)
	}
	batch := &Batch{Full: 1 << 20}
	cmd := tc.table.Resolve(b, &batch.Reply)
	if cmd.Open != nil && cmd.Patterns(b) != "" {
		cmd = cmd.Open
	}
	batch.Add(tc.call(cmd, b, nil))
	return batch
}

// slowly runs a command whose batch may stop, and calls between after each slice. It returns the raw reply.
func (tc *testClient) slowly(between func(), args ...string) string {
	for batch := tc.batch(args...); ; between() {
		tc.all.Run(batch)
		if batch.First == nil {
			return string(batch.Reply.AppendTo(nil))
		}
		require.Zero(tc.t, batch.Reply.Len(), "%s replies before its end", args[0])
	}
}

const longElements = 35_000

// fillLong creates the lists, hashes, sets and sorted sets that longWrites uses.
func (tc *testClient) fillLong() {
	for _, kind := range []string{"RPUSH", "HSET", "SADD", "ZADD"} {
		for part := range 2 {
			args := []string{kind, kind + strconv.Itoa(part+1)}
			for i := range longElements {
				element := "element " + strconv.Itoa(i*(1+part))
				switch kind {
				case "ZADD":
					args = append(args, strconv.Itoa(i*31%1009), element)
				case "HSET":
					args = append(args, element, element)
				default:
					args = append(args, element)
				}
			}
			tc.do(args...)
		}
	}
	tc.do("SADD", "small", "element 2", "element 20000", "x")
	tc.do("SETRANGE", "bits1", strconv.Itoa(longBits), "x")
	tc.do("SETRANGE", "bits2", strconv.Itoa(2*longBits), strings.Repeat("\xff", 100))
	tc.do("BITOP", "NOT", "bits2", "bits2")
	tc.do("MSET", "text1", strings.Repeat("a long text ", 200), "text2", strings.Repeat("and another ", 201))
}

const longBits = jobFrom * bitmapBytes // length of a bitmap

// longWrites returns writes that take long.
func longWrites() (all [][]string) {
	for _, kind := range []string{"RPUSH", "HSET", "SADD", "ZADD"} {
		all = append(all, []string{"COPY", kind + "1", "to", "REPLACE"})
	}
	for _, operation := range []string{"UNION", "INTER", "DIFF"} {
		all = append(all,
			[]string{"S" + operation + "STORE", "to", "SADD1", "SADD2"},
			[]string{"Z" + operation + "STORE", "to", "2", "ZADD1", "ZADD2"})
	}
	for _, name := range []string{"RPUSH", "LPUSH", "SADD", "SREM", "HSET", "HDEL", "ZADD", "ZREM"} {
		kind := map[string]string{"LPUSH": "RPUSH", "SREM": "SADD", "HDEL": "HSET", "ZREM": "ZADD"}[name]
		args := []string{name, cmp.Or(kind, name) + "1"}
		for i := range 12_000 {
			element := "element " + strconv.Itoa(i*5) // more than half of them are there
			switch name {
			case "ZADD":
				args = append(args, strconv.Itoa(i%7), element)
			case "HSET":
				args = append(args, element, "new")
			default:
				args = append(args, element)
			}
		}
		all = append(all, args)
	}
	return append(all,
		[]string{"SUNIONSTORE", "SADD1", "SADD1", "small"}, []string{"ZUNIONSTORE", "ZADD1", "3", "ZADD1", "small", "SADD2"},
		[]string{"ZRANGESTORE", "to", "ZADD2", "100", "-100"},
		[]string{"ZREMRANGEBYRANK", "ZADD2", "7", "25000"}, []string{"ZREMRANGEBYSCORE", "ZADD1", "(300", "600"}, []string{"ZPOPMIN", "ZADD1", "24000"},
		[]string{"ZMPOP", "1", "ZADD2", "MAX", "COUNT", "8000"},
		[]string{"SPOP", "SADD1", "20100"}, []string{"SPOP", "SADD2", "34000"},
		[]string{"LREM", "RPUSH1", "0", "element 20000"}, []string{"LREM", "RPUSH1", "-1", "nothing"},
		[]string{"LINSERT", "RPUSH2", "AFTER", "element 40000", "new"},
		[]string{"BITOP", "OR", "to", "bits1", "bits2", "none"}, []string{"BITOP", "XOR", "bits1", "bits1", "bits2"})
}

// longReads returns other commands that take long.
func longReads() (all [][]string) {
	for _, kind := range []string{"H", "S", "Z"} {
		key := map[string]string{"H": "HSET1", "S": "SADD1", "Z": "ZADD1"}[kind]
		pick := map[string]string{"H": "HRANDFIELD", "S": "SRANDMEMBER", "Z": "ZRANDMEMBER"}[kind]
		all = append(all, []string{kind + "SCAN", key, "0", "COUNT", "33000", "MATCH", "*7"},
			[]string{pick, key, "100000"}, []string{pick, key, "21000"}, []string{pick, key, "-22000"})
	}
	for _, operation := range []string{"UNION", "INTER", "DIFF"} {
		all = append(all, []string{"S" + operation, "SADD1", "SADD2"}, []string{"Z" + operation, "2", "ZADD1", "ZADD2", "WITHSCORES"})
	}
	for name, key := range map[string]string{"HMGET": "HSET1", "SMISMEMBER": "SADD1", "ZMSCORE": "ZADD1"} {
		args := []string{name, key}
		for i := range 12_000 {
			args = append(args, "element "+strconv.Itoa(i*5))
		}
		all = append(all, args)
	}
	return append(all, []string{"SINTERCARD", "2", "SADD1", "SADD2"}, []string{"ZINTERCARD", "2", "ZADD1", "ZADD2"},
		[]string{"BITCOUNT", "bits1"}, []string{"BITCOUNT", "bits2", "1", "-2"}, []string{"BITPOS", "bits1", "1"}, []string{"BITPOS", "bits2", "0", "100"},
		[]string{"LCS", "text1", "text2"}, []string{"LCS", "text2", "text1", "IDX"}, []string{"LCS", "text1", "text2", "LEN"},
		[]string{"DUMP", "RPUSH1"}, []string{"DUMP", "HSET1"}, []string{"DUMP", "SADD1"}, []string{"DUMP", "ZADD1"})
}

// TestLongReadsRunInSlices runs each command in slices, and in one piece.
func TestLongReadsRunInSlices(t *testing.T) { // types:T10
	simtest.Slow(t)
	tc := newTestClient(t)
	tc.keys.restless()
	tc.fillLong()
	for _, args := range longReads() {
		seed, hits, pauses := tc.seed, tc.all.Stats().Hits, 0
		got := tc.slowly(func() {
			if pauses++; pauses == 1 {
				tc.do("SADD", "other", "member")
			}
		}, args...)
		sliced := tc.all.Stats().Hits - hits
		tc.seed = seed
		hits = tc.all.Stats().Hits
		require.Equal(t, tc.do(args...), got, args)
		require.Equal(t, tc.all.Stats().Hits-hits, sliced, "%s: hits", args)
		require.Positive(t, pauses, args)
	}
	tc.idle(t)
}

// The memory of a client that does not read the reply of a job must count.
func TestTheMemoryOfLongRepliesCounts(t *testing.T) { // types:T10
	tc := newTestClient(t)
	tc.do("SADD", "key", "member")
	batch, pauses := tc.batch("SRANDMEMBER", "key", "-50000"), 0
	for tc.all.Run(batch); batch.First != nil; tc.all.Run(batch) {
		pauses++
	}
	require.Positive(t, pauses)
	require.Equal(t, 600_008, batch.Reply.Len())
	require.GreaterOrEqual(t, batch.Reply.Held(), batch.Reply.Len())
	batch.Reply.Free(batch.Reply.Mark())
	require.Zero(t, batch.Reply.Len())
	require.Less(t, batch.Reply.Held(), 1<<10)
}

// A small destination that will be replaced does not make an intersection of large sets short.
func TestLongIntersectionsReplaceSmallKeysInSlices(t *testing.T) { // types:T12
	simtest.Slow(t)
	tc := newTestClient(t)
	tc.fillLong()
	for _, args := range [][]string{{"SINTERSTORE", "small", "SADD1", "SADD2"}, {"ZINTERSTORE", "small", "2", "ZADD1", "ZADD2"}} {
		tc.do("DEL", "small")
		tc.do("SADD", "small", "x")
		pauses := 0
		require.Equal(t, ":17500\r\n", tc.slowly(func() { pauses++ }, args...))
		require.Positive(t, pauses, args)
	}
}

// state returns a number for the content of all keys.
func (tc *testClient) state() (sum uint64) {
	cut := tc.all.Cut()
	for owner := range tc.keys.stores {
		for done := false; !done; {
			var items Items
			done = cut.Step(owner, &items)
			sum += items.State()
		}
	}
	return sum
}

// TestLongWritesTakeEffectAtOneInstant runs each command in slices, and in one piece on an equal keyspace.
func TestLongWritesTakeEffectAtOneInstant(t *testing.T) { // types:T12
	simtest.Slow(t)
	one, sliced := newTestClient(t), newTestClient(t)
	sliced.keys.restless()
	one.fillLong()
	sliced.fillLong()
	before := one.state()
	for _, args := range longWrites() {
		pauses := 0
		sliced.seed = one.seed
		got := sliced.slowly(func() {
			if pauses++; pauses == 1 {
				sliced.others()
				require.Equal(t, before, sliced.state(), "%s has a visible effect before its end", args)
			}
		}, args...)
		require.Equal(t, one.do(args...), got, args)
		before = one.state()
		require.Equal(t, before, sliced.state(), args)
		require.Positive(t, pauses, args)
	}
	sliced.idle(t)
}

// others runs commands for other keys, which use the memory that all commands share.
func (tc *testClient) others() {
	for i := range 200 {
		member := fmt.Sprint("member", i)
		tc.do("SADD", "other", member)
		tc.do("ZADD", "others", "1", member)
	}
	tc.do("SUNIONSTORE", "other", "other", "small")
	tc.do("DEL", "other", "others")
}

// idle checks that no job has left anything behind.
func (tc *testClient) idle(t *testing.T) {
	tc.do("FLUSHALL")
	for tc.all.Free() {
	}
	for _, st := range tc.keys.stores {
		require.Empty(t, st.jobs)
		require.Nil(t, st.containers.Pause)
	}
}

// TestNewKeysGetManyElementsInSlices adds many elements to keys that do not exist, or that another client creates meanwhile.
func TestNewKeysGetManyElementsInSlices(t *testing.T) {
	simtest.Slow(t)
	one, sliced := newTestClient(t), newTestClient(t)
	for _, name := range []string{"SADD", "HSET", "HMSET", "ZADD", "LPUSH", "RPUSH"} {
		args := []string{name, name}
		for i := range 12_000 {
			args = append(args, strconv.Itoa(i*31%10_007), "element "+strconv.Itoa(i))
		}
		for _, between := range [][]string{{"SET", "other", "x"}, {name, name, "7", "before"}} {
			pauses := 0
			got := sliced.slowly(func() {
				if pauses++; pauses == 1 {
					require.Equal(t, one.do(between...), sliced.do(between...))
				}
			}, args...)
			require.Positive(t, pauses, name)
			require.Equal(t, one.do(args...), got, name)
			require.Equal(t, one.state(), sliced.state(), name)
			require.Equal(t, one.do("OBJECT", "ENCODING", name), sliced.do("OBJECT", "ENCODING", name))
			require.Equal(t, one.do("DEL", name), sliced.do("DEL", name))
		}
	}
	sliced.idle(t)
}

// transaction returns a batch that runs as a whole, and may stop before it begins.
func (tc *testClient) transaction(all ...[]string) *Batch {
	batch := &Batch{Whole: true, Pauses: true}
	for _, args := range all {
		batch.Add(tc.batch(args...).First)
	}
	for c := batch.First; c != nil; c = c.Next {
		c.Reply = nil
	}
	batch.Refuse(Accepted)
	return batch
}

// finish runs a transaction and returns its replies. It calls between after each slice.
func (tc *testClient) finish(batch *Batch, between func()) string {
	for tc.all.Run(batch); batch.First != nil; tc.all.Run(batch) {
		between()
	}
	return string(batch.Reply.AppendTo(nil))
}

// TestTransactionsPrepareLongCommands runs transactions in slices, and in one piece on an equal keyspace.
func TestTransactionsPrepareLongCommands(t *testing.T) { // types:T12
	simtest.Slow(t)
	one, sliced := newTestClient(t), newTestClient(t)
	sliced.keys.restless()
	one.fillLong()
	sliced.fillLong()
	payload := one.do("DUMP", "SADD2")
	payload = payload[strings.Index(payload, "\n")+1 : len(payload)-2]
	require.Equal(t, one.do("SET", "text", "x"), sliced.do("SET", "text", "x"))
	between := [][]string{{"SET", "free", "x"}, {"SADD", "SADD1", "x"}, {"RPUSH", "RPUSH1", "x"}}
	for i, args := range append(append(longWrites(), longReads()...), []string{"COPY", "small", "HSET1", "REPLACE"},
		[]string{"COPY", "text", "RPUSH2", "REPLACE"}, []string{"RESTORE", "to", "0", payload, "REPLACE"},
		[]string{"RESTORE", "to", "0", strings.Repeat("x", jobBytes), "REPLACE"}) {
		if !one.table.Lookup([]byte(strings.ToLower(args[0]))).Long {
			continue
		}
		all, pauses, seed := [][]string{{"INCR", "count"}, args, {"INCR", "number"}}, 0, one.seed
		sliced.seed = seed
		got := sliced.finish(sliced.transaction(all...), func() {
			if pauses++; pauses == 1 {
				before := sliced.do("GET", "count")
				sliced.others()
				require.Equal(t, before, sliced.do("GET", "count"), args)
				require.Equal(t, one.do(between[i%3]...), sliced.do(between[i%3]...))
			}
		})
		require.Positive(t, pauses, args)
		one.seed = seed
		want := one.transaction(all...)
		want.Pauses = false
		require.Equal(t, one.finish(want, nil), got, args)
	}
	require.Equal(t, one.state(), sliced.state())
	sliced.idle(t)
}

// A transaction prepares a few long commands at a time, since their results need memory. It runs the others in one piece.
func TestTransactionsPrepareFewCommands(t *testing.T) { // types:T12
	simtest.Slow(t)
	tc := newTestClient(t)
	tc.fillLong()
	var all [][]string
	for i := range 2 * mostPrepared {
		all = append(all, []string{"SUNIONSTORE", "to" + strconv.Itoa(i), "SADD1"})
	}
	most := 0
	got := tc.finish(tc.transaction(all...), func() {
		jobs := map[*Job]bool{}
		for _, st := range tc.keys.stores {
			for _, j := range st.jobs {
				jobs[j] = true
			}
		}
		most = max(most, len(jobs))
	})
	require.Equal(t, strings.Repeat(":35000\r\n", len(all)), got)
	require.Equal(t, mostPrepared, most)
	tc.idle(t)
}

// TestPreparedCommandsForgetExpiredKeys lets a key expire before the transaction begins.
func TestPreparedCommandsForgetExpiredKeys(t *testing.T) { // types:T12
	simtest.Slow(t)
	tc := newTestClient(t)
	tc.fillLong()
	for _, args := range [][]string{{"SUNION", "brief", "small"}, {"SUNIONSTORE", "to", "brief", "small"}, {"COPY", "brief", "to"}, {"DUMP", "brief"}} {
		for _, slices := range []int{1, 2} {
			tc.do("DEL", "to")
			tc.do("COPY", "SADD1", "brief", "REPLACE")
			tc.do("PEXPIRE", "brief", "1000")
			batch := tc.transaction(args, []string{"EXISTS", "to"})
			for range slices {
				tc.all.Run(batch)
			}
			require.NotNil(t, batch.First, "the transaction has run")
			for c := batch.First; c != nil; c = c.Next {
				c.Now += 2000
			}
			got := tc.finish(batch, func() {})
			want := map[string]string{"SUNION": "*3", "SUNIONSTORE": ":3\r\n:1", "COPY": ":0\r\n:0", "DUMP": "$-1\r\n:0"}[args[0]]
			require.True(t, strings.HasPrefix(got, want), "%s after %d slices: %.40q", args, slices, got)
		}
	}
	tc.idle(t)
}

// TestTransactionsMayEndBeforeTheyBegin ends transactions after some slices, as if their clients had disconnected.
func TestTransactionsMayEndBeforeTheyBegin(t *testing.T) { // types:T12
	simtest.Slow(t)
	var enc rdb.Encoder
	twice := enc.AppendContainerPayload(nil, rdb.TypeSet, longElements+1)
	for i := range longElements + 1 {
		twice = enc.AppendElement(twice, &rdb.Element{Text: []byte("member " + strconv.Itoa(i%longElements))})
	}
	tc := newTestClient(t)
	tc.fillLong()
	used := func() (bytes int) {
		for tc.all.Free() {
		}
		for _, st := range tc.keys.stores {
			bytes += st.slabs.Used
		}
		return bytes
	}
	before := used()
	for _, args := range [][]string{{"RESTORE", "to", "0", string(twice)}, {"COPY", "SADD1", "to"}, {"SUNION", "SADD1", "SADD2"}, {"DUMP", "ZADD1"}} {
		for _, slices := range []int{1, 3, 20} {
			batch := tc.transaction(args, []string{"ZUNIONSTORE", "small", "2", "SADD1", "ZADD1"})
			for range slices {
				tc.all.Run(batch)
			}
			require.NotNil(t, batch.First, "%.40q has run", args)
			batch.Abandon()
			require.Equal(t, before, used(), "%.40q after %d slices", args, slices)
		}
	}
	tc.idle(t)
}

// TestLongWritesBeginAgain changes the keys of a command while it runs.
func TestLongWritesBeginAgain(t *testing.T) { // types:T12
	simtest.Slow(t)
	one, sliced := newTestClient(t), newTestClient(t)
	one.fillLong()
	sliced.fillLong()
	check := func(args []string, changes ...[]string) {
		changed, seed := false, one.seed
		sliced.seed = seed
		got := sliced.slowly(func() {
			require.False(t, changed, "%s pauses again", args)
			for _, change := range changes {
				require.Equal(t, one.do(change...), sliced.do(change...))
			}
			changed = true
		}, args...)
		one.seed = seed
		require.Equal(t, one.do(args...), got, args)
		require.Equal(t, one.state(), sliced.state(), args)
	}
	for i, args := range longWrites() {
		if i%3 != 0 {
			continue
		}
		source := args[slices.IndexFunc(args, func(arg string) bool { return len(arg) > 4 && arg != args[0] })]
		check(args, []string{"RENAME", source, "moved"}, []string{"SUNIONSTORE", "other", "small"}, []string{"RENAME", "moved", source})
	}
	copies := []string{"COPY", "HSET1", "to", "REPLACE"}
	check(copies, []string{"SET", "to", "x"})
	check(copies, []string{"SWAPDB", "0", "1"}, []string{"SWAPDB", "0", "1"})
	check(copies, []string{"HSET", "HSET1", "new", "value"})
	check(copies, []string{"DEL", "HSET1"})
	check([]string{"COPY", "HSET2", "to", "REPLACE"}, []string{"FLUSHALL"})
	sliced.idle(t)
}

// TestAbandonedLongWritesLeaveNothing ends a command in the middle, as if its client had disconnected.
func TestAbandonedLongWritesLeaveNothing(t *testing.T) { // types:T12
	simtest.Slow(t)
	tc := newTestClient(t)
	tc.fillLong()
	before := tc.all.Stats().SlabUsed
	for _, args := range longWrites() {
		batch := tc.batch(args...)
		tc.all.Run(batch)
		batch.First.Job.Abandon()
		for tc.all.Free() {
		}
		require.Equal(t, before, tc.all.Stats().SlabUsed, args)
	}
	tc.idle(t)
}

// TestLongWritesNoticeExpiry lets a source expire while a command runs. Its elements are still in memory then.
func TestLongWritesNoticeExpiry(t *testing.T) { // types:T12
	simtest.Slow(t)
	tc := newTestClient(t)
	tc.fillLong()
	tc.do("PEXPIRE", "SADD1", "100")
	batch := tc.batch("SUNIONSTORE", "to", "SADD1", "small")
	tc.all.Run(batch)
	require.NotNil(t, batch.First)
	tc.now += 100
	batch.First.Now = tc.now
	for batch.First != nil {
		tc.all.Run(batch)
	}
	require.Equal(t, ":3\r\n", string(batch.Reply.AppendTo(nil)))
	tc.idle(t)
}

// BenchmarkLongWrites reports the longest slice of each command: so long do other clients wait.
func BenchmarkLongWrites(b *testing.B) {
	tc := newTestClient(b)
	tc.fillLong()
	for _, args := range longWrites() {
		b.Run(args[0]+" "+args[2], func(b *testing.B) {
			longest := make([]time.Duration, 0, b.N)
			for b.Loop() {
				most := time.Duration(0)
				for batch := tc.batch(args...); batch.First != nil; {
					began := time.Now()
					tc.all.Run(batch)
					most = max(most, time.Since(began))
				}
				longest = append(longest, most)
				for tc.all.Free() {
				}
			}
			slices.Sort(longest)
			b.ReportMetric(float64(longest[len(longest)/2].Microseconds()), "longest-us")
		})
	}
}
