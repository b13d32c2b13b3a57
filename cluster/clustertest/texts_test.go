package clustertest

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// countingText returns one of many scripts that count in KEYS[1]. They are long enough for a log to keep them.
func countingText(n int) string { return fmt.Sprintf("return redis.call('INCR', KEYS[1]) -- %040d", n) }

func TestScenarioTheTextsOfALogSurviveAllChanges(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		require.Equal(t, `"mine"`, w.talk(w.servers[0]).do("FUNCTION", "LOAD", increment(1)))
		w.pass(100 * time.Millisecond)
		n := 0
		count := func() {
			w.until(restWithin, w.unrest)
			for _, s := range w.servers {
				c := w.talk(s)
				require.Equal(t, fmt.Sprint(":", n+1), c.do("EVAL", countingText(0), "1", "k"))
				require.Equal(t, fmt.Sprint(":", n+2), c.do("FCALL", "increment", "1", "k"))
				n += 2
			}
			w.until(restWithin, w.unrest)
			w.compare()
		}
		restartEach := func() {
			for _, s := range w.servers {
				w.talk(s).do("BGREWRITEAOF")
				w.pass(500 * time.Millisecond)
				count()
				s.crash(true)
				s.start()
				count()
			}
		}
		count()
		require.Equal(t, "+OK", w.talk(w.anyServer()).do("SCRIPT", "FLUSH"))
		restartEach()
		w.splitBeside(t, 0, func() {})
		count()
		restartEach()
	})
}

// The clients use a few more texts than a log keeps, so the entries of one node displace those that another one names.
func TestScenarioNodesCompeteForTheTextsOfALog(t *testing.T) {
	simtest.Slow(t)
	plan := threeAsOne
	plan.Snapshot = 64 << 10
	runQuiet(t, plan, func(t *testing.T, w *World) {
		const texts, rounds, pipeline = 700, 60, 60
		leader, followers := w.roles()
		clients := []*talk{w.talk(followers[0]), w.talk(followers[1])}
		for round := range rounds {
			for i, c := range clients {
				for range pipeline {
					c.send("EVAL", countingText(w.Rand.IntN(texts)), "1", fmt.Sprint("k", i))
				}
			}
			if round == rounds-5 {
				w.pass(time.Duration(w.Rand.IntN(2000)) * time.Microsecond)
				leader.crash(true)
				leader.start()
			}
			for _, c := range clients {
				for n := round * pipeline; n < (round+1)*pipeline; n++ {
					require.Equal(t, fmt.Sprint(":", n+1), c.reply(n))
				}
			}
		}
		w.until(restWithin, w.unrest)
		w.compare()
	})
}
