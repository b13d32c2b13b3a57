package clustertest

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestScenarioANodeWithADiskReportsItsLog(t *testing.T) {
	runQuiet(t, Plan{Servers: 1, Shards: 1, Factor: 1}, func(t *testing.T, w *World) {
		assert.Contains(t, w.ask(w.servers[0], "INFO", "persistence"), "aof_enabled:1")
	})
}
