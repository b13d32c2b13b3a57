package clustertest

import (
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/acl"
	"duva/cluster/node/nodetest"
)

// login connects to a server and returns the reply to AUTH.
func (w *World) login(to *server, user, password string) (reply string) {
	return w.talk(to).do("AUTH", user, password)
}

const wrongPassword = "-WRONGPASS invalid username-password pair or user is disabled."

func TestScenarioAUserLogsInEverywhere(t *testing.T) { // cluster:A1
	runQuiet(t, Plan{Servers: 3, Shards: 2, Factor: 3}, func(t *testing.T, w *World) {
		for i, s := range w.servers {
			name := "user" + s.name
			require.Equal(t, "+OK", w.talk(s).do("ACL", "SETUSER", name, "on", ">secret", "~*", "+@all"))
			require.Equal(t, "+OK", w.login(s, name, "secret"), "the server that was asked knows the user at once")
			w.pass(100 * time.Millisecond)
			for _, other := range w.servers {
				require.Equal(t, "+OK", w.login(other, name, "secret"))
				require.Equal(t, i+2, strings.Count(w.talk(other).do("ACL", "LIST"), "user "))
			}
		}
		require.Equal(t, ":1", w.talk(w.servers[1]).do("ACL", "DELUSER", "usern1", "nobody"))
		w.pass(100 * time.Millisecond)
		for _, s := range w.servers {
			require.Equal(t, wrongPassword, w.login(s, "usern1", "secret"))
		}
		assert.Contains(t, w.talk(w.servers[2]).do("ACL", "SETUSER", "x", "+nonsense"), "-ERR Error in ACL SETUSER modifier '+nonsense': Unknown command")
	})
}

// The leader of the meta group dies while a user is changed through another server. The client gets OK, and all servers know the
// user.
func TestScenarioTheLeaderDiesWhileAUserChanges(t *testing.T) { // cluster:A1
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		for i := range 8 {
			old, name := w.leader(0), "user"+strconv.Itoa(i)
			other := w.servers[0]
			if other == old {
				other = w.servers[1]
			}
			c := w.talk(other)
			number := c.send("ACL", "SETUSER", name, "on", ">secret")
			w.pass(w.upTo(3 * time.Millisecond))
			old.crash(i%2 == 0)
			require.Equal(t, "+OK", c.reply(number))
			require.Equal(t, "+OK", w.login(other, name, "secret"))
			old.start()
			w.until(restWithin, w.unrest)
			require.Equal(t, "+OK", w.login(old, name, "secret"))
		}
	})
}

// Two servers change the same user at the same time. Neither change is lost.
func TestScenarioServersChangeTheSameUser(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		require.Equal(t, "+OK", w.talk(w.servers[0]).do("ACL", "SETUSER", "app", "on", ">secret"))
		w.pass(100 * time.Millisecond)
		var clients []*talk
		for i, s := range w.servers {
			clients = append(clients, w.talk(s))
			clients[i].send("ACL", "SETUSER", "app", "~"+s.name)
		}
		for _, c := range clients {
			require.Equal(t, "+OK", c.reply(0))
		}
		w.pass(100 * time.Millisecond)
		for _, s := range w.servers {
			rules := w.talk(s).do("ACL", "LIST")
			for _, other := range w.servers {
				require.Contains(t, rules, "~"+other.name)
			}
		}
	})
}

// A server is down while a user is deleted and another one gets a password. It knows both when it belongs to the cluster again.
func TestScenarioAServerIsDownWhileUsersChange(t *testing.T) { // cluster:A1
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3, Snapshot: 8 << 10}, func(t *testing.T, w *World) {
		for i, s := range w.servers {
			c := w.talk(w.servers[(i+1)%3])
			require.Equal(t, "+OK", c.do("ACL", "SETUSER", "old", "on", ">secret"))
			w.pass(100 * time.Millisecond)
			s.crash(i == 0)
			require.Equal(t, ":1", c.do("ACL", "DELUSER", "old"))
			require.Equal(t, "+OK", c.do("ACL", "SETUSER", "new"+s.name, "on", ">secret"))
			s.start()
			w.until(restWithin, w.unrest)
			require.Equal(t, wrongPassword, w.login(s, "old", "secret"))
			require.Equal(t, "+OK", w.login(s, "new"+s.name, "secret"))
		}
	})
}

// All servers lose power, and only one returns. It knows the users before it accepts its first client.
func TestScenarioAServerAloneKnowsTheUsers(t *testing.T) { // cluster:A1
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		asked := w.servers[1]
		c := w.talk(asked)
		require.Equal(t, "+OK", c.do("ACL", "SETUSER", "old", "on", ">secret"))
		require.Equal(t, "+OK", c.do("ACL", "SETUSER", "app", "on", ">secret"))
		require.Equal(t, ":1", c.do("ACL", "DELUSER", "old"))
		require.Equal(t, "+OK", c.do("ACL", "SETUSER", "default", "off"))
		for _, s := range w.servers {
			s.crash(true)
		}
		asked.start()
		require.Equal(t, "-NOAUTH Authentication required.", w.talk(asked).do("PING"))
		require.Equal(t, "+OK", w.login(asked, "app", "secret"))
		require.Equal(t, wrongPassword, w.login(asked, "old", "secret"))
		w.pass(5 * time.Second)
		require.Equal(t, wrongPassword, w.login(asked, "old", "secret"))
	})
}

// A server that leaves its cluster has the users of its own settings again, and those of the next cluster when it joins one.
func TestScenarioAServerLeavesTheUsersBehind(t *testing.T) {
	runQuiet(t, Plan{Servers: 2, Shards: 1, Factor: 1}, func(t *testing.T, w *World) {
		stays, leaves := w.leaderOf(0), w.servers[0]
		if leaves == stays {
			leaves = w.servers[1]
		}
		require.Equal(t, "+OK", w.talk(stays).do("ACL", "SETUSER", "app", "on", ">secret"))
		w.pass(100 * time.Millisecond)
		require.Equal(t, "+OK", w.login(leaves, "app", "secret"))
		c := w.talk(leaves)
		require.Equal(t, "+OK", c.do("CLUSTER", "RESET"))
		require.Equal(t, wrongPassword, w.login(leaves, "app", "secret"))
		require.Equal(t, "+OK", c.do("ACL", "SETUSER", "mine", "on", ">secret"), "the server is a cluster of its own")
	})
}

// The first server of a cluster is asked for a user while it still waits for the second one.
func TestScenarioAUserComesBeforeTheCluster(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Bare: true, Seeds: 4}, func(t *testing.T, bare *nodetest.World) {
		w := newWorld(bare, Plan{Servers: 2, Shards: 1, Factor: 3, SyncMax: time.Millisecond, Segment: 256 << 10, Snapshot: 16 << 20})
		first, second := w.servers[w.Seed()%2], w.servers[(w.Seed()+1)%2]
		first.start()
		w.pass(time.Second)
		c := w.talk(first)
		require.Equal(t, "-ERR the cluster has no leader that could change users; nothing has changed", c.do("ACL", "SETUSER", "app", "on", ">secret"))
		second.start()
		w.until(restWithin, w.unrest)
		require.Equal(t, "+OK", c.do("ACL", "SETUSER", "app", "on", ">secret"))
		w.pass(100 * time.Millisecond)
		require.Equal(t, "+OK", w.login(second, "app", "secret"))
	})
}

func TestTheClusterDecidesAboutItsDefaultUser(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		c := w.talk(w.servers[0])
		require.Equal(t, "+OK", c.do("CONFIG", "SET", "requirepass", "own"))
		require.Equal(t, "+OK", c.do("ACL", "SETUSER", "app", "on"))
		w.pass(100 * time.Millisecond)
		require.Equal(t, "+PONG", w.talk(w.servers[1]).do("PING"), "requirepass counts on one server")
		require.Equal(t, "-NOAUTH Authentication required.", w.talk(w.servers[0]).do("PING"))
		require.Equal(t, "+OK", c.do("ACL", "SETUSER", "default", "resetpass", ">common"))
		w.pass(100 * time.Millisecond)
		for _, s := range w.servers {
			c := w.talk(s)
			require.Equal(t, "+OK", c.do("AUTH", "common"))
			require.Contains(t, c.do("CONFIG", "SET", "requirepass", "other"), "-ERR CONFIG SET failed (possibly related to argument 'requirepass') - the cluster has the user 'default'")
		}
	})
}

func TestANewPasswordWorksOnlyIfItSurvivesARestart(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		s := w.servers[0]
		c := w.talk(s)
		require.Equal(t, "+OK", c.say("CONFIG SET requirepass first"))
		require.Equal(t, "+OK", c.say("ACL SETUSER app on"))
		s.member.Node.RenewPassword("first", "second")
		assert.Equal(t, "+OK", w.login(s, "default", "second"))
		require.Equal(t, "+OK", c.say("ACL SETUSER default -flushall"))
		s.member.Node.RenewPassword("first", "third")
		w.pass(15 * time.Second)
		assert.Equal(t, wrongPassword, w.login(s, "default", "third"))
		assert.Equal(t, "+OK", w.login(s, "default", "second"), "applications may use it already")
		assert.Contains(t, c.say("HEALTH FINDINGS"), "password-ignored")
	})
}

func TestTheFirstChangeMayUndoAllUsersOfTheSettings(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		for _, s := range w.servers {
			s.member.Node.UpdateUsers(func(bare *acl.Users) (*acl.Users, error) { // as a user line does at the start
				own, faults := bare.Restore([]acl.Stored{{Name: "app", Rules: acl.Words("on >secret")}})
				return own, errors.Join(faults...)
			})
		}
		c := w.talk(w.servers[0])
		require.Equal(t, "+OK", w.login(w.servers[1], "app", "secret"))
		require.Equal(t, ":1", c.say("ACL DELUSER app"))
		w.pass(100 * time.Millisecond)
		for _, s := range w.servers {
			assert.Equal(t, wrongPassword, w.login(s, "app", "secret"))
			assert.False(t, s.member.OwnsDefault(), "requirepass still counts")
		}
	})
}

// restartWithUsers restarts a server with user lines, such as "app on >secret".
func (s *server) restartWithUsers(lines ...string) {
	var flags []string
	for _, line := range lines {
		flags = append(flags, "--user", line)
	}
	s.restartWith(flags...)
}

// loggedIn returns a connection of a user whose password is "secret".
func (w *World) loggedIn(t *testing.T, to *server, user string) *talk {
	c := w.talk(to)
	require.Equal(t, "+OK", c.do("AUTH", user, "secret"))
	return c
}

func TestTheFirstChangeKeepsTheClientsOfUnchangedUsers(t *testing.T) {
	const shop, old = "shop on >secret ~* &* +@all", "old on >secret +ping"
	for _, change := range []string{"SETUSER reports on >other", "SETUSER default -flushall", "DELUSER old", "LOAD"} {
		runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
			for _, s := range w.servers {
				s.restartWithUsers(shop, old)
			}
			var idle, listeners, workers, revoked []*talk
			for _, s := range w.servers {
				listener, worker := w.loggedIn(t, s, "shop"), w.loggedIn(t, s, "shop")
				listener.say("SUBSCRIBE orders")
				worker.send("BLPOP", "jobs", "0")
				listeners = append(listeners, listener)
				workers = append(workers, worker)
				idle = append(idle, w.loggedIn(t, s, "shop"))
				revoked = append(revoked, w.loggedIn(t, s, "old"))
			}
			w.pass(100 * time.Millisecond)

			asked := w.Rand.IntN(len(w.servers))
			if change == "LOAD" { // the simulated servers have no aclfile
				load := func(present *acl.Users) (*acl.Users, error) { return present.Load("", "user "+shop) }
				w.servers[asked].member.ChangeUsers(load, func(err error) { assert.NoError(t, err) })
			} else {
				require.Regexp(t, "^[+:]", idle[asked].say("ACL "+change))
			}
			w.pass(time.Second)

			w.talk(w.servers[0]).pipe("PUBLISH orders new", "RPUSH jobs job job job")
			for i, s := range w.servers {
				require.True(t, s.member.OwnsUsers(), change)
				require.False(t, idle[i].line.Ended(), change)
				assert.Equal(t, "+PONG", idle[i].say("PING"), change)
				assert.Equal(t, `["message" "orders" "new"]`, listeners[i].reply(2), change)
				assert.Equal(t, `["jobs" "job"]`, workers[i].reply(1), change)
				assert.Equal(t, !strings.HasPrefix(change, "SETUSER"), revoked[i].line.Ended(), change)
			}
		})
	}
}

func TestTheFirstChangeDisconnectsTheClientsOfUsersThatDifferBetweenNodes(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		asked, other := w.servers[0], w.servers[1]
		asked.restartWithUsers("same on >secret +ping", "wider on >secret ~* +@all", "renewed on >other +ping")
		other.restartWithUsers("same on >secret +ping", "wider on >secret +ping", "renewed on >secret +ping",
			"local on >secret +ping")
		names := []string{"same", "wider", "renewed", "local"}
		var clients []*talk
		for _, name := range names {
			clients = append(clients, w.loggedIn(t, other, name))
		}
		require.Equal(t, "+OK", w.talk(asked).say("ACL SETUSER reports on"))
		w.pass(time.Second)
		for i, name := range names {
			assert.Equal(t, name != "same", clients[i].line.Ended(), name)
		}
		assert.Equal(t, w.talk(asked).say("ACL LIST"), w.talk(other).say("ACL LIST"))
	})
}

func TestNoClientGainsPermissionsWhenItsServerLeavesTheCluster(t *testing.T) {
	runQuiet(t, Plan{Servers: 2, Shards: 1, Factor: 1}, func(t *testing.T, w *World) {
		stays := w.leaderOf(0)
		leaves := w.others(stays)[0]
		leaves.restartWithUsers("app on >secret ~* +@all")
		operator := w.talk(leaves)
		own := operator.say("ACL LIST")
		require.Equal(t, "+OK", operator.say("ACL SETUSER reports on"))
		require.Equal(t, "+OK", operator.say("ACL SETUSER app -@all"))
		restricted := w.loggedIn(t, leaves, "app")
		require.Equal(t, "+OK", operator.say("CLUSTER RESET"))
		w.pass(time.Second)
		assert.True(t, restricted.line.Ended())
		assert.Equal(t, own, operator.say("ACL LIST"))
	})
}

func TestAClientThatChangesItsOwnUserGetsTheReply(t *testing.T) {
	replies := map[string]string{"SETUSER admin >new": "+OK", "SETUSER admin off": "+OK", "DELUSER admin": ":1"}
	for change, want := range replies {
		runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
			for _, s := range w.servers {
				s.restartWithUsers("admin on >secret ~* &* +@all")
			}
			var clients []*talk
			for _, s := range w.servers {
				clients = append(clients, w.loggedIn(t, s, "admin"))
			}
			require.Equal(t, want, clients[w.Rand.IntN(len(clients))].say("ACL "+change), change)
			w.pass(time.Second)
			for i, s := range w.servers {
				assert.Equal(t, change == "DELUSER admin", clients[i].line.Ended(), change)
				assert.Equal(t, change == "SETUSER admin >new", w.login(s, "admin", "secret") == "+OK", change)
			}
		})
	}
}
