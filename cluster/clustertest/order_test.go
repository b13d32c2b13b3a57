package clustertest

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

func TestAPipelineInTheOrderOfShardsSharesLogEntries(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 2, Factor: 3}, func(t *testing.T, w *World) {
		var pipeline [][]string
		for i := range 60 {
			pipeline = append(pipeline, []string{"INCR", strconv.Itoa(i)})
		}
		entries := func(order string) int {
			require.Equal(t, "+OK", w.talk(w.servers[0]).do("CONFIG", "SET", "pipeline-order", order))
			leader, answered := w.leaderOf(0).member, 0
			before := leader.AuditLast(parentGroup)
			(&orderer{w: w}).send(w.servers[0], pipeline, func(replies []string) { answered = len(replies) })
			w.await(t, "all replies", func() bool { return answered == len(pipeline) })
			return int(leader.AuditLast(parentGroup) - before)
		}
		require.LessOrEqual(t, entries("shard"), 3)
		require.Greater(t, entries("client"), 10)
	})
}

func TestForwardedPipelinesTakeEffectInOrder(t *testing.T) {
	simtest.Slow(t)
	for name, plan := range map[string]Plan{"sharded": {Shards: 3}, "replicated": {Shards: 1, Replicated: true}} {
		plan.Servers, plan.Factor, plan.Think = 3, 3, time.Millisecond
		t.Run(name, func(t *testing.T) {
			runQuiet(t, plan, func(t *testing.T, w *World) {
				c := w.newOrderer()
				w.await(t, "reads before the split", func() bool { return c.checked > 10 })
				reply := ""
				w.order(w.leaderOf(0), func(r string) { reply = r }, "SPLIT", "0")
				w.await(t, "the split", func() bool { return reply != "" })
				require.NotEqual(t, "-", reply[:1], reply)
				c.checked = 0
				w.await(t, "reads after the split", func() bool { return c.checked > 200 })
			})
		})
	}
}
