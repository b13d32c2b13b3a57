package clustertest

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The rights of the user are in the entry, so a replica needs neither the user nor its present rights.
func TestScenarioAllReplicasCheckTheCommandsOfAScript(t *testing.T) { // scripts:L5
	const text = "redis.call('INCR', KEYS[1] .. ':count') redis.pcall('SET', '{k}secret', 1) return redis.call('DEL', KEYS[1] .. ':count')"
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		admin := w.talk(w.leaderOf(0))
		require.Equal(t, "+OK", admin.do("ACL", "SETUSER", "app", "on", "nopass", "~{k}job*", "+@all", "-del"))
		w.pass(100 * time.Millisecond)
		for _, s := range w.servers {
			c := w.talk(s)
			c.do("CONFIG", "SET", "redirect", "forward")
			require.Equal(t, "+OK", c.do("AUTH", "app", "any"))
			assert.Contains(t, c.do("EVAL", text, "1", "{k}job"), "User app has no permissions to run the 'del' command")
			c.do("MULTI")
			c.do("EVAL", text, "1", "{k}job")
			assert.Contains(t, c.do("EXEC"), "User app has no permissions to run the 'del' command")
		}
		require.Equal(t, "+OK", admin.do("ACL", "SETUSER", "app", "~*", "+del"))
		for _, s := range w.servers {
			s.crash(false)
			s.start()
			w.until(restWithin, w.unrest)
		}
		w.compare()
		assert.Equal(t, `["6" nil]`, w.talk(w.leaderOf(0)).do("MGET", "{k}job:count", "{k}secret"))
	})
}

func TestScenarioAScriptThatWritesSeesTheSameServerOnAllReplicas(t *testing.T) {
	const text = "local reply = cjson.encode(redis.call(unpack(ARGV))) redis.call('RPUSH', KEYS[1], reply) return reply"
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		c, waiter := w.talk(w.leaderOf(0)), w.talk(w.leaderOf(0))
		waiter.do("SSUBSCRIBE", "{k}free")
		c.do("MSET", "{k}a", "value", "{k}b", "value")
		for _, tt := range []struct{ command, want string }{
			{"PUBSUB SHARDNUMSUB {k}free", `free\",1]`},
			{"SPUBLISH {k}free go", "1"},
			{"CLUSTER KEYSLOT foo", "12182"},
			{"MEMORY USAGE {k}a", "41"},
			{"CLUSTER GETKEYSINSLOT 7629 1", `[\"{k}\"]`},
			{"SCAN 0", "{k}b"},
			{"RANDOMKEY", "{k}"},
			{"INFO", "redis_mode:cluster"},
		} {
			assert.Contains(t, c.do(append([]string{"EVAL", text, "1", "{k}"}, strings.Fields(tt.command)...)...), tt.want, tt.command)
		}
		assert.Equal(t, `["smessage" "{k}free" "go"]`, waiter.reply(1))
		assert.Contains(t, c.do("EVAL", text, "1", "{k}", "CLUSTER", "MYID"), "no-writes")
		assert.Equal(t, c.do("CLUSTER", "MYID"), c.do("EVAL_RO", "return redis.call('CLUSTER', 'MYID')", "1", "{k}"))
		w.until(restWithin, w.unrest)
		w.compare()
	})
}

func TestScenarioAScriptThatHasWrittenEndsOnAFullCluster(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		c := w.talk(w.leaderOf(0))
		c.do("RPUSH", "{k}active", "job")
		c.do("CONFIG", "SET", "maxmemory-policy", "noeviction", "maxmemory", "1")
		w.pass(time.Second)
		assert.Contains(t, c.do("EVAL", "return redis.call('SET', KEYS[1], 1)", "1", "{k}new"), "-OOM")
		assert.Contains(t, c.do("EVAL", "#!lua\nreturn redis.call('DEL', KEYS[1])", "1", "{k}active"), "-OOM")
		assert.Equal(t, ":1", c.do("EVAL", "return redis.call('SADD', KEYS[2], redis.call('LPOP', KEYS[1]))", "2", "{k}active", "{k}done"))
		assert.Equal(t, ":1", c.do("EVAL", "#!lua flags=allow-oom\nreturn redis.call('INCR', KEYS[1])", "1", "{k}count"))
		c.do("CONFIG", "SET", "maxmemory", "0")
		w.until(restWithin, w.unrest)
		w.compare()
	})
}

func TestScenarioWaitCountsTheReplicasThatInfoShows(t *testing.T) {
	for _, servers := range []int{3, 5} {
		runQuiet(t, Plan{Servers: servers, Shards: 10, Factor: 3}, func(t *testing.T, w *World) {
			leader := w.leaderOf(0)
			c := w.talk(leader)
			_, shown, _ := strings.Cut(c.do("INFO", "replication"), "connected_slaves:")
			require.Equal(t, "+OK", c.do("SET", "{06S}", "v")) // slot 0
			assert.Equal(t, ":"+shown[:1], c.do("WAIT", shown[:1], "200"))
			if servers > 3 {
				return
			}
			follower := w.servers[0]
			if follower == leader {
				follower = w.servers[1]
			}
			follower.crash(false)
			require.Equal(t, "+OK", c.do("SET", "{06S}", "w"))
			assert.Equal(t, ":1", c.do("WAIT", "2", "200"))
		})
	}
}

// The script and the transaction wait for the same entry, because another one is under way.
func TestScenarioAScriptTouchesAWatchedKeyThatItDoesNotDeclare(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		first, scripted, watching := w.talk(w.leaderOf(0)), w.talk(w.leaderOf(0)), w.talk(w.leaderOf(0))
		for range 30 {
			first.do("SET", "{k}count", "0")
			watching.do("WATCH", "{k}count")
			watching.do("MULTI")
			watching.do("SET", "{k}count", "100")
			sent := []int{first.send("SET", "{k}other", "v"), scripted.send("EVAL", "return redis.call('INCR', KEYS[1] .. 'count')", "1", "{k}"), watching.send("EXEC")}
			first.reply(sent[0])
			require.Contains(t, []string{":1 nil", ":101 [+OK]"}, scripted.reply(sent[1])+" "+watching.reply(sent[2]))
		}
	})
}
