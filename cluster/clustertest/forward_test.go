package clustertest

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// plain returns a client of a server that knows no clusters.
func (w *World) plain(to *server) *talk {
	c := w.talk(to)
	c.line.Forward()
	return c
}

// exec sends a transaction and returns the reply to EXEC.
func (t *talk) exec(commands ...string) string {
	t.do("MULTI")
	for _, command := range commands {
		if reply := t.do(strings.Fields(command)...); reply != "+QUEUED" {
			return t.do("DISCARD") + reply
		}
	}
	return t.do("EXEC")
}

// lead lets a server lead a shard, and waits until all others know that.
func (w *World) lead(shard int, next *server) {
	if w.leaderOf(shard) == next {
		return
	}
	w.talk(next).do("CLUSTER", "FAILOVER")
	w.until(restWithin, func() string {
		if w.leaderOf(shard) != next {
			return next.name + " does not lead the shard yet"
		}
		return w.unrest()
	})
}

func TestForwardedTransactions(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 2, Factor: 3}, func(t *testing.T, w *World) {
		for i, s := range w.servers {
			c, three, other := w.plain(s), w.plain(s), w.plain(w.servers[(i+1)%3])
			three.do("HELLO", "3")
			for _, key := range []string{"foo", "bar"} {
				require.Equal(t, `[+OK +PONG :2 "2" "me" :1]`, c.exec("SET "+key+" 1", "PING", "INCR "+key, "GET "+key, "ECHO me", "DEL "+key))
				require.Equal(t, `[:1 ~["x"] nil]`, three.exec("SADD "+key+" x", "SMEMBERS "+key, "GET none"+"{"+key+"}"))
				require.Equal(t, `[:1 -ERR value is not an integer or out of range +OK nil]`, c.exec("DEL "+key, "SETRANGE "+key+" x x", "SELECT 0", "GET "+key))
				require.Equal(t, "-CROSSSLOT Keys in request don't hash to the same slot", c.exec("GET "+key, "GET other"))

				require.Equal(t, "+OK", c.do("WATCH", key))
				require.Equal(t, "[:1]", c.exec("INCR "+key))
				require.Equal(t, "+OK", c.do("WATCH", "{"+key+"}2", key))
				require.Equal(t, "+OK", c.do("WATCH", "{"+key+"}3"))
				require.Equal(t, ":2", other.do("INCR", key))
				require.Equal(t, "nil", c.exec("INCR "+key), "the key has changed")
				require.Equal(t, "[:3]", c.exec("INCR "+key), "EXEC ends the watch")
				require.Equal(t, "+OK", c.do("WATCH", key))
				require.Equal(t, ":4", c.do("INCR", key))
				require.Equal(t, "nil", c.exec("PING"), "its own commands count, too")
				require.Equal(t, "+OK", c.do("WATCH", key))
				require.Equal(t, ":5", c.do("INCR", key))
				require.Equal(t, "+OK", c.do("UNWATCH"))
				require.Equal(t, "[:6]", c.exec("INCR "+key))
				require.Equal(t, "[+OK]", c.exec("SET "+key+" 0"))
				require.Equal(t, ":1", c.do("DEL", key))
			}
		}
	})
}

// Only the leader of the keys runs the transaction. Other commands need the node of the client.
func TestForwardedTransactionsHaveNoCommandsForAllKeys(t *testing.T) {
	runQuiet(t, Plan{Servers: 2, Shards: 1, Factor: 2}, func(t *testing.T, w *World) {
		for _, s := range w.servers {
			c, want := w.plain(s), "[+OK :1]"
			if s != w.leaderOf(0) {
				want = "-ERR a transaction for keys of another node cannot have commands for all keys, such as DBSIZE and FLUSHALL"
			}
			require.Equal(t, want, c.exec("SET foo 1", "DBSIZE"))
		}
	})
}

// Nobody can tell whether a watched key has changed if its leader has.
func TestAWatchEndsWithTheLead(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		for range 2 {
			for from := range w.servers {
				for to := range w.servers {
					if from == to {
						continue
					}
					w.lead(0, w.servers[from])
					var all []*talk
					for _, s := range w.servers {
						once, twice := w.plain(s), w.plain(s)
						require.Equal(t, "+OK", once.do("WATCH", "foo"))
						require.Equal(t, "+OK", twice.do("WATCH", "foo"))
						all = append(all, once, twice)
					}
					w.lead(0, w.servers[to])
					for i, c := range all {
						if i%2 == 1 {
							require.Equal(t, "+OK", c.do("WATCH", "foo"))
						}
						require.Equal(t, "nil", c.exec("SET foo 1"), "client %d", i)
						require.Equal(t, "+OK", c.do("WATCH", "foo"))
						require.Equal(t, "[+OK]", c.exec("SET foo 2"))
					}
				}
			}
		}
	})
}

// The leader of a shard changes again and again while clients that know no clusters use its keys.
func TestForwardedCommandsFollowTheLeader(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		commands := []string{"INCR n", "BLPOP none 0.02", "GET n", "XREAD BLOCK 30 STREAMS none $", "MULTI", "INCR n", "EXEC", "WATCH n", "UNWATCH", "BRPOP none 0.001"}
		var all []*talk
		for _, s := range w.servers {
			for first := range commands {
				if commands[first] == "INCR n" && first > 0 || commands[first] == "EXEC" {
					continue
				}
				c := w.plain(s)
				all = append(all, c)
				for i := range 20 * len(commands) {
					c.send(strings.Fields(commands[(first+i)%len(commands)])...)
				}
			}
		}
		for i := range 20 {
			w.talk(w.servers[i%3]).do("CLUSTER", "FAILOVER")
			w.pass(50 * time.Millisecond)
		}
		for _, c := range all {
			c.reply(20*len(commands) - 1)
			for _, reply := range c.replies {
				require.False(t, strings.HasPrefix(reply, "-"), reply)
			}
		}
	})
}
