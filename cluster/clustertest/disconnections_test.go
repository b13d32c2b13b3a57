package clustertest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestOnlyAMessageThatMayBeGoneIsACauseForADisconnection(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		d, from, to := w.newDisconnections(), w.servers[0], w.servers[1]
		w.pass(time.Second)
		write := d.noteSent(from, 1, 1, true)
		d.noteSent(from, 2, 1, false)
		w.cutLink(from, to)
		assert.Empty(t, d.excuses(to), "a stall only delays the message")
		from.crash(false)
		d.judge(to)
		assert.NotEmpty(t, d.needless(), "a write that has not run has no message")
		write.ran = true
		assert.Empty(t, d.needless())
		d.noteHeard(to, 1, 1)
		d.judge(to)
		assert.NotEmpty(t, d.needless(), "the death has lost only a plain message, which leaves no gap")
	})
}
