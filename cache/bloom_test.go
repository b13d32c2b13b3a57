package cache

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/persist/rdb"
	"duva/resp"
)

// withItems appends the items from..to to a command.
func withItems(from, to int, command ...string) []string {
	for i := from; i < to; i++ {
		command = append(command, "user:"+strconv.Itoa(i))
	}
	return command
}

// present returns how many of the items from..to a filter seems to contain.
func present(tc *testClient, key string, from, to int) int {
	return strings.Count(tc.do(withItems(from, to, "BF.MEXISTS", key)...), ":1\r\n")
}

// scanChunk returns the next iterator and the chunk of BF.SCANDUMP.
func scanChunk(tc *testClient, key, iterator string) (next, chunk string) {
	parts := strings.SplitN(tc.do("BF.SCANDUMP", key, iterator), "\r\n", 4)
	return parts[1][1:], strings.TrimSuffix(parts[3], "\r\n")
}

func bloomPayload(tc *testClient, key string) string {
	_, payload, _ := strings.Cut(tc.do("DUMP", key), "\r\n")
	return strings.TrimSuffix(payload, "\r\n")
}

func TestBloomScript(t *testing.T) {
	tc := newTestClient(t)
	for _, e := range readScript(t, "testdata/bloom.txt") {
		assert.Equal(t, strings.Join(e.replies, "\n"), strings.Join(e.play(t, tc), "\n"), "replies to\n%s", strings.Join(e.commands, "\n"))
	}
}

func TestBloomCommandsReplyInRESP3(t *testing.T) {
	tc := newTestClient(t)
	for _, tt := range [][2]string{
		{"BF.INSERT k NONSCALING ITEMS a a", "*2\r\n#t\r\n#f\r\n"},
		{"BF.ADD k b", "#t\r\n"},
		{"BF.EXISTS k c", "#f\r\n"},
		{"BF.INFO k ITEMS", "%1\r\n+Number of items inserted\r\n:2\r\n"},
		{"BF.INFO k EXPANSION", "%1\r\n+Expansion rate\r\n_\r\n"},
	} {
		b := tc.batch(strings.Fields(tt[0])...)
		b.Reply.Proto, b.First.Reply = 3, &b.Reply
		tc.all.Do(b.First)
		assert.Equal(t, tt[1], string(b.Reply.Bytes()), tt[0])
	}
}

func TestBloomCommandsRefuseOtherTypes(t *testing.T) {
	tc := newTestClient(t)
	tc.line("SET k text")
	for _, line := range []string{"ADD k a", "MADD k a", "INSERT k ITEMS a", "RESERVE k 0.1 9", "EXISTS k a", "MEXISTS k a", "CARD k", "INFO k", "SCANDUMP k 0", "LOADCHUNK k 1 x"} {
		assert.Equal(t, "-"+errWrongType+"\r\n", tc.line("BF."+line), line)
	}
}

func TestABloomFilterHasAllItsItemsAndKeepsItsRate(t *testing.T) {
	simtest.Slow(t)
	const items, others = 3000, 10_000
	for _, rate := range []float64{0.2, 0.01, 1e-5} {
		for _, options := range []string{"3000 NONSCALING", "3000", "500 EXPANSION 1", "100", "1", "10 EXPANSION 7"} {
			tc, line := newTestClient(t), fmt.Sprint("BF.RESERVE k ", rate, " ", options)
			tc.line(line)
			added := strings.Count(tc.do(withItems(0, items, "BF.MADD", "k")...), ":1\r\n")
			assert.Equal(t, items, present(tc, "k", 0, items), line)
			assert.Equal(t, fmt.Sprintf(":%d\r\n", added), tc.line("BF.CARD k"), line)
			expected := rate * others
			assert.Less(t, float64(present(tc, "k", items, items+others)), 1.05*expected+3*math.Sqrt(expected)+1, line)
		}
	}
}

func TestBloomFiltersSurviveEachWayOfCopying(t *testing.T) {
	for _, options := range []string{"0.01 10", "0.01 500 NONSCALING", "0.01 1000000"} {
		tc := newTestClient(t)
		tc.line("BF.RESERVE k " + options)
		cut := tc.all.Cut() // while it lasts, a large value is changed in pieces
		tc.do(withItems(0, 500, "BF.MADD", "k")...)
		for next, chunk := scanChunk(tc, "k", "0"); next != "0"; next, chunk = scanChunk(tc, "k", next) {
			require.LessOrEqual(t, len(chunk), 1<<20)
			require.Equal(t, "+OK\r\n", tc.do("BF.LOADCHUNK", "chunks", next, chunk))
		}
		for owner := range tc.keys.stores {
			for !cut.Step(owner, new(Items)) {
			}
		}
		payload := bloomPayload(tc, "k")
		require.Equal(t, "+OK\r\n", tc.do("RESTORE", "restored", "0", payload))
		other, _ := tc.reloaded()
		for _, key := range []string{"k", "chunks", "restored"} {
			assert.Equal(t, 500, present(other, key, 0, 500), "%s of %s", key, options)
			assert.True(t, payload == bloomPayload(other, key), "%s of %s", key, options)
		}
	}
}

func TestBloomFiltersDescribeThemselvesAsInRedis(t *testing.T) {
	tc := newTestClient(t)
	tc.line("BF.RESERVE k 0.001 2000")
	tc.line("BF.ADD k x")
	assert.Equal(t, "*1\r\n:4056\r\n", tc.do("BF.INFO", "k", "SIZE"))
	assert.Regexp(t, `(?s)size:1.*bytes:3960 .* capacity:2000 size:1 ratio:0.0005`, tc.do("BF.DEBUG", "k"))

	args := [][]byte{[]byte("BF.INFO"), []byte("k"), []byte("SIZE")}
	old := tc.call(tc.table.Find(args), args, new(resp.Reply))
	old.Level = 12
	tc.all.Do(old)
	assert.Equal(t, "*1\r\n:4021\r\n", string(old.Reply.AppendTo(nil)))
}

func TestBloomCommandsTellTheirGrowth(t *testing.T) {
	tc := newTestClient(t)
	size := func(key string) int64 {
		it := tc.all.locate(0, new(tc.all.Layout().Key([]byte(key))))
		if !it.ok() {
			return 0
		}
		return int64(it.length() - 1)
	}
	tc.line("BF.RESERVE source 0.01 50000")
	_, outline := scanChunk(tc, "source", "0")
	for _, args := range [][]string{
		{"BF.RESERVE", "a", "1e-9", "1000"},
		{"BF.RESERVE", "a", "1e-9", "1000"},
		{"BF.RESERVE", "none", "1e-9", "1000000000"},
		withItems(0, 1000, "BF.MADD", "a"),
		{"BF.ADD", "a", "user:1"},
		{"BF.ADD", "a", "new"},
		{"BF.ADD", "b", "new"},
		withItems(0, 50, "BF.INSERT", "c", "CAPACITY", "2", "ERROR", "1e-9", "ITEMS"),
		withItems(0, 50, "BF.INSERT", "f", "CAPACITY", "2", "ERROR", "1e-4", "ITEMS"),
		withItems(0, 50, "BF.INSERT", "d", "CAPACITY", "2", "NONSCALING", "ITEMS"),
		{"BF.INSERT", "none", "NOCREATE", "ITEMS", "x"},
		{"BF.LOADCHUNK", "e", "1", outline},
		{"BF.LOADCHUNK", "e", "2", "x"},
	} {
		g, before := tc.all.Growth(tc.batch(args...).First), size(args[1])
		tc.do(args...)
		assert.Equal(t, size(args[1])-before, g.Most-g.Brings, "%q", args[:3])
	}
}

func TestBloomCommandsWithManyItemsRunInSlices(t *testing.T) {
	simtest.Slow(t)
	const many = 6000
	for _, args := range [][]string{
		withItems(0, many, "BF.MADD", "new"),
		withItems(0, many, "BF.MADD", "old"),
		withItems(0, many, "BF.INSERT", "new", "CAPACITY", "5000", "NONSCALING", "ITEMS"),
		withItems(0, many, "BF.MEXISTS", "old"),
		withItems(0, 300, "BF.MEXISTS", "deep"),
		withItems(0, 150, "BF.INSERT", "new", "CAPACITY", "1", "EXPANSION", "1", "ITEMS"),
	} {
		sliced, singly, turns := newTestClient(t), newTestClient(t), 0
		for _, tc := range []*testClient{sliced, singly} {
			tc.do(withItems(0, 100, "BF.INSERT", "deep", "CAPACITY", "1", "EXPANSION", "1", "ITEMS")...)
			tc.do(withItems(0, 100, "BF.INSERT", "old", "CAPACITY", "4000", "ITEMS")...)
			tc.do("EXPIRE", "old", "100")
		}
		before := sliced.do("DUMP", args[1])
		got := sliced.slowly(func() {
			turns++
			require.True(t, before == sliced.do("DUMP", args[1]), "%q shows a part of its work", args[:2])
		}, args...)
		first := slices.Index(args, "user:0")
		var want []string
		for _, item := range args[first:] {
			want = append(want, strings.TrimPrefix(singly.do(append(args[:first:first], item)...), "*1\r\n"))
			if want[len(want)-1][0] == '-' {
				break
			}
		}
		assert.True(t, fmt.Sprintf("*%d\r\n%s", len(want), strings.Join(want, "")) == got, "%q", args[:2])
		assert.Equal(t, singly.state(), sliced.state(), "%q", args[:2])
		assert.Greater(t, turns, 2, "%q", args[:2])
	}
}

func TestALongBloomCommandKeepsTheItemsOfOtherClients(t *testing.T) {
	tc := newTestClient(t)
	tc.slowly(func() { tc.line("BF.ADD k other") }, withItems(0, 5000, "BF.MADD", "k")...)
	tc.finish(tc.transaction([]string{"BF.ADD", "k", "first"}, withItems(5000, 10_000, "BF.MADD", "k")), func() {})
	assert.Equal(t, "*2\r\n:1\r\n:1\r\n", tc.line("BF.MEXISTS k other first"))
	assert.Equal(t, 10_000, present(tc, "k", 0, 10_000))
}

func TestScriptsPayForTheLayersOfABloomFilter(t *testing.T) {
	tc := newTestClient(t)
	work := func(key string) (spent Work) {
		c := tc.batch("BF.EXISTS", key, "x").First
		c.Reply = new(resp.Reply)
		before := tc.all.storeOf(c).work
		tc.all.Do(c)
		return tc.all.storeOf(c).work - before
	}
	tc.do(withItems(0, 100, "BF.MADD", "flat")...)
	tc.do(withItems(0, 100, "BF.INSERT", "deep", "CAPACITY", "1", "EXPANSION", "1", "ITEMS")...)
	assert.Greater(t, work("deep"), 20*work("flat"))
}

func TestBloomCommandsPublishTheirChanges(t *testing.T) {
	tc := newTestClient(t)
	tc.all.Notify(EventModule)
	for _, tt := range [][2]string{
		{"BF.ADD k a", "bloom.reserve bloom.add"}, {"BF.ADD k a", ""}, {"BF.MADD k b c", "bloom.add"}, {"BF.LOADCHUNK k 2 x", "bloom.loadchunk"},
		{"BF.RESERVE r 0.1 9", "bloom.reserve"}, {"BF.MADD long" + strings.Repeat(" a", 5000), "bloom.reserve bloom.add"},
	} {
		tc.line(tt[0])
		var names []string
		for _, e := range tc.all.TakeEvents(nil) {
			names = append(names, e.Name)
		}
		assert.Equal(t, tt[1], strings.Join(names, " "), "%.30s", tt[0])
	}
}

// bloomFields returns a RESTORE payload of one layer with eight bytes, in which one field has another number.
func bloomFields(field int, number uint64) string {
	const rate, bitsPerItem, bytes = 5, 7, 10
	m := rdb.Module{Name: "MBbloom--", Version: 4}
	for _, n := range []uint64{0, 1, 5, 2, 10, math.Float64bits(0.05), 5, math.Float64bits(6.2), 64, 0, 0, 0} {
		m.Fields = append(m.Fields, rdb.ModuleField{Form: rdb.ModuleUint, Number: n})
	}
	m.Fields[field].Number = number
	m.Fields[rate].Form, m.Fields[bitsPerItem].Form = rdb.ModuleDouble, rdb.ModuleDouble
	m.Fields[bytes] = rdb.ModuleField{Form: rdb.ModuleString, Bytes: make([]byte, 8)}
	return string(new(rdb.Encoder).AppendModulePayload(nil, &m))
}

func TestRestoreChecksBloomFilters(t *testing.T) {
	for _, tt := range []struct {
		field  int
		number uint64
		want   string
	}{
		{0, 0, "+OK"}, {9, 6, "+OK"}, {2, 4, "+OK"},
		{0, 1, "do not sum"}, {1, 0, "1 to 1100 layers"}, {1, 1 << 60, "1 to 1100 layers"}, {1, 2, "missing"},
		{2, 1, "RedisBloom 1"}, {2, 1<<32 + 5, "unknown options"}, {3, 0, "expansion"}, {4, 0, "capacity"}, {4, 1 << 63, "capacity"},
		{5, math.Float64bits(math.NaN()), "error rate"}, {6, 0, "hash functions"}, {6, 1<<32 + 5, "hash functions"},
		{8, 0, "bits"}, {8, 65, "bits"}, {9, 7, "bits"}, {9, 256, "bits"},
	} {
		assert.Contains(t, newTestClient(t).do("RESTORE", "k", "0", bloomFields(tt.field, tt.number)), tt.want, "%+v", tt)
	}
}

// FuzzBloomFilterFromOutside checks that each filter that BF.LOADCHUNK or RESTORE accepts works, and can be restored again.
func FuzzBloomFilterFromOutside(f *testing.F) {
	tc := newTestClient(f)
	tc.do(withItems(0, 5, "BF.INSERT", "k", "CAPACITY", "2", "ITEMS")...)
	_, outline := scanChunk(tc, "k", "0")
	f.Add([]byte(outline), int64(9), uint8(4), uint64(1))
	f.Add(binary.LittleEndian.AppendUint64([]byte(outline[:20]), math.MaxUint64), int64(-1), uint8(8), uint64(63))
	f.Fuzz(func(t *testing.T, outline []byte, iterator int64, field uint8, number uint64) {
		tc := newTestClient(t)
		small := func(args ...string) bool { // as under maxmemory
			return tc.all.Growth(tc.batch(args...).First).Most < 1<<16 && tc.do(args...)[0] != '-'
		}
		for key, create := range map[string][]string{
			"a": {"BF.LOADCHUNK", "a", "1", string(outline)},
			"b": {"RESTORE", "b", "0", bloomFields(int(field%12), number)},
		} {
			if !small(create...) {
				require.Equal(t, ":0\r\n", tc.do("EXISTS", key))
				continue
			}
			tc.do("BF.LOADCHUNK", key, strconv.FormatInt(iterator, 10), "chunk")
			for _, item := range withItems(0, 12) {
				if small("BF.ADD", key, item) {
					require.Equal(t, ":1\r\n", tc.do("BF.EXISTS", key, item))
				}
			}
			payload := bloomPayload(tc, key)
			require.Equal(t, "+OK\r\n", tc.do("RESTORE", "again", "0", payload, "REPLACE"))
			require.Equal(t, payload, bloomPayload(tc, "again"))
		}
	})
}

// bloomCall returns a function that runs a command with a new item each time.
func bloomCall(tc *testClient, command string) func() {
	b := tc.batch(command, "k", "\x00\x00\x00\x00\x00\x00\x00\x00")
	c := b.First
	c.Reply = &b.Reply
	return func() {
		binary.LittleEndian.PutUint64(c.Args[2], binary.LittleEndian.Uint64(c.Args[2])+1)
		b.Reply.Reset()
		tc.all.Growth(c)
		tc.all.Do(c)
	}
}

func TestBloomCommandsDoNotAllocate(t *testing.T) {
	tc := newTestClient(t)
	tc.line("BF.RESERVE k 0.01 1000")
	for _, command := range []string{"BF.ADD", "BF.MADD", "BF.EXISTS", "BF.MEXISTS"} {
		assert.Zero(t, testing.AllocsPerRun(100, bloomCall(tc, command)), command)
	}
	assert.Equal(t, ":101\r\n", tc.line("BF.CARD k"))
}

// BenchmarkBloom adds a million items to a filter for as many, or looks for them.
func BenchmarkBloom(b *testing.B) {
	const items = 1_000_000
	tc := newTestClient(b)
	for _, command := range []string{"BF.ADD", "BF.EXISTS"} {
		b.Run(command, func(b *testing.B) {
			for b.Loop() {
				if command == "BF.ADD" {
					tc.line("DEL k")
					tc.line("BF.RESERVE k 0.01 " + strconv.Itoa(items))
				}
				call := bloomCall(tc, command)
				for range items {
					call()
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*items), "ns/item")
		})
	}
}
