package clustertest

import (
	"bytes"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/node/nodetest"
	"duva/persist/rdb"
	"duva/persist/vfs"
	"duva/raft"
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

func TestScenarioASnapshotOfMinutesLogsItsProgress(t *testing.T) {
	runForMinutes(t, threeAsOne, func(t *testing.T, w *World) {
		const writing, verifying = "log: still writing a snapshot", "log: still verifying a snapshot"
		require.Zero(t, w.labels[writing]+w.labels[verifying], "lines about fast snapshots")
		leader, _ := w.roles()
		w.storeBulk(t, leader, 3*slowBytes) // several slices of a verification
		leader.snapRate = 5 * slowRate
		c := w.talk(leader)
		c.do("BGREWRITEAOF")
		w.writeUntil(t, leader, func() string {
			if strings.Contains(c.do("INFO", "persistence"), "aof_rewrite_in_progress:1") {
				return "the snapshot has not ended"
			}
			return ""
		})
		assert.InDelta(t, 6, w.labels[writing], 3)
		assert.Positive(t, w.labels[verifying])
	})
}

// delayFiles makes each read or each write take longer, in the files that have part in their names.
func (s *server) delayFiles(operation, part string, delay time.Duration) {
	watch := s.disk.Watch
	s.disk.Watch = func(op int, what, name string) {
		if what == operation && strings.Contains(name, part) {
			s.w.Spend(delay)
		}
		watch(op, what, name)
	}
}

func TestScenarioAReplayOfMinutesEnds(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		slow, others := w.roles()
		w.storeBulk(t, slow, 6*slowBytes)
		w.writeToAll(t, w.talk(slow), 0)
		keys := w.talk(slow).do("DBSIZE")
		slow.crash(false)
		slow.start()
		slow.delayFiles("read", "", 250*time.Millisecond)
		w.pass(40 * time.Second) // the entries of the meta group wait behind the first reads
		c, applied := w.talk(slow), map[raft.Index]bool{}
		w.writeUntil(t, others[0], func() string {
			v := slow.member.Audit().Groups[1].View
			if !v.Loading {
				return ""
			}
			applied[v.Applied] = true
			require.NotEqual(t, raft.Leader, v.Role)
			require.NotEmpty(t, slow.member.Obstacle())
			require.Contains(t, c.do("SAVE"), "-LOADING")
			require.Equal(t, keys, c.do("DBSIZE"))
			return "the replay has not ended"
		})
		assert.Greater(t, len(applied), 2, "steps of the progress")
		w.until(restWithin, slow.member.Obstacle)
		assert.Equal(t, "+OK", c.do("SAVE"))
	})
}

func TestScenarioAShutdownOfMinutesEndsWithAWholeDump(t *testing.T) {
	runForMinutes(t, threeAsOne, func(t *testing.T, w *World) {
		leader, others := w.roles()
		leader.mayEnd = true
		leader.delayFiles("write", "rdb", 30*time.Second)
		w.talk(leader).send("SHUTDOWN", "SAVE")
		w.writeUntil(t, others[0], func() string {
			if leader.dying == nil {
				return "the process still runs"
			}
			return ""
		})
		file, err := leader.disk.Open("dump.rdb", vfs.Read)
		require.NoError(t, err)
		defer file.Close()
		size, err := file.Size()
		require.NoError(t, err)
		assert.Greater(t, size, int64(slowBytes))
	})
}

// foundSlowly starts a cluster whose first server has a dump, which takes minutes to copy. The server makes a snapshot
// after so many bytes of its log.
func foundSlowly(t *testing.T, snapshot int64, f func(t *testing.T, w *World, founder *server)) {
	simtest.Slow(t)
	nodetest.Run(t, nodetest.Options{Bare: true, Seeds: 1}, func(t *testing.T, bare *nodetest.World) {
		p := threeAsOne
		p.SyncMax, p.Segment, p.Snapshot = time.Millisecond, 256<<10, snapshot
		w := newWorld(bare, p)
		content := rdb.AppendSelect(rdb.AppendHeader(nil, rdb.Header{}), 0)
		for i := range 4 * slowBytes / bulkBytes {
			content = new(rdb.Encoder).AppendString(content, []byte(strconv.Itoa(i)), []byte(w.noise(bulkBytes)), 0)
		}
		var dump bytes.Buffer
		out := rdb.NewWriter(&dump, true)
		_, _ = out.Write(content) // Finish returns the error
		require.NoError(t, out.Finish())
		require.NoError(t, vfs.WriteFile(w.servers[0].disk, "dump.rdb", dump.Bytes()))
		w.servers[0].delayFiles("read", "rdb", 250*time.Millisecond)
		for _, s := range w.servers {
			s.inlet.rate, s.snapRate = 8*slowRate, 16*slowRate
			s.start()
		}
		f(t, w, w.servers[0])
	})
}

const copiesStalled = "log: the new cluster's replicas are making no progress, so it will accept commands without " +
	"all of them: check the other nodes"

func TestScenarioANewClusterWaitsForSlowCopies(t *testing.T) {
	for _, snapshot := range []int64{1 << 20, 32 << 20} {
		foundSlowly(t, snapshot, func(t *testing.T, w *World, founder *server) {
			w.until(15*time.Minute, founder.member.Obstacle)
			require.Zero(t, w.labels[copiesStalled])
			assert.Greater(t, w.Elapsed(), time.Minute)
			require.Equal(t, "+OK", w.talk(founder).do("SET", "k", "v"))
			founder.crash(false)
			assert.Equal(t, `"v"`, w.talk(w.successor(0, founder)).do("GET", "k"))
		})
	}
}

func TestScenarioANewClusterDoesNotWaitForACopyThatHasStopped(t *testing.T) {
	foundSlowly(t, 1<<20, func(t *testing.T, w *World, founder *server) {
		w.pass(40 * time.Second)
		w.servers[1].crash(false)
		w.until(3*time.Minute, founder.member.Obstacle)
		assert.NotZero(t, w.labels[copiesStalled])
		assert.Equal(t, []int{3, 2}, w.votersByGroup())
		assert.Equal(t, "+OK", w.talk(founder).do("SET", "k", "v"))
	})
}

func TestScenarioANewClusterAcknowledgesNoWriteOnOneDisk(t *testing.T) {
	foundSlowly(t, 1<<20, func(t *testing.T, w *World, founder *server) {
		w.pass(40 * time.Second)
		w.servers[1].crash(false)
		w.servers[2].crash(false)
		w.pass(3 * time.Minute)
		require.NotEmpty(t, founder.member.Obstacle())
		require.NotEqual(t, "+OK", w.talk(founder).do("SET", "k", "v"))

		w.servers[2].start()
		w.until(15*time.Minute, founder.member.Obstacle)
		assert.Equal(t, []int{3, 2}, w.votersByGroup())
		assert.Equal(t, "+OK", w.talk(founder).do("SET", "k", "v"))
	})
}
