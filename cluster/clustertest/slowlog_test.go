package clustertest

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// slowlogOf returns the SLOWLOG of a server after a function. Meanwhile each look at its clock takes 100 microseconds,
// which is the limit. So each command with a time of its own is slow, but no share of a long pipeline is.
func (w *World) slowlogOf(s *server, run func()) string {
	admin, before := w.talk(s), s.host.Interrupt
	admin.say("CONFIG SET slowlog-log-slower-than 100")
	admin.say("SLOWLOG RESET")
	s.host.Interrupt = func() int {
		s.host.Elapse(100 * time.Microsecond)
		return 0
	}
	run()
	s.host.Interrupt = before
	return admin.say("SLOWLOG GET -1")
}

func TestScenarioSlowlogHasEachMessageOfAPipelineOnce(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3, Replicated: true}, func(t *testing.T, w *World) {
		c := w.talk(w.servers[0])
		w.talk(w.servers[1]).say("SUBSCRIBE news")
		log := w.slowlogOf(w.servers[0], func() { c.pipe("PUBLISH news a", "PUBLISH news b", "PUBLISH news c") })
		assert.Equal(t, 3, strings.Count(log, `"PUBLISH"`), log)
	})
}

func TestScenarioSlowlogHasDividedAndForwardedCommandsWhereTheyRun(t *testing.T) {
	runQuiet(t, Plan{Servers: 2, Shards: 4, Factor: 1}, func(t *testing.T, w *World) {
		leader, other := w.leaderOf(0), w.servers[0]
		if other == leader {
			other = w.servers[1]
		}
		near, far := w.forwarding(leader), w.forwarding(other)
		log := w.slowlogOf(leader, func() { near.say("DEL " + firstTag + " a") })
		assert.Contains(t, log, `["DEL" "`+firstTag+`"]`)

		log = w.slowlogOf(leader, func() { far.pipe("GET "+firstTag, "HGETALL "+firstTag, "GET "+firstTag) })
		assert.Equal(t, 1, strings.Count(log, `"HGETALL"`), log)
	})
}
