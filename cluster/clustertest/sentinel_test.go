package clustertest

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestScenarioAFollowerLooksLikeOneRedis(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		c := w.talk(followers[0])
		info := c.do("INFO")
		for _, field := range []string{"redis_mode:standalone", "cluster_enabled:0", "role:master",
			"replicated_copies:2", "replicated_role:follower", "replicated_leader:" + leader.client} {
			assert.Contains(t, info, field)
		}
		assert.Contains(t, c.do("ROLE"), `["master" `)
		for _, probe := range []string{"SLOTS", "SHARDS", "NODES", "INFO"} {
			assert.Contains(t, c.do("CLUSTER", probe), "ERR This instance has cluster support disabled")
		}
		assert.Contains(t, c.do("CLUSTER", "MEMBERS"), "myself,slave")

		c.do("SET", "k", "v")
		assert.Equal(t, ":2", c.do("WAIT", "2", "0"))
		followers[1].crash(false)
		c.do("SET", "k", "w")
		assert.Equal(t, ":1", c.do("WAIT", "2", "1000"))

		leader.crash(false)
		w.pass(5 * time.Second)
		for _, command := range []string{"GET k", "SET k x", "WATCH k", "KEYS *"} {
			assert.Contains(t, c.do(strings.Fields(command)...), "CLUSTERDOWN there is no leader", command)
		}
		assert.Contains(t, c.do("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster"), "does not reach a majority")
	})
}

func TestScenarioSentinelsAnnounceTheNextLeader(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		old, followers := w.roles()
		c, subscriber := w.talk(followers[0]), w.talk(followers[0])
		assertNames := func(master *server) (address string) {
			host, port, _ := net.SplitHostPort(master.client)
			assert.Equal(t, fmt.Sprintf("[%q %q]", host, port), c.do("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster"))
			return host + " " + port
		}
		from := assertNames(old)
		assert.Equal(t, "[]", c.say("SENTINEL REPLICAS mymaster"), "the followers report the role master")
		assert.Equal(t, "+OK", c.say("CONFIG SET follower-role slave"))
		subscriber.do("SUBSCRIBE", "+switch-master")
		old.crash(false)
		w.pass(5 * time.Second)
		assert.Contains(t, subscriber.reply(1), `"mymaster `+from+" "+assertNames(w.leaderOf(0))+`"`)
		assert.Equal(t, 1, strings.Count(c.do("SENTINEL", "REPLICAS", "mymaster"), "s_down"))
	})
}

// StackExchange.Redis takes a server that answers SENTINEL MASTERS for a Sentinel, unless INFO server has another mode.
// redis-py needs that command to find the master.
func TestScenarioAUserWithoutInfoLearnsTheMode(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		admin, c := w.talk(w.servers[0]), w.talk(w.servers[0])
		assert.Equal(t, "+OK", admin.say("ACL SETUSER app on >secret ~* &* +@all -@dangerous"))
		assert.Equal(t, "+OK", c.say("AUTH app secret"))
		assert.Contains(t, c.say("SENTINEL MASTERS"), "mymaster")
		mode := c.say("INFO server")
		assert.Regexp(t, `^=?"(txt:)?# Server\\r\\nredis_version:[\d.]+\\r\\nredis_mode:standalone\\r\\n"$`, mode)
		for _, command := range []string{"INFO", "INFO clients", "INFO server clients"} {
			assert.Contains(t, c.say(command), "-NOPERM", command)
		}
		assert.Contains(t, admin.say("INFO server"), "process_id")
		assert.Equal(t, "+OK", admin.say("ACL SETUSER app -sentinel"))
		assert.Contains(t, c.say("INFO server"), "-NOPERM")
	})
}
