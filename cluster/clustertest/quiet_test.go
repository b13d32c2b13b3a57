package clustertest

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestScenarioANodeThatHasYetToJoinDoesNotBlameTheSlots(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 3, Factor: 3}, func(t *testing.T, w *World) {
		s := w.servers[2]
		s.flags = []string{"--redirect", "forward"}
		w.Kill(s.number)
		w.isolate(s)
		w.Revive(s.number, true)
		assert.Contains(t, w.talk(s).do("MGET", "a", "b"), "CLUSTERDOWN")
	})
}
