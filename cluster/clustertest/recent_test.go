package clustertest

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
)

// recentCalls need level 4. Each has the words by which a cluster refuses it, and its reply after the calls before it.
var recentCalls = []struct{ call, needs, reply string }{
	{"SET {k} 2 IFEQ 1", "SET with IFEQ", "+OK"},
	{"INCREX {k} BYINT 9 UBOUND 5 SATURATE", "INCREX", "[:5 :3]"},
	{"MSETEX 2 {k}a a {k}b b EX 1000", "MSETEX", ":1"},
	{"BITOP ONE {k}c {k} {k}a {k}b", "BITOP with ONE", ":1"},
	{"DELEX {k}a IFNE b", "DELEX", ":1"},
	{"DELIFEQ {k}b b", "DELIFEQ", ":1"},
	{"ZUNIONSTORE {k}u 2 {k}z {k}z AGGREGATE COUNT", "ZUNIONSTORE with AGGREGATE COUNT", ":1"},
	{"GEOSEARCHSTORE {k}g {k}z BYPOLYGON 3 0 0 4 0 0 4", "GEOSEARCHSTORE with BYPOLYGON", ":1"},
}

// While the servers are upgraded, the cluster refuses new commands and options, also in transactions and scripts. The entries of that time
// keep their effect when a server replays them on level 4.
func TestScenarioRecentCommandsWaitForTheUpgrade(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Bare: true, Seeds: 1}, func(t *testing.T, bare *nodetest.World) {
		w := newWorld(bare, Plan{Servers: 3, Shards: 1, Factor: 3, SyncMax: time.Millisecond, Segment: 256 << 10, Snapshot: 16 << 20})
		for _, s := range w.servers {
			s.level = 3
			s.start()
		}
		w.until(restWithin, w.unrest)
		require.Equal(t, "+OK", w.talk(w.leaderOf(0)).do("SET", "{k}", "1"))
		require.Equal(t, ":1", w.talk(w.leaderOf(0)).do("GEOADD", "{k}z", "1", "1", "a"))

		for _, s := range w.servers {
			c := w.talk(w.leaderOf(0))
			for _, tt := range recentCalls {
				args, refusal := strings.Fields(tt.call), "-ERR "+tt.needs+" needs level 4, the cluster has 3"
				assert.Equal(t, refusal, c.do(args...))
				assert.Equal(t, refusal, c.do(append([]string{"EVAL", "return redis.call(unpack(ARGV))", "1", "{k}"}, args...)...))
				c.do("MULTI")
				assert.Equal(t, refusal, c.do(args...))
				assert.Contains(t, c.do("EXEC"), "-EXECABORT")
			}
			assert.Equal(t, "+OK", c.do("EVAL", "return redis.call('SET', KEYS[2], redis.pcall('SET', KEYS[1], 2, 'IFEQ', 1).err)", "2", "{k}", "{k}seen"))
			s.crash(false)
			s.level = 0
			s.start()
			w.until(restWithin, w.unrest)
		}
		w.until(restWithin, func() string { return strings.TrimPrefix(w.talk(w.leader(0)).do("CLUSTER", "LEVEL", "4"), "+OK") })
		w.until(restWithin, w.unrest)
		for _, tt := range recentCalls {
			assert.Equal(t, tt.reply, w.talk(w.leaderOf(0)).do(strings.Fields(tt.call)...), tt.call)
		}

		w.pass(time.Second)
		for _, s := range w.servers {
			s.crash(false)
		}
		for _, s := range w.servers {
			s.start()
		}
		w.until(restWithin, w.unrest)
		assert.Equal(t, `["5" nil nil "\x16" "ERR syntax error"]`, w.talk(w.leaderOf(0)).do("MGET", "{k}", "{k}a", "{k}b", "{k}c", "{k}seen"))
		w.compare()
	})
}

func TestScenarioAForwardingNodeDividesMSETEX(t *testing.T) {
	runForwarding(t, Plan{Servers: 3, Shards: 4, Factor: 3}, func(t *testing.T, w *World, keys []string) {
		c, set := w.talk(w.anyServer()), []string{"MSETEX", "20"}
		for _, key := range keys[:20] {
			set = append(set, key, "new "+key)
		}
		assert.Contains(t, c.do(append(set, "XX")...), "-CROSSSLOT")
		assert.Equal(t, "-ERR invalid expire time in 'msetex' command", c.do(append(set, "EX", "0")...))
		assert.Equal(t, `"v0"`, c.do("GET", "k0"))

		assert.Equal(t, ":1", c.do(append(set, "EXAT", "99999999999")...))
		for _, key := range keys[:20] {
			assert.Equal(t, `"new `+key+`"`, c.do("GET", key))
			assert.Equal(t, ":99999999999", c.do("EXPIRETIME", key))
		}
		assert.Equal(t, ":1", c.do("MSETEX", "2", "{a}1", "v", "{a}2", "v", "NX"))
	})
}
