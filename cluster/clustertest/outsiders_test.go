package clustertest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/persist/datadir"
)

var threeReplicated = Plan{Servers: 3, Shards: 1, Factor: 3, Replicated: true}

// keepsOut runs the world for a while, and fails at the first breach.
func (w *World) keepsOut(t *testing.T, breach func() string, d time.Duration) {
	for end := w.Elapsed() + d; w.Elapsed() < end && !w.Failed(); w.pass(lookPeriod) {
		require.Empty(t, breach())
	}
}

func TestScenarioLiveNodesKeepTheirPlacesAgainstCopies(t *testing.T) { // cluster:I19
	simtest.Slow(t)
	for name, hinder := range map[string]func(w *World, original, copied *server){
		"nothing":                 func(*World, *server, *server) {},
		"cut from its original":   func(w *World, original, copied *server) { w.separate(copied, original) },
		"behind a firewall first": func(w *World, _, copied *server) { w.separate(copied, w.servers...) },
		"one original is paused":  func(w *World, _, _ *server) { w.servers[0].host.Pause(4 * time.Second) },
		"the original has moved": func(w *World, original, _ *server) {
			w.move(original)
			w.settle()
		},
	} {
		t.Run(name, func(t *testing.T) {
			runQuiet(t, threeReplicated, func(t *testing.T, w *World) {
				require.Equal(t, "+OK", w.talk(w.servers[0]).say("SET owner production"))
				var copies []*server
				for _, s := range w.servers[:2] {
					copies = append(copies, w.copyOf(s))
				}
				hinder(w, w.servers[0], copies[0])
				if name != "the original has moved" {
					hinder(w, w.servers[1], copies[1])
				}
				for _, c := range copies {
					c.flags = joinOf(copies[0], copies[1], w.servers[2]) // without a member, a quarantine would apply
					c.start()
				}
				w.keepsOut(t, w.admittedCopy, 5*time.Second)
				w.net.heal()
				w.keepsOut(t, w.admittedCopy, 3*time.Second)
				for _, c := range copies {
					assert.ErrorContains(t, c.dying, "this data directory is a copy")
					assert.ErrorContains(t, c.dying, "duva --recover")
				}
				w.settle()
				assert.Contains(t, w.talk(w.servers[1]).say("GET owner"), "production")
			})
		})
	}
}

func TestScenarioAKnownCopyDoesNotWaitForTheEndOfItsOriginal(t *testing.T) { // cluster:I19
	runQuiet(t, threeReplicated, func(t *testing.T, w *World) {
		s := w.servers[0]
		c := w.copyOf(s)
		c.start()
		w.pass(time.Second)
		s.crash(false)
		c.start()
		require.ErrorContains(t, c.dying, "delete the file "+datadir.Copied)
		w.keepsOut(t, w.admittedCopy, time.Second)

		require.NoError(t, c.disk.Remove(datadir.Copied))
		c.flags = joinOf(w.servers...)
		c.start()
		w.pass(time.Second)
		assert.NotEmpty(t, w.admittedCopy(), "the operator has made the copy the node")
	})
}

func TestScenarioARestartedMemberRefusesACopy(t *testing.T) { // cluster:I19
	runQuiet(t, threeReplicated, func(t *testing.T, w *World) {
		c, member := w.copyOf(w.servers[0]), w.servers[1]
		member.crash(false)
		w.separate(c, w.servers[0], w.servers[2])
		c.flags = joinOf(w.servers...)
		c.start()
		w.pass(3 * time.Second)
		member.start()
		w.keepsOut(t, w.admittedCopy, 4*time.Second)
		assert.ErrorContains(t, c.dying, "data directory")
	})
}

func TestScenarioAReusedAddressMergesNoClusters(t *testing.T) { // cluster:I20
	simtest.Slow(t)
	inMemory := threeReplicated
	inMemory.Volatile = true
	for _, majorityLasts := range []time.Duration{0, 5 * time.Second} {
		runQuiet(t, inMemory, func(t *testing.T, w *World) {
			_, stranger := w.reuseAddress(w.servers[0])
			w.keepsOut(t, w.merged, majorityLasts)
			w.servers[1].crash(false)
			w.keepsOut(t, w.merged, 3*time.Second)
			w.servers[1].start()
			w.keepsOut(t, w.merged, 5*time.Second)
			assert.Empty(t, stranger.member.Obstacle())
			for _, s := range w.servers[1:] {
				assert.Contains(t, s.member.Obstacle(), stranger.client+" belongs to another cluster")
			}
			w.endIntrusion()
			w.servers[0].start()
			w.settle()
		})
	}
}

func TestScenarioANewNodePassesOverAStrangerInJoin(t *testing.T) { // cluster:I20
	runQuiet(t, threeReplicated, func(t *testing.T, w *World) {
		_, stranger := w.reuseAddress(w.servers[0])
		w.pass(time.Second)
		s := w.newServer()
		flags := w.settings(s)
		require.True(t, strings.HasPrefix(flags[slices.Index(flags, "--join")+1], stranger.client))
		s.start()
		w.keepsOut(t, w.merged, 2*time.Second)
		assert.Equal(t, w.servers[1].member.Self().Repl, s.member.Self().Repl)
	})
}

// Members of an earlier release do not refuse a copy, so it must not depend on them.
func TestScenarioACopyFindsItsOriginalByItself(t *testing.T) { // cluster:I19
	withSnapshots := threeReplicated
	withSnapshots.Snapshot = 64
	for _, plan := range []Plan{threeReplicated, withSnapshots} {
		runQuiet(t, plan, func(t *testing.T, w *World) {
			c := w.copyOf(w.servers[0])
			w.separate(c, w.servers[1:]...)
			c.start()
			w.pass(500 * time.Millisecond)
			assert.ErrorContains(t, c.dying, "still runs at "+w.servers[0].client)
			assert.Empty(t, c.links.outs)
			assert.Zero(t, c.sent.messages)
		})
	}
}
