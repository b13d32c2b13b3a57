package clustertest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

func TestBracesInACachedKeyDoNotBreakItsBatch(t *testing.T) {
	runQuiet(t, threeAsOneWithList, func(t *testing.T, w *World) {
		work := func() {
			for _, s := range w.servers {
				reply := w.talk(s).exec("MSET a 1 a{x} 2 c 3", "EXPIRE a{x} 90", "MGET c a{x}", "DEL a a{x} c")
				require.Equal(t, `[+OK :1 ["3" "2"] :3]`, reply)
			}
		}
		work()
		c := w.talk(w.servers[0])
		require.Equal(t, "+OK", c.say("CLUSTER SPLIT"))
		w.await(t, "the split", func() bool { return !w.servers[0].member.Node.Layout().Has(0) })
		w.until(restWithin, w.unrest)
		work()
		require.Equal(t, ":0", c.say("CLUSTER KEYSLOT a{x}"))
		require.Contains(t, c.exec("DEL a", "DEL job{x}"), "-CROSSSLOT")
	})
}

func TestValuesAndTheirJobShareRoundTrips(t *testing.T) {
	simtest.Slow(t)
	batch := slices.Concat([]string{"CONFIG SET pipeline-order home"}, times(100, "SETEX k# 60 v"),
		[]string{"RPUSH jobs 1"})
	countTrips(t, Plan{Shards: 12, SpreadKeys: "k*"}, []tripRow{{"100 SETEX, 1 job", batch, tripLimits{{6, 6}, {6, 6}}}})
}

func TestTransactionsOfTheHomeShareRoundTrips(t *testing.T) {
	pipeline := times(20, "MULTI", "SADD queues q", "LPUSH q #", "EXEC", "LLEN q")
	countTrips(t, threeWithList, []tripRow{{"20 transactions", pipeline, tripLimits{{1.2, 1.5}, {2.3, 2.8}}}})
}

// The leader of the key a is far away. The order "shard" shows that the test notices a job that comes too early.
func TestAJobNeverOvertakesItsValues(t *testing.T) {
	runQuiet(t, threeWithList, func(t *testing.T, w *World) {
		w.spreadLeaders(t)
		far := w.leaderOf(2)
		writer, worker := w.talk(w.leaderOf(0)), w.talk(w.leaderOf(0))
		far.inlet.latency = 2 * roundTrip
		for _, order := range []string{"shard", "home"} {
			require.Equal(t, "+OK", writer.say("CONFIG SET pipeline-order "+order))
			before := far.member.AuditLast(parentGroup + 2)
			job := worker.send("BLPOP", "jobs", "0")
			last := len(writer.replies) + 3
			writer.line.Send([]byte("SET b 1\r\nSET a 1\r\nSET c 1\r\nRPUSH jobs 1\r\n"))
			require.Equal(t, `["jobs" "1"]`, worker.reply(job))
			overtaken := far.member.AuditLast(parentGroup+2) == before
			require.Equal(t, order == "shard", overtaken, order)
			writer.reply(last)
		}
	})
}

func TestEachNodeGivesTheSameRepliesToPipelinedTransactions(t *testing.T) {
	long := strings.Repeat("x", 300_000)
	pipeline := []string{
		"SELECT 2", "DEL n h", "MULTI", "INCR n", "LPOP n", "BLPOP none 0", "EXEC", "INCR n",
		"MULTI", "INCR n", "INCR", "EXEC", "MULTI", "INCR n", "DISCARD", "MULTI", "EXEC",
		"MULTI", "HSET h f " + long, "HGETALL h", "EXEC", "SELECT 0", "MULTI", "GET n", "EXEC", "SELECT 2",
		"EVAL return(redis.call('INCR',KEYS[1])) 1 n", "MULTI", "INCR n", "EXEC",
		"MULTI", "SET a 1", "EXEC", "MULTI", "INCR n", "PING", "EXEC", "GET n",
	}
	runQuiet(t, threeWithList, func(t *testing.T, w *World) {
		w.spreadLeaders(t)
		for i, s := range w.servers {
			c := w.talk(s)
			c.do("HELLO", fmt.Sprint(2+i%2))
			c.pipe(pipeline...)
			var want []string
			for _, command := range pipeline {
				want = append(want, c.say(command))
			}
			require.Equal(t, want, c.pipe(pipeline...))
		}
	})
}

// The replies of INCR show whether each command has run once, and in its place.
func TestBatchesAndTransactionsRunOnceWhileLeadersMoveAndShardsSplit(t *testing.T) {
	runQuiet(t, threeWithList, func(t *testing.T, w *World) {
		w.spreadLeaders(t)
		n := 0
		work := func() {
			for _, s := range w.servers {
				c := w.talk(s)
				require.Equal(t, "+OK", c.say("CONFIG SET pipeline-order home"))
				var values, jobs string
				for range 10 {
					n++
					values += fmt.Sprintf(":%d :%[1]d :%[1]d ", n)
					jobs += fmt.Sprintf("+OK +QUEUED [:%d] :%d ", 2*n-1, 2*n)
				}
				replies := c.pipe(slices.Concat(times(10, "INCR a", "INCR b", "INCR c"),
					times(10, "MULTI", "INCR job", "EXEC", "INCR job"))...)
				require.Equal(t, strings.Fields(values+jobs), replies)
			}
		}
		for range 20 {
			admin := w.talk(w.anyServer())
			w.After(w.upTo(10*time.Millisecond), func() { admin.send("CLUSTER", "FAILOVER") })
			work()
		}
		w.until(restWithin, w.unrest)
		w.splitBeside(t, 0, work)
		work()
	})
}

func TestAClusterThatHasFixedTheLastOfTwoListsStillStarts(t *testing.T) {
	runQuiet(t, shardedWithList, func(t *testing.T, w *World) {
		keys := w.writeMixedKeys(t)
		w.servers[0].startWithList("cache:*", "--spread-keys", "job:*")
		added := w.newServer()
		added.flags = []string{"--spread-keys", "job:*", "--spread-keys", "cache:*"}
		added.start()
		w.checkMixedKeys(t, keys)
		err := w.servers[1].refusedStart(t, "--spread-keys", "cache:*", "--spread-keys", "job:*")
		require.ErrorContains(t, err, `has spread-keys "cache:*,job:*"`)
		w.servers[1].start()
	})
}
