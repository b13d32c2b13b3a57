package cluster_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
)

func TestAStandaloneLogFindsTheTextsOfScriptsInItsSnapshot(t *testing.T) {
	o := nodetest.Options{Seeds: 1, Settings: []string{"--appendonly", "yes", "--fsync", "always"}}
	o.Node = withLog(t, 1<<20)
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		text, calls := "return redis.call('INCR', KEYS[1]) --"+strings.Repeat("x", 100), 0
		for _, command := range []string{"BGREWRITEAOF", "SCRIPT FLUSH", "BGREWRITEAOF"} {
			d := w.Direct()
			for i := range 4 {
				if i == 2 {
					d.Do(strings.Fields(command)...)
					w.RunFor(time.Second)
				}
				d.Do("EVAL", text, "1", "n")
				calls++
			}
			w.PowerCut()
			w.Restart()
			require.Equal(t, fmt.Sprint(calls), w.Direct().Text("GET", "n"), command)
		}
	})
}
