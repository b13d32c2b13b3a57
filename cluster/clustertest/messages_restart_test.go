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

// setClocks sets the clocks of all servers, and lets them learn each other's.
func (w *World) setClocks(ahead time.Duration) {
	for _, s := range w.servers {
		s.host.Ahead = ahead
	}
	w.pass(2 * time.Second)
}

func TestScenarioClocksThatJumpAheadSkipNoMessage(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3, Replicated: true}, func(t *testing.T, w *World) {
		_, followers := w.roles()
		w.cutLink(followers[0], followers[1]) // only the log brings the message
		listener := w.talk(followers[0])
		listener.say("SUBSCRIBE " + announcedKey)
		before := followers[0].member.AuditLast(1)
		w.talk(followers[1]).line.Send([]byte(`EVAL "` + announceScript + `" 1 ` + announcedKey + " new\r\n"))
		w.Await("the entry", time.Second, func() bool { return followers[0].member.AuditLast(1) > before })
		w.setClocks(time.Hour)
		w.pass(10 * time.Second)
		require.Equal(t, []string{announced("new")}, listener.replies[1:])
	})
}

func TestScenarioAStalledStreamRepeatsNoMessageAfterTheClocksWereSetBack(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3, Replicated: true}, func(t *testing.T, w *World) {
		_, followers := w.roles()
		listener := w.talk(followers[0])
		listener.say("SUBSCRIBE " + announcedKey)
		w.setClocks(5 * time.Second)
		w.cutLink(followers[0], followers[1])
		w.talk(followers[1]).announce("before")
		for _, s := range w.servers {
			s.host.Ahead = 0
		}
		w.pass(time.Second)
		w.talk(followers[1]).announce("after")
		w.pass(2 * time.Second)
		w.net.heal()
		w.pass(3 * time.Second)
		require.Equal(t, []string{announced("before"), announced("after")}, listener.replies[1:])
		require.False(t, listener.line.Ended())
	})
}
