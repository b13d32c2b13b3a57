package clustertest

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestScenarioCommandsFindTheClientsOfOtherNodes(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		c, worker := w.talk(w.servers[0]), w.talk(w.servers[1])
		worker.do("CLIENT", "SETNAME", "worker")
		id := strings.TrimPrefix(worker.do("CLIENT", "ID"), ":")
		assert.Equal(t, 1, strings.Count(c.do("CLIENT", "LIST"), "name=worker"))
		assert.NotContains(t, c.do("CLIENT", "LIST"), "superuser")
		c.do("MULTI")
		c.do("CLIENT", "LIST", "ID", id)
		c.do("PING")
		assert.Regexp(t, `^\["id=`+id+` .*name=worker.*" \+PONG\]$`, c.do("EXEC"))
		assert.Contains(t, c.do("CLIENT", "TRACKING", "ON", "REDIRECT", id), "does not exist")

		blocked := worker.send("BLPOP", "jobs", "0")
		w.pass(100 * time.Millisecond)
		assert.Equal(t, ":1", c.do("CLIENT", "UNBLOCK", id, "ERROR"))
		assert.Contains(t, worker.reply(blocked), "-UNBLOCKED")
		assert.Equal(t, ":1", c.do("CLIENT", "KILL", "ID", id))
		assert.Equal(t, ":0", c.do("CLIENT", "KILL", "ID", id))
		assert.Equal(t, "-ERR No such client", c.do("CLIENT", "KILL", "nowhere:1"))
	})
}

func TestScenarioSentinelFailsOverAndReportsReplicas(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		old, followers := w.roles()
		c, subscriber := w.talk(old), w.talk(old)
		subscriber.do("PSUBSCRIBE", "?sdown")
		followers[0].crash(false)
		assert.Contains(t, subscriber.reply(1), `"+sdown" "slave `+followers[0].client)
		w.pass(2 * time.Second)
		assert.Contains(t, c.do("SENTINEL", "FAILOVER", "other"), "No such master")
		require.Equal(t, "+OK", c.do("SENTINEL", "FAILOVER", "mymaster"))
		assert.Same(t, followers[1], w.successor(0, old))
		followers[0].start()
		assert.Contains(t, subscriber.reply(2), `"-sdown" "slave `+followers[0].client)
		assert.Equal(t, c.do("SENTINEL", "MASTER", "mymaster"), c.do("SENTINEL", "PRIMARY", "mymaster"))
	})
}

func TestScenarioTheRoleTellsALoadBalancerWhereToGo(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		for i, role := range []string{"master", "slave"} {
			c := w.talk([]*server{leader, followers[0]}[i])
			c.do("CONFIG", "SET", "follower-role", "slave")
			w.pass(time.Second)
			assert.Contains(t, c.do("ROLE"), `["`+role)
			assert.Equal(t, role == "slave", strings.Contains(c.do("HELLO"), `"replica"`))
			assert.Equal(t, "+OK", c.do("SET", "k", "v"))
		}
		c := w.talk(followers[1])
		w.isolate(followers[1])
		w.pass(3 * time.Second)
		assert.Contains(t, c.do("INFO", "replication"), "role:master", "an election changes no role")
		w.pass(5 * time.Second)
		assert.Regexp(t, "role:slave.*master_link_status:down", c.do("INFO", "replication"))
		w.net.heal()
		w.until(restWithin, w.unrest)
		w.pass(time.Second) // the node hears a pulse of the leader
		assert.Contains(t, c.do("INFO", "replication"), "role:master")
	})
}

func TestScenarioOnlyANodeWithAllKeysSaves(t *testing.T) {
	runQuiet(t, Plan{Servers: 2, Shards: 1, Factor: 1, Replicated: true}, func(t *testing.T, w *World) {
		leader, others := w.roles()
		assert.Equal(t, "+OK", w.talk(leader).do("SAVE"))
		assert.Contains(t, w.talk(others[0]).do("SAVE"), "no complete replica")
	})
}
