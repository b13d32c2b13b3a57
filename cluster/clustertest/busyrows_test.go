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

func TestScenarioAFirmDeadlineSurvivesAFailover(t *testing.T) { // origin:O12
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3, Through: 1}, func(t *testing.T, w *World) {
		w.pass(2 * time.Second)
		old := w.leaderOf(0)
		require.Equal(t, "+OK", w.talk(old).do("SET", "now:session", "1", "EX", "20"))
		require.Equal(t, "+OK", w.talk(old).do("SET", "now:row", "1"))
		old.crash(false)
		next := w.successor(0, old)
		w.pass(21 * time.Second)
		w.through.unreadable = true
		require.Equal(t, `"1"`, w.talk(next).do("GET", "now:row"))
		require.Contains(t, w.talk(next).do("GET", "now:session"), "is down")
	})
}

func TestScenarioALoadInFlightBecomesStaleToo(t *testing.T) { // origin:O4
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3, Rows: 1}, func(t *testing.T, w *World) {
		leader := w.leaderOf(0)
		reader, operator := w.talk(leader), w.talk(leader)
		w.rows.slow = 5 * time.Millisecond
		w.rows.change("row:a")
		reader.send("GET", "row:a")
		for i := 0; i < 100_000 && w.rows.loads["row:a"] == 0; i++ {
			w.pass(10 * time.Microsecond)
		}
		w.isolate(leader)
		w.pass(20 * time.Millisecond) // the first version is in an entry that cannot commit
		w.rows.change("row:a")
		w.rows.slow = 500 * time.Millisecond // a second load does not hide the first
		operator.send("ORIGIN", "STALE", "row:*")
		w.pass(10 * time.Millisecond)
		w.net.heal()
		stale := operator.reply(0)
		w.pass(50 * time.Millisecond)
		require.Contains(t, operator.do("GET", "row:a"), "v2")
		require.Equal(t, ":1", stale)
	})
}
