package node_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
)

func TestASearchInATransactionSeesOnlyTheCommandsBeforeIt(t *testing.T) {
	withAndWithoutLog(t, func(t *testing.T, w *nodetest.World, _ bool) {
		expectReplies(t, w.Direct(), `
			HSET old state open => :1
			FT.CREATE i SCHEMA state TAG => +OK
			MULTI => +OK
			HSET job state open => +QUEUED
			FT.SEARCH i @state:{open} NOCONTENT => +QUEUED
			DEL job => +QUEUED
			FT.AGGREGATE i * LOAD 1 __key => +QUEUED
			FT.INFO other => +QUEUED
			FT.AGGREGATE i * WITHCURSOR => +QUEUED
			EXEC => [:1 [:2 "job" "old"] :1 [:1 ["__key" "old"]] -Unknown index name -ERR WITHCURSOR is not supported`)
	})
}

func TestAliasesAndAddedFieldsAreStoredWithTheirIndex(t *testing.T) {
	withAndWithoutLog(t, func(t *testing.T, w *nodetest.World, logged bool) {
		expectReplies(t, w.Direct(), `
			FT.CREATE i LANGUAGE german SCHEMA t TAG => +OK
			FT.ALIASADD now i => +OK
			FT.ALIASADD now i => -Alias already exists
			FT.ALIASADD i i => -ERR an index has the name
			FT.ALIASADD other now => -Unknown index name
			FT.ALTER now SCHEMA ADD t TEXT => -ERR Duplicate field
			FT.ALTER now SCHEMA ADD SEPARATOR ; => -ERR the field "SEPARATOR" has the type
			FT.ALTER now SCHEMA ADD w TEXT => +OK`)
		if !logged {
			expectReplies(t, w.Direct(), "SAVE => +OK")
		}
		w.PowerCut()
		w.Restart()
		w.RunFor(2 * time.Second)
		assert.Contains(t, w.Direct().Do("HEALTH", "FINDINGS").String(), "index-not-stemmed")
		expectReplies(t, w.Direct(), `
			HSET k w Kinder => :1
			FT.DROPINDEX now DD => -Unknown Index name
			FT.SEARCH now kinder NOCONTENT => [:1 "k"]
			FT._LIST => ["i"]
			FT.DROPINDEX i => +OK
			FT.ALIASDEL now => -Alias does not exist`)
	})
}

func TestCursorsAreLimitedAndExpire(t *testing.T) {
	withClient(t, func(t *testing.T, w *nodetest.World, d *nodetest.Direct) {
		expectReplies(t, d, `
			FT.CREATE i SCHEMA t TAG => +OK
			HSET a t x => :1
			HSET b t x => :1`)
		open := []string{"FT.AGGREGATE", "i", "*", "WITHCURSOR", "COUNT", "1", "MAXIDLE", "20000"}
		var ids []string
		for range 1024 {
			reply := d.Do(open...)
			require.Len(t, reply.List, 2)
			ids = append(ids, strconv.FormatInt(reply.List[1].Int, 10))
		}
		assert.Contains(t, d.Text(open...), "at most 1024 cursors")
		expectReplies(t, d, "FT.CURSOR DEL i "+ids[0]+" => +OK")
		assert.Len(t, d.Do(open...).List, 2)
		w.RunFor(22 * time.Second)
		expectReplies(t, d, "FT.CURSOR READ i "+ids[1]+" => -Cursor not found")
	})
}

func TestATransactionThatWritesThroughSearchesOnlyAtItsEnd(t *testing.T) {
	for _, name := range []string{"without a log", "with a log"} {
		start := throughLogs[name]
		o := nodetest.Options{Seeds: 1, Node: start, Settings: []string{"--origin q:* redis://simulated write through"}}
		nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
			waitForLog(w)
			w.Pipeline(words("FT.CREATE i SCHEMA t TAG")).Wait()
			write, search := words("HSET q:1 t x"), words("FT.SEARCH i * NOCONTENT")
			assert.Contains(t, w.Pipeline(words("MULTI"), search, write, words("EXEC")).Wait()[3], "only after its last")
			assert.Equal(t, `[:1 [:1 "q:1"]]`, w.Pipeline(words("MULTI"), write, search, words("EXEC")).Wait()[3])
		})
	}
}

func TestTheDefaultDialectHoldsUnlessAQueryStatesOne(t *testing.T) {
	withClient(t, func(t *testing.T, _ *nodetest.World, d *nodetest.Direct) {
		expectReplies(t, d, `
			FT.CREATE i SCHEMA t TEXT => +OK
			HSET k t tea => :1
			HSET other t water => :1
			FT.SEARCH i -milk,tea NOCONTENT => [:2 "k" "other"]
			FT.CONFIG SET DEFAULT_DIALECT 5 => -ERR CONFIG SET failed
			FT.CONFIG SET MINPREFIX 2 => -ERR Invalid option
			FT.CONFIG SET DEFAULT_DIALECT => -ERR syntax error
			FT.CONFIG SET default_dialect 2 => +OK
			FT.CONFIG GET * => [["DEFAULT_DIALECT" "2"] ["TIMEOUT" "0"]]
			CONFIG GET search-default-dialect => ["search-default-dialect" "2"]
			FT.SEARCH i -milk,tea NOCONTENT => [:1 "k"]
			FT.SEARCH i -milk,tea NOCONTENT DIALECT 1 => [:2 "k" "other"]
			MULTI => +OK
			FT.AGGREGATE i -milk,tea LOAD 1 t => +QUEUED
			EXEC => [[:1 ["t" "tea"]]]`)
	})
}
