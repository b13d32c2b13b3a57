package clustertest

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// stallBetween cuts the link between two servers until the network heals.
func (w *World) stallBetween(a, b *server) {
	w.net.cuts[wire{a.number, b.number}], w.net.cuts[wire{b.number, a.number}] = true, true
}

func TestScenarioAFollowerKeepsItsSubscribersUntilItsLogArrives(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		for _, seconds := range []int{3, 15} { // after the second stall, only the log has the leader's first messages
			leader, followers := w.roles()
			writers := []*talk{w.talk(leader), w.talk(followers[0])}
			listener, quiet := w.talk(followers[1]), w.talk(followers[1])
			listener.say("SUBSCRIBE " + announcedKey)
			quiet.say("SUBSCRIBE quiet")
			w.stallBetween(leader, followers[1])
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
