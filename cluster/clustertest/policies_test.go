package clustertest

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/level"
	"duva/cluster/node/nodetest"
)

const (
	policyMemory = "1mb"
	jobCount     = 20
)

var threeWithShards = Plan{Servers: 3, Shards: 3, Factor: 3}

func withPolicy(policy string) []string {
	return []string{"--maxmemory", policyMemory, "--maxmemory-policy", policy, "--redirect", "forward"}
}

// runPolicies runs f in a replicated and a sharded cluster, whose servers start with the given policies. The cluster
// holds jobs, which are keys without a TTL.
func runPolicies(t *testing.T, known int, policies []string, f func(t *testing.T, w *World)) {
	for name, p := range map[string]Plan{"replicated": threeAsOne, "sharded": threeWithShards} {
		t.Run(name, func(t *testing.T) {
			runUnstarted(t, p, func(t *testing.T, w *World) {
				for i, s := range w.servers {
					s.level, s.flags = known, withPolicy(policies[i])
					s.start()
				}
				w.until(restWithin, w.unrest)
				w.pass(calmTime + time.Second) // then each server of a sharded cluster leads a shard
				w.until(restWithin, w.unrest)
				c := w.talk(w.servers[0])
				for i := range jobCount {
					require.Equal(t, "+OK", c.do("SET", "job"+strconv.Itoa(i), "x"))
				}
				w.pass(2 * time.Second) // the jobs become the coldest keys
				f(t, w)
			})
		})
	}
}

// overfill writes twice policyMemory through a server, and reports whether that succeeded. It stops at the first OOM.
func (w *World) overfill(t *testing.T, through *server, options ...string) bool {
	t.Helper()
	c := w.talk(through)
	for range 250 {
		key := fmt.Sprint("page", w.Uint64())
		var value strings.Builder
		for value.Len() < 8<<10 {
			value.WriteString(strconv.FormatUint(w.Uint64(), 36))
		}
		if reply := c.do(append([]string{"SET", key, value.String()}, options...)...); reply != "+OK" {
			require.Contains(t, reply, "-OOM")
			return false
		}
	}
	return true
}

func (w *World) requireJobs(t *testing.T, at *server) {
	t.Helper()
	c := w.talk(at)
	for i := range jobCount {
		require.Equal(t, ":1", c.do("EXISTS", "job"+strconv.Itoa(i)), "job %d", i)
	}
}

func TestScenarioOneNodeCannotEvictWhatTheOthersKeep(t *testing.T) {
	runPolicies(t, 0, []string{"noeviction", "noeviction", "allkeys-lru"}, func(t *testing.T, w *World) {
		odd := w.servers[2]
		require.False(t, w.overfill(t, odd, "EX", "1000"))
		w.requireJobs(t, odd)
		require.Contains(t, w.talk(odd).say("INFO stats"), `evicted_keys:0\r`)
	})
}

func TestScenarioAVolatilePolicyLimitsAnAllKeysPolicy(t *testing.T) {
	simtest.Slow(t)
	runPolicies(t, 0, []string{"volatile-ttl", "allkeys-lfu", "allkeys-lru"}, func(t *testing.T, w *World) {
		odd := w.servers[2]
		require.True(t, w.overfill(t, odd, "EX", "1000"))
		require.False(t, w.overfill(t, odd))
		w.requireJobs(t, odd)
	})
}

func TestScenarioThePolicyOfAnUnreachableNodeStillApplies(t *testing.T) {
	simtest.Slow(t)
	faults := map[string]func(w *World, strict *server){
		"crash":     func(_ *World, strict *server) { strict.crash(true) },
		"partition": (*World).isolate,
		"the others restart without it": func(w *World, strict *server) {
			for _, s := range w.servers {
				s.crash(true)
			}
			for _, s := range w.others(strict) {
				s.start()
			}
		},
	}
	for name, fault := range faults {
		t.Run(name, func(t *testing.T) {
			runPolicies(t, 0, []string{"noeviction", "allkeys-lru", "allkeys-lru"}, func(t *testing.T, w *World) {
				strict, odd := w.servers[0], w.servers[2]
				fault(w, strict)
				w.pass(15 * time.Second)
				require.False(t, w.overfill(t, odd))
				w.requireJobs(t, odd)
				w.awaitFinding("noeviction on "+strict.client, odd)

				require.Equal(t, "+OK", w.talk(odd).do("CLUSTER", "FORGET", strict.id()))
				w.pass(time.Second)
				require.True(t, w.overfill(t, odd))
			})
		})
	}
}

func TestScenarioPoliciesAreComparedBeforeTheLevelRises(t *testing.T) {
	simtest.Slow(t)
	policies := []string{"volatile-lru", "allkeys-lru", "allkeys-lru"}
	runPolicies(t, level.Policies-1, policies, func(t *testing.T, w *World) {
		strict, odd := w.servers[0], w.servers[2]
		for _, s := range w.others(strict) {
			s.level = 0
			s.restartWith(s.flags...)
		}
		strict.crash(true)
		w.pass(15 * time.Second)
		require.False(t, w.overfill(t, odd))
		w.requireJobs(t, odd)
		for _, text := range odd.member.Audit().Topology.Settings.List {
			require.NotContains(t, text.Name, "policy", "an older release must find no new record")
		}
	})
}

func TestScenarioConfigSetChangesThePolicyOfAFullCluster(t *testing.T) {
	simtest.Slow(t)
	runPolicies(t, 0, []string{"noeviction", "noeviction", "noeviction"}, func(t *testing.T, w *World) {
		first, targets := w.servers[0], w.servers
		require.False(t, w.overfill(t, first))
		if w.Plan.Replicated { // one command changes all nodes, even one that is down
			w.servers[2].crash(true)
			w.pass(2 * time.Second)
			targets = targets[1:2]
		}
		for _, s := range targets {
			require.Equal(t, "+OK", w.talk(s).say("CONFIG SET maxmemory-policy allkeys-lru"))
		}
		w.pass(10 * time.Millisecond)
		require.True(t, w.overfill(t, first))
		require.Equal(t, "+OK", w.talk(w.servers[1]).say("CONFIG SET maxmemory-policy noeviction"))
		require.False(t, w.overfill(t, first))
	})
}

func TestScenarioARollingRestartChangesThePolicyWithItsLastNode(t *testing.T) {
	simtest.Slow(t)
	runPolicies(t, 0, []string{"noeviction", "noeviction", "noeviction"}, func(t *testing.T, w *World) {
		for i, s := range w.servers {
			w.requireJobs(t, s)
			s.restartWith(withPolicy("allkeys-lru")...)
			require.Equal(t, i == 2, w.overfill(t, s), "after %d restarts", i+1)
		}
	})
}

func TestScenarioALimitSetWithAVolatilePolicyKeepsOtherKeys(t *testing.T) {
	runPolicies(t, 0, []string{"allkeys-lru", "allkeys-lru", "allkeys-lru"}, func(t *testing.T, w *World) {
		c := w.talk(w.others(w.leaderOf(0))[0])
		require.Equal(t, "+OK", c.say("CONFIG SET maxmemory 1 maxmemory-policy volatile-lru"))
		w.pass(time.Second)
		w.requireJobs(t, w.servers[0])
	})
}

// All servers but one have allkeys-lru. Whatever fails, the cluster must only evict what that one server allows.
func TestSimulatedDifferingPoliciesKeepThePromises(t *testing.T) {
	simtest.Slow(t)
	runSeeds(t, 5, func(w *nodetest.World) Plan {
		p := DrawPlan(w)
		return Plan{
			Servers: max(2, p.Servers), Shards: min(p.Shards, 5), Factor: p.Factor, Replicated: p.Replicated,
			Private: 2, Sharers: 2, Keys: 3, Hoarders: 3, OddPolicies: true, Reads: p.Reads, Patience: p.Patience,
			Think: 10 * time.Millisecond, Duration: p.Duration, Faults: p.Faults, Loss: p.Loss,
			SyncMax: time.Millisecond, Segment: p.Segment, Snapshot: 1 << 20,
		}
	})
}
