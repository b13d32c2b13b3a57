package search

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

// answer runs a command whose arguments have semicolons between them. Each partial result passes through the network.
func (f *fixture) answer(t testing.TB, command string, network func(s *Search) []byte) resp.Value {
	args, r := bytes.Split([]byte(command), []byte(";")), resp.Reply{Proto: 2}
	q, err := NewQuery(f.def, args)
	if err != nil {
		require.ErrorAs(t, err, new(Error))
		return resp.Value{Kind: resp.KindError, Text: []byte(err.Error())}
	}
	for more := q.HasRounds(); more; more = q.Next() {
		s, err := NewSearch(f.def, args, q.Round(), nil)
		require.NoError(t, err)
		q.Merge(network(f.run(s)))
	}
	for !q.Finish() {
	}
	q.Reply(&r, 0)
	v, n, err := resp.Decode(r.AppendTo(nil))
	require.NoError(t, err)
	require.Equal(t, r.Len(), n)
	return v
}

var testCommands = []string{
	`FT.SEARCH;i;cats | %%blak%% | "the black" | ~@t:{red}=>{$weight:2} | *at;WITHSCORES;SCORER;TFIDF;DIALECT;2`,
	"FT.SEARCH;i;@g:[10 59 5 km] 'the cats b*';GEOFILTER;g;1;2;9000;mi",
	"FT.AGGREGATE;i;*;ADDSCORES;LOAD;*;APPLY;@n*2;AS;m;FILTER;@m<5;SORTBY;2;@m;DESC;MAX;2;WITHCURSOR;COUNT;1",
	"FT.AGGREGATE;i;*;GROUPBY;1;@t;REDUCE;TOLIST;1;w;REDUCE;QUANTILE;2;n;1;REDUCE;FIRST_VALUE;3;w;BY;n;LIMIT;0;2",
	"FT.TAGVALS;i;t",
	"FT.AGGREGATE;i;cat-in;LOAD;1;w;APPLY;split(@w,' ');AS;w;GROUPBY;1;@w;LIMIT;0;2;SORTBY;1;@w",
	"FT.HYBRID;i;SEARCH;cat;VSIM;@v;$p;KNN;2;K;1;FILTER;@n>0;COMBINE;LINEAR;2;ALPHA;1;LOAD;1;n;PARAMS;2;p;ab",
}

// FuzzQuery checks that each command has a whole reply, and that the trees and the scores lose no match.
func FuzzQuery(f *testing.F) {
	for _, command := range testCommands {
		f.Add(command)
	}
	fx := newFixture(f)
	f.Fuzz(func(t *testing.T, command string) {
		reply := fx.answer(t, command, func(s *Search) []byte {
			partial := s.Partial()
			if s.survey == nil && s.q.knn == none && s.result.err == "" {
				s.q.ranked = false
				s.begin(fx.index)
				require.Len(t, slices.DeleteFunc([]uint32{0, 1, 2}, func(doc uint32) bool {
					_, ok := s.accepts(doc)
					return !ok
				}), s.result.total)
			}
			return partial
		})
		require.NotEqual(t, string(errDamaged), reply.Err())
	})
}

// FuzzRounds checks that damage in a partial result leaves the reply whole.
func FuzzRounds(f *testing.F) {
	for i := range testCommands {
		f.Add(uint8(i), uint8(20), []byte{4})
	}
	fx := newFixture(f)
	f.Fuzz(func(t *testing.T, command, at uint8, damage []byte) {
		fx.answer(t, testCommands[int(command)%len(testCommands)], func(s *Search) []byte {
			partial := s.Partial()
			copy(partial[min(int(at), len(partial)):], damage)
			return partial
		})
	})
}

func TestLimitsOfSteps(t *testing.T) {
	f := newFixture(t)
	var reducers strings.Builder
	for i := range maxColumns {
		fmt.Fprintf(&reducers, ";REDUCE;COUNT;0;AS;%d", i)
	}
	for steps, want := range map[string]string{
		strings.Repeat(";FILTER;1", maxSteps+1):                             "at most 128 steps",
		";GROUPBY;0" + reducers.String():                                    "more than 1024 fields",
		";FILTER;$p==$p;PARAMS;2;p;" + strings.Repeat("x", maxQueryBytes/2): "with their parameters",
	} {
		assert.Contains(t, f.answer(t, "FT.AGGREGATE;i;*"+steps, (*Search).Partial).Err(), want)
	}
	var s Search
	s.addRows(slices.Repeat([][]byte{make([]byte, chunkBytes)}, maxResultBytes/chunkBytes+1))
	assert.Equal(t, errTooManyRows, s.result.err)
}

func TestSortByKeepsTenRowsUnlessItIsTold(t *testing.T) {
	f := newFixture(t)
	for i := range 20 {
		f.set(fmt.Sprint(i), map[string]string{"t": "x"})
	}
	for steps, want := range map[string]int{
		"": 23, ";SORTBY;1;@t": 10, ";SORTBY;1;@n": 10, ";SORTBY;1;@t;MAX;12": 12, ";SORTBY;1;@t;LIMIT;5;15": 15,
	} {
		assert.Len(t, f.answer(t, "FT.AGGREGATE;i;*"+steps, (*Search).Partial).List, 1+want, steps)
	}
}

func TestTwoReleasesShareOnlyTheRoundsThatMeanTheSameToBoth(t *testing.T) {
	f := newFixture(t)
	for command, revised := range map[string]bool{
		"FT.SEARCH i check-in":                         true,
		"FT.SEARCH i * RETURN 1 __key":                 true,
		"FT.AGGREGATE i * LIMIT 0 1 SORTBY 1 @n":       true,
		"FT.AGGREGATE i * SORTBY 1 @n MAX 1 LIMIT 1 1": true,
		"FT.AGGREGATE i * SORTBY 1 @n LIMIT 0 20":      false,
		"FT.SEARCH i check-out":                        false,
	} {
		args := bytes.Fields([]byte(command))
		q, err := NewQuery(f.def, args)
		require.NoError(t, err)
		assert.Equal(t, !revised, new(Search).join(q.command, q.Round()), "a shard of 0.3.0 gets %s", command)
		old, _ := q.Round().cutMark()
		_, err = NewSearch(f.def, args, old, nil)
		assert.Equal(t, revised, err != nil, "0.3.0 sends %s", command)
	}
}
