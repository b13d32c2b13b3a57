package clustertest

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster"
	"duva/cluster/level/downgrade"
)

func TestScenarioARollbackEndsWhenTheLevelRises(t *testing.T) { // cluster:U1
	const next = cluster.Level + 1
	refusal := downgrade.Error{Level: next}
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		restart := func(s *server, level int) {
			s.crash(false)
			s.level = level
			s.start()
			w.until(restWithin, w.unrest)
		}
		absent := w.servers[2]
		for _, s := range w.servers {
			restart(s, next)
		}
		require.Equal(t, "+OK", w.talk(w.leaderOf(0)).do("SET", "k", "v"))
		restart(absent, cluster.Level)
		restart(absent, next)

		w.pass(time.Second)
		absent.crash(false)
		w.until(restWithin, func() string {
			return strings.TrimPrefix(w.talk(w.servers[0]).do("CLUSTER", "LEVEL", strconv.Itoa(next)), "+OK")
		})
		w.pass(4 * time.Second)
		for _, s := range w.servers[:2] {
			assert.ErrorIs(t, cluster.CheckLevel(s.name, s.disk), refusal, s.name)
		}

		absent.level, absent.mayEnd = cluster.Level, true
		absent.start()
		w.until(restWithin, func() string {
			if absent.dying == nil {
				return "the older release still runs"
			}
			return ""
		})
		assert.ErrorIs(t, absent.dying, refusal)
		restart(absent, next)
		w.compare()
		assert.Equal(t, `"v"`, w.talk(w.leaderOf(0)).do("GET", "k"))
	})
}
