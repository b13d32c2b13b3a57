package clustertest

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestScenarioMinReplicasCountsTheVotersThatExist(t *testing.T) {
	for _, tt := range []struct {
		servers, factor int
		count, reply    string
	}{{1, 3, "1", "-NOREPLICAS"}, {3, 3, "1", "+OK"}, {3, 5, "2", "-NOREPLICAS"}} {
		p := threeAsOne
		p.Servers, p.Factor = tt.servers, tt.factor
		runQuiet(t, p, func(t *testing.T, w *World) {
			for _, step := range [][2]string{{tt.count, tt.reply}, {"0", "+OK"}} {
				require.Equal(t, "+OK", w.talk(w.anyServer()).say("CONFIG SET min-replicas-to-write "+step[0]))
				for _, s := range w.servers {
					require.Contains(t, w.talk(s).say("SET k v"), step[1], tt)
					require.NotContains(t, w.talk(s).say("GET k"), "NOREPLICAS", tt)
				}
			}
		})
	}
}
