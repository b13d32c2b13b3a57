package search

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// explain returns the syntax tree of a query on one line.
func (f *fixture) explain(t *testing.T, query, options string) string {
	reply := f.answer(t, "FT.EXPLAIN;i;"+query+options, nil)
	return strings.Join(strings.Fields(string(reply.Text)), " ")
}

func TestDialectOneGroupsLikeRedis(t *testing.T) {
	f := newFixture(t)
	for query, meaning := range map[string]string{
		`red|blue shoes`:           `red | (blue shoes)`,
		`b c|d e`:                  `(b c) | (d e)`,
		`b c|"d" e`:                `((b c) | "d") e`,
		`b c|d "e"`:                `((b c) | d) "e"`,
		`"b" "c"|"d" "e"`:          `"b" ("c" | "d") "e"`,
		`red|blue shoe*`:           `(red | blue) shoe*`,
		`red|blue the shoes`:       `(red | blue) shoes`,
		`red|blue @t:{x}`:          `(red | blue) @t:{x}`,
		`@n:[1 2] @t:{x}|@t:{y}`:   `@n:[1 2] (@t:{x} | @t:{y})`,
		`b|1 2 3`:                  `(b | (1 2)) 3`,
		`@w:b c @x:d`:              `@w:(b c) @x:d`,
		`@w:b c|d e*`:              `@w:((b c) | d) e*`,
		`@w:b "c"`:                 `@w:b "c"`,
		`@w:(b) c`:                 `@w:b c`,
		`@w:b|@x:c`:                `(@w:b) | (@x:c)`,
		`@w:b=>{$weight:5} c`:      `(@w:b=>{$weight:5}) c`,
		`b c=>{$weight:5}`:         `(b c)=>{$weight:5}`,
		`-b c`:                     `-(b c)`,
		`-b|c`:                     `-(b | c)`,
		`-b @t:{x} -c "d"`:         `-(b @t:{x}) -c "d"`,
		`b | -"c" d`:               `b | -("c" d)`,
		`b ~-"c" ~d`:               `b ~(-"c") ~d`,
		`~b -c "d" ~e`:             `~(b -c "d") ~e`,
		`b|c=>[KNN 1 @v $p AS to]`: `(b | c)=>[KNN 1 @v $p AS to]`,
	} {
		got := f.explain(t, query, ";PARAMS;2;p;ab;VERBATIM")
		assert.NotContains(t, got, "ERR", query)
		assert.Equal(t, f.explain(t, meaning, ";PARAMS;2;p;ab;VERBATIM;DIALECT;2"), got, query)
	}
}

func TestLongListsInDialectOneDoNotNest(t *testing.T) {
	f := newFixture(t)
	for _, part := range []string{"@w:cat|", "-dog ", "~cat ", "@t:{red}|", "cat* "} {
		reply := f.answer(t, "FT.SEARCH;i;"+strings.Repeat(part, 4*maxDepth)+"-dog", (*Search).Partial)
		assert.Empty(t, reply.Err(), part)
	}
	assert.Contains(t, f.explain(t, strings.Repeat("-b|", 4*maxDepth)+"b", ""), "at most 64 levels")
	for _, query := range []string{"b|", "|b", "b||c", "-", "@w:", "()"} {
		assert.Contains(t, f.explain(t, query, ""), "Syntax error", query)
	}
}
