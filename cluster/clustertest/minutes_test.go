package clustertest

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// In these tests, one pass over the keys takes more than two minutes.
const (
	slowBytes = 2 << 20
	slowRate  = 16 << 10
)

// runForMinutes runs f in a cluster whose keys are in snapshots, and no longer in the logs.
func runForMinutes(t *testing.T, p Plan, f func(t *testing.T, w *World)) {
	simtest.Slow(t)
	runQuiet(t, p, func(t *testing.T, w *World) {
		w.settle()
		w.storeBulk(t, w.servers[0], slowBytes)
		for i := range 2 {
			w.writeToAll(t, w.talk(w.servers[0]), i)
			for _, s := range w.servers {
				w.talk(s).do("BGREWRITEAOF")
			}
			w.pass(time.Second)
		}
		f(t, w)
	})
}

// writeToAll sets a key in each of up to four shards. No write may wait for a second.
func (w *World) writeToAll(t *testing.T, c *talk, value int) {
	for _, key := range []string{"a", "b", "c", "d"} {
		began := w.Elapsed()
		require.Equal(t, "+OK", c.do("SET", key, strconv.Itoa(value)))
		require.Less(t, w.Elapsed()-began, time.Second)
	}
}

// writeUntil writes at a server until nothing is pending, which must take between two and fifteen minutes.
func (w *World) writeUntil(t *testing.T, at *server, pending func() string) {
	c, began := w.talk(at), w.Elapsed()
	if !w.Plan.Replicated {
		c.do("CONFIG", "SET", "redirect", "forward")
	}
	for i, why := 0, "nothing has begun"; why != ""; i, why = i+1, pending() {
		require.Less(t, w.Elapsed()-began, 15*time.Minute, why)
		w.pass(3 * time.Second)
		w.writeToAll(t, c, i)
	}
	assert.Greater(t, w.Elapsed()-began, 2*time.Minute)
}

func TestScenarioATransferOfMinutesOutlastsNewerSnapshots(t *testing.T) {
	runForMinutes(t, Plan{Servers: 1, Shards: 1, Factor: 3, Replicated: true}, func(t *testing.T, w *World) {
		leader, added := w.servers[0], w.newServer()
		added.inlet.rate = slowRate
		added.start()
		c, received := w.talk(leader), uint64(0)
		w.writeUntil(t, leader, func() string {
			c.do("BGREWRITEAOF")
			if now := added.member.Facts().CatchUp.Received; now != 0 {
				require.GreaterOrEqual(t, now, received, "the transfer has begun again")
				received = now
			}
			return added.member.Obstacle()
		})
		w.pass(time.Second)
		assert.Contains(t, c.do("INFO", "persistence"), "aof_rewrite_in_progress:0")
	})
}

func TestScenarioADrainOfMinutesEnds(t *testing.T) {
	runForMinutes(t, Plan{Servers: 2, Shards: 1, Factor: 1}, func(t *testing.T, w *World) {
		old, others := w.roles()
		others[0].snapRate = 2 * slowRate
		c := w.talk(old)
		require.Equal(t, "+OK", c.do("CLUSTER", "DRAIN", old.id()))
		w.writeUntil(t, old, func() string {
			c.do("BGREWRITEAOF")
			if w.leaderOf(0) != others[0] {
				return "the shard has not moved"
			}
			return ""
		})
	})
}

func TestScenarioASplitWithSnapshotsOfMinutesEnds(t *testing.T) {
	runForMinutes(t, Plan{Servers: 3, Shards: 2, Factor: 3}, func(t *testing.T, w *World) {
		for _, s := range w.servers {
			s.snapRate = slowRate * 3 / 4
		}
		require.Equal(t, "+OK", w.talk(w.servers[0]).do("CLUSTER", "SPLIT", "0"))
		w.writeUntil(t, w.servers[0], func() string {
			for _, s := range w.servers {
				if s.member.Audit().Groups[parentGroup].View.Self != 0 {
					return s.name + " still has the parent"
				}
			}
			return ""
		})
	})
}

func TestScenarioANodeThatLoadsForMinutesNeitherLeadsNorSavesNorCounts(t *testing.T) {
	for name, p := range map[string]Plan{"replicated": threeAsOne, "sharded": {Servers: 3, Shards: 1, Factor: 3}} {
		t.Run(name, func(t *testing.T) {
			runForMinutes(t, p, func(t *testing.T, w *World) {
				slow, others := w.roles()
				keys := w.talk(slow).do("DBSIZE")
				slow.crash(false)
				slow.snapRate = slowRate
				slow.start()
				c := w.talk(slow)
				require.Contains(t, c.do("SAVE"), "-LOADING")
				w.pass(5 * time.Second)
				require.Contains(t, c.do("BGSAVE"), "-LOADING")
				require.Contains(t, c.do("INFO", "persistence"), `\nloading:1`)
				require.False(t, slow.member.Node.SavesOnSignal("save"))
				if p.Replicated {
					require.Equal(t, keys, c.do("DBSIZE"))
				} else {
					require.Contains(t, c.do("DBSIZE"), "-LOADING")
				}
				shown := map[int64]bool{}
				w.writeUntil(t, others[0], func() string {
					why := slow.member.Obstacle()
					require.False(t, strings.Contains(why, "still reads") && w.leaderOf(0) == slow)
					shown[slow.member.Facts().CatchUp.Loaded] = true
					return why
				})
				assert.Greater(t, len(shown), 2, "steps of the progress")
				assert.Equal(t, "+OK", c.do("SAVE"))
				assert.Equal(t, keys, c.do("DBSIZE"))
			})
		})
	}
}
