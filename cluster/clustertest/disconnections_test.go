package clustertest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

func TestOnlyAMessageThatMayBeGoneIsACauseForADisconnection(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		d, from, to := w.newDisconnections(), w.servers[0], w.servers[1]
		w.pass(time.Second)
		d.noteSent(from, 1, 1)
		w.cutLink(from, to)
		assert.Empty(t, d.cause(to), "a stall only delays the message")
		from.crash(false)
		assert.NotEmpty(t, d.cause(to))
		d.noteHeard(to, 1, 1)
		d.judge(to)
		assert.NotEmpty(t, d.needless, "the death has lost nothing")
	})
}

func TestScenarioAStallOfAnyLinkOnlyDelaysMessages(t *testing.T) { // conv:P3
	simtest.Slow(t)
	inBothKinds(t, 4, func(t *testing.T, w *World) { // one server has no replica
		w.Plan.Think = 200 * time.Millisecond
		a := w.newAnnouncers()
		for i, one := range w.servers {
			for _, other := range w.servers[:i] {
				w.pass(2 * time.Second)
				w.cutLink(one, other)
				w.pass(longestStall)
				w.net.heal()
			}
		}
		w.healing = true
		w.soon(a.missing)
		require.Empty(t, a.disorder())
		require.Empty(t, a.needless)
		require.Equal(t, len(w.servers), len(a.listeners), "no subscriber has lost its connection")
	})
}
