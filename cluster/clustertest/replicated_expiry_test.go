package clustertest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/commit"
)

// A write without a reply would also keep the process from stopping.
func TestScenarioALeaderThatIsCutOffWhileKeysExpireAnswersItsWrites(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3, Replicated: true}, func(t *testing.T, w *World) {
		leader := w.leaderOf(0)
		c := w.talk(leader)
		require.Equal(t, "+OK", c.do("SET", "lock", "v", "PX", "20"))
		w.isolate(leader)
		began := w.Elapsed()
		assert.Regexp(t, "^-UNKNOWN", c.do("INCR", "visits"))
		assert.Less(t, w.Elapsed()-began, commit.SubmitPatience+time.Second)
		w.net.heal()
	})
}
