package clustertest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/node/nodetest"
	"duva/resp"
)

// restartGently restarts a server with SIGTERM, and waits until it is ready.
func (w *World) restartGently(s *server) {
	life := s.lives
	s.terminate()
	w.Await("the next process", restWithin, func() bool { return s.lives > life && s.member.Obstacle() == "" })
}

// The server closes its connections at each moment between a push and the reply to the pop.
func TestScenarioAJobSurvivesAnOrderlyStop(t *testing.T) {
	simtest.Slow(t)
	inBothKinds(t, 4, func(t *testing.T, w *World) {
		p := w.talk(w.leaderOf(0))
		p.say("XGROUP CREATE {bar}s g $ MKSTREAM")
		for _, tt := range []struct{ wait, push, take string }{
			{"BRPOP bar 0", "LPUSH bar job", "RPOP bar"},
			{"BLMOVE bar {bar}2 LEFT LEFT 0", "LPUSH bar job", "RPOP bar"},
			{"BZPOPMIN bar 0", "ZADD bar 1 job", "ZPOPMIN bar"},
			{"XREADGROUP GROUP g c BLOCK 0 STREAMS {bar}s >", "XADD {bar}s * job 1", "XREADGROUP GROUP g c STREAMS {bar}s >"},
		} {
			for _, s := range w.servers {
				for _, micros := range []time.Duration{0, 500, 1500, 3000, 6000} {
					c := w.talk(s)
					c.line.Send([]byte(tt.wait + "\r\n"))
					w.pass(10 * time.Millisecond)
					c.line.Send([]byte("PING\r\n"))
					w.After(micros*time.Microsecond, c.line.Shutdown)
					p.say(tt.push)
					w.Await("the end of the connection", time.Second, c.line.Ended)
					w.pass(20 * time.Millisecond)
					got := fmt.Sprint(c.replies, p.say(tt.take))
					require.Equal(t, 1, strings.Count(got, "job"), "%s at %s: %s", tt.wait, s.name, got)
					require.True(t, c.replies == nil || strings.Contains(c.replies[0], "job"), got)
				}
			}
		}
	})
}

// demand starts clients at a server that fail the run on any error or lost connection, unless the server stops.
func (w *World) demand(s *server) {
	for _, commands := range []string{
		"INCR bar", "INCR foo", "INCR c", "GET bar", "BLPOP jobs 0.2", "RPUSH jobs x", "SCAN 0",
		"WATCH w\r\nMULTI\r\nINCR w\r\nEXEC",
	} {
		var l *nodetest.Line
		left, life := 0, s.lives
		send := func() {
			if !w.healing && !l.Ended() {
				left = 1 + strings.Count(commands, "\n")
				l.Send([]byte(commands + "\r\n"))
			}
		}
		l = w.connect(s, func(r nodetest.Reply) {
			if r.Kind == resp.KindError {
				w.Failf("%s replies %q to %q", s.name, r.Raw, commands)
			}
			left--
			if left == 0 {
				w.rest(w.Plan.Think, send)
			}
		}, func() {
			if s.stopped != life {
				w.Failf("%s closes the connection during %q", s.name, commands)
			}
		})
		send()
	}
}

// roll restarts one server after the other, while each has clients.
func roll(t *testing.T, w *World) {
	w.Plan.Think = 400 * time.Millisecond
	m := w.newMessages()
	for _, s := range w.servers {
		w.demand(s)
	}
	for _, s := range w.servers {
		w.pass(w.upTo(time.Second))
		others := slices.DeleteFunc(slices.Clone(m.subscribers), func(c *subscriber) bool { return c.ended || c.at == s })
		w.restartGently(s)
		w.demand(s)
		w.pass(300 * time.Millisecond)
		for _, c := range others {
			require.False(t, c.ended, "a subscriber at %s is disconnected when %s restarts", c.at.name, s.name)
		}
	}
	w.healing = true
	w.pass(time.Second)
	assert.Empty(t, m.missing(true))
}

func TestScenarioARollingRestartCausesNoError(t *testing.T) {
	simtest.Slow(t)
	inBothKinds(t, 3, roll)
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3, Replicated: true, Volatile: true}, roll)
}

// A cache that is over half full takes snapshots when it stops, and their syncs stall the log of a slow disk.
func TestScenarioAStoppingNodeHandsOverBeforeItsSnapshots(t *testing.T) {
	simtest.Slow(t)
	for name, stop := range map[string]func(*server){
		"SIGTERM":  (*server).terminate,
		"SHUTDOWN": func(s *server) { s.w.talk(s).line.Send([]byte("SHUTDOWN\r\n")) },
	} {
		t.Run(name, func(t *testing.T) {
			inBothKinds(t, 3, func(t *testing.T, w *World) {
				w.fillThreeQuarters()
				slow := w.leaderOfKey("bar")
				c := w.talk(w.others(slow)[0])
				slow.slow = 1500 * time.Millisecond
				stop(slow)
				w.pass(500 * time.Millisecond)
				require.NotSame(t, slow, w.leaderOfKey("bar"))
				for i := range 20 {
					require.Equal(t, fmt.Sprint(":", i+1), c.say("INCR bar"))
					w.pass(100 * time.Millisecond)
				}
			})
		})
	}
}

func TestScenarioTheShutdownDelayPassesDuringTheSnapshots(t *testing.T) {
	simtest.Slow(t)
	inBothKinds(t, 3, func(t *testing.T, w *World) {
		w.fillThreeQuarters()
		s := w.leaderOf(0)
		w.ask(s, "CONFIG", "SET", "shutdown-delay", "4000")
		s.slow = 2 * time.Second
		s.terminate()
		assert.False(t, w.RunUntil(func() bool { return !s.up }, 4*time.Second), "the delay is cut short")
		assert.True(t, w.RunUntil(func() bool { return !s.up }, 3*time.Second), "the delay follows the snapshots")
	})
}

// fillThreeQuarters makes each server a cache that takes snapshots when it stops.
func (w *World) fillThreeQuarters() {
	w.until(restWithin, func() string { return w.unrest() + w.uneven() })
	c := w.talk(w.servers[0])
	for _, s := range w.servers {
		w.ask(s, "CONFIG", "SET", "maxmemory", "8mb", "maxmemory-policy", "allkeys-lru")
	}
	for i := range 96 {
		c.do("SETRANGE", fmt.Sprint("page:", i), "60000", "x")
	}
	w.pass(2 * time.Second)
}

func TestScenarioAStoppingNodeEndsWithoutALead(t *testing.T) {
	simtest.Slow(t)
	inBothKinds(t, 3, func(t *testing.T, w *World) {
		s := w.leaderOf(0)
		w.ask(s, "CONFIG", "SET", "shutdown-delay", "8000") // longer than a preferred leader waits for its shard
		s.terminate()
		w.pass(time.Second)
		assert.False(t, w.RunUntil(func() bool { return w.leaderOf(0) == s }, 7*time.Second))
	})
}

// Redisson knows only masters with slots. If one node led all shards and died, it would have no node to ask.
func TestScenarioAStoppingNodeSpreadsItsShards(t *testing.T) {
	simtest.Slow(t)
	const shards = 12
	runQuiet(t, Plan{Servers: 3, Shards: shards, Factor: 3}, func(t *testing.T, w *World) {
		w.until(restWithin, func() string { return w.unrest() + w.uneven() })
		for _, s := range w.servers {
			w.restartGently(s)
			led := map[*server]int{}
			for shard := range shards {
				led[w.leaderOf(shard)]++
			}
			for _, other := range w.others(s) {
				assert.GreaterOrEqual(t, led[other], shards/4, "%s after the restart of %s", other.name, s.name)
			}
		}
	})
}

// Redisson closes its connections to a master whose slots are all new, and never opens them again. It compares readings
// of CLUSTER NODES that are seconds apart, so each moment counts.
func TestScenarioNoMasterExchangesAllItsShardsInRollingRestarts(t *testing.T) {
	simtest.Slow(t)
	for _, p := range []Plan{{Servers: 3, Shards: 12}, {Servers: 3, Shards: 3}, {Servers: 5, Shards: 12}} {
		p.Factor = 3
		runQuiet(t, p, func(t *testing.T, w *World) {
			w.until(restWithin, func() string { return w.unrest() + w.uneven() })
			places := w.topology().Shards
			var watch func()
			watch = func() {
				inherits, owns := map[*server]bool{}, map[*server]bool{}
				for shard := range p.Shards {
					if s := w.leaderOf(shard); s != nil {
						own := places[shard].Preferred() == s.member.Self().Node
						inherits[s], owns[s] = inherits[s] || !own, owns[s] || own
					}
				}
				for _, s := range w.servers {
					if inherits[s] && !owns[s] {
						w.Failf("%s leads only the shards of other nodes, with %d servers", s.name, p.Servers)
					}
				}
				w.After(20*time.Millisecond, watch)
			}
			watch()
			for _, s := range w.servers {
				w.ask(s, "CONFIG", "SET", "shutdown-delay", "300")
			}
			for _, s := range slices.Concat(w.servers, w.servers) {
				w.restartGently(s)
			}
		})
	}
}

// The node with the fewest shards stops, too, so it refuses them.
func TestScenarioAStoppingNodePassesOverAnotherThatStops(t *testing.T) {
	const shards = 12
	runQuiet(t, Plan{Servers: 3, Shards: shards, Factor: 3}, func(t *testing.T, w *World) {
		w.until(restWithin, func() string { return w.unrest() + w.uneven() })
		for _, s := range w.servers[:2] {
			w.ask(s, "CONFIG", "SET", "shutdown-delay", "8000")
			s.terminate()
			w.pass(time.Second)
		}
		for shard := range shards {
			assert.True(t, w.leaderOf(shard) == w.servers[2], "shard %d", shard)
		}
	})
}

func TestScenarioAStoppingNodeRepeatsAFailedHandover(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		s, followers := w.roles()
		for _, f := range followers {
			w.net.clogs[wire{s.number, f.number}] = 600 * time.Millisecond
		}
		w.talk(s).send("SET", "k", "v") // no follower can lead without this entry
		w.pass(5 * time.Millisecond)
		s.terminate()
		w.pass(500 * time.Millisecond)
		w.net.heal()
		w.pass(time.Second)
		assert.True(t, slices.Contains(followers, w.leaderOf(0)))
	})
}

func TestScenarioTheLastDumpOfAMemberPausesNoWrites(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		require.NoError(t, leader.member.Node.SaveAtEnd())
		assert.Equal(t, "+OK", w.talk(followers[0]).say("SET k v"))
	})
}

func TestScenarioADrainCausesNoError(t *testing.T) {
	simtest.Slow(t)
	drain := func(t *testing.T, w *World) {
		old := w.leaderOf(0)
		holders := w.holders(&old.member.Audit().Groups[1])
		if w.Seed()%2 == 0 {
			old = holders[(slices.Index(holders, old)+1)%len(holders)]
		}
		w.Plan.Think = 10 * time.Millisecond
		for _, s := range w.servers {
			if s == old || !slices.Contains(holders, s) { // one loses its replica, and the other gets one
				w.demand(s)
			}
		}
		w.pass(100 * time.Millisecond)
		require.Equal(t, "+OK", w.talk(w.anyServer()).say("CLUSTER DRAIN "+old.id()))
		w.Await("the end of the replica", restWithin, func() bool { return old.member.Audit().Groups[1].View.Self == 0 })
		w.pass(100 * time.Millisecond)
		w.healing = true
		w.pass(6 * time.Second)
	}
	inBothKinds(t, 4, drain)
	runQuiet(t, Plan{Servers: 4, Shards: 1, Factor: 3, Replicated: true, Volatile: true}, drain)
}

func TestScenarioAllCommandsOfAReplicatedNodeWaitForAMajority(t *testing.T) {
	for _, servers := range []int{3, 4} { // the fourth has no replica
		runQuiet(t, Plan{Servers: servers, Shards: 1, Factor: 3, Replicated: true}, func(t *testing.T, w *World) {
			holders := w.holders(&w.leaderOf(0).member.Audit().Groups[1])
			w.talk(holders[0]).say("RPUSH jobs 1 2")
			paused := holders[w.Seed()%2:][:2]
			for _, s := range paused {
				s.host.Pause(3500 * time.Millisecond)
			}
			w.pass(1200 * time.Millisecond)
			var waiting []*talk
			var commands []string
			for _, s := range w.servers {
				for command := range strings.SplitSeq("GET k,SET k v,WATCH k,SCAN 0,KEYS *,BLPOP jobs 0,FT._LIST", ",") {
					if !slices.Contains(paused, s) {
						c := w.talk(s)
						c.send(strings.Fields(command)...)
						waiting = append(waiting, c)
						commands = append(commands, command)
					}
				}
			}
			w.pass(4 * time.Second)
			for i, c := range waiting {
				assert.NotRegexp(t, "^-", c.reply(0), commands[i])
			}
		})
	}
}

func TestScenarioClientsDoNotWaitForANewReplica(t *testing.T) {
	runQuiet(t, Plan{Servers: 4, Shards: 1, Factor: 3, Replicated: true}, func(t *testing.T, w *World) {
		c := w.talk(w.beginSlowMove(t))
		for i := range 8 {
			w.pass(250 * time.Millisecond)
			require.Equal(t, fmt.Sprint(":", i+1), c.say("INCR n"))
		}
	})
}

func TestScenarioReadOnlyClientsAreSentAwayFromANewReplica(t *testing.T) {
	runQuiet(t, Plan{Servers: 4, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		c := w.talk(w.beginSlowMove(t))
		require.Equal(t, "+OK", c.say("READONLY"))
		for range 8 {
			w.pass(250 * time.Millisecond)
			require.Regexp(t, "^-MOVED ", c.say("STRLEN 0"))
		}
	})
}

// beginSlowMove fills the only shard, and returns the server that has just got a new replica of it. That replica needs
// several seconds to catch up.
func (w *World) beginSlowMove(t *testing.T) *server {
	holders, c := w.holders(&w.leaderOf(0).member.Audit().Groups[1]), w.talk(w.leaderOf(0))
	spare := w.servers[slices.IndexFunc(w.servers, func(s *server) bool { return !slices.Contains(holders, s) })]
	for i := range 32 {
		require.Equal(t, "+OK", c.do("SET", fmt.Sprint(i), strings.Repeat("v", 8<<10)))
	}
	spare.inlet.rate = 32 << 10
	require.Equal(t, "+OK", c.say("CLUSTER DRAIN "+holders[0].id()))
	w.Await("a new replica", restWithin, func() bool { return spare.member.Audit().Groups[1].View.Self != 0 })
	return spare
}
