package node_test

import (
	"maps"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/cluster/node/nodetest"
)

// A client that waits in XREADGROUP CLAIM gets an entry when it has been pending for long enough, or when it is released.
func TestWaitingConsumersClaimEntries(t *testing.T) {
	modes := maps.Clone(steadyLogs)
	modes["in a cluster"] = inCluster
	for name, start := range modes {
		t.Run(name, func(t *testing.T) {
			nodetest.Run(t, nodetest.Options{Part: 10, Node: start}, claimEntries)
		})
	}
}

func claimEntries(t *testing.T, w *nodetest.World) {
	waitForLog(w)
	do := func(command string) string { return w.Pipeline(words(command)).Wait()[0] }
	wait := func(consumer, millis string) *nodetest.Pipeline {
		p := w.Pipeline(words("XREADGROUP GROUP g " + consumer + " BLOCK " + millis + " STREAMS {s} >"))
		w.RunFor(300 * time.Millisecond)
		return p
	}
	do("XGROUP CREATE {s} g $ MKSTREAM")
	first, second := wait("first", "0"), wait("second", "9000 CLAIM 5000") // nothing is pending when the second one begins to wait
	assert.Contains(t, do("XINFO CONSUMERS {s} g"), `"second" "pending" :0`)
	do("XADD {s} 1 n 1")
	assert.Equal(t, []string{`[["{s}" [["1-0" ["n" "1"]]]]]`}, first.Wait())
	assert.Regexp(t, `\["1-0" \["n" "1"\] :5\d\d\d :1\]`, second.Wait()[0])

	assert.Regexp(t, `\["1-0" \["n" "1"\] :2\d\d\d :2\]`, wait("third", "9000 CLAIM 2000").Wait()[0])

	fourth := wait("fourth", "9000 CLAIM 100000")
	do("XNACK {s} g SILENT IDS 1 1")
	assert.Regexp(t, `\["1-0" \["n" "1"\] :\d+ :2\]`, fourth.Wait()[0])

	fifth := wait("fifth", "4000 CLAIM 2000")
	do("XACK {s} g 1")
	assert.NotContains(t, fifth.Wait()[0], "1-0")
}
