package clustertest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestScenarioNoReplyMovesUpWhenTheLeaderDies(t *testing.T) {
	for _, replicated := range []bool{false, true} {
		runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3, Replicated: replicated}, func(t *testing.T, w *World) {
			leader := w.leaderOf(0)
			var clients []*pipeliner
			for _, step := range pipelinedSteps {
				c := &pipeliner{w: w}
				c.connect(w.servers[(leader.number+1)%3])
				c.send([][]string{{"WATCH", "piped"}})
				w.After(100*time.Millisecond, func() { c.send(step) })
				clients = append(clients, c)
			}
			w.pass(90 * time.Millisecond)
			leader.host.Pause(time.Second)
			w.pass(50 * time.Millisecond)
			leader.crash(false)
			w.pass(6 * time.Second)
			for i, c := range clients {
				assert.Empty(t, c.due, "%q has neither its replies nor a closed connection", pipelinedSteps[i])
			}
		})
	}
}
