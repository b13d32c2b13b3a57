package clustertest

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/raft"
)

// terms returns the sum of the terms of all groups at a server.
func (s *server) terms() (sum raft.Term) {
	for _, r := range s.member.Audit().Groups {
		sum += r.View.Term
	}
	return sum
}

// On a busy machine, each node that handles a large value stands still for a moment.
func TestScenarioALargeValueCausesNoElection(t *testing.T) {
	simtest.Slow(t)
	for name, p := range map[string]Plan{"replicated": threeAsOne, "sharded": {Servers: 3, Shards: 3, Factor: 3}} {
		t.Run(name, func(t *testing.T) {
			p.Volatile = true
			runQuiet(t, p, func(t *testing.T, w *World) {
				w.settle()
				leader, followers := w.roles()
				before := leader.terms()
				require.Equal(t, "+OK", w.forwarded(followers[0], "SET", "bar", strings.Repeat("v", 5<<20)))
				for _, s := range w.servers {
					s.host.Pause(800 * time.Millisecond)
					w.pass(time.Second)
				}
				assert.Equal(t, before, leader.terms())

				leader.crash(false)
				w.pass(time.Second)
				require.NotNil(t, w.leaderOf(0), "nobody waits for a leader whose process has ended")
			})
		})
	}
}

func TestScenarioASilentLeaderIsReplacedAfterALargeValue(t *testing.T) {
	simtest.Slow(t)
	p := threeAsOne
	p.Volatile = true
	runQuiet(t, p, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		require.Equal(t, "+OK", w.talk(leader).do("SET", "k", strings.Repeat("v", 5<<20)))
		leader.host.Pause(time.Minute)
		assert.Equal(t, ":1", w.talk(followers[0]).do("DEL", "k"))
	})
}

func TestScenarioAPauseOfTheLeaderDoesNotEndALargeSnapshot(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, waysToCatchUp["stream"], func(t *testing.T, w *World) {
		const bytes = 7 << 20
		leader, followers := w.roles()
		away := followers[0]
		w.storeBulk(t, leader, bytes)
		away.crash(false)
		away.inlet = inlet{rate: 4 << 20}
		away.start()
		w.Await("most of the snapshot", restWithin, func() bool { return away.inlet.bytes > bytes-1<<18 })
		before := leader.terms()
		leader.host.Pause(800 * time.Millisecond)
		w.until(restWithin, away.member.Obstacle)
		assert.Equal(t, before, leader.terms())
	})
}
