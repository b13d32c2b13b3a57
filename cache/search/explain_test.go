package search

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestExplainShowsEveryKindOfNode(t *testing.T) {
	f := newFixture(t)
	const field = "in vector index associated with field @v"
	for query, want := range map[string]string{
		`*`:                         `<WILDCARD>`,
		`the`:                       `<empty>`,
		`@w:cats`:                   `@w:UNION { @w:cats @w:+cat(expanded) @w:cat(expanded) }`,
		`"black cat" | -b* ~*c`:     `UNION { EXACT { black cat } INTERSECT { NOT{ PREFIX{b*} } OPTIONAL{ SUFFIX{*c} } } }`,
		`%cat%=>{$weight:2}`:        `{ UNION { cat FUZZY{cat} } } => { $weight: 2; }`,
		`@t:{red|*a*}`:              `TAG:@t { red INFIX{*a*} }`,
		`@n:[(1 2.5]`:               `NUMERIC {1.000000 < @n <= 2.500000}`,
		`@n<0`:                      `NUMERIC {-inf <= @n < 0.000000}`,
		`@n>0`:                      `NUMERIC {0.000000 < @n <= inf}`,
		`@g:[10 59 5 km]`:           `GEO g:{10.000000,59.000000 --> 5.000000 km}`,
		`ismissing(@n)`:             `ISMISSING{n}`,
		`@v:[VECTOR_RANGE 0.5 $p]`:  `VECTOR {Vectors that are within 0.5 distance radius ` + field + `}`,
		`*=>[KNN 2 @v $p AS d]`:     "VECTOR {K=2 nearest vectors " + field + ", yields distance as `d`}",
		`"b"=>[KNN 2 @v $p AS d]`:   "VECTOR { b } => {K=2 nearest vectors " + field + ", yields distance as `d`}",
		`*;INKEYS;2;b;a`:            `INTERSECT { IDS {a,b} <WILDCARD> }`,
		`*;GROUPBY;1;@t;LIMIT;0;10`: `<WILDCARD>`,
	} {
		assert.Equal(t, want, f.explain(t, query, ";PARAMS;2;p;ab;DIALECT;2"), query)
	}
	assert.Equal(t, `["NOT{" "  b" "}" ""]`, f.answer(t, `FT.EXPLAINCLI;i;-"b"`, nil).String())
	assert.Contains(t, f.explain(t, "*", ";NOSUCH"), `Unknown argument "NOSUCH"`)
}

func TestProfileAddsCountsToTheUsualReply(t *testing.T) {
	f := newFixture(t)
	for command, counts := range map[string][]string{
		"SEARCH;@t:{red}":          {`"TAG"`, "reading operations :1", "Results processed :1"},
		"SEARCH;-cat;NOCONTENT":    {`"NOT"`, "reading operations :3", "Results processed :2"},
		"AGGREGATE;*;GROUPBY;1;@n": {`"WILDCARD"`, `"Pipeline"`, "Results processed :3"},
	} {
		kind, rest, _ := strings.Cut(command, ";")
		reply := f.answer(t, "FT.PROFILE;i;"+kind+";LIMITED;QUERY;"+rest, (*Search).Partial)
		require.Len(t, reply.List, 2, command)
		assert.Equal(t, f.answer(t, "FT."+kind+";i;"+rest, (*Search).Partial), reply.List[0])
		for _, count := range counts {
			assert.Contains(t, reply.List[1].String(), count)
		}
	}
	for _, command := range []string{"INFO;QUERY;*", "SEARCH;*", "SEARCH;QUERY;(", "AGGREGATE;QUERY;*;WITHCURSOR"} {
		assert.NotEmpty(t, f.answer(t, "FT.PROFILE;i;"+command, (*Search).Partial).Err(), command)
	}
}

func TestProfileOfAHybridSearchDescribesBothSearches(t *testing.T) {
	const query = "SEARCH;cat;VSIM;@v;$p;PARAMS;2;p;ab"
	f := newFixture(t)
	reply := f.answer(t, "FT.PROFILE;i;HYBRID;QUERY;"+query, (*Search).Partial)
	require.Len(t, reply.List, 9, reply.String())
	assert.Equal(t, f.answer(t, "FT.HYBRID;i;"+query, (*Search).Partial).List[:7], reply.List[:7])
	assert.Regexp(t, `^\[\+Shards \[\[\+SEARCH .*"TEXT".*operations :1\].*\+VSIM .*"VECTOR".*\+Coordinator .*"Pipeline"`,
		reply.List[8].String())
}

func TestTheTimeoutOfAQueryOverridesTheUsualOne(t *testing.T) {
	f := newFixture(t)
	for command, want := range map[string]time.Duration{
		"FT.SEARCH i *":                                           time.Second,
		"FT.SEARCH i * TIMEOUT 0":                                 0,
		"FT.AGGREGATE i * TIMEOUT 5":                              5 * time.Millisecond,
		"FT.PROFILE i SEARCH QUERY * TIMEOUT 5":                   5 * time.Millisecond,
		"FT.HYBRID i SEARCH * VSIM @v $p PARAMS 2 p ab TIMEOUT 5": 5 * time.Millisecond,
		"FT.SEARCH i * TIMEOUT 9223372036854775807":               1 << 40 * time.Millisecond,
		"FT.INFO i": 0,
	} {
		q, err := NewQuery(f.def, bytes.Fields([]byte(command)))
		require.NoError(t, err)
		assert.Equal(t, want, q.Timeout(1000), command)
	}
}
