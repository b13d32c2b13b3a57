package clustertest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/persist/datadir"
)

// A node applies the stored policy at startup, before its member actor exists. The simulator runs a startup as one
// step, so the test lets the other actors run at the next file that the startup opens.
func TestScenarioANodeRestartsAfterConfigSetHasChangedThePolicy(t *testing.T) {
	runUnstarted(t, threeAsOne, func(t *testing.T, w *World) {
		for _, s := range w.servers {
			s.flags = withPolicy("noeviction")
			s.start()
		}
		w.until(restWithin, w.unrest)
		s := w.servers[1]
		require.Equal(t, "+OK", w.talk(s).say("CONFIG SET maxmemory-policy allkeys-lru"))
		w.pass(time.Second)
		s.beforeOpen = func(name string) {
			if name == datadir.UserEdits {
				s.beforeOpen, s.up = nil, false // its ports are not open yet
				w.pass(time.Millisecond)
				s.up = true
			}
		}
		w.reboot(s)
		require.Nil(t, s.beforeOpen, "the startup was not interrupted")
		require.EqualValues(t, "allkeys-lru", s.member.Node.Config().MaxMemoryPolicy)
	})
}
