package clustertest

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// runForwarding runs a test on a cluster with --redirect forward that has the keys k0 to k89.
func runForwarding(t *testing.T, p Plan, test func(t *testing.T, w *World, keys []string)) {
	runQuiet(t, p, func(t *testing.T, w *World) {
		w.pass(calmTime)
		for _, s := range w.servers {
			require.Equal(t, "+OK", w.talk(s).do("CONFIG", "SET", "redirect", "forward"))
		}
		set, keys := []string{"MSET"}, []string(nil)
		for i := range 90 {
			keys = append(keys, "k"+strconv.Itoa(i))
			set = append(set, keys[i], "v"+strconv.Itoa(i))
		}
		require.Equal(t, "+OK", w.talk(w.anyServer()).do(set...))
		test(t, w, keys)
	})
}

func keysIn(reply string) []string { return regexp.MustCompile(`k\d+`).FindAllString(reply, -1) }

// scanFrom continues a SCAN for some steps or to its end, and returns the keys and the next cursor.
func scanFrom(c *talk, cursor string, steps int) (keys []string, next string) {
	for ; steps != 0 && !c.w.Failed(); steps-- {
		reply := c.do("SCAN", cursor, "COUNT", "7")
		if keys, cursor = append(keys, keysIn(reply)...), strings.Split(reply, `"`)[1]; cursor == "0" {
			break
		}
	}
	return keys, cursor
}

func TestAForwardingNodeShowsAllKeys(t *testing.T) {
	runForwarding(t, Plan{Servers: 4, Shards: 3, Factor: 2}, func(t *testing.T, w *World, keys []string) {
		for _, s := range w.servers { // one of them leads no shard
			c := w.talk(s)
			assert.Equal(t, ":90", c.do("DBSIZE"))
			assert.ElementsMatch(t, keys, keysIn(c.do("KEYS", "*")))
			assert.Equal(t, `["k17"]`, c.do("KEYS", "k[1]7"))
			scanned, _ := scanFrom(c, "0", -1)
			assert.ElementsMatch(t, keys, scanned)
			assert.Len(t, keysIn(c.do("RANDOMKEY")), 1)
			assert.Equal(t, `["v3" nil "v2" "v1" "v3" "v0"]`, c.do("MGET", "k3", "none", "k2", "k1", "k3", "k0"))
			assert.Equal(t, ":5", c.do("EXISTS", "k3", "none", "k2", "k1", "k3", "k0"))
			assert.Equal(t, "-ERR invalid cursor", c.do("SCAN", "x"))
			assert.Equal(t, "-ERR syntax error", c.do("SCAN", "0", "COUNT"))
			assert.Equal(t, "-ERR syntax error", c.do("FLUSHDB", "soon"))
			assert.Contains(t, c.do("clearshard", "0"), "-ERR unknown command")
			assert.Contains(t, c.do("MSETNX", "k0", "v", "k1", "v"), "-CROSSSLOT")
			c.do("MULTI")
			assert.Contains(t, c.do("DBSIZE"), "-ERR a transaction runs on one shard")
			assert.Contains(t, c.do("EXEC"), "-EXECABORT")
		}
		c := w.talk(w.anyServer())
		assert.Equal(t, ":89", c.do(append([]string{"DEL"}, keys[1:]...)...))
		assert.Equal(t, `"k0"`, c.do("RANDOMKEY"))
		assert.Equal(t, "+OK", c.do("MSET", "k1", "v", "k2", "v", "k3", "v"))
		assert.Equal(t, "+OK", c.do("FLUSHDB"))
		assert.Equal(t, "[nil nil nil nil]", c.do("MGET", "k0", "k1", "k2", "k3"))
		assert.Equal(t, "nil", c.do("RANDOMKEY"))
		w.compare()
	})
}

func TestADividedCommandNeedsTheRightsForAllItsKeys(t *testing.T) {
	runForwarding(t, Plan{Servers: 3, Shards: 3, Factor: 3}, func(t *testing.T, w *World, _ []string) {
		c := w.talk(w.anyServer())
		require.Equal(t, "+OK", c.do("ACL", "SETUSER", "app", "on", ">p", "~k1*", "~k2", "+@all", "-flushall", "-flushdb"))
		require.Equal(t, "+OK", c.do("AUTH", "app", "p"))
		assert.Contains(t, c.do("DEL", "k1", "k2", "k3"), "-NOPERM")
		assert.Contains(t, c.do("FLUSHALL"), "-NOPERM")
		assert.Equal(t, `["v1" "v2"]`, c.do("MGET", "k1", "k2"))
		assert.Equal(t, ":90", c.do("DBSIZE"))
	})
}

func TestAForwardedScanIsCompleteAcrossAFailover(t *testing.T) {
	runForwarding(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World, keys []string) {
		leader := w.leaderOf(0)
		c := w.talk(w.servers[(slices.Index(w.servers, leader)+1)%3])
		begun, cursor := scanFrom(c, "0", 6)
		leader.crash(false)
		w.pass(calmTime)
		rest, _ := scanFrom(c, cursor, -1)
		assert.Subset(t, append(begun, rest...), keys)
	})
}

func TestACommandForAllKeysFailsIfAShardHasNoLeader(t *testing.T) {
	runForwarding(t, Plan{Servers: 3, Shards: 3, Factor: 1}, func(t *testing.T, w *World, _ []string) {
		w.servers[1].crash(false)
		w.pass(tailTime)
		for _, command := range []string{"DBSIZE", "KEYS *", "FLUSHDB"} {
			assert.Contains(t, w.talk(w.servers[0]).do(strings.Fields(command)...), "-CLUSTERDOWN", command)
		}
	})
}

func TestAForwardingNodeShowsAllSubscribers(t *testing.T) {
	runForwarding(t, Plan{Servers: 3, Shards: 3, Factor: 3}, func(t *testing.T, w *World, _ []string) {
		var subscribers []*talk
		for _, s := range w.servers {
			c := w.talk(s)
			c.do("SUBSCRIBE", "all")
			c.do("SUBSCRIBE", s.name)
			require.Equal(t, `["ssubscribe" "room" :1]`, c.do("SSUBSCRIBE", "room"))
			subscribers = append(subscribers, c)
		}
		for i, s := range w.servers {
			c := w.talk(s)
			assert.Equal(t, `["all" :3 "n2" :1 "none" :0]`, c.do("PUBSUB", "NUMSUB", "all", "n2", "none"))
			assert.Equal(t, `["all" "n1" "n2" "n3"]`, c.do("PUBSUB", "CHANNELS"))
			assert.Equal(t, `["room" :3]`, c.do("PUBSUB", "SHARDNUMSUB", "room"))
			c.do("SPUBLISH", "room", s.name)
			for _, subscriber := range subscribers {
				assert.Equal(t, `["smessage" "room" "`+s.name+`"]`, subscriber.reply(3+i))
			}
		}
	})
}
