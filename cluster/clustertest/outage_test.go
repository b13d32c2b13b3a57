package clustertest

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
)

// runRested runs random clusters at rest, in which each of three or five servers has a replica of each shard. The
// usual plans have overlapping faults, so their clients must accept any delay.
func runRested(t *testing.T, f func(t *testing.T, w *World)) {
	nodetest.Run(t, nodetest.Options{Bare: true, Usual: 50, Seeds: 100}, func(t *testing.T, bare *nodetest.World) {
		d, servers := DrawPlan(bare), 3+2*bare.Rand.IntN(2)
		w := StartQuiet(bare, Plan{
			Servers: servers, Factor: servers, Shards: min(d.Shards, 2), Replicated: d.Replicated, Reads: d.Reads,
			SyncMax: d.SyncMax, Segment: d.Segment, Snapshot: d.Snapshot, Distance: d.Distance,
		})
		if !w.Failed() {
			f(t, w)
		}
	})
}

func TestSimulatedFailoversNeedNoOperator(t *testing.T) { // seed:V1
	runRested(t, func(t *testing.T, w *World) {
		require.Equal(t, "+OK\r\n", w.insist("SET", "k", "1"))
		old := w.leaderOfKey("k")
		w.lose(old)
		if len(w.servers) == 5 {
			w.lose(w.anyServer())
		}
		w.pass(calmTime)
		require.Equal(t, ":2", w.talk(w.successor(w.shardOfKey("k"), old)).say("INCR k"))
	})
}

func (w *World) shardOfKey(key string) int {
	layout := w.topology().Layout()
	return layout.Shard(layout.Slot([]byte(key)))
}

func (w *World) leaderOfKey(key string) *server { return w.leaderOf(w.shardOfKey(key)) }

// lose cuts a server off, kills it, or cuts its power.
func (w *World) lose(s *server) {
	if w.OneIn(3) {
		w.isolate(s)
	} else if s.up {
		s.crash(w.OneIn(2))
	}
}

// queueTransaction returns a connection with a transaction that only needs its EXEC, and that must run on the leader.
func queueTransaction(t *testing.T, w *World, at *server, command string) *talk {
	c := w.talk(at)
	if w.Plan.Replicated {
		require.Equal(t, "+OK", c.say("WATCH k")) // otherwise a follower runs the transaction itself
	} else {
		c.line.Forward() // otherwise a follower replies with MOVED
	}
	require.Equal(t, []string{"+OK", "+QUEUED"}, c.pipe("MULTI", command))
	return c
}

// requireEachFormRefused writes and reads the key k as single commands, and in pipelines, transactions and scripts.
// Each form has its own connection, so that they all wait for a leader at the same time.
func requireEachFormRefused(t *testing.T, w *World, at *server) {
	const (
		refused = `-CLUSTERDOWN.*\n`
		// A node that knows no leader for a slot already refuses to queue its commands.
		aborted = `\+OK\n((\+QUEUED\n)+` + refused + `|(` + refused + `)+-EXECABORT.*\n)`
	)
	forms := []struct{ commands, want string }{
		{"SET k during", refused},
		{"GET k", refused},
		{"SET k during;GET k;DEL k", refused + refused + refused},
		{"MULTI;SET k during;GET k;EXEC", aborted},
		{"MULTI;GET k;EXEC", aborted},
		{`EVAL "return redis.call('SET', KEYS[1], 'during')" 1 k`, refused},
		{`EVAL_RO "return redis.call('GET', KEYS[1])" 1 k`, refused},
	}
	var clients []*talk
	for _, form := range forms {
		c := w.talk(at)
		c.line.Send([]byte(strings.ReplaceAll(form.commands+";", ";", "\r\n")))
		clients = append(clients, c)
	}
	for i, form := range forms {
		clients[i].reply(strings.Count(form.commands, ";"))
		require.Regexp(t, "^"+form.want+"$", strings.Join(clients[i].replies, "\n")+"\n", form.commands)
	}
}

func TestSimulatedOutagesRefuseCommandsAndLoseNothing(t *testing.T) {
	runRested(t, func(t *testing.T, w *World) {
		require.Equal(t, "+OK\r\n", w.insist("SET", "k", "before"))
		w.pass(time.Second)
		order := w.Rand.Perm(len(w.servers))
		survivor := w.servers[order[0]]
		early, late := queueTransaction(t, w, survivor, "GET k"), queueTransaction(t, w, survivor, "SET k during")
		for _, i := range order[len(order)/2:] {
			w.pass(w.upTo(300 * time.Millisecond))
			w.lose(w.servers[i])
		}
		earlyExec := early.send("EXEC") // the survivor has not noticed the outage yet, and a lease may still hold
		w.pass(calmTime)
		lateExec := late.send("EXEC")
		requireEachFormRefused(t, w, survivor)
		// A change of leader aborts a transaction with WATCH.
		require.Regexp(t, `^(-CLUSTERDOWN|\["before"\]$|nil$)`, early.reply(earlyExec))
		require.Regexp(t, "^-CLUSTERDOWN", late.reply(lateExec))
		c := w.talk(survivor)
		require.Equal(t, "+OK", c.say("CONFIG SET reads local"))
		c.say("READONLY")
		require.Equal(t, `"before"`, c.say("GET k"))

		w.net.heal()
		for _, s := range w.servers {
			if !s.up {
				s.start()
			}
		}
		w.until(restWithin, w.unrest)
		require.Equal(t, "$6\r\nbefore\r\n", w.insist("GET", "k"))
	})
}

func TestSimulatedKeysExpireInTimeBesideAWrongClock(t *testing.T) {
	const (
		ttl       = 2 * time.Second
		promised  = 500 * time.Millisecond
		roundTrip = 100 * time.Millisecond // the nodes learn each other's clocks over the network
	)
	runRested(t, func(t *testing.T, w *World) {
		w.pass(2 * time.Second) // the servers hear each other's clocks
		wrong := w.anyServer()
		if w.OneIn(2) {
			wrong = w.leaderOfKey("k")
		}
		jump := w.upTo([]time.Duration{time.Second, 3 * time.Second, day}[w.Rand.IntN(3)])
		if w.OneIn(2) {
			jump = -jump
		}
		sent := w.Elapsed()
		require.Equal(t, "+OK\r\n", w.insist("SET", "k", "v", "PX", strconv.FormatInt(ttl.Milliseconds(), 10)))
		acknowledged := w.Elapsed()
		w.After(w.upTo(ttl), func() { wrong.host.Ahead = jump })
		for !w.Failed() {
			asked := w.Elapsed()
			if w.insist("EXISTS", "k") == ":0\r\n" {
				require.Greater(t, w.Elapsed(), sent+ttl-promised-roundTrip, "early after a jump of %v", jump)
				return
			}
			require.Less(t, asked, acknowledged+ttl+promised+roundTrip, "late after a jump of %v", jump)
			w.pass(20 * time.Millisecond)
		}
	})
}
