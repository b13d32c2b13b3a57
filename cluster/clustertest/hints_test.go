package clustertest

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// blockAt returns a new client of a server that is blocked in a command.
func (w *World) blockAt(s *server, command string) *talk {
	c := w.talk(s)
	c.send(strings.Fields(command)...)
	w.pass(50 * time.Millisecond)
	return c
}

func TestScenarioEvictionSeesTheReadsOfOtherNodes(t *testing.T) {
	simtest.Slow(t)
	for _, policy := range []string{"allkeys-lru", "allkeys-lfu", "allkeys-lhd"} {
		t.Run(policy, func(t *testing.T) {
			runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
				leader, followers := w.roles()
				writer, reader := w.talk(leader), w.talk(followers[0])
				reader.sayAll("SELECT 3;CONFIG SET maxmemory-policy " + policy)
				writer.say("SELECT 3")
				const keys, hot = 200, "0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15"
				for i := range keys {
					writer.do("SET", strconv.Itoa(i), strings.Repeat("v", 10_000))
				}
				w.pass(time.Second)
				reader.say("TOUCH " + hot)
				w.pass(300 * time.Millisecond)
				require.Equal(t, "+OK", w.talk(followers[1]).say("CONFIG SET maxmemory 1500kb"))
				w.pass(time.Second)
				left, err := strconv.Atoi(writer.say("DBSIZE")[1:])
				require.NoError(t, err)
				require.Less(t, left, keys*3/4, "the limit of any node counts")
				require.Equal(t, ":16", writer.say("EXISTS "+hot))
			})
		})
	}
}

func TestScenarioEvictionSeesTheFirstReadsOfANodeThatHasStarted(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		writer, reader := w.talk(leader), followers[0]
		writer.say("CONFIG SET maxmemory-policy allkeys-lru")
		const hot = "0 1 2 3 4 5 6 7"
		for i := range 200 {
			writer.do("SET", strconv.Itoa(i), strings.Repeat("v", 10_000))
		}
		w.pass(time.Second)
		reader.crash(false)
		reader.flags = []string{"--maxmemory-policy", "allkeys-lru"}
		reader.start()
		w.pass(50 * time.Millisecond)
		require.Equal(t, ":8", w.talk(reader).say("TOUCH "+hot))
		w.pass(300 * time.Millisecond)
		writer.say("CONFIG SET maxmemory 1500kb")
		w.pass(time.Second)
		require.NotEqual(t, ":200", writer.say("DBSIZE"))
		require.Equal(t, ":8", writer.say("EXISTS "+hot))
	})
}

func TestScenarioBlockedClientsOfAllNodesAreServedInOrder(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		w.talk(w.servers[0]).say("XGROUP CREATE s g $ MKSTREAM")
		for i, tt := range []struct{ pop, push string }{
			{"BLPOP none l 0", "RPUSH l %s"},
			{"BLMOVE l done LEFT LEFT 0", "EVAL redis.call('RPUSH','l',ARGV[1]) 0 %s"},
			{"BLMPOP 0 1 l LEFT COUNT 9", "RPUSH l %s x x x x x x"},
			{"BZPOPMIN z 0", "ZADD z 1 %s"},
			{"BZPOPMAX z 0", "EVAL redis.call('ZADD',KEYS[1],1,ARGV[1]) 1 z %s"},
			{"XREADGROUP GROUP g c BLOCK 0 STREAMS s >", "XADD s * f %s"},
		} {
			var waiters []*talk
			for _, at := range []int{0, 1, 2, 2, 1, 0} {
				waiters = append(waiters, w.blockAt(w.servers[at], tt.pop))
			}
			pusher := w.talk(w.servers[i%3])
			for n, c := range waiters {
				job := fmt.Sprint("job", n)
				pusher.say(fmt.Sprintf(tt.push, job))
				require.Contains(t, c.reply(0), job, tt.pop)
			}
		}
	})
}

func TestScenarioANewPopDoesNotOvertakeTheWaiterOfAnotherNode(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		waiter := w.blockAt(followers[0], "BLPOP lock 0")
		followers[1].restartWith() // it has to ask for the tickets
		for _, s := range []*server{followers[1], leader} {
			holder := w.talk(s)
			holder.send("RPUSH", "lock", "token")
			holder.send("BLPOP", "lock", "0.1")
			require.Equal(t, "nil", holder.reply(1))
			require.Equal(t, `["lock" "token"]`, waiter.reply(0))
			waiter = w.blockAt(followers[0], "BLPOP lock 0")
		}
	})
}

func TestScenarioTheWaiterOfALostNodeKeepsNoElement(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		w.blockAt(followers[0], "BLPOP jobs 0")
		w.isolate(followers[0])
		c := w.talk(leader)
		c.sayAll("RPUSH jobs a b;RPUSH other c")
		began := w.Elapsed()
		require.Equal(t, `["jobs" "a"]`, c.say("BLPOP jobs 0"))
		require.Contains(t, c.say("BLPOP jobs x"), "-ERR timeout")
		require.Equal(t, `["other" "c"]`, c.say("BLPOP jobs other 0"))
		require.Less(t, w.Elapsed()-began, 200*time.Millisecond, "there was enough for both")
		require.Equal(t, `["jobs" "b"]`, c.say("BLPOP jobs 0.01"), "the timeout must not hide the element")
		require.Less(t, w.Elapsed()-began, 700*time.Millisecond)
	})
}

func TestScenarioAWaiterThatLosesOneKeyGetsAnother(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		for _, s := range followers {
			waiter, pusher := w.blockAt(s, "BLPOP a b 0"), w.talk(leader)
			pusher.send("RPUSH", "a", "1")
			pusher.send("BLMOVE", "b", "b", "LEFT", "LEFT", "x") // it ends the round
			pusher.send("LMOVE", "a", "b", "LEFT", "LEFT")       // while the pop from a is in flight
			require.Contains(t, waiter.reply(0), `"1"`)
		}
	})
}

func TestScenarioTheOnlyNodeWithBlockedClientsSendsFewHints(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		leader, _ := w.roles()
		frames := func(command ...string) int {
			before := w.Frames
			for range 200 {
				w.talk(leader).send(command...)
				w.pass(time.Millisecond)
			}
			return int(w.Frames - before)
		}
		idle := frames("PING")
		require.Less(t, frames("BLPOP", "jobs", "0")-idle, 100)
	})
}

func TestScenarioAWaiterOfAnotherNodeHurriesTheHints(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		block := func(s *server, key string) *talk {
			c := w.talk(s)
			c.send("BLPOP", key, "1")
			w.pass(2 * time.Millisecond)
			return c
		}
		block(followers[0], "other") // its hint begins the long rest
		older := block(followers[0], "jobs")
		block(leader, "jobs")
		w.talk(leader).say("RPUSH jobs a")
		require.Equal(t, `["jobs" "a"]`, older.reply(0))
	})
}

// A node announces its blocked clients less often while no other node has any.
func TestScenarioANodeAnnouncesItsWaitersAsSoonAsItHearsOfARival(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		first, older, rival, pusher := w.talk(followers[0]), w.talk(followers[0]), w.talk(leader), w.talk(leader)
		w.pass(time.Second)
		first.send("BLPOP", "other", "0")
		w.pass(2 * time.Millisecond)
		older.send("BLPOP", "lock", "1")
		w.pass(2 * time.Millisecond)
		rival.send("BLPOP", "lock", "1")
		w.pass(4 * time.Millisecond)
		pusher.say("RPUSH lock token")
		require.Equal(t, `["lock" "token"]`, older.reply(0))
	})
}
