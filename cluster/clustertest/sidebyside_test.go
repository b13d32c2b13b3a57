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
)

// runSideBySide runs a test with a client of a sharded cluster whose first server forwards commands.
func runSideBySide(t *testing.T, f func(t *testing.T, w *World, c *talk)) {
	runQuiet(t, Plan{Servers: 3, Shards: 6, Factor: 3, Distance: 3 * time.Millisecond}, func(t *testing.T, w *World) {
		w.spreadLeaders(t)
		c := w.talk(w.servers[0])
		require.Equal(t, "+OK", c.say("CONFIG SET redirect forward"))
		f(t, w, c)
	})
}

// spreadLeaders waits until no server leads more than its share of the shards.
func (w *World) spreadLeaders(t *testing.T) {
	w.until(restWithin, func() string {
		led := map[*server]int{}
		for shard := range w.Plan.Shards {
			s := w.leaderOf(shard)
			if led[s]++; s == nil || led[s] > max(1, w.Plan.Shards/w.Plan.Servers) {
				return "the leaders have not spread"
			}
		}
		return w.unrest()
	})
	require.False(t, w.Failed())
}

// listed returns a command with n repetitions of some arguments: see times.
func listed(name string, n int, args string) string {
	return name + " " + strings.Join(times(n, args), " ")
}

func TestEachPartOfACommandRunsOnceWhileShardsMoveAndSplit(t *testing.T) {
	simtest.Slow(t)
	runSideBySide(t, func(t *testing.T, w *World, c *talk) {
		want := []string{"+OK", "[" + strings.Join(times(40, `"#"`), " ") + "]", ":40"}
		for i := range 6 {
			order := [][]string{{"SPLIT", fmt.Sprint(i)}, {"FAILOVER"}}[i%2]
			w.order(w.anyServer(), func(string) {}, order...)
			for end := w.Elapsed() + 300*time.Millisecond; w.Elapsed() < end; {
				got := c.pipe(listed("MSET", 40, "k# #"), listed("MGET", 40, "k#"), listed("DEL", 40, "k#"))
				require.Equal(t, want, got)
			}
		}
		assert.Greater(t, len(w.topology().Groups()), 7)
	})
}

func TestAWriteIsUnknownIfAnyPartFailsBesideOneThatHasRun(t *testing.T) {
	runSideBySide(t, func(t *testing.T, w *World, c *talk) {
		for _, s := range w.servers {
			w.talk(s).say("CONFIG SET maxmemory 2mb")
		}
		w.pass(time.Second)
		tooLong := "MSET long " + strings.Repeat("x", 3<<20)
		assert.Regexp(t, "^-UNKNOWN .*OOM", c.say(listed(tooLong, 40, "k# #")))
	})
}

func TestLongRepliesOfPartsAreJoined(t *testing.T) {
	simtest.Slow(t)
	runSideBySide(t, func(t *testing.T, _ *World, c *talk) {
		value := strings.Repeat("x", 400<<10) + "#"
		c.pipe(times(6, "SET k# "+value)...)
		want := []string{"[" + strings.Join(times(6, `"`+value+`"`), " ") + "]"}
		assert.True(t, slices.Equal(want, c.pipe(listed("MGET", 6, "k#"))))
	})
}

// The keys of the reader's own server are read first, and those of a distant one much later.
func TestReadsSideBySideAreNeverSeenOutOfOrder(t *testing.T) {
	simtest.Slow(t)
	runSideBySide(t, func(t *testing.T, w *World, _ *talk) {
		for i, s := range w.servers {
			s.inlet.latency = time.Duration(i/2) * 15 * time.Millisecond
		}
		c := &orderer{w: w}
		for range 20 {
			c.renew()
			c.write(w.servers[2], c.order)
			for range 30 {
				c.read(w.servers[0], c.order)
				c.read(w.servers[2], c.order)
				w.pass(w.upTo(10 * time.Millisecond))
			}
			w.await(t, "all replies", func() bool { return c.inFlight == 0 })
		}
		assert.Equal(t, 20*30*2, c.checked)
	})
}

func TestReadsSideBySideGetTheRepliesOfSingleOnes(t *testing.T) {
	simtest.Slow(t)
	runSideBySide(t, func(t *testing.T, w *World, c *talk) {
		c.pipe("ACL SETUSER some on nopass ~k* +@all", "AUTH some x", "SELECT 1", "HELLO 3")
		c.pipe(times(10, "SET k# #", "HSET kh# f #", "SET klong# #"+strings.Repeat("x", 300<<10))...)
		pipeline := times(10, "GET klong#")
		for _, odd := range []string{
			"PING", "INCR kn", "DEL kn", "SELECT 0", "SELECT 1",
			"GET secret", "GET", "NOSUCH", "MGET k1 k2 k3", "GETRANGE k1 a b",
		} {
			pipeline = append(append(pipeline, odd), times(12, "GET k#", "HGETALL kh#", "GET kh#")...)
		}
		var want []string
		for _, command := range pipeline {
			want = append(want, c.say(command))
		}
		assert.True(t, slices.Equal(want, c.pipe(pipeline...)))
		assert.Equal(t, ":1", c.pipe(append(times(12, "GET k#"), "INCR konce")...)[12], "a write is not repeated")
		for _, order := range [][]string{{"SPLIT", "1"}, {"FAILOVER"}} {
			w.order(w.servers[1], func(string) {}, order...)
			for range 3 {
				require.Equal(t, want[10:], c.pipe(pipeline[10:]...))
			}
		}
	})
}
