package clustertest

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/level"
	"duva/cluster/node/nodetest"
)

var (
	replicatedWithHome = Plan{Servers: 3, Shards: 1, Factor: 3, Replicated: true, SpreadKeys: "cache:*"}
	homeOnThreeOfFour  = Plan{Servers: 4, Shards: 1, Factor: 3, SpreadKeys: "cache:*", Events: sessionEvents}
)

func (w *World) homeShard() int { return w.topology().Layout().Shard(0) }

// withoutHome returns a server that has no replica of the only shard.
func (w *World) withoutHome() *server {
	return w.servers[slices.IndexFunc(w.servers, func(s *server) bool { return s.report(1).View.Last == 0 })]
}

func (w *World) listen(at *server, pattern string) *talk {
	c := w.talk(at)
	c.do("PSUBSCRIBE", pattern)
	return c
}

// check ends the writes, and checks that so many listeners have connected, and lack no event.
func (e *sessions) check(t *testing.T, listeners int) {
	e.w.pass(time.Second)
	e.w.healing = true
	e.w.soon(e.missing)
	require.Positive(t, e.acknowledged)
	require.Equal(t, listeners, len(e.listeners))
}

func TestAListenerHearsExpiredSessionsAtEachNodeAfterASplit(t *testing.T) { // conv:P4
	runQuiet(t, replicatedWithHome, func(t *testing.T, w *World) {
		w.splitBeside(t, 0, func() {})
		w.newServer().start()
		w.settle()
		const channel = "__keyevent@0__:expired"
		var listeners []*talk
		for _, s := range w.servers {
			listeners = append(listeners, w.listen(s, channel))
		}
		c := w.talk(w.servers[0])
		c.say("CONFIG SET notify-keyspace-events Ex")
		var want []string
		for _, s := range w.servers {
			w.ask(s, "CLUSTER", "FAILOVER")
			require.Equal(t, "+OK", c.do("SET", s.name, "ann", "PX", "50"))
			want = append(want, fmt.Sprintf(`["pmessage" %q %[1]q %q]`, channel, s.name))
			w.pass(500 * time.Millisecond)
		}
		for _, l := range listeners {
			assert.Equal(t, want, l.replies[1:])
		}
	})
}

func TestAnEventOfTheHomeNamesItsDatabaseAtEachNode(t *testing.T) { // conv:P4
	runQuiet(t, homeOnThreeOfFour, func(t *testing.T, w *World) {
		var listeners []*talk
		for _, s := range w.servers {
			listeners = append(listeners, w.listen(s, "__keyspace@*"))
		}
		w.talk(w.servers[0]).inOnePipeline("SELECT 1", "SET session ann", "DEL session")
		w.pass(time.Second)
		for _, l := range listeners {
			assert.Equal(t, []string{`["pmessage" "__keyspace@*" "__keyspace@1__:session" "del"]`}, l.replies[1:])
		}
	})
}

func TestTheEventsOfACommandHaveTheOrderOfRedis(t *testing.T) { // conv:P1
	runQuiet(t, homeOnThreeOfFour, func(t *testing.T, w *World) {
		listener := w.listen(w.withoutHome(), "__keyspace@*")
		w.talk(w.servers[0]).inOnePipeline("SET a 1 EX 60", "RENAME a b", "DEL b")
		w.pass(time.Second)
		assert.Regexp(t, "expire.*rename_from.*rename_to.*del", fmt.Sprint(listener.replies))
	})
	t.Run("standalone", func(t *testing.T) {
		o := nodetest.Options{Cores: 4, Usual: 30, Seeds: 30}
		o.Settings = []string{"--shards", "16", "--notify-keyspace-events", "E$"}
		nodetest.Run(t, o, requireEventsInTheOrderOfWrites)
	})
}

// requireEventsInTheOrderOfWrites writes random keys, which belong to several shard actors, in a single command, a
// transaction, a script, and a script in a transaction.
func requireEventsInTheOrderOfWrites(t *testing.T, w *nodetest.World) {
	const script = "for _, key in ipairs(KEYS) do redis.call('SET', key, 'v') end"
	var heard []string
	listener := w.Line(w.Host(), w.Node, func() time.Duration { return w.UpTo(time.Millisecond) },
		func(r nodetest.Reply) { heard = append(heard, string(r.List[2].Text)) }, func() {})
	listener.Send([]byte("SUBSCRIBE __keyevent@0__:set\r\n"))
	w.RunFor(time.Second)

	var keys []string
	var sets [][]string
	mset := []string{"MSET"}
	for _, n := range w.Rand.Perm(100)[:12] {
		key := strconv.Itoa(n)
		keys = append(keys, key)
		sets = append(sets, []string{"SET", key, "v"})
		mset = append(mset, key, "v")
	}
	eval := func(keys []string) [][]string {
		return [][]string{append([]string{"EVAL", script, strconv.Itoa(len(keys))}, keys...)}
	}
	multi, exec := [][]string{{"MULTI"}}, [][]string{{"EXEC"}}
	for _, commands := range [][][]string{
		{mset},
		slices.Concat(multi, sets, exec),
		eval(keys),
		slices.Concat(multi, sets[:3], eval(keys[3:9]), sets[9:], exec),
	} {
		heard = nil
		w.Pipeline(commands...).Wait()
		w.RunFor(100 * time.Millisecond)
		assert.Equal(t, keys, heard, commands)
	}
}

func TestScenarioListenersStayThroughSplitsFailoversAndMoves(t *testing.T) { // conv:P4
	simtest.Slow(t)
	for _, factor := range []int{1, 3} {
		p := replicatedWithHome
		p.Servers, p.Factor, p.Events, p.Think = factor, factor, sessionEvents, 50*time.Millisecond
		p.Snapshot = 4 << 10
		runQuiet(t, p, func(t *testing.T, w *World) {
			e := w.newSessions()
			for range 2 {
				w.pass(500 * time.Millisecond)
				w.splitBeside(t, w.homeShard(), func() {})
				w.settle()
			}
			added := w.newServer()
			added.start()
			w.settle()
			e.listenAt(added)
			drained := w.leaderOf(w.homeShard())
			require.Equal(t, "+OK", w.talk(added).say("CLUSTER DRAIN "+drained.id()))
			w.settle()
			require.NotSame(t, drained, w.leaderOf(w.homeShard()))
			if factor > 1 {
				w.cutLink(drained, w.leaderOf(w.homeShard()))
				w.pass(longestStall)
				w.leaderOf(w.homeShard()).crash(true)
			}
			e.check(t, len(w.servers))
		})
	}
}

func TestOnlyTheLeaderPublishesEventsOfSpreadKeysBesideTheHome(t *testing.T) {
	runQuiet(t, homeOnThreeOfFour, func(t *testing.T, w *World) {
		for _, s := range w.servers {
			l := w.listen(s, "__keyspace@0__:*")
			w.talk(s).pipe("SET cache:1 v", "SET job v", "DEL cache:1", "DEL job")
			w.pass(100 * time.Millisecond)
			heard := fmt.Sprint(l.replies)
			assert.Equal(t, 1, strings.Count(heard, "job"))
			assert.Equal(t, s == w.leaderOf(0), strings.Contains(heard, "cache:1"))
		}
	})
}

func TestScenarioOnlyListenersOfTheHomeAreDisconnectedWhenItsEventsAreGone(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, homeOnThreeOfFour, func(t *testing.T, w *World) {
		far, c := w.withoutHome(), w.talk(w.leaderOf(0))
		gone := []*talk{w.listen(far, "__keyspace@0__:*"), w.listen(far, "__keyevent@0__:del")}
		stay := []*talk{w.listen(far, "__keyspace@*__:cache:*"), w.listen(far, "news")}
		w.isolate(far)
		c.do("EVAL", "for i = 1, 300 do redis.call('SET', KEYS[1], '') redis.call('DEL', KEYS[1]) end",
			"1", strings.Repeat("k", 32<<10))
		w.net.heal()
		w.pass(3 * time.Second)
		for i := range gone {
			assert.True(t, gone[i].line.Ended())
			assert.False(t, stay[i].line.Ended())
		}
		w.Plan.Think = 100 * time.Millisecond
		w.newSessions().check(t, len(w.servers))
	})
}

func TestScenarioAStartDisconnectsOnlyTheListenersThatMissAnEvent(t *testing.T) {
	runQuiet(t, homeOnThreeOfFour, func(t *testing.T, w *World) {
		far, c := w.withoutHome(), w.talk(w.leaderOf(0))
		far.crash(false)
		w.isolate(far)
		far.start()
		before := w.listen(far, "__keyspace@0__:*")
		c.pipe("SET missed v", "DEL missed")
		far.host.Suspend(150 * time.Millisecond) // by the monotonic clock, the listener is now younger than the event
		w.pass(200 * time.Millisecond)
		after := w.listen(far, "__keyspace@0__:*")
		w.net.heal()
		w.pass(3 * time.Second)
		assert.True(t, before.line.Ended())
		require.False(t, after.line.Ended())
		c.pipe("SET heard v", "DEL heard")
		assert.Contains(t, after.reply(1), "heard")
	})
}

func TestScenarioARestartPublishesNoEventOfTheHomeAgain(t *testing.T) { // conv:P4
	runAtLevel(t, level.Floor, homeOnThreeOfFour, func(t *testing.T, w *World) {
		w.talk(w.servers[0]).pipe("SET job v", "DEL job")
		w.settle() // a new process would adopt the position of a peer that has yet to apply these
		for _, s := range w.servers {
			s.upgrade()
			early := w.listen(s, "__keyspace@0__:*")
			w.settle()
			assert.Len(t, early.replies, 1)
		}
		w.Plan.Think = 100 * time.Millisecond
		w.newSessions().check(t, len(w.servers))
	})
}

func TestScenarioListenersHearAHomeThatBeginsAnew(t *testing.T) {
	simtest.Slow(t)
	for _, servers := range []int{3, 5} { // the whole cluster begins anew, or only the shard
		p := homeOnThreeOfFour
		p.Servers, p.Volatile, p.Reckless, p.Think = servers, true, true, 20*time.Millisecond
		runQuiet(t, p, func(t *testing.T, w *World) {
			w.until(restWithin, w.unsettled)
			w.newSessions().check(t, servers)
			for _, s := range w.holders(w.leaderOf(0).report(1))[:2] {
				s.crash(false)
				s.start()
			}
			w.pass(calmTime)
			w.until(restWithin, w.unsettled)
			w.healing, w.Plan.Think = false, 200*time.Millisecond
			w.newSessions().check(t, servers)
		})
	}
}
