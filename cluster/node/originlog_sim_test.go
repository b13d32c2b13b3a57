package node_test

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/actor"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
)

// maybeLogged starts a node that has a log in every second world.
func maybeLogged(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
	if sys.Uint64()%2 == 0 {
		return node.New(sys, cfg, ports)
	}
	return startLogged(sys, cfg, ports)
}

// startLogged starts a node with a log that accepts all entries.
func startLogged(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
	c := startSlowLog(sys, cfg, ports)
	c.busy, c.elsewhere, c.lost = 0, 0, 0
	return c.node
}

// maybeRefusing is maybeLogged with a log that refuses entries, or has no leader for a while.
func maybeRefusing(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
	if sys.Uint64()%2 == 0 {
		return node.New(sys, cfg, ports)
	}
	return withSlowLog(sys, cfg, ports)
}

// All replicas run the pop of a waiting client at the same place of the log. So the leader cannot wait for the destination then.
func TestAWaitingMoveDoesNotLoadItsDestination(t *testing.T) { // conv:B1
	nodetest.Run(t, nodetest.Options{Node: startLogged, Seeds: 4, Settings: withOrigin("ttl 1h")}, func(t *testing.T, w *nodetest.World) {
		waitForLog(w)
		waiting := w.Pipeline(words("BLMOVE jobs row:done LEFT RIGHT 0"))
		w.RunFor(2 * time.Second) // the cache has forgotten that the destination does not exist
		assert.Equal(t, []string{":1"}, w.Pipeline(words("RPUSH jobs x")).Wait())
		assert.Equal(t, []string{`"x"`}, waiting.Wait())
		assert.Equal(t, []string{`["x"]`}, w.Pipeline(words("LRANGE row:done 0 -1")).Wait())
	})
}

// While a pause forbids changes, clients receive loaded values that the cache does not store. The expired value stays as it is on the
// other replicas.
func TestALentValueLeavesTheStateOfTheShard(t *testing.T) {
	var members sync.Map // *node.Node -> *fakeCluster
	o := nodetest.Options{Settings: withOrigin("ttl 1s"), Seeds: 4, Node: func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		c := startSlowLog(sys, cfg, ports)
		c.busy, c.elsewhere, c.lost = 0, 0, 0
		members.Store(c.node, c)
		return c.node
	}}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		value, _ := members.LoadAndDelete(w.Node)
		c := value.(*fakeCluster)
		state := func() (state uint64) {
			c.self.Tell(func() { c.cut(node.Whole, func(_ []byte, s uint64) { state = s }) })
			w.RunFor(time.Second)
			return state
		}
		waitForLog(w)
		w.Origin.Change("row:a")
		d := w.Direct()
		assert.Equal(t, `"v1"`, d.Do("GET", "row:a").String())
		d.Do("CLIENT", "PAUSE", "100000", "WRITE")
		w.RunFor(2 * time.Second)
		before := state()
		assert.NotZero(t, before)
		assert.Equal(t, `"v1"`, d.Do("GET", "row:a").String())
		assert.Equal(t, before, state())
		d.Do("CLIENT", "UNPAUSE")
	})
}

// The log accepts no loaded values during a pause. So commands that need several of them wait for its end.
func TestCommandsWithSeveralMissingKeysWaitForTheEndOfAPause(t *testing.T) { // origin:O15
	for name, start := range map[string]func(*actor.System, *config.Config, node.Ports) *node.Node{"alone": startLogged, "in a cluster": steadyLogs["in a cluster"]} {
		t.Run(name, func(t *testing.T) {
			nodetest.Run(t, nodetest.Options{Node: start, Seeds: 10, Settings: withOrigin("ttl 1h")}, func(t *testing.T, w *nodetest.World) {
				waitForLog(w)
				w.RunFor(100 * time.Millisecond) // the other leaders are known
				for _, key := range []string{"row:{k}a", "row:{k}b", "row:{k}c", "row:{k}d"} {
					w.Origin.Change(key)
				}
				w.Pipeline(words("CLIENT PAUSE 3000 WRITE")).Wait()
				many, whole := w.Pipeline(words("MGET row:{k}a row:{k}b")), w.Pipeline(words("MULTI"), words("GET row:{k}c"), words("EXEC"))
				assert.Equal(t, []string{`"v1"`}, w.Pipeline(words("GET row:{k}d")).Wait())
				w.RunFor(2 * time.Second)
				assert.False(t, many.Done() || whole.Done())
				assert.Equal(t, []string{`["v1" "v1"]`}, many.Wait())
				assert.Equal(t, `["v1"]`, whole.Wait()[2])
			})
		})
	}
}

// While the entry with a client's value is under way, other clients miss the key. Its row must not replace the value.
func TestALoadDoesNotReplaceAValueThatIsBeingWritten(t *testing.T) { // origin:O4
	nodetest.Run(t, nodetest.Options{Node: startLogged, Seeds: 10, Settings: withOrigin("ttl 1h")}, func(t *testing.T, w *nodetest.World) {
		for i := range 20 {
			key := fmt.Sprint("row:", i)
			w.Origin.Change(key)
			all := []*nodetest.Pipeline{w.Pipeline([]string{"SET", key, "x"})}
			for range 4 {
				w.RunFor(w.UpTo(time.Millisecond))
				all = append(all, w.Pipeline([]string{"GET", key}))
			}
			for _, p := range all {
				p.Wait()
			}
			assert.Equal(t, []string{`"x"`}, w.Pipeline([]string{"GET", key}).Wait())
		}
	})
}

// A loaded value may wait for the log behind other updates. If a client deletes its key meanwhile, it is outdated.
func TestALoadThatWaitsForTheLogDoesNotOutliveADeletion(t *testing.T) { // origin:O4
	o := nodetest.Options{Node: startLogged, Seeds: 10, Settings: withOrigin("ttl 1h")}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		for round := range 10 {
			var keys []string
			var clients []*nodetest.Pipeline
			for i := range 8 {
				keys = append(keys, fmt.Sprint("row:", round, ":", i))
				w.Origin.Change(keys[i])
				clients = append(clients, w.Pipeline([]string{"GET", keys[i]}))
			}
			for _, key := range keys {
				w.RunFor(w.UpTo(time.Millisecond))
				w.Origin.Change(key)
				clients = append(clients, w.Pipeline([]string{"DEL", key}))
			}
			for _, p := range clients {
				p.Wait()
			}
			for _, key := range keys {
				assert.Equal(t, []string{`"v2"`}, w.Pipeline([]string{"GET", key}).Wait(), key)
			}
		}
	})
}
