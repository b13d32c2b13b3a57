package node_test

import (
	"bytes"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/node/indexset"
	"duva/cluster/node/nodetest"
)

// withAndWithoutLog runs f on both forms of a server alone.
func withAndWithoutLog(t *testing.T, f func(t *testing.T, w *nodetest.World, logged bool)) {
	for _, o := range []nodetest.Options{{Seeds: 1}, {Seeds: 1, Node: withSlowLog}} {
		nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) { f(t, w, o.Node != nil) })
	}
}

func TestIndexesSurviveAPowerCut(t *testing.T) {
	withAndWithoutLog(t, func(t *testing.T, w *nodetest.World, logged bool) {
		d := w.Direct()
		expectReplies(t, d, `
			HSET doc:1 color red => :1
			FT.CREATE docs PREFIX 1 doc: SCHEMA color TAG => +OK
			FT.CREATE other SCHEMA n NUMERIC => +OK
			FT.DROPINDEX other => +OK
			HSET doc:2 color blue => :1`)
		if !logged {
			expectReplies(t, d, "SAVE => +OK")
		}
		assert.True(t, bytes.Contains(w.Node.BackupHeader(), []byte(indexset.Aux)))
		w.PowerCut()
		w.Restart()
		require.NoError(t, w.LoadError)
		if logged {
			w.Direct().Do("HSET", "doc:1", "color", "red") // this log keeps no entries
		}
		expectReplies(t, w.Direct(), `
			FT._LIST => ["docs"]
			FT.SEARCH docs @color:{red} => [:1 "doc:1" ["color" "red"]]
			FLUSHALL => +OK`)
		w.PowerCut()
		w.Restart()
		expectReplies(t, w.Direct(), "FT._LIST => []")
	})
}

func TestCommandsAboutIndexesSayWhatIsWrong(t *testing.T) {
	withClient(t, func(t *testing.T, _ *nodetest.World, d *nodetest.Direct) {
		expectReplies(t, d, `
			FT.SEARCH docs * => -Unknown index name
			FT.INFO docs => -Unknown index name
			FT.DROPINDEX docs DD => -Unknown Index name
			FT.CREATE docs SCHEMA n NUMERIC => +OK
			FT.CREATE docs SCHEMA color TAG => -Index already exists
			FT.DROPINDEX docs ALL => -ERR syntax error
			FT._PART FLUSH => -ERR only the server itself sends this command
			MULTI => +OK
			FT.DROPINDEX docs => -ERR Command not allowed inside a transaction
			DISCARD => +OK
			SELECT 1 => +OK
			FT.CREATE other SCHEMA n NUMERIC => -Cannot create index on db != 0
			FT.SEARCH docs * => -ERR indexes cover only database 0
			FT.DROPINDEX docs DD => -ERR indexes cover only database 0
			FT._LIST => []
			FLUSHDB => +OK
			SELECT 0 => +OK
			FLUSHDB NOW => -ERR syntax error
			FT._LIST => ["docs"]
			FLUSHDB => +OK
			FT.CREATE docs SCHEMA n NUMERIC => +OK
			WATCH k => +OK
			SET k 1 => +OK
			MULTI => +OK
			FLUSHALL => +QUEUED
			EXEC => nil
			FT._LIST => ["docs"]
			MULTI => +OK
			FLUSHALL => +QUEUED
			EXEC => [+OK]
			FT._LIST => []`)
		assert.Contains(t, d.Text("EVAL", "return redis.call('FT._LIST')", "0"), "not allowed from script")
		assert.Contains(t, d.Text("FT.CREATE", "long", "SCHEMA", strings.Repeat("f", indexset.MaxDefinitionBytes), "TAG"), "the limit is 65536")
	})
}

func TestAnIndexIsBuiltInTheBackgroundAndDroppedWithItsKeys(t *testing.T) {
	simtest.Slow(t)
	withAndWithoutLog(t, func(t *testing.T, w *nodetest.World, _ bool) {
		const keys = 10_500 // more than one search of DD finds
		d := w.Direct()
		require.Empty(t, d.Do("EVAL", "for i = 1, ARGV[1] do redis.call('HSET', 'doc:' .. i, 'n', i) end", "0", strconv.Itoa(keys)).Err())
		expectReplies(t, d, `
			SET doc:text stays => +OK
			FT.CREATE docs PREFIX 1 doc: SCHEMA n NUMERIC => +OK`)
		w.RunFor(time.Second)
		assert.Regexp(t, `search_number_of_indexes:1\r\nsearch_used_memory_indexes:\d{6}`, d.Text("INFO", "search"))
		expectReplies(t, d, `
			FT.SEARCH docs * LIMIT 0 0 => [:10500]
			FT.DROPINDEX docs DD => +OK
			DBSIZE => :1`)
		w.RunFor(time.Second)
		assert.Contains(t, d.Text("INFO", "search"), "search_number_of_indexes:0\r\nsearch_used_memory_indexes:0\r\n")
	})
}

// redis-py 4.6 to 5.3 sends an empty argument in place of DD.
func TestDropIndexWithAnEmptyOptionKeepsTheKeys(t *testing.T) {
	withAndWithoutLog(t, func(t *testing.T, w *nodetest.World, _ bool) {
		d := w.Direct()
		expectReplies(t, d, `
			HSET doc:1 color red => :1
			FT.CREATE docs SCHEMA color TAG => +OK`)
		assert.Contains(t, d.Do("FT.DROPINDEX", "docs", "", "DD").String(), "-ERR")
		assert.Equal(t, "+OK", d.Do("FT.DROPINDEX", "docs", "").String())
		expectReplies(t, d, `
			FT.INFO docs => -Unknown index name
			EXISTS doc:1 => :1`)
	})
}
