package clustertest

import (
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// The keys b, c and a have the slots 3300, 7365 and 15495: one in each child of a single shard.

// splitBeside splits a shard, and calls f again and again until all servers have its children.
func (w *World) splitBeside(t *testing.T, shard int, f func()) {
	w.order(w.servers[0], func(reply string) { require.Equal(t, "+OK", reply) }, "SPLIT", strconv.Itoa(shard), "FORCE")
	lacks := func(s *server) bool { return s.up && s.member.Node.Layout().Has(shard) }
	for end := w.Elapsed() + restWithin; slices.ContainsFunc(w.servers, lacks); w.pass(100 * time.Microsecond) {
		require.False(t, w.Failed(), "the world has failed, so its time stands still")
		require.Less(t, w.Elapsed(), end, "the shard does not split")
		f()
	}
}

func TestClientsKeepTheirConnectionsWhenAReplicatedClusterSplits(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		_, followers := w.roles()
		at := followers[0]
		writer, waiter, watcher, queuer, cacher := w.talk(at), w.talk(at), w.talk(at), w.talk(at), w.talk(at)
		writer.do("SELECT", "2")
		waiter.send("BLPOP", "jobs", "0")
		watcher.do("WATCH", "a")
		queuer.do("MULTI")
		queuer.do("INCR", "a")
		cacher.do("HELLO", "3")
		cacher.do("CLIENT", "TRACKING", "ON")
		cacher.do("GET", "c")

		n := 0
		count := func() {
			n++
			both := len(writer.replies) + 2
			writer.send("INCR", "a")
			writer.send("INCR", "b")
			writer.send("MGET", "a", "b")
			require.Equal(t, fmt.Sprintf(`["%d" "%d"]`, n, n), writer.reply(both))
		}
		w.splitBeside(t, 0, count)
		require.Equal(t, `>["invalidate" nil]`, cacher.reply(3))
		require.Equal(t, "nil", watcher.exec("INCR a"))
		require.Equal(t, "[:1]", queuer.do("EXEC"))
		require.Equal(t, ":1", queuer.do("RPUSH", "jobs", "x"))
		require.Equal(t, `["jobs" "x"]`, waiter.reply(0))
		require.Equal(t, ":2", queuer.do("WAIT", "2", "500"), "this node leads no shard yet")

		w.until(restWithin, w.unrest)
		count()
		require.Equal(t, ":2", writer.do("DBSIZE"))
		require.Regexp(t, "^-CROSSSLOT .* has become sharded", writer.do("RENAME", "a", "b"))
		require.Contains(t, writer.do("EVAL", "return redis.call('incr', 'b')", "1", "a"), "non local key")
	})
}

func TestAGrownClusterLooksLikeOneServerUntilItRedirects(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		w.talk(w.servers[0]).do("MSET", "a", "1", "b", "1", "c", "1")
		w.splitBeside(t, 0, func() {})
		master := func() string {
			w.pass(time.Second)
			w.until(restWithin, w.unrest)
			name := w.talk(w.servers[0]).do("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster")
			for _, s := range w.servers {
				c := w.talk(s)
				require.Equal(t, name, c.do("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster"))
				require.Contains(t, c.do("INFO", "cluster"), "cluster_enabled:0")
				require.Contains(t, c.do("CLUSTER", "SLOTS"), "cluster support disabled")
			}
			return name
		}
		before := master()
		require.Equal(t, "+OK", w.talk(w.servers[1]).do("SENTINEL", "FAILOVER", "mymaster"))
		require.NotEqual(t, before, master())

		require.Equal(t, "+OK", w.talk(w.servers[1]).do("CONFIG", "SET", "redirect", "moved"))
		for _, s := range w.servers {
			c := w.talk(s)
			require.Contains(t, c.do("CLUSTER", "SLOTS"), ":16383")
			require.Contains(t, c.do("INFO", "cluster"), "cluster_enabled:1")
			require.Contains(t, c.do("GET", "a")+c.do("GET", "b"), "-MOVED")
			require.Equal(t, ":1", c.do("DBSIZE"))
		}
	})
}

func TestAScriptFromBeforeTheSplitIsReplayedByTheOldRules(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		c := w.talk(w.servers[0])
		require.Equal(t, ":1", c.do("EVAL", "return redis.call('incr', 'b')", "1", "a"))
		require.Contains(t, c.do("CLUSTER", "SPLIT"), "scripts that use keys of several slots")
		w.splitBeside(t, 0, func() {})
		for _, s := range w.servers {
			require.Len(t, s.member.Node.SplitHazards(2), 1, "each replica knows, and children inherit")
			s.crash(false)
			s.start()
		}
		w.until(restWithin, w.unrest)
		require.Equal(t, `"1"`, w.talk(w.servers[1]).do("GET", "b"))
	})
}

func TestAFollowerThatMissesTheSealRepeatsNoWrite(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		late, c := followers[0], w.talk(followers[0])
		last := leader.member.AuditLast(parentGroup)
		w.order(leader, func(string) {}, "SPLIT")
		w.await(t, "a seal", func() bool { return leader.member.AuditLast(parentGroup) > last })
		w.isolate(late)
		c.send("INCR", "a")
		w.await(t, "no parent", func() bool { return leader.report(parentGroup).View.Self == 0 })
		w.net.heal()
		require.Regexp(t, "^-UNKNOWN", c.reply(0), "it cannot tell whether the parent has got the write")
	})
}

func TestClientsOfAShardedLeaderOutlastASplit(t *testing.T) {
	runQuiet(t, Plan{Servers: 1, Shards: 2, Factor: 1}, func(t *testing.T, w *World) {
		s := w.servers[0]
		c, listener, watcher := w.talk(s), w.talk(s), w.talk(s)
		listener.do("SSUBSCRIBE", "c")
		watcher.do("WATCH", "b")
		require.Empty(t, s.member.Node.SplitHazards(0))
		watcher.do("WATCH", "c")
		require.Contains(t, c.do("CLUSTER", "SPLIT", "0"), "WATCH")
		c.do("SET", "c", "1")
		w.splitBeside(t, 0, func() {})
		for range 20 {
			require.Equal(t, ":1", c.do("DBSIZE"))
		}
		require.Equal(t, "nil", watcher.exec("INCR c"))
		require.Equal(t, ":1", c.do("SPUBLISH", "c", "news"))
		require.Equal(t, `["smessage" "c" "news"]`, listener.reply(1))

		var keys []string
		for cursor := "0"; len(keys) == 0 || cursor != "0"; {
			reply := c.do("CLUSTERSCAN", cursor)
			_, err := fmt.Sscanf(reply, "[%q", &cursor)
			require.NoError(t, err, reply)
			keys = append(keys, reply)
		}
		require.Contains(t, fmt.Sprint(keys), `["c"]`)

		c.do("SET", "a", "1")
		last := s.member.AuditLast(parentGroup + 1)
		w.order(s, func(string) {}, "SPLIT", "1")
		c.do("MULTI")
		c.do("FLUSHALL")
		c.do("SET", "b", "1")
		w.await(t, "a seal", func() bool { return s.member.AuditLast(parentGroup+1) > last })
		require.Equal(t, "[+OK +OK]", c.do("EXEC"))
		require.Equal(t, `["b"]`, c.do("KEYS", "*"))
	})
}
