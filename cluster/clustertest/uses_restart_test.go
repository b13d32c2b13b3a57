package clustertest

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cluster"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
)

func TestTheTimeOfALogDoesNotCountAsIdle(t *testing.T) {
	settings := []string{"--appendonly", "yes", "--appendfsync", "always", "--maxmemory-policy", "allkeys-lru"}
	o := nodetest.Options{Seeds: 1, Settings: settings}
	o.Node = func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		journal, err := cluster.StartJournal(sys, cfg, cluster.JournalPorts{Node: ports, Disk: ports.Disk})
		require.NoError(t, err)
		return journal.Node
	}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		d.Do("MSET", "abandoned", "v", "token", "v")
		w.RunFor(25 * time.Second)
		d.Do("GET", "token")
		w.RunFor(5 * time.Second)
		d.Do("BGREWRITEAOF")
		w.RunFor(2 * time.Second)
		d.Do("SET", "later", "v")
		w.RunFor(10 * time.Second)
		d.Do("SET", "page", "v")
		d.Do("MGET", "token", "later")
		w.PowerCut()
		w.Restart()
		require.NoError(t, w.LoadError)
		idleSeconds := map[string]int{"abandoned": 30, "token": 0, "later": 0, "page": 0}
		for _, key := range slices.Sorted(maps.Keys(idleSeconds)) {
			idle := idleSeconds[key]
			assert.InDelta(t, idle, w.Direct().Int("OBJECT", "IDLETIME", key), 2, key)
		}
	})
}

func TestScenarioKeysInUseAreNotIdleAfterARestartOfAllNodes(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		c := w.talk(w.servers[0])
		c.say("CONFIG SET maxmemory-policy allkeys-lru")
		c.say("SET token v")
		w.pass(10 * time.Second)
		c.say("GET token")
		readAt := w.Elapsed()
		for _, s := range w.servers {
			s.terminate()
		}
		for _, s := range w.servers {
			w.Await("the next process", restWithin, func() bool {
				return s.lives > s.stopped && s.member.Obstacle() == ""
			})
		}
		w.pass(5 * time.Second)
		idle := idleTime(t, w.talk(w.servers[0]), "token")
		assert.LessOrEqual(t, idle, int((w.Elapsed()-readAt).Seconds())+1)
	})
}
