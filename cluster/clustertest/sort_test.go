package clustertest

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestScenarioAForwardedSortNeedsTheRightsForItsPatterns(t *testing.T) {
	runQuiet(t, replicatedRows, func(t *testing.T, w *World) {
		c := w.talk(w.anyServer())
		c.say("RPUSH ids 1")
		c.say("ACL SETUSER app on >pw ~ids +@all")
		w.pass(time.Second)
		for _, s := range w.servers {
			c = w.talk(s)
			c.say("AUTH app pw")
			assert.Contains(t, c.say("SORT ids GET secret:*"), "insufficient ACL permissions")
		}
	})
}

func TestScenarioAFollowerWaitsWhileASortLoads(t *testing.T) {
	runQuiet(t, replicatedRows, func(t *testing.T, w *World) {
		_, followers := w.roles()
		c, push := w.talk(followers[0]), []string{"RPUSH", "ids"}
		for i := range 2400 {
			push = append(push, strconv.Itoa(i))
		}
		c.do(push...)
		w.rows.slow = 100 * time.Millisecond
		began := w.Elapsed()
		assert.Equal(t, ":2400", c.say("SORT ids BY row:* STORE out"))
		assert.Greater(t, w.Elapsed()-began, 5*time.Second, "the loads must outlast the timeout of other commands")
	})
}
