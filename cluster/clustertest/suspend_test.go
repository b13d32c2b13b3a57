package clustertest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Some time services step the wall clock all the time instead of slewing it.
func TestScenarioLeasesServeWhileTheWallClockTakesSmallSteps(t *testing.T) {
	for _, step := range []time.Duration{500 * time.Microsecond, -500 * time.Microsecond} {
		runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
			leader, followers := w.roles()
			atLeader, atFollower := w.talk(leader), w.leasedReader(t, followers[0])
			require.Equal(t, "+OK", atLeader.say("CONFIG SET reads lease"))
			for i := range 100 {
				for _, s := range w.servers {
					s.host.Ahead += step
				}
				w.pass(10 * time.Millisecond)
				_, alone := atFollower.readsAlone(followers[0], "GET", "k")
				require.True(t, alone, "the follower has no lease after %d steps of %v", i+1, step)
			}
			w.isolate(leader)
			assert.Equal(t, "nil", atLeader.say("GET k"), "the leader has its lease too")
		})
	}
}

// A leader's acknowledgements and a follower's grants are on their way when the computer is suspended. It receives them
// after it has woken, when they still seem recent by its monotonic clock.
func TestScenarioAnAnswerFromBeforeASuspendRenewsNoLease(t *testing.T) {
	const asleep = 2 * time.Second
	for name, c := range map[string]struct {
		leads   bool
		setBack time.Duration // of the wall clock, during the suspend
	}{
		"leader":                   {leads: true},
		"follower":                 {},
		"leader, clock set back":   {leads: true, setBack: time.Hour},
		"follower, clock set back": {setBack: asleep - 20*time.Millisecond},
	} {
		runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
			leader, followers := w.roles()
			sleeper := followers[0]
			if c.leads {
				sleeper = leader
			}
			w.leasedReader(t, sleeper)
			for _, s := range w.servers {
				w.net.cuts[wire{s.number, sleeper.number}] = true
			}
			w.pass(55 * time.Millisecond) // the time for a heartbeat and a request
			awake := w.Elapsed() + asleep
			sleeper.host.Suspend(asleep)
			sleeper.host.Ahead -= c.setBack
			w.net.heal() // the answers now wait in the sockets
			w.pass(5 * time.Millisecond)
			w.isolate(sleeper)
			if c.leads {
				leader = w.successor(0, sleeper)
			}
			require.Equal(t, "+OK", w.talk(leader).say("SET k new"))
			w.pass(awake - w.Elapsed())

			var readers []*talk
			for range 40 {
				reader := w.talk(sleeper)
				reader.send("GET", "k")
				readers = append(readers, reader)
				w.pass(10 * time.Millisecond)
			}
			w.net.heal()
			for i, reader := range readers {
				require.NotEqual(t, "nil", reader.reply(0), "%s: read %d", name, i)
			}
			sleeper.host.Ahead = 0
		})
	}
}
