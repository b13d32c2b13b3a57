package clustertest

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestScenarioAWriteStopOutlastsTheNodes(t *testing.T) {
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
