package cache

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache/timeseries/labelindex"
	"duva/resp"
)

// decoded runs a command whose arguments are separated by spaces, and decodes its reply.
func (tc *testClient) decoded(command string) resp.Value {
	v, _, err := resp.Decode([]byte(tc.do(strings.Fields(command)...)))
	require.NoError(tc.t, err)
	return v
}

// mustDo runs commands that are separated by semicolons, and that must succeed.
func (tc *testClient) mustDo(commands string) {
	for command := range strings.SplitSeq(commands, ";") {
		require.Empty(tc.t, tc.decoded(command).Err(), command)
	}
}

// throughCut returns a client of a new keyspace that has loaded this one.
func (tc *testClient) throughCut() *testClient { return tc.loadedFrom(tc.all.Cut()) }

// loadedFrom returns a client of a new keyspace, whose shards can split, that has loaded a cut.
func (tc *testClient) loadedFrom(cut *Cut) *testClient {
	next := newSplitClient(tc.t, 2)
	next.now = tc.now
	for owner := range cut.parts {
		for done := false; !done; {
			var items Items
			done = cut.Step(owner, &items)
			require.NoError(tc.t, next.all.Load(&items, tc.now))
		}
	}
	return next
}

// fillSeries adds n samples with values that compress badly.
func (tc *testClient) fillSeries(key string, n int) {
	args := []string{"TS.MADD"}
	for i := range n {
		args = append(args, key, strconv.Itoa(i), strconv.FormatFloat(1/float64(3+i), 'g', -1, 64))
	}
	require.NotContains(tc.t, tc.do(args...), "ERR")
}

func TestTheLabelIndexFollowsTheKeys(t *testing.T) {
	for seed := range uint64(simtest.Rounds(40)) {
		r, tc := rand.New(rand.NewPCG(seed, 1)), newSplitClient(t, 2)
		key := func() string { return "k" + strconv.Itoa(r.IntN(12)) }
		color := func() string { return []string{"red", "green", "blue"}[r.IntN(3)] }
		for step := range 300 {
			tc.db = r.IntN(2)
			tc.now += int64(r.IntN(3))
			switch k := key(); r.IntN(24) {
			case 0:
				tc.do("DEL", k)
			case 1:
				tc.do("SET", k, "text")
			case 2, 3:
				tc.do("RENAME", k, key())
			case 4:
				tc.do("COPY", k, key(), "REPLACE", "DB", strconv.Itoa(r.IntN(2)))
			case 5:
				tc.do("MOVE", k, strconv.Itoa(1-tc.db))
			case 6:
				tc.do("PEXPIRE", k, "5")
			case 7:
				tc.do("RESTORE", key(), "0", string(tc.decoded("DUMP "+k).Text), "REPLACE")
			case 8:
				tc.do("TS.ALTER", k, "LABELS", "color", color())
			case 9:
				tc.do("TS.ALTER", k, "LABELS")
			case 10:
				tc.do([][]string{{"SWAPDB", "0", "1"}, {"SWAPDB", "1", "2"}, {"FLUSHDB"}}[r.IntN(3)]...)
			case 11, 12, 13:
				divideSome(tc.all, r, 1000)
			case 14:
				tc = tc.throughCut()
			case 15:
				tc.do("DEL", k)
				tc.do("TS.CREATE", k, "LABELS", "color", color())
				tc.fillSeries(k, 1500)
			default:
				tc.do("TS.ADD", k, "*", "1", "LABELS", "size", "1", "color", color())
			}

			wanted, keys := color(), []string{}
			for _, k := range tc.decoded("KEYS *").List {
				if strings.Contains(tc.decoded("TS.INFO "+string(k.Text)).String(), `["color" "`+wanted) {
					keys = append(keys, k.String())
				}
			}
			slices.Sort(keys)
			require.Equal(t, "["+strings.Join(keys, " ")+"]", tc.decoded("TS.QUERYINDEX color="+wanted).String(),
				"seed %d, step %d", seed, step)
			for _, st := range tc.keys.stores {
				requireNoStaleLabels(t, tc.all, st)
			}
		}
	}
}

// requireNoStaleLabels checks that each index lists only keys of its own dict, and that its memory is counted.
func requireNoStaleLabels(t *testing.T, s *Space, st *store) {
	counted := 0
	for _, d := range st.dicts {
		counted += 4 * cap(d.dir)
		if d.labels == nil {
			continue
		}
		counted += d.labels.Bytes()
		for _, color := range []string{"red", "green", "blue"} {
			for _, e := range d.labels.List(labelindex.TermOf(s.layout.hashLabel, []byte("color"), []byte(color))) {
				k := s.layout.Key([]byte(e.Key))
				it := s.locate(d.db, &k)
				require.True(t, it.d == d && it.kind() == kindMap, e.Key)
			}
		}
	}
	require.Equal(t, counted, st.dirBytes)
}

func TestAppendingASampleLeavesTheLabelIndexAlone(t *testing.T) {
	tc := newTestClient(t)
	tc.mustDo("TS.CREATE k LABELS a b")
	entry := func() *labelindex.Entry {
		term := labelindex.TermOf(tc.all.layout.hashLabel, []byte("a"), []byte("b"))
		return labelIndexes(tc.all.eachHome, 0)[0].List(term)[0]
	}
	before := entry()
	tc.fillSeries("k", 1000)
	assert.Same(t, before, entry())
}

func TestALongLabelQueryPausesAndSeesEachSeriesAtOneInstant(t *testing.T) {
	const samples = 20_000
	tc := newTestClient(t)
	tc.mustDo("TS.CREATE long LABELS a b")
	tc.fillSeries("long", samples)
	query := strings.Fields("TS.MRANGE - + FILTER a=b")
	want, pauses := tc.do(query...), 0
	tc.all.halvings = 6
	got := tc.slowly(func() {
		if pauses++; pauses%2 == 0 {
			tc.mustDo("TS.DEL long " + strconv.Itoa(samples-pauses*10) + " +")
		} else {
			tc.mustDo("TS.ADD long " + strconv.Itoa(samples+pauses) + " 1")
		}
	}, query...)
	assert.Greater(t, pauses, 10)
	assert.True(t, want == got, "writes neither restart the query nor change its reply")

	abandoned := tc.batch(query...)
	tc.all.Run(abandoned)
	views := func() (n int) {
		for _, st := range tc.keys.stores {
			n += st.containers.views
		}
		return n
	}
	require.Equal(t, 1, views())
	abandoned.Abandon()
	for tc.all.Free() {
	}
	assert.Zero(t, views())
	tc.idle(t)
}

func TestALabelQueryShowsOnlyReadableKeys(t *testing.T) {
	tc := newTestClient(t)
	tc.mustDo("TS.ADD open 1 1 LABELS a b; TS.ADD secret 1 2 LABELS a b c d")
	for query, want := range map[string]string{
		"TS.QUERYINDEX a=b":  `["open"]`,
		"TS.MGET FILTER a=b": "-" + errUnreadable,
		"TS.MRANGE - + FILTER a=b GROUPBY a REDUCE count": "-" + errUnreadable,
		"TS.MGET FILTER a=b c=":                           `[["open" [] [:1 +1]]]`,
	} {
		b := tc.batch(strings.Fields(query)...)
		b.First.Cmd = b.First.Cmd.LimitedTo(func(key []byte) bool { return string(key) == "open" })
		tc.all.Run(b)
		got, _, _ := resp.Decode(b.Reply.Bytes())
		assert.Equal(t, want, got.String(), query)
	}
}

func TestALabelQueryFitsIntoTheFreeMemory(t *testing.T) {
	tc := newTestClient(t)
	tc.mustDo("TS.ADD a 0 1 LABELS kind load;TS.ADD a 50000 1")
	tc.limitExports(1 << 20)
	assert.Empty(t, tc.decoded("TS.MRANGE - + AGGREGATION sum 100 EMPTY FILTER kind=load").Err())
	assert.Contains(t, tc.decoded("TS.MRANGE - + AGGREGATION sum 1 EMPTY FILTER kind=load").Err(), "OOM")
}

func TestConcurrentLabelQueriesShareTheFreeMemory(t *testing.T) {
	tc := newTestClient(t)
	tc.mustDo("TS.ADD a 0 1 LABELS kind load;TS.ADD a 50000 1")
	tc.limitExports(5 << 20) // enough for one query
	const query = "TS.MRANGE - + AGGREGATION sum 1 EMPTY FILTER kind=load"
	for _, abandons := range []bool{false, true} {
		first, memory := tc.batch(strings.Fields(query)...), tc.all.stores[0].exports
		for memory.reserved.Load() < 3<<20 {
			tc.all.Run(first)
			require.NotNil(t, first.First, "the query has ended without its share")
		}
		assert.Contains(t, tc.decoded(query).Err(), "OOM")
		assert.Empty(t, tc.decoded("TS.MGET FILTER kind=load").Err())
		if abandons {
			first.Abandon()
		}
		for first.First != nil {
			tc.all.Run(first)
		}
		assert.Equal(t, !abandons, first.Reply.Len() > 500_000)
		assert.Zero(t, memory.reserved.Load())
	}
}
