package clustertest

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/findings"
	"duva/cluster/level"
	"duva/cluster/node/nodetest"
	"duva/cluster/topology"
	"duva/persist/vfs"
)

const outvotedFile = "outvoted/group-1.rdb"

func (s *server) repairs() findings.Repairs { return s.member.Facts().Repairs }

// spoil writes the key price, and then gives it a wrong value on one server.
func (w *World) spoil(t *testing.T, s *server) {
	require.Equal(t, "+OK", w.talk(w.leaderOf(0)).say("SET price right"))
	w.pass(200 * time.Millisecond)
	require.True(t, w.corrupt(s, 0, "price", "wrong"))
}

func (w *World) awaitOutvoted(s *server) {
	w.Await("a verdict", time.Minute, func() bool { return s.report(1).View.Odd })
}

func (w *World) awaitRebuilt(s *server) {
	w.Await("a repair", time.Minute, func() bool { v := &s.report(1).View; return !v.Odd && !v.Installing })
}

// inEachStorage runs a replicated cluster with disks, and one in memory.
func inEachStorage(t *testing.T, f func(t *testing.T, w *World)) {
	for name, volatile := range map[string]bool{"disk": false, "memory": true} {
		p := threeAsOne
		p.Volatile, p.Reads = volatile, "local"
		t.Run(name, func(t *testing.T) { runQuiet(t, p, f) })
	}
}

func TestScenarioAnOddReplicaOfACalmClusterIsRebuilt(t *testing.T) {
	simtest.Slow(t)
	inEachStorage(t, func(t *testing.T, w *World) {
		_, followers := w.roles()
		odd, cacher := followers[0], w.talk(followers[0])
		w.spoil(t, odd)
		cacher.say("HELLO 3")
		cacher.say("CLIENT TRACKING ON")
		require.Equal(t, `"wrong"`, cacher.say("GET price"))

		w.awaitOutvoted(odd)
		c := w.talk(odd)
		assert.Equal(t, `"right"`, c.say("GET price"), "the node asks its leader")
		w.awaitRebuilt(odd)
		w.compare()
		w.pass(2 * time.Second)
		assert.Contains(t, cacher.reply(3), "invalidate")
		assert.Contains(t, c.say("HEALTH FINDINGS"), "replica-repaired")
		assert.Contains(t, c.say("INFO duva"), "replica_repairs:1")
		assert.Zero(t, followers[1].repairs().Rebuilt)
		w.lookAtLosses()
		if !w.Plan.Volatile {
			kept, err := vfs.ReadFile(odd.disk, outvotedFile, 1<<20)
			require.NoError(t, err)
			assert.Contains(t, string(kept), "wrong")
			odd.crash(true)
			odd.start()
			w.compare()
		}
	})
}

func TestScenarioAnOddLeaderHaltsNobody(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		odd, followers := w.roles()
		w.spoil(t, odd)
		for _, s := range w.servers {
			w.talk(s).say("BGREWRITEAOF")
		}
		w.pass(time.Second)
		c := w.talk(followers[0])
		require.Equal(t, ":1", c.say("INCR visits"))
		w.awaitOutvoted(odd)
		require.Equal(t, ":2", c.say("INCR visits"))
		assert.NotEqual(t, odd.name, w.leaderOf(0).name)
		w.awaitRebuilt(odd)
		w.compare()
		assert.Equal(t, `["right" "2"]`, w.talk(odd).say("MGET price visits"))
	})
}

func TestScenarioAnOddTopologyIsRebuilt(t *testing.T) {
	simtest.Slow(t)
	inEachStorage(t, func(t *testing.T, w *World) {
		odd := w.leader(0)
		w.pass(time.Second)
		other := slices.IndexFunc(w.topology().Members, func(m topology.Member) bool { return m.Client != odd.client })
		odd.member.Audit().Topology.Members[other].Highest++
		w.corruption.expected = append(w.corruption.expected, 0)
		w.Await("a repair", time.Minute, func() bool { return odd.repairs().Recent == "the meta group" })
		w.until(restWithin, w.unrest)
		for _, s := range w.servers {
			assert.Equal(t, s.member.Audit().Topology.Hash(), odd.member.Audit().Topology.Hash())
		}
	})
}

func TestScenarioTheLeaderDiesDuringARepair(t *testing.T) {
	simtest.Slow(t)
	inEachStorage(t, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		odd, behind := followers[0], followers[1]
		w.spoil(t, odd)
		w.awaitOutvoted(odd)
		w.isolate(behind)
		require.Equal(t, ":1", w.talk(leader).say("INCR visits"))
		leader.crash(false)
		w.net.heal()
		w.pass(5 * time.Second)
		require.Equal(t, ":2", w.talk(behind).say("INCR visits"))
		w.awaitRebuilt(odd)
		assert.Equal(t, `["right" "2"]`, w.talk(odd).say("MGET price visits"))
	})
}

func TestScenarioTheLastCompleteReplicaInMemoryServesAlthoughItIsOdd(t *testing.T) {
	simtest.Slow(t)
	p := threeAsOne
	p.Volatile, p.Memory, p.Policy = true, []int{8 << 20, 8 << 20, 8 << 20}, "noeviction"
	runQuiet(t, p, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		w.spoil(t, followers[0])
		w.awaitOutvoted(followers[0])
		w.isolate(followers[1])
		w.talk(leader).say("DEL price")
		require.Equal(t, ":1", w.talk(leader).say("INCR visits"))
		w.storeBulk(t, leader, 2<<20)
		w.pass(time.Second)
		leader.crash(false)
		w.net.heal()
		w.pass(40 * time.Second)
		assert.Equal(t, ":2", w.talk(followers[1]).say("INCR visits"))
		assert.Zero(t, followers[0].repairs().Rebuilt)
	})
}

func TestScenarioRepeatedRepairsWaitAndNeedNoRoomAside(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		_, followers := w.roles()
		odd := followers[0]
		odd.disk.Faults.Capacity = 100 << 20
		for _, pause := range []float64{0, 10, 40} {
			w.spoil(t, odd)
			w.awaitOutvoted(odd)
			began := w.Elapsed()
			w.awaitRebuilt(odd)
			assert.InDelta(t, pause, (w.Elapsed() - began).Seconds(), 3)
		}
		_, err := odd.disk.Stat(outvotedFile)
		assert.Error(t, err)
	})
}

func TestScenarioOfTwoReplicasNeitherIsOverwritten(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, Plan{Servers: 2, Shards: 1, Factor: 2, Replicated: true}, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		w.spoil(t, leader)
		w.pass(20 * time.Second)
		c := w.talk(followers[0])
		assert.Equal(t, `"right"`, c.say("GET price"))
		assert.Contains(t, c.say("HEALTH FINDINGS"), "replicas-differ")
		c.say("DEL price")
		w.pass(20 * time.Second)
		assert.NotContains(t, c.say("HEALTH FINDINGS"), "replicas-differ")
	})
}

func TestScenarioOnlyReplicasOfOneReleaseAreCompared(t *testing.T) {
	simtest.Slow(t)
	nodetest.Run(t, nodetest.Options{Bare: true, Seeds: 1}, func(t *testing.T, bare *nodetest.World) {
		p := threeAsOne
		p.SyncMax, p.Segment, p.Snapshot = time.Millisecond, 1<<18, 1<<24
		w := newWorld(bare, p)
		w.corruption.period = time.Second
		for _, s := range w.servers {
			s.level = level.Floor
			s.start()
		}
		w.until(restWithin, w.unrest)
		leader, followers := w.roles()
		upgraded := followers[0]
		upgraded.crash(false)
		upgraded.level++
		upgraded.start()
		w.until(restWithin, w.unrest)
		w.spoil(t, upgraded)
		w.corruption.expected = nil
		w.pass(5 * time.Second)
		assert.Positive(t, leader.repairs().Digests)
	})
}

func TestScenarioLongDigestsAgreeWhileTheKeysChange(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		leader, _ := w.roles()
		c, value := w.talk(leader), strings.Repeat("v", 1000)
		const fill = "for i = 1, 4000 do redis.call('SET', i, ARGV[1]) redis.call('HSET', 'h', i, ARGV[1]) end"
		c.do("EVAL", fill, "0", value)
		before := leader.repairs().Digests
		for i := 0; leader.repairs().Digests < before+2 && !w.Failed(); i++ {
			require.Less(t, i, 1000)
			c.do("EVAL", "for k = 1, 150 do redis.call('SETRANGE', math.random(4000), 0, k) end", "0")
			c.do("HDEL", "h", strconv.Itoa(i))
			w.pass(50 * time.Millisecond)
		}
	})
}

func TestSimulatedRepairsKeepThePromises(t *testing.T) { // raft:S14
	simtest.Slow(t)
	runSeeds(t, 5, func(w *nodetest.World) Plan {
		p := []func(*nodetest.World) Plan{DrawPlan, DrawPlan, DrawVolatilePlan, DrawSplitPlan}[w.Rand.IntN(4)](w)
		p.Corrupts, p.Servers, p.Factor, p.Duration = true, max(3, p.Servers), max(3, p.Factor), 2*p.Duration
		return p
	})
}
