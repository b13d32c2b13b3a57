package clustertest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

func TestScenarioAFounderWithoutItsDiskGrantsNoHeldLock(t *testing.T) {
	simtest.Slow(t)
	for i, pause := range []time.Duration{0, 0, 0, 1300 * time.Millisecond, 2700 * time.Millisecond} {
		runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
			s := w.servers[i%3] // one of them leads the meta group
			old := s.id()
			s.crash(false)
			s.newDisk(nil)
			w.pass(pause)
			s.flags = []string{"--join", s.client}
			s.start()
			w.pass(20 * time.Millisecond)
			c := w.talk(s)
			for range 40 {
				require.Regexp(t, "^-(CLUSTERDOWN|LOADING)", c.say("SET lock bob NX"))
				w.pass(20 * time.Millisecond)
			}
			require.Equal(t, "+OK", c.do("CLUSTER", "MEET", w.servers[(i+1)%3].peer.Addr().String(), "7000"))
			w.forgetDead(old)
			w.until(restWithin, w.unrest)
		})
	}
}
