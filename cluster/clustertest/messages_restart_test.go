package clustertest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestScenarioAWrongClockNeitherRepeatsNorSkipsMessagesAfterARestart(t *testing.T) {
	for _, ahead := range []time.Duration{-time.Hour, time.Hour} {
		runQuiet(t, Plan{Servers: 5, Shards: 1, Factor: 5, Replicated: true}, func(t *testing.T, w *World) {
			_, followers := w.roles()
			starter, before, after := followers[0], followers[1], followers[2]
			starter.crash(false)
			starter.host.Ahead = ahead
			w.pass(2 * time.Second)
			w.talk(before).exec("SET k v", "PUBLISH "+announcedKey+" old")
			before.crash(false)
			w.pass(time.Second / 5)

			w.cutLink(starter, after) // only the log brings the messages
			starter.start()
			w.pass(time.Second / 10)
			listener := w.talk(starter)
			listener.say("SUBSCRIBE " + announcedKey)
			w.pass(time.Second / 5)
			w.talk(after).announce("new")
			w.pass(2 * time.Second)
			require.False(t, listener.line.Ended(), "%v", ahead)
			require.Equal(t, []string{announced("new")}, listener.replies[1:], "%v", ahead)
		})
	}
}
