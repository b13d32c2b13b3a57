package node_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
)

func TestDroppingAnIndexAsOlderClientsDo(t *testing.T) {
	withAndWithoutLog(t, func(t *testing.T, w *nodetest.World, _ bool) {
		d := w.Direct()
		expectReplies(t, d, `
			FT.DROPINDEX docs => -Unknown Index name
			FT.DROP docs => -Unknown Index name
			FT.DROP docs KEEPDOCS => -Unknown Index name
			HSET doc:1 color red => :1
			FT.CREATE docs SCHEMA color TAG => +OK
			FT.DROP docs DD => -ERR syntax error
			FT.DROPINDEX docs KEEPDOCS => -ERR syntax error
			FT.DROP docs keepdocs => +OK
			EXISTS doc:1 => :1`)
		for _, drop := range [][]string{{"FT.DROP", "docs"}, {"FT.DROP", "docs", ""}} {
			d.Do("HSET", "doc:1", "color", "red")
			expectReplies(t, d, "FT.CREATE docs SCHEMA color TAG => +OK")
			assert.Equal(t, "+OK", d.Do(drop...).String())
			expectReplies(t, d, "DBSIZE => :0\nFT._LIST => []")
		}
	})
}

func TestDroppingAnIndexIsDangerous(t *testing.T) {
	withClient(t, func(t *testing.T, _ *nodetest.World, d *nodetest.Direct) {
		expectReplies(t, d, `
			ACL SETUSER app on >s3cret ~* +@all -@dangerous => +OK
			AUTH app s3cret => +OK
			FT.CREATE docs SCHEMA color TAG => +OK
			HSET doc:1 color red => :1
			FT.DROPINDEX docs => -NOPERM
			FT.DROPINDEX docs DD => -NOPERM
			FT.DROP docs => -NOPERM
			FT.SEARCH docs * NOCONTENT => [:1 "doc:1"]`)
	})
}

func TestExplainAndProfileUseTheDefaultDialect(t *testing.T) {
	withAndWithoutLog(t, func(t *testing.T, w *nodetest.World, _ bool) {
		d := w.Direct()
		expectReplies(t, d, `
			FT.EXPLAIN i * => -Unknown index name
			FT.CREATE i SCHEMA t TEXT NOSTEM => +OK
			HSET k t water => :1
			FT.PROFILE i SEARCH QUERY -milk,tea NOCONTENT => [[:1 "k"] [+Shards
			FT.CONFIG SET DEFAULT_DIALECT 2 => +OK
			FT.PROFILE i SEARCH LIMITED QUERY -milk,tea NOCONTENT => [[:0] [+Shards
			FT.PROFILE i HYBRID QUERY SEARCH tea VSIM @t $v => -ERR VSIM needs a VECTOR field
			FT.PROFILE i SEARCH LIMITED QUERY => -ERR FT.SEARCH lacks an argument
			MULTI => +OK
			FT.EXPLAINCLI i -milk,tea => +QUEUED
			EXEC => [["INTERSECT {" "  NOT{" "    milk" "  }" "  tea" "}" ""]]`)
	})
}

func TestANodeIsNotReadyUntilItHasRebuiltItsIndexes(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Seeds: 1}, func(t *testing.T, w *nodetest.World) {
		w.RunFor(time.Second)
		w.Pipeline(numbered(300, "HSET", "doc:#", "text", strings.Repeat("some words ", 200))...).Wait()
		expectReplies(t, w.Direct(), "FT.CREATE docs SCHEMA text TEXT => +OK")
		assert.Empty(t, w.Node.Obstacle(), "a new index does not count")
		expectReplies(t, w.Direct(), "SAVE => +OK")
		w.RunFor(time.Second)
		size := func() string {
			_, bytes, _ := strings.Cut(w.Direct().Text("INFO", "search"), "search_used_memory_indexes:")
			return bytes
		}
		built := size()

		w.Crash()
		w.Restart()
		require.Equal(t, "the search indexes are being built", w.Node.Obstacle())
		for w.Node.Obstacle() != "" {
			w.RunFor(time.Millisecond)
		}
		assert.Len(t, size(), len(built))
	})
}

func TestMemoryPrefixesCountsSearchesAndIndexes(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Seeds: 1}, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		w.Pipeline(numbered(200, "HSET", "llm:#", "n", "#", "text", strings.Repeat("word# ", 50))...).Wait()
		plain := memoryPrefixes(t, d)["llm:"]["bytes"]
		expectReplies(t, d, `
			FT.CREATE i PREFIX 1 llm SCHEMA n NUMERIC text TEXT => +OK
			FT.SEARCH i * NOCONTENT LIMIT 0 3 => [:200
			FT.AGGREGATE i * LOAD 1 n LIMIT 0 2 => [:200
			FT.SEARCH i @n<0 => [:0]
			FT.SEARCH i @n<0 LIMIT 0 0 => [:0]
			FT.AGGREGATE i * GROUPBY 0 REDUCE COUNT 0 => [:1
			MULTI => +OK
			FT.SEARCH i @n==7 NOCONTENT => +QUEUED
			EXEC => [[:1 "llm:7"]]`)
		w.RunFor(time.Second)
		row := memoryPrefixes(t, d)["llm:"]
		assert.EqualValues(t, 3+2+1, row["hits"])
		assert.EqualValues(t, 1, row["misses"])
		assert.Greater(t, row["bytes"], plain*3/2)
	})
}
