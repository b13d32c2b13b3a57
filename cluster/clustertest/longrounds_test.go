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

func TestALongPipelineGetsTheRepliesOfItsSingleCommands(t *testing.T) {
	steps := [][]string{
		{"INCR n"}, {"GET n"}, {"SELECT 1"}, {"SELECT 0"}, {"HELLO 4"}, {"NOSUCH"}, {"EVAL return(1) 0"}, {"DBSIZE"},
		{"MULTI", "INCR n", "LPUSH n x", "BLPOP none 0", "EXEC"}, {"MULTI", "GET n", "EXEC"}, {"MULTI", "EXEC"},
		{"MULTI", "INCR n", "INCR", "EXEC"}, {"MULTI", "INCR n", "DISCARD"}, {"MULTI", "SELECT 1", "INCR n", "EXEC"},
		{"WATCH n", "INCR n", "MULTI", "INCR n", "EXEC"},
		{"AUTH reader x", "GET n", "MULTI", "INCR n", "EXEC", "PUBLISH a 1", "PUBLISH b 1", "PUBLISH a 2", "RESET"},
		{"PUBLISH a 1", "PUBLISH +switch-master x", "PUBLISH b 1", "PUBLISH a"}, {"PUBLISH a 1"},
		{"MULTI", "INCR n", "SETRANGE huge 100000000 x", "EXEC"}, // its shard refuses it
	}
	plan := threeReplicated
	plan.Memory, plan.Policy = []int{32 << 20, 32 << 20, 32 << 20}, "noeviction"
	runQuiet(t, plan, func(t *testing.T, w *World) {
		w.talk(w.servers[0]).say("SUBSCRIBE a")
		require.Equal(t, "+OK", w.talk(w.servers[0]).say("ACL SETUSER reader on nopass ~* &a +@all -incr"))
		for _, s := range w.servers {
			pipeline := []string{"FLUSHALL"}
			for range 150 {
				pipeline = append(pipeline, steps[w.Rand.IntN(len(steps))]...)
			}
			single := w.talk(s)
			for _, command := range pipeline {
				single.say(command)
			}
			require.Contains(t, strings.Join(single.replies, " "), "discarded because of: OOM")
			require.Equal(t, single.replies, w.talk(s).pipe(pipeline...))
		}
	})
}

func TestPipelinedTransactionsKeepTheirOrderWhileShardsMoveAndSplit(t *testing.T) {
	simtest.Slow(t)
	for _, replicated := range []bool{false, true} {
		plan := Plan{Servers: 3, Shards: 1, Factor: 3, Replicated: replicated, Distance: 3 * time.Millisecond}
		runQuiet(t, plan, func(t *testing.T, w *World) {
			for i := range 8 {
				w.newBulker(fmt.Sprint("other", i))
			}
			b := w.newBulker("bulker")
			for _, order := range [][]string{{"FAILOVER"}, {"FAILOVER"}, {"SPLIT", "0"}, {"FAILOVER"}} {
				w.pass(300 * time.Millisecond)
				w.rush()
				w.order(w.anyServer(), func(string) {}, order...)
			}
			b.checked = 0
			w.await(t, "replies after the split", func() bool { return b.checked > 20 })
		})
	}
}

func TestTransactionsThatAreAdmittedAgainKeepTheirUser(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		leader := w.leaderOf(0)
		c := w.talk(leader)
		c.pipe("CONFIG SET redirect forward", "ACL SETUSER reader on nopass ~* +@all -incr")
		w.isolate(leader)
		w.After(800*time.Millisecond, w.net.heal)
		replies := c.pipe("MULTI", "INCR n", "EXEC", "INCR n", "MULTI", "INCR n", "EXEC", "AUTH reader x", "GET n")
		require.NotSame(t, leader, w.leaderOf(0))
		assert.Equal(t, `+OK +QUEUED [:1] :2 +OK +QUEUED [:3] +OK "3"`, strings.Join(replies, " "))
	})
}

func TestLongRoundsReturnTheirMemoryAndEvictNoClient(t *testing.T) {
	runQuiet(t, threeReplicated, func(t *testing.T, w *World) {
		leader := w.leaderOf(0)
		leader.inlet.latency = roundTrip
		c, pipeline := w.talk(leader), times(1500, "SET k "+strings.Repeat("x", 300))
		assert.Less(t, c.trips(t, slices.Concat(pipeline, pipeline)), 3.0)
		require.Equal(t, "+OK", c.say("CONFIG SET maxmemory-clients 400kb"))
		assert.Len(t, c.pipe(pipeline...), len(pipeline))
	})
}
