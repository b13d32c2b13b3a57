package clustertest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var replicatedRows = Plan{Servers: 3, Shards: 1, Factor: 3, Replicated: true, Rows: 1, Follow: true}

func TestScenarioEachNodeAnswersALongPipelineOfMisses(t *testing.T) { // origin:O2
	runQuiet(t, replicatedRows, func(t *testing.T, w *World) {
		for _, s := range w.servers {
			c := w.talk(s)
			for i := range 30 {
				c.send("GET", fmt.Sprint("row:", s.name, i))
			}
			c.reply(29)
			require.Equal(t, slices.Repeat([]string{"nil"}, 30), c.replies)
		}
	})
}

func TestScenarioEachNodeReadsARowThatChangesAllTheTime(t *testing.T) { // origin:O4
	runQuiet(t, replicatedRows, func(t *testing.T, w *World) {
		w.rows.slow = time.Millisecond
		busy := true
		var change func()
		change = func() {
			if busy {
				w.rows.change("row:a")
				w.After(500*time.Microsecond, change)
			}
		}
		change()
		for _, s := range slices.Repeat(w.servers, 3) {
			require.NotContains(t, w.talk(s).do("GET", "row:a"), "-")
			require.NotContains(t, w.talk(s).do("MGET", "row:a", "row:none"), "-")
		}
		busy = false
	})
}
