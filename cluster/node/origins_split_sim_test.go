package node_test

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/actor/sim/simtest"
	"duva/cluster/crossnode/quota"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/cluster/session"
	"duva/config"
)

// sealer splits the shards of a fakeCluster, which begins with one.
type sealer struct {
	*fakeCluster
	w *nodetest.World
}

func runSealer(t *testing.T, seeds int, settings []string, f func(*testing.T, *nodetest.World, sealer)) {
	var clusters sync.Map // *node.Node -> *fakeCluster
	o := nodetest.Options{Settings: append(settings, "--shards", "1"), Usual: seeds, Seeds: 4 * seeds}
	o.Node = func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		c := newFakeCluster(sys, cfg, ports, node.New)
		clusters.Store(c.node, c)
		sealer{fakeCluster: c}.route()
		return c.node
	}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		c, _ := clusters.LoadAndDelete(w.Node)
		w.RunFor(50 * time.Millisecond)
		f(t, w, sealer{c.(*fakeCluster), w})
	})
}

func (c sealer) route() {
	layout := c.node.Layout().Fork()
	to := &session.Routes{Member: true, Level: node.Level, Layout: layout}
	to.Shards = make([]session.Route, layout.Numbers())
	for _, shard := range layout.Present() {
		to.Shards[shard] = session.Route{Led: true, Held: true}
	}
	c.node.SetRoutes(to)
}

// do runs f in a turn of the replicas, and waits until it has called done.
func (c sealer) do(f func(done func())) {
	ended := false
	c.self.Tell(func() { f(func() { ended = true }) })
	c.w.Await("the node", time.Minute, func() bool { return ended })
}

// seal splits a shard whatever is in flight. The children have no leader yet.
func (c sealer) seal(shard int) {
	parent := c.shards[shard]
	c.w.Await("the end of a span", time.Minute, func() bool { return !parent.applying })
	parent.applying = true // no further entry reaches the node
	c.do(func(done func()) { c.node.SplitShard(shard, done) })
	for _, child := range c.node.Layout().Children(shard) {
		c.shards = append(c.shards, make([]*fakeLog, max(0, child+1-len(c.shards)))...)
		c.shards[child] = &fakeLog{index: parent.index}
	}
}

func (c sealer) elect(shards ...int) {
	c.do(func(done func()) {
		for _, shard := range shards {
			c.lead(shard, true)
		}
		c.route()
		done()
	})
}

func (c sealer) split(shard int) {
	c.seal(shard)
	c.w.RunFor(c.w.UpTo(10 * time.Millisecond))
	c.elect(append(c.node.Layout().Children(shard), shard)...) // late news about the parent has no effect
}

// plan splits a shard when its origins are ready.
func (c sealer) plan(shard int) (obstacle string) {
	var resume func()
	c.do(func(done func()) {
		resume = c.node.PrepareSplit(shard, func(why string) {
			obstacle = why
			done()
		})
	})
	if obstacle == "" {
		c.split(shard)
	}
	resume()
	return obstacle
}

// count starts clients that increment a key each. The result waits for them, and checks their replies and the origin.
func (c sealer) count(t *testing.T) (check func()) {
	const writes = 60
	var clients []*nodetest.Pipeline
	for i := range 6 {
		clients = append(clients, c.w.PingPong(slices.Repeat([][]string{{"INCR", fmt.Sprint("row:", i)}}, writes)...))
	}
	return func() {
		var want []string
		for n := range writes {
			want = append(want, ":"+strconv.Itoa(n+1))
		}
		for _, p := range clients {
			require.Equal(t, want, p.Wait())
		}
		if c.w.Origin == nil {
			return
		}
		d := c.w.Direct()
		require.Zero(t, d.Int("ORIGIN", "WAIT", "60000"), d.Do("ORIGIN", "UNSENT").String())
		stored := map[string][]string{}
		for _, line := range c.w.Origin.History {
			key, value, _ := strings.Cut(line, " ")
			stored[key] = append(stored[key], ":"+value)
		}
		for i := range clients {
			require.Equal(t, want, stored[fmt.Sprint("row:", i)])
		}
	}
}

func (c sealer) setRows(n int, value string) (replies []string) {
	var commands [][]string
	for i := range n {
		commands = append(commands, []string{"SET", fmt.Sprint("row:", i), value})
	}
	return c.w.Pipeline(commands...).Wait()
}

func TestAPlannedSplitGivesClientsNoError(t *testing.T) {
	for name, settings := range map[string][]string{
		"no origin": nil, "behind": writesBehind("ttl 1h"), "through": withWrites("ttl 1h follow yes"),
	} {
		t.Run(name, func(t *testing.T) {
			runSealer(t, 3, settings, func(t *testing.T, w *nodetest.World, c sealer) {
				if w.Origin != nil {
					w.Origin.Slow = 30 * time.Millisecond
				}
				check := c.count(t)
				for shard := range 5 {
					w.RunFor(w.UpTo(30 * time.Millisecond))
					require.Empty(t, c.plan(shard))
				}
				check()
			})
		})
	}
}

func TestUnsentWritesPassASeal(t *testing.T) {
	runSealer(t, 4, writesBehind("ttl 1h"), func(t *testing.T, w *nodetest.World, c sealer) {
		w.Origin.Slow, c.reinstalls = 50*time.Millisecond, 40
		check := c.count(t)
		for shard := range 6 {
			w.RunFor(w.UpTo(60 * time.Millisecond))
			c.split(shard)
		}
		check()
	})
}

func TestALateStoreOfAParentOverwritesNothing(t *testing.T) {
	runSealer(t, 2, withWrites("ttl 1h"), func(t *testing.T, w *nodetest.World, c sealer) {
		w.Origin.Slow = time.Minute
		late := w.Pipeline(words("SET row:a old"))
		w.RunFor(300 * time.Millisecond)
		w.Origin.Slow = time.Millisecond
		c.split(0)
		assert.Contains(t, late.Wait()[0], "-UNKNOWN")
		assert.Equal(t, "OK", w.Direct().Text("SET", "row:a", "new"))
		w.RunFor(time.Minute)
		assert.Equal(t, "new", w.Origin.Values["row:a"])
	})
}

func TestASplitWaitsForAnOriginThatIsDown(t *testing.T) {
	runSealer(t, 1, writesBehind("ttl 1h"), func(t *testing.T, w *nodetest.World, c sealer) {
		w.Origin.Unwritable = "the database is read-only"
		check := c.count(t)
		c.w.Direct().Do("SET", "row:a", "1")
		assert.Equal(t, "its origin has not taken all writes yet", c.plan(0))
		w.Origin.Unwritable = ""
		check()
		assert.Empty(t, c.plan(0))
	})
}

func TestRefusedWritesAndWaitsFollowTheirKeys(t *testing.T) {
	runSealer(t, 1, writesBehind("ttl 1h"), func(t *testing.T, w *nodetest.World, c sealer) {
		d := w.Direct()
		w.Origin.Refuses = func(string) bool { return true }
		c.setRows(8, "x")
		require.EqualValues(t, 8, d.Int("ORIGIN", "WAIT", "60000"))
		w.Origin.Refuses, w.Origin.Unwritable = nil, "the database is read-only"
		d.Do("SET", "row:unsent", "x")
		waiting := w.Pipeline(words("ORIGIN WAIT 2000"))
		w.RunFor(time.Second)
		c.split(0)
		assert.Equal(t, []string{":9"}, waiting.Wait())

		w.Origin.Unwritable = ""
		for _, line := range d.Do("ORIGIN", "REFUSED").List {
			assert.Equal(t, "OK", d.Text("ORIGIN", "RETRY", words(string(line.Text))[0]))
		}
		assert.Zero(t, d.Int("ORIGIN", "WAIT", "60000"))
		assert.Len(t, w.Origin.Values, 9)
	})
}

func TestFillAndStaleSkipNoChildThatAwaitsItsLeader(t *testing.T) {
	settings := []string{"--origin row:* postgres://simulated/db table rows ttl 1h"}
	runSealer(t, 1, settings, func(t *testing.T, w *nodetest.World, c sealer) {
		for i := range 20 {
			w.Origin.Change(fmt.Sprint("row:", i))
		}
		for shard, command := range []string{"ORIGIN FILL *", "ORIGIN STALE *", "ORIGIN FILL *"} {
			c.seal(shard)
			p := w.Pipeline(words(command))
			w.RunFor(300 * time.Millisecond)
			c.elect(c.node.Layout().Children(shard)...)
			assert.Equal(t, []string{":20"}, p.Wait(), command)
		}
	})
}

func TestChildrenEvictAndExpire(t *testing.T) {
	settings := []string{"--maxmemory", "1mb", "--maxmemory-policy", "allkeys-lru"}
	runSealer(t, 1, settings, func(t *testing.T, w *nodetest.World, c sealer) {
		value := strings.Repeat("x", 4000)
		var commands [][]string
		for i := range 500 {
			commands = append(commands, []string{"SET", strconv.Itoa(i), value, "EX", "100"})
		}
		p, d := w.PingPong(commands...), w.Direct()
		for !p.Done() && strings.Contains(d.Text("INFO", "stats"), "evicted_keys:0\r") {
			w.RunFor(20 * time.Millisecond)
		}
		for shard := range 3 {
			c.split(shard)
		}
		assert.Equal(t, []string{"+OK"}, slices.Compact(p.Wait()))
		assert.LessOrEqual(t, c.node.DataBytes(), int64(1<<20))
		w.RunFor(101 * time.Second)
		assert.Zero(t, d.Int("DBSIZE"))
	})
}

func TestChildrenKeepToTheLimitOfANodeThatHasNotSplitYet(t *testing.T) {
	runSealer(t, 1, []string{"--maxmemory-policy", "noeviction"}, func(t *testing.T, w *nodetest.World, c sealer) {
		full := quota.Report{Limit: 1 << 20, Floor: 1, Protection: config.ProtectsAll, Rows: []quota.Row{{Shard: 0}}}
		report := func() {
			require.NoError(t, c.node.ReceiveMemory([20]byte{1}, full.Encode()))
			w.RunFor(10 * time.Millisecond)
		}
		report()
		c.split(0)
		assert.Contains(t, w.Direct().Do("SET", "a", "1").Err(), "OOM")
		report()
		assert.Contains(t, w.Direct().Do("SET", "a", "1").Err(), "OOM")
	})
}

func TestASplitFollowsAnInstallation(t *testing.T) {
	runSealer(t, 4, nil, func(t *testing.T, w *nodetest.World, c sealer) {
		c.setRows(500, "x")
		c.node.DivideShard(0)
		c.node.DivideShard(1) // it is not born
		w.Await("the division", time.Second, func() bool { return c.node.Divided(0) })
		c.do(func(done func()) {
			c.cut(0, func(content []byte, _ uint64) {
				c.node.InstallShard(0, bytes.NewReader(content), func(err error) { assert.NoError(t, err) })
				c.node.SplitShard(0, done)
			})
		})
		c.shards = append(c.shards, &fakeLog{}, &fakeLog{}, &fakeLog{})
		c.elect(1, 2, 3)
		assert.False(t, c.node.Divided(0))
		assert.True(t, c.node.Written())
		assert.EqualValues(t, 500, w.Direct().Int("DBSIZE"))
	})
}

func TestANodeReturnsToItsFirstShards(t *testing.T) {
	runSealer(t, 1, withWrites("ttl 1h"), func(t *testing.T, w *nodetest.World, c sealer) {
		for range 2 {
			for shard := range 3 {
				assert.Equal(t, []string{"+OK"}, slices.Compact(c.setRows(20, "x")))
				require.Empty(t, c.plan(shard))
			}
			w.RunFor(time.Second)
			c.do(func(done func()) {
				for _, shard := range c.node.Layout().Present() {
					c.lead(shard, false)
					c.node.ResetShard(shard)
				}
				c.node.UnsplitShards(done)
			})
			assert.Equal(t, []int{0}, c.node.Layout().Present())
			assert.False(t, c.node.Written())
			c.shards[0] = new(fakeLog)
			c.elect(0)
			assert.Zero(t, w.Direct().Int("DBSIZE"))
		}
	})
}

func TestANewNodeFollowsAllSplitsOfItsCluster(t *testing.T) {
	simtest.Slow(t)
	runSealer(t, 1, nil, func(t *testing.T, w *nodetest.World, c sealer) {
		for range 10 {
			c.do(func(done func()) {
				present, join := c.node.Layout().Present(), new(actor.Join)
				join.Add(len(present))
				for _, shard := range present {
					c.node.SplitShard(shard, join.Done)
				}
				join.OnZero(done)
			})
		}
		assert.Len(t, c.node.Layout().Present(), 1536)
	})
}
