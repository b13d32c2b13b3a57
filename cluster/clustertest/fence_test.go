package clustertest

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

func TestScenarioAWriteStopOutlastsTheNodes(t *testing.T) {
	simtest.Slow(t)
	for _, volatile := range []bool{false, true} {
		t.Run(fmt.Sprint("in memory ", volatile), func(t *testing.T) {
			p := threeAsOne
			p.Volatile = volatile
			runQuiet(t, p, func(t *testing.T, w *World) {
				for _, step := range [][2]string{{"1000", "-NOREPLICAS"}, {"0", "+OK"}} {
					require.Equal(t, "+OK", w.talk(w.anyServer()).say("CONFIG SET min-replicas-to-write "+step[0]))
					if s := w.servers[0]; !volatile {
						s.crash(true)
						s.start()
						w.pass(time.Millisecond)
						require.Equal(t, step[0] != "0", s.member.Node.Config().RefusesWrites(), "before it has joined")
					}
					for _, s := range w.servers {
						s.restartWith()
						require.Contains(t, w.talk(s).say("SET k v"), step[1])
					}
				}
			})
		})
	}
}

// After a restart, the shard may elect its leader before the meta group does.
func TestScenarioAWriteStopRightAfterARestartIsStored(t *testing.T) {
	p := threeAsOne
	p.Servers = 1
	runQuiet(t, p, func(t *testing.T, w *World) {
		s := w.servers[0]
		for round := range 20 {
			s.crash(true)
			s.start()
			for s.member.Obstacle() != "" && !w.Failed() {
				w.pass(time.Millisecond)
			}
			require.Equal(t, round%2 == 1, s.member.Node.Config().RefusesWrites(), "round %d", round)
			require.Equal(t, "+OK", w.talk(s).say("CONFIG SET min-replicas-to-write "+[]string{"1000", "0"}[round%2]))
		}
	})
}
