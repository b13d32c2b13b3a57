package node_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
)

func TestAQueryWaitsForLeadersThatMove(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Seeds: 1}, func(t *testing.T, w *nodetest.World) {
		ask := func(moving time.Duration) error {
			var results []error
			sys := w.Node.System()
			until := sys.Elapsed() + moving
			w.Node.ScatterWhileLeadersMove(func() bool { return sys.Elapsed() < until },
				func(err error) { results = append(results, err) })
			w.RunFor(6 * time.Second)
			require.Len(t, results, 1)
			return results[0]
		}
		assert.NoError(t, ask(3*time.Second))
		assert.ErrorContains(t, ask(time.Hour), "CLUSTERDOWN")
	})
}
