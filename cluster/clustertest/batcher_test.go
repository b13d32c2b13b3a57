package clustertest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// The list of these plans names the keys b, c and a, which are in the first, second and last third of the slots.
var (
	threeWithList      = Plan{Servers: 3, Shards: 3, Factor: 3, SpreadKeys: "a*,b*,c*"}
	threeAsOneWithList = Plan{Servers: 3, Shards: 1, Factor: 3, Replicated: true, SpreadKeys: "a*,b*,c*"}
)

func TestTheBatcherRejectsWrongHistories(t *testing.T) {
	outcomes := []batchOutcome{batchUnclear, batchAcknowledged, batchWithoutEffect, batchAcknowledged}
	for value, want := range map[string]string{
		"1 3": "", "1 3 0": "", "0 1": "3 is lost", "1 1 3": "1 has run twice", "1 2 3": "2 must have no effect",
		"3 1": "1 has been overtaken",
	} {
		assert.Equal(t, want, judgePair(outcomes, value, value))
	}
	assert.Equal(t, "a part is not atomic", judgePair(outcomes, "0 1 3", "1 3"))
}

func TestEachNodeDividesATransactionOfNamedKeys(t *testing.T) {
	runQuiet(t, threeWithList, func(t *testing.T, w *World) {
		w.spreadLeaders(t)
		for _, s := range w.servers {
			c := w.talk(s)
			c.pipe("SELECT 2", "FLUSHALL")
			require.Equal(t, "[+OK :1 :1 :1]", c.exec("MSET a 1 b 2 c 3", "EXPIRE a 90", "EXPIRE b 90", "EXPIRE c 90"))
			require.Equal(t, `[["3" nil "1" "2" "3"] :3 :90]`, c.exec("MGET c a2 a b c", "EXISTS a b a", "TTL b"))
			require.Equal(t, "[:0]", w.talk(s).exec("EXISTS a b c"), "in database 0")
			require.Regexp(t, `^\[:1 -WRONGTYPE .* :6\]$`, c.exec("MSETEX 2 a 4 b 5", "LPOP a", "INCR b"))
			require.Regexp(t, `^\[-ERR invalid expire .* nil\]$`, c.exec("MSETEX 2 a 0 b 0 EX 0", "BLPOP c2 0"))

			for _, other := range []string{"INCR home", "DEL c home", "RENAME a b", "PUBLISH news 1", "SELECT 1"} {
				require.Contains(t, c.exec("DEL a b", other), "-CROSSSLOT", other)
			}
			c.do("WATCH", "a")
			require.Contains(t, c.exec("DEL a", "DEL b"), "-CROSSSLOT")
			require.Contains(t, c.pipe("MULTI", "DEL a b", "GET", "EXEC")[3], "-EXECABORT")

			both := []string{"MULTI", "INCR a", "INCR b", "EXEC", "INCR a"}
			require.Equal(t, "+OK +QUEUED +QUEUED [:5 :7] :6 +OK +QUEUED +QUEUED [:7 :8] :8",
				strings.Join(c.pipe(slices.Repeat(both, 2)...), " "))
			for _, command := range append([]string{"CLIENT REPLY OFF"}, both...) {
				c.send(strings.Fields(command)...)
			}
			require.Equal(t, "+OK", c.say("CLIENT REPLY ON"))

			c.pipe("HELLO 3", "HSET {a}h f v", "ZADD {b}z 1.5 m", "SADD {c}s m")
			reads := []string{"HGETALL {a}h", "ZSCORE {b}z m", "SMEMBERS {c}s", "MGET a b c2", "OBJECT ENCODING a"}
			require.Equal(t, "["+strings.Join(c.pipe(reads...), " ")+"]", c.exec(reads...))
			require.Contains(t, c.say("shardexec 0 2 GET b"), "unknown command")
		}
	})
}

func TestADividedTransactionFollowsTheRightsOfItsUser(t *testing.T) {
	runQuiet(t, threeWithList, func(t *testing.T, w *World) {
		w.spreadLeaders(t)
		admin, c, monitor := w.talk(w.servers[0]), w.talk(w.servers[0]), w.talk(w.servers[0])
		admin.say("ACL SETUSER app on >secret ~a ~b +multi +exec +discard +mset +incr")
		c.say("AUTH app secret")
		monitor.do("MONITOR")
		require.Equal(t, "[+OK]", c.exec("MSET a 1 b 1"))
		require.Contains(t, c.exec("MSET a 0 c 0"), "-NOPERM")
		require.Contains(t, strings.Join(monitor.replies, ""), `"MSET" "a" "1" "b" "1"`)
		c.pipe("MULTI", "MSET a 7 b 7", "INCR b")
		admin.say("ACL SETUSER app resetkeys ~b")
		require.Regexp(t, `^\[-NOPERM ACLs rules changed .* :2\]$`, c.do("EXEC"))
	})
}

func TestADividedTransactionWithALostShardIsUnknown(t *testing.T) {
	plan := threeWithList
	plan.Factor = 1
	runQuiet(t, plan, func(t *testing.T, w *World) {
		w.spreadLeaders(t)
		writer, reader := w.talk(w.leaderOf(0)), w.talk(w.leaderOf(0))
		writer.pipe("MULTI", "INCR b", "INCR a")
		reader.pipe("MULTI", "GET b", "INCR a")
		w.leaderOf(2).crash(false)
		w.pass(time.Second)
		exec := reader.send("EXEC")
		require.Regexp(t, "^-UNKNOWN .* only some of its shards", writer.do("EXEC"))
		require.Regexp(t, "^-CLUSTERDOWN", reader.reply(exec), "nothing has changed")
		require.Equal(t, `"1"`, reader.say("GET b"))
	})
}

func TestThePartsOfATransactionShareTheirRoundTrips(t *testing.T) {
	simtest.Slow(t)
	batch := slices.Concat([]string{"MULTI", listed("MSET", 300, "k# v")}, times(300, "EXPIRE k# 60"), []string{"EXEC"})
	countTrips(t, Plan{Shards: 12, SpreadKeys: "k*"}, []tripRow{{"batch", batch, tripLimits{{2.7, 3.4}, {2.7, 3.4}}}})
}

func TestAQueueAndACacheOutlastASplitWithoutForce(t *testing.T) {
	runQuiet(t, threeAsOneWithList, func(t *testing.T, w *World) {
		work := func() {
			for _, s := range w.servers {
				c := w.talk(s)
				require.Equal(t, "[:1 :1]", c.exec("HSET job:1 task mail", "RPUSH waiting 1"))
				require.Equal(t, "[+OK :1 :3]", c.exec("MSET a 1 b 2 c 3", "EXPIRE a 90", "DEL a b c"))
				require.Equal(t, `"1"`, c.say("BLMOVE waiting running LEFT LEFT 1"))
				require.Equal(t, ":2", c.do("EVAL", callScript, "1", "running", "DEL", "running", "job:1"))
			}
		}
		work()
		open := w.talk(w.servers[1])
		open.pipe("MULTI", "MSET a 1 b 2", "INCR b")
		require.Equal(t, "+OK", w.talk(w.servers[0]).say("CLUSTER SPLIT"))
		for w.servers[0].member.Node.Layout().Has(0) {
			work()
		}
		require.Equal(t, "[+OK :3]", open.do("EXEC"))
		w.until(restWithin, w.unrest)
		w.splitBeside(t, 3, work)
		w.until(restWithin, w.unrest)
		work()
	})
}

func TestADividedTransactionLoadsAndWritesThrough(t *testing.T) {
	plan := threeWithList
	plan.Through = 1
	runQuiet(t, plan, func(t *testing.T, w *World) {
		w.through.reliable, w.through.values["now:{a}"] = true, "1000"
		w.spreadLeaders(t)
		n := 0
		count := func() {
			for _, s := range w.servers {
				n++
				reply := w.talk(s).exec("INCR now:{a}", "INCR now:{b}", "INCR c")
				require.Equal(t, fmt.Sprintf("[:%d :%d :%d]", 1000+n, n, n), reply)
				require.Equal(t, fmt.Sprint(1000+n), w.through.values["now:{a}"])
				require.Len(t, w.through.history["now:{b}"], n)
			}
		}
		count()
		w.splitBeside(t, 2, count)
		count()
	})
}
