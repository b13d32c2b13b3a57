package clustertest

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

func TestScenarioAFollowerKeepsItsSubscribersUntilItsLogArrives(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		for _, seconds := range []int{3, 15} { // after the second stall, only the log has the leader's first messages
			leader, followers := w.roles()
			writers := []*talk{w.talk(leader), w.talk(followers[0])}
			listener, quiet := w.talk(followers[1]), w.talk(followers[1])
			listener.say("SUBSCRIBE " + announcedKey)
			quiet.say("SUBSCRIBE quiet")
			w.cutLink(leader, followers[1])
			var want []string
			for i := range seconds {
				writers[i%2].exec("SET k v", fmt.Sprint("PUBLISH ", announcedKey, " ", i))
				want = append(want, announced(fmt.Sprint(i)))
				w.pass(time.Second)
			}
			w.net.heal()
			w.pass(3 * time.Second)
			require.False(t, listener.line.Ended() || quiet.line.Ended())
			require.Equal(t, want, listener.replies[1:])
		}
	})
}

func TestScenarioAStallOfAnyLinkOnlyDelaysMessagesOfBothKinds(t *testing.T) {
	simtest.Slow(t)
	inBothKinds(t, 4, func(t *testing.T, w *World) { // one server has no replica
		w.healing, w.Plan.Think = false, 200*time.Millisecond
		writes, plain := w.newAnnouncers(), w.newMessages()
		w.pass(2 * time.Second)
		for i, a := range w.servers {
			for _, b := range w.servers[:i] {
				w.cutLink(a, b)
				w.pass(5 * time.Second)
				w.net.heal()
				w.pass(3 * time.Second)
				require.Equal(t, 2*len(w.servers), len(writes.listeners)+len(plain.subscribers),
					"connections of subscribers after the stall between %s and %s", a.name, b.name)
			}
		}
		w.healing = true
		w.pass(time.Second)
		require.Empty(t, writes.disorder()+plain.missing(true))
		for _, l := range writes.listeners {
			require.Equal(t, writes.listeners[0].last, l.last)
		}
	})
}

func TestScenarioAStreamWithOnlyWritesNeverDelaysTheLog(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		_, followers := w.roles()
		writer, listener := w.talk(followers[0]), w.talk(followers[1])
		listener.say("SUBSCRIBE " + announcedKey)
		writer.say("PUBLISH another plain")
		w.cutLink(followers[0], followers[1])
		writer.exec("SET k v", "PUBLISH "+announcedKey+" first")
		writer.announce("second")
		w.pass(time.Second / 2)
		require.Equal(t, []string{announced("first"), announced("second")}, listener.replies[1:])
	})
}

// announceBehindAStall lets a follower publish a plain message and that of a write, while it does not reach the other
// follower. It returns the sender, and a subscriber at the other follower, whose log has brought the second message.
func (w *World) announceBehindAStall() (from *server, listener *talk) {
	_, followers := w.roles()
	writer, listener := w.talk(followers[0]), w.talk(followers[1])
	listener.say("SUBSCRIBE " + announcedKey)
	w.cutLink(followers[0], followers[1])
	writer.say("PUBLISH " + announcedKey + " first")
	writer.announce("second")
	w.pass(time.Second / 10)
	return followers[0], listener
}

func TestScenarioALostMachineDelaysMessagesOnlyUntilItCountsAsDead(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		lost, listener := w.announceBehindAStall()
		leader, _ := w.roles()
		w.isolate(lost)
		w.talk(leader).announce("third")
		w.pass(4 * time.Second)
		want := []string{announced("second"), announced("third")}
		require.Equal(t, want, listener.replies[1:])
		require.False(t, listener.line.Ended())

		w.net.heal()
		w.pass(3 * time.Second)
		require.Equal(t, want, listener.replies[1:])
		require.True(t, listener.line.Ended(), "the first message has come too late")
	})
}
