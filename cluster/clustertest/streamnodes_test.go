package clustertest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Each server has another stream-node-max-entries, and has the default again when it replays its log.
func TestScenarioReplicasTrimAStreamAsItsLeaderDoes(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		c := w.talk(w.leaderOf(0))
		for _, s := range w.servers {
			require.Equal(t, "+OK", w.talk(s).do("CONFIG", "SET", "stream-node-max-entries", "3"))
		}
		require.Equal(t, "+OK", c.do("CONFIG", "SET", "stream-node-max-entries", "10"))
		for range 25 {
			c.do("XADD", "s", "*", "f", "v")
			c.do("EVAL", "return redis.call('XADD', KEYS[1], '*', 'f', 'v')", "1", "s")
		}
		require.Equal(t, ":30", c.do("XTRIM", "s", "MAXLEN", "~", "13"))
		w.pass(time.Second)
		w.compare()
		for _, s := range w.servers {
			s.crash(false)
		}
		for _, s := range w.servers {
			s.start()
		}
		w.until(restWithin, w.unrest)
		require.Equal(t, ":20", w.talk(w.leaderOf(0)).do("XLEN", "s"))
		w.compare()
	})
}
