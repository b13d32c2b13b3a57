package clustertest

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestShardedNodesAllConfirmSunsubscribe(t *testing.T) {
	runQuiet(t, Plan{Servers: 2, Shards: 2, Factor: 1}, func(t *testing.T, w *World) {
		for _, s := range w.servers {
			assert.Equal(t, `["sunsubscribe" "news" :0]`, w.talk(s).say("SUNSUBSCRIBE news"))
		}
	})
}

func TestShardedNodesSortByPatternsWithTheTagOfTheKey(t *testing.T) {
	runThreeMasters(t, func(t *testing.T, w *World) {
		const sort, want = "SORT {7}items BY {7}price:* GET {7}name:* GET #", `["cup" "2" "lamp" "1"]`
		c := w.plainClient(w.servers[0])
		c.pipe("RPUSH {7}items 1 2", "MSET {7}price:1 9 {7}price:2 3 {7}name:1 lamp {7}name:2 cup",
			"ACL SETUSER app on nopass ~{7}items +@all")
		w.pass(time.Second)
		for _, s := range w.servers {
			c = w.plainClient(s)
			assert.Equal(t, want, c.say(sort))
			assert.Equal(t, `["2" "1"]`, c.say("SORT_RO {7}items BY {7}price:*"))
			assert.Equal(t, "[:4 "+want+"]", c.exec(sort+" STORE {7}out", "LRANGE {7}out 0 -1"))
			assert.Equal(t, want, c.say("EVAL return(redis.call(unpack(ARGV))) 1 {7}items "+sort))
			for _, pattern := range []string{"name:*", "{8}*", "*{7}", "{7*}", "{}{7}*"} {
				assert.Contains(t, c.say(sort+" GET "+pattern), "GET option of SORT denied in Cluster mode")
				assert.Contains(t, c.do("EVAL", callScript, "1", "7", "SORT", "7", "BY", pattern), "BY option of SORT")
			}
			c.say("AUTH app any")
			assert.Contains(t, c.say(sort), "insufficient ACL permissions")
		}
		w.until(restWithin, w.unrest)
		w.compare()
	})
}

func TestShardedNodesDoNotSortByRowsThatNobodyHasLoaded(t *testing.T) {
	runQuiet(t, Plan{Servers: 1, Shards: 2, Factor: 1, Rows: 1}, func(t *testing.T, w *World) {
		c := w.talk(w.servers[0])
		c.say("RPUSH a 1")
		assert.Contains(t, c.say("SORT a GET row:{a}*"), "denied in Cluster mode")
		assert.Equal(t, "[nil]", c.say("SORT a GET name:{a}*"))
	})
}

func TestShardedNodesReadTheirReplicasWithLeaseAll(t *testing.T) {
	runThreeMasters(t, func(t *testing.T, w *World) {
		at := w.servers[0]
		c := w.plainClient(at)
		c.storeGroup(t, "k", 30)
		var reads []string
		mget := "MGET"
		for i := range 30 {
			reads = append(reads, "GET k"+strconv.Itoa(i))
			mget += " k" + strconv.Itoa(i)
		}
		atFollower := func(pipeline ...string) (n int) {
			for range 3 { // the first reads ask for the leases
				w.pass(200 * time.Millisecond)
				before := at.followerReads()
				for _, reply := range c.pipe(pipeline...) {
					require.Contains(t, reply, `"1"`)
				}
				n = at.followerReads() - before
			}
			return n
		}
		assert.Zero(t, atFollower(reads...))
		c.say("CONFIG SET reads lease-all")
		assert.Greater(t, atFollower(reads...), 15)
		assert.Equal(t, 4, atFollower(mget), "one part for each shard that the node follows")
		for _, read := range reads {
			assert.Equal(t, []string{`"1"`, ":2", `"2"`}, c.pipe(read, "INCR"+read[len("GET"):], read))
		}
		c.say("CONFIG SET redirect moved")
		assert.Contains(t, c.say("GET a")+c.say("GET b")+c.say("GET c"), "MOVED")
	})
}

func TestShardedNodesSteerRedissonAwayFromShardChannels(t *testing.T) {
	runThreeMasters(t, func(t *testing.T, w *World) {
		c := w.talk(w.leaderOf(0))
		assert.Contains(t, c.say("PUBSUB SHARDNUMSUB 0"), "-ERR Redisson")
		assert.Equal(t, `["0" :0 "0" :0]`, c.say("PUBSUB SHARDNUMSUB 0 0"))
		assert.Equal(t, `["news" :0]`, c.say("PUBSUB SHARDNUMSUB news"))
		assert.Equal(t, `["0" :0]`, c.say("PUBSUB NUMSUB 0"))
	})
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		assert.Equal(t, `["0" :0]`, w.talk(w.servers[0]).say("PUBSUB SHARDNUMSUB 0"))
	})
}

func TestShardedNodesFindPartialScans(t *testing.T) {
	runThreeMasters(t, func(t *testing.T, w *World) {
		c := w.talk(w.leaderOf(0))
		found := func() string {
			w.pass(2 * time.Second)
			return c.say("HEALTH FINDINGS")
		}
		c.do("EVAL", sweepByScan, "1", firstTag, "{"+firstTag+"}*")
		c.do("EVAL", sweepByScan, "0", "*")
		assert.NotContains(t, found(), "script-scan")

		assert.Equal(t, ":0", c.do("EVAL", sweepByScan, "1", firstTag, "*"))
		assert.Contains(t, found(), "script-scan-partial")
	})
}

func TestShardedNodesWithLeaseAllLetTheLeaderLoadRows(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 2, Factor: 3, Reads: leaseAll, Behind: 1}, func(t *testing.T, w *World) {
		w.behind.reliable, w.behind.slow = true, time.Millisecond
		for i, s := range w.servers {
			key := "later:{a}" + strconv.Itoa(i)
			w.behind.values[key] = "row"
			assert.Equal(t, []string{"nil", `"row"`, "nil"}, w.plainClient(s).pipe("GET a", "GET "+key, "GET a"))
		}
	})
}
