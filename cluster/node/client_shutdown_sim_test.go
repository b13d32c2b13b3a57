package node_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
)

// The pause for the final save may begin while a pipeline is running on a standalone server.
func TestEachCommandThatHasRunGetsItsReplyWhenTheServerStops(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Node: lateOwners, Seeds: 10}, func(t *testing.T, w *nodetest.World) {
		ran := 0
		l := w.Line(w.Host(), w.Node, func() time.Duration { return 0 }, func(r nodetest.Reply) {
			ran += strings.Count(string(r.Raw), "+OK")
		}, func() {})
		var pipeline []byte
		for i := range 20 {
			pipeline = fmt.Appendf(pipeline, "SET %d x\r\n", i)
		}
		l.Send(pipeline)
		w.RunFor(10 * time.Millisecond)
		w.Direct().Do("CLIENT", "PAUSE", "100000", "WRITE")
		w.RunFor(time.Second)
		l.Shutdown()
		w.Await("the end of the connection", time.Second, l.Ended)
		assert.EqualValues(t, ran, w.Direct().Int("DBSIZE"))
	})
}

// In a cluster, the shards of a pipeline run independently. A pause can therefore stop commands that were waiting for a
// leader, after later ones have run. The client must learn which of them took effect.
func TestAStoppingClusterNodeRefusesThePausedCommandsOfAPipeline(t *testing.T) {
	var clusters sync.Map // *node.Node -> *fakeCluster
	o := nodetest.Options{Settings: []string{"--shards", "12"}, Seeds: 10}
	o.Node = func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		c := newFakeCluster(sys, cfg, ports, node.New)
		c.late = time.Millisecond
		clusters.Store(c.node, c)
		return c.node
	}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		value, _ := clusters.LoadAndDelete(w.Node)
		c := value.(*fakeCluster)
		w.RunFor(100 * time.Millisecond) // the leaders are known

		// The shard of the first key rejects all proposals, although the routes still lead to this node.
		c.shards[w.Node.ShardOf("0")].leads = false
		ran, refused := 0, 0
		l := w.Line(w.Host(), w.Node, func() time.Duration { return 0 }, func(r nodetest.Reply) {
			ran += strings.Count(string(r.Raw), "+OK")
			refused += strings.Count(r.Err(), "the server is stopping")
		}, func() {})
		const writes = 20
		var pipeline []byte
		for i := range writes {
			pipeline = fmt.Appendf(pipeline, "SET %d x\r\n", i)
		}
		l.Send(pipeline)
		w.RunFor(10 * time.Millisecond)
		w.Direct().Do("CLIENT", "PAUSE", "100000", "WRITE")
		w.RunFor(100 * time.Millisecond)
		l.Shutdown()
		require.True(t, w.Await("the end of the connection", time.Second, l.Ended))
		assert.Positive(t, refused)
		assert.Equal(t, writes, ran+refused)
		assert.EqualValues(t, ran, w.Direct().Int("DBSIZE"))
	})
}
