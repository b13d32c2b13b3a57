package clustertest

import (
	"bytes"
	"slices"
	"testing"
	"time"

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

func TestWaitAOFWaitsForALeaderWhoseDiskIsBehind(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3, Replicated: true}, func(t *testing.T, w *World) {
		w.setFsync(t, "always")
		w.until(restWithin, w.unrest)
		leader := w.leaderOf(0)
		c := w.talk(leader)
		onDisk := func(value string) bool {
			disk := leader.disk.Durable()
			return slices.ContainsFunc(disk.Names(), func(name string) bool {
				content, _ := disk.Bytes(name)
				return bytes.Contains(content, []byte(value))
			})
		}
		inTransaction := func() string {
			c.do("MULTI")
			c.do("WAITAOF", "1", "0", "0")
			return c.do("EXEC")
		}
		leader.slow = 300 * time.Millisecond
		require.Equal(t, "+OK", c.do("SET", "a", "in this flush"))
		require.Equal(t, "+OK", c.do("SET", "b", "in the next flush"))
		require.False(t, onDisk("in the next flush"))
		require.Equal(t, "[[:0 :0]]", inTransaction())

		require.Equal(t, "[:1 :2]", c.do("WAITAOF", "1", "2", "0"))
		require.True(t, onDisk("in the next flush"))
		leader.slow = 0
		w.pass(time.Second)
		require.Equal(t, "[[:1 :0]]", inTransaction())
	})
}
