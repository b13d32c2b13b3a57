package clustertest

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster"
	"duva/cluster/internal/level"
	"duva/cluster/node/nodetest"
)

// The servers of a cluster are upgraded one after the other. The level can rise when the last one knows it, and then no older
// server can join.
func TestScenarioServersAreUpgraded(t *testing.T) { // cluster:U1
	const next = cluster.Level + 1
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		for i, s := range w.servers {
			require.Equal(t, "+OK", w.talk(w.leaderOf(0)).do("SET", "k", s.name))
			assert.Contains(t, w.talk(w.leader(0)).do("CLUSTER", "LEVEL", strconv.Itoa(next)), "-ERR ", "%d servers are upgraded", i)
			s.crash(false)
			s.level = next
			s.start()
			w.until(restWithin, w.unrest)
			w.compare()
		}
		c := w.talk(w.leader(0))
		w.until(restWithin, func() string {
			if reply := c.do("CLUSTER", "LEVEL", strconv.Itoa(next)); reply != "+OK" {
				return reply
			}
			return ""
		})
		w.until(restWithin, w.unrest)
		require.Equal(t, `"n3"`, w.talk(w.leaderOf(0)).do("GET", "k"))
		require.Contains(t, c.do("CLUSTER", "LEVEL", strconv.Itoa(cluster.Level)), "-ERR ")
	})
}

func TestScenarioAnUpgradeSkipsARelease(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Bare: true, Seeds: 1}, func(t *testing.T, bare *nodetest.World) {
		w := newWorld(bare, Plan{Servers: 1, Shards: 1, Factor: 3, SyncMax: time.Millisecond, Segment: 1 << 18, Snapshot: 1 << 24})
		old := w.servers[0]
		old.level = level.Oldest
		old.start()
		w.until(restWithin, w.unrest)
		w.newServer().start()
		w.until(restWithin, w.unrest)
		old.crash(false)
		old.level = level.Newest
		old.start()
		w.until(restWithin, w.unrest)
		for next := level.Oldest + 1; next <= level.Newest; next++ {
			w.until(restWithin, func() string {
				return strings.TrimPrefix(w.talk(old).do("CLUSTER", "LEVEL", strconv.Itoa(next)), "+OK")
			})
		}
	})
}
