package node_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/cluster/node/nodetest"
)

// The pause for the last dump may stop some commands of a pipeline after later ones have run in other shards.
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
