package clustertest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// With fsync no, a power cut of all servers loses the last writes, unless WAITAOF has returned.
func TestScenarioWritesSurviveAPowerCutAfterWaitAOF(t *testing.T) {
	simtest.Slow(t)
	for name, replicated := range map[string]bool{"sharded": false, "replicated": true} {
		t.Run(name, func(t *testing.T) {
			runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3, Replicated: replicated}, func(t *testing.T, w *World) {
				for _, at := range w.servers {
					for _, s := range w.servers {
						require.Equal(t, "+OK", w.talk(s).do("CONFIG", "SET", "fsync", "no"))
					}
					if !replicated {
						at = w.leaderOf(0)
					}
					c := w.talk(at)
					count := c.do("INCR", "n")
					require.Equal(t, "[:1 :2]", c.do("WAITAOF", "1", "2", "0"))
					for _, s := range w.servers {
						s.crash(true)
					}
					for _, s := range w.servers {
						s.start()
					}
					w.until(restWithin, w.unrest)
					require.Equal(t, count, w.talk(w.leaderOf(0)).do("INCRBY", "n", "0"))
				}
			})
		})
	}
}

func TestWaitAOFCountsOnlyTheServersThatRun(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		leader := w.leaderOf(0)
		w.servers[(leader.number+1)%3].crash(false)
		w.talk(leader).converse(t, `
			SET k v => +OK
			WAITAOF 1 2 2000 => [:1 :1]
			WAITAOF 0 1 0 => [:1 :1]
			WAITAOF 2 0 0 => -ERR value is out of range
			EVAL return(redis.call('waitaof',0,0,0)) 0 => [:0 :0]`)
	})
}
