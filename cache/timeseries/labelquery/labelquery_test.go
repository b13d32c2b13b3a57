package labelquery

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache/module/moduletest"
	"duva/cache/timeseries"
	"duva/resp"
)

// match implements Match for a series that never changes.
type match struct{ *moduletest.Value }

func (m match) Series() timeseries.Series    { return timeseries.Open(m.Map()) }
func (match) Pin()                           {}
func (match) OpenBucket() *timeseries.Sample { return nil }

func add(s *moduletest.Keyspace, key string, at int, value float64, labels string) match {
	text := strings.ToLower(strconv.FormatFloat(value, 'g', -1, 64))
	s.Do(timeseries.Add, strings.Fields(fmt.Sprintf("TS.ADD %s %d %s LABELS %s", key, at, text, labels))...)
	v, _ := s.Named(key, timeseries.Type)
	return match{v}
}

func parse(command string) (*Query, string) {
	var args [][]byte
	for word := range strings.FieldsSeq(command) {
		args = append(args, []byte(word))
	}
	return Parse(strings.ToLower(string(args[0])), args)
}

func newResult(t *testing.T, command string, proto int8) *Result {
	q, fault := parse(command)
	require.Empty(t, fault)
	return NewResult(q, proto, func(int) {})
}

func replyOf(t *testing.T, r *Result) resp.Value {
	to := resp.Reply{Proto: r.body.Proto}
	r.Reply(&to)
	v, n, err := resp.Decode(to.Bytes())
	require.NoError(t, err)
	require.Equal(t, to.Len(), n)
	return v
}

func TestFilters(t *testing.T) {
	labels := timeseries.Labels(nil).With([]byte("a"), []byte("x=y")).With([]byte("b"), []byte("1"))
	for filter, want := range map[string]bool{
		"a=x=y": true, "a=x": false, "a=X=Y": false, "a=(z,x=y,z)": true, "a=()": false, "a!=()": true,
		"a!=x=y": false, "a!=x": true, "c!=x": true, "a!=(z,x=y)": false,
		"a=": false, "c=": true, "a!=": true, "c!=": false,
	} {
		q, fault := parse("TS.QUERYINDEX b=1 " + filter)
		require.Empty(t, fault, filter)
		assert.Equal(t, want, q.Matches(labels), filter)
	}
}

func TestAnInvalidQuerySaysWhatIsWrong(t *testing.T) {
	for command, want := range map[string]string{
		"TS.QUERYINDEX a":                                 "failed parsing labels",
		"TS.QUERYINDEX a=(x":                              "failed parsing labels",
		"TS.QUERYINDEX a=(":                               "failed parsing labels",
		"TS.QUERYINDEX a=(x,,y)":                          "failed parsing labels",
		"TS.QUERYINDEX a!=x b=":                           "at least one matcher",
		"TS.MGET a=x b=y":                                 "wrong number of arguments",
		"TS.MGET COUNT 1 FILTER a=x":                      "unknown option 'COUNT'",
		"TS.MGET WITHLABELS SELECTED_LABELS a FILTER a=x": "together",
		"TS.MGET SELECTED_LABELS FILTER a=x":              "at least 1",
		"TS.MGET SELECTED_LABELS" + strings.Repeat(" a", 51) + " FILTER a=x":  "max size",
		"TS.MRANGE - + COUNT FILTER a=x":                                      "COUNT argument is missing",
		"TS.MRANGE - + WITHLABELS":                                            "missing FILTER",
		"TS.MRANGE - + FILTER GROUPBY a REDUCE sum":                           "missing labels",
		"TS.MRANGE - + FILTER a=x GROUPBY a":                                  "wrong number of arguments",
		"TS.MRANGE - + FILTER a=x GROUPBY a REDUCE last":                      "Invalid reducer",
		"TS.MRANGE - + GROUPBY a REDUCE sum FILTER a=x":                       "after filter",
		"TS.MRANGE - + AGGREGATION min,max 5 FILTER a=x GROUPBY a REDUCE sum": "multiple aggregators",
	} {
		_, fault := parse(command)
		assert.Contains(t, fault, want, command)
	}
}

func TestAnErrorSaysHowToCorrectTheQuery(t *testing.T) {
	for command, want := range map[string]string{
		"TS.MGET FILTER a=b withlabels":                  "failed parsing labels; FILTER must come after the other options",
		"TS.MRANGE - + FILTER a=b COUNT 1":               "failed parsing labels; FILTER must come after the other options",
		"TS.MGET FILTER a!=b":                            "matcher; one filter must have the form label=value",
		"TS.MRANGE - + FILTER a=x GROUPBY a REDUCE last": "; use min, max, sum, avg, count, range, std.p, std.s",
	} {
		_, fault := parse(command)
		assert.Contains(t, fault, want, command)
	}
	for _, command := range []string{"TS.MGET FILTER a=(x", "TS.MRANGE - + FILTER a=x other", "TS.QUERYINDEX a=b COUNT"} {
		_, fault := parse(command)
		assert.Equal(t, "ERR TSDB: failed parsing labels", fault, "clients compare this text")
	}
}

func TestTheShapesOfReplies(t *testing.T) {
	series := add(moduletest.New(), "k", 1, 2, "a b c d")
	for _, tt := range []struct{ command, resp2, resp3 string }{
		{"TS.MGET WITHLABELS FILTER a=b",
			`[["k" [["a" "b"] ["c" "d"]] [:1 +2]]]`, `{"k" [{"a" "b" "c" "d"} [:1 ,2]]}`},
		{"TS.MRANGE - + SELECTED_LABELS c e AGGREGATION max 5 FILTER a=b",
			`[["k" [["c" "d"] ["e" nil]] [[:0 +2]]]]`, `{"k" [{"c" "d" "e" nil} {"aggregators" ["max"]} [[:0 ,2]]]}`},
		{"TS.MRANGE - + WITHLABELS FILTER a=b GROUPBY c REDUCE min",
			`[["c=d" [["c" "d"] ["__reducer__" "min"] ["__source__" "k"]] [[:1 +2]]]]`,
			`{"c=d" [{"c" "d"} {"reducers" ["min"]} {"sources" ["k"]} [[:1 ,2]]]}`},
		{"TS.MRANGE - + FILTER a=b GROUPBY e REDUCE min", "[]", "{}"},
	} {
		for proto, want := range map[int8]string{2: tt.resp2, 3: tt.resp3} {
			r := newResult(t, tt.command, proto)
			r.Add(series)
			assert.Equal(t, want, replyOf(t, r).String(), tt.command)
		}
	}
}

// The values differ so much in size that the order of the additions matters.
func TestSumsFollowTheOrderOfTheKeysHoweverTheSeriesAreDivided(t *testing.T) {
	for seed := range uint64(simtest.Rounds(200)) {
		rng, s := rand.New(rand.NewPCG(seed, 0)), moduletest.New()
		sums := map[int]float64{}
		var all []match
		for i := range 1 + rng.IntN(9) {
			var series match
			for _, at := range rng.Perm(8)[:1+rng.IntN(7)] {
				value := []float64{math.NaN(), 0.1, 1e16, -1e16, 3}[rng.IntN(5)]
				series = add(s, strconv.Itoa(i), at, value, "a b")
				if sum, ok := sums[at]; !ok || math.IsNaN(sum) {
					sums[at] = value
				} else if !math.IsNaN(value) {
					sums[at] += value
				}
			}
			all = append(all, series)
		}
		name, times, count := "TS.MRANGE", slices.Sorted(maps.Keys(sums)), 1+rng.IntN(9)
		if rng.IntN(2) == 0 {
			name = "TS.MREVRANGE"
			slices.Reverse(times)
		}
		want := timeseries.Rows{Width: 1}
		for _, at := range times[:min(count, len(times))] {
			want.Times, want.Values = append(want.Times, int64(at)), append(want.Values, sums[at])
		}
		var encoded resp.Reply
		want.Reply(&encoded)
		rows, _, _ := resp.Decode(encoded.Bytes())

		command := fmt.Sprintf("%s - + COUNT %d FILTER a=b GROUPBY a REDUCE sum", name, count)
		merged := newResult(t, command, 2)
		rng.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
		for some := range slices.Chunk(all, 1+rng.IntN(3)) {
			part := newResult(t, command, 2)
			for _, series := range some {
				part.Add(series)
			}
			merged.Merge(part.Partial())
		}
		require.Equal(t, rows.String(), replyOf(t, merged).List[0].List[2].String(), "seed %d", seed)
	}
}

func TestAResultBeyondTheLimitIsAnError(t *testing.T) {
	simtest.Slow(t)
	s := moduletest.New()
	var series match
	for at := range 20_000 {
		series = add(s, "k", at, float64(at), "a b")
	}
	for _, command := range []string{
		"TS.MRANGE - + FILTER a=b", "TS.MREVRANGE - + COUNT 19000 FILTER a=b", "TS.MRANGE - + FILTER a=b GROUPBY a REDUCE sum",
	} {
		r := newResult(t, command, 2)
		r.FitInto(4000)
		r.Add(series)
		assert.Less(t, r.rows.Len(), 19_000, "the scan stops early")
		assert.Equal(t, errNoMemory, replyOf(t, r).Err(), command)
	}
}

func TestADamagedPartialIsAnError(t *testing.T) {
	const command = "TS.MRANGE - + FILTER a=b GROUPBY a REDUCE sum"
	part := newResult(t, command, 2)
	part.Add(add(moduletest.New(), "k", 1, 2, "a b"))
	partial := part.Partial()
	for n := 1; n < len(partial); n++ {
		r := newResult(t, command, 2)
		r.Merge(partial[:n])
		assert.Equal(t, errPartial, replyOf(t, r).Err(), "%d bytes", n)
	}
}
