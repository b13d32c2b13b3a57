package cluster_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
)

// withRows runs a test beside an origin, without and with a log. do sends the commands between semicolons as a
// pipeline, and returns the last reply.
func withRows(t *testing.T, test func(t *testing.T, w *nodetest.World, do func(string) string)) {
	for _, logged := range []string{"no", "yes"} {
		o := nodetest.Options{Seeds: 1, Settings: []string{"--origin row:* http://simulated/$1 ttl 1h"}}
		if logged == "yes" {
			o.Settings, o.Node = append(o.Settings, "--appendonly", "yes", "--fsync", "always"), withLog(t, 1<<20)
		}
		t.Run("log "+logged, func(t *testing.T) {
			nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
				test(t, w, func(commands string) string {
					var all [][]string
					for command := range strings.SplitSeq(commands, ";") {
						all = append(all, strings.Fields(command))
					}
					return w.Pipeline(all...).Wait()[len(all)-1]
				})
			})
		})
	}
}

func TestSortLoadsTheKeysOfItsPatterns(t *testing.T) {
	withRows(t, func(t *testing.T, w *nodetest.World, do func(string) string) {
		const sort, push = "redis.call('sort',KEYS[1],'get','row:*')", "redis.call('rpush',KEYS[1],@1,@2)"
		for i, commands := range []string{ // row @1 exists, and row @2 does not
			"RPUSH ids @1 @2; SORT ids GET row:*",
			"SADD ids @1 @2; SORT_RO ids BY row:* ALPHA DESC GET row:*",
			"MULTI; RPUSH ids @1 @2; SORT ids GET row:*; EXEC",
			"RPUSH ids @1 @2; MULTI; EVAL redis.call('incr',KEYS[1]) 1 n; SORT ids GET row:* STORE out; " +
				"SORT ids GET row:*; EXEC",
			"MULTI; EVAL " + push + " 1 ids; SORT ids GET row:*; EXEC",
			"RPUSH ids @0 @1 @2; MULTI; SET weight:@0 9; SORT ids BY weight:* LIMIT 0 2 GET row:*; EXEC",
			"RPUSH ids @1 @2; EVAL return(" + sort + ") 1 ids",
			"RPUSH ids @1 @2; EVAL_RO return(redis.call(unpack(ARGV))) 1 ids SORT_RO ids GET row:*",
			"EVAL " + push + "return(" + sort + ") 1 ids",
		} {
			id := strconv.Itoa(i + 1)
			w.Origin.Change("row:" + id + "1")
			assert.Contains(t, do("DEL ids;"+strings.ReplaceAll(commands, "@", id)), `["v1" nil]`, commands)
		}
		assert.Equal(t, `"1"`, do("GET n"), "a rehearsal has no effect")
	})
}

func TestSortRemembersAbsentRowsWhileItLoadsOthers(t *testing.T) {
	withRows(t, func(t *testing.T, w *nodetest.World, do func(string) string) {
		const rows = 1500
		w.Origin.Slow = 200 * time.Millisecond
		push := "RPUSH ids"
		for i := range rows {
			push += " " + strconv.Itoa(i)
			if i%2 == 0 {
				w.Origin.Change("row:" + strconv.Itoa(i))
			}
		}
		require.Equal(t, rows/2, strings.Count(do(push+"; SORT ids GET row:*"), `"v1" nil`))
		for key, loads := range w.Origin.Loads {
			require.Equal(t, 1, loads, key)
		}
	})
}

func TestSortFailsRatherThanMissARow(t *testing.T) {
	withRows(t, func(t *testing.T, w *nodetest.World, do func(string) string) {
		w.Origin.Change("row:2")
		assert.Contains(t, do("MSET a 1 b 1; MULTI; EVAL redis.call('rpush','ids',redis.call('dbsize')) 0; "+
			"SORT ids GET row:* STORE out; EXEC"), "depend on the time or on a whole database")
		w.Origin.Fails = 1
		assert.Contains(t, do("SORT ids GET row:* STORE out"), "is down")
		w.Restart()
		assert.Equal(t, ":0", do("EXISTS out"))
	})
}

func TestASortOfMoreRowsThanFitFails(t *testing.T) {
	withRows(t, func(t *testing.T, w *nodetest.World, do func(string) string) {
		w.Origin.Size = 10_000
		push := "CONFIG SET maxmemory 4mb maxmemory-policy allkeys-lru; RPUSH ids"
		for i := range 1500 {
			push += " " + strconv.Itoa(i)
			w.Origin.Change("row:" + strconv.Itoa(i))
		}
		assert.Contains(t, do(push+"; SORT ids BY row:* ALPHA"), "do not fit")
	})
}
