package clustertest

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/cluster/node"
)

// sayAll sends commands that semicolons separate, and returns the last reply.
func (t *talk) sayAll(commands string) (reply string) {
	for command := range strings.SplitSeq(commands, ";") {
		reply = t.say(command)
	}
	return reply
}

// fillShards writes one key into each shard.
func (w *World) fillShards() {
	for shard := range w.Plan.Shards {
		w.writeAnywhere("SET " + w.keyIn(shard) + " v")
	}
}

// filledShards returns the shards that still have the key of fillShards.
func (w *World) filledShards() (filled []int) {
	for shard := range w.Plan.Shards {
		if w.talk(w.leaderOf(shard)).do("EXISTS", w.keyIn(shard)) != ":0" {
			filled = append(filled, shard)
		}
	}
	return filled
}

// A client has listed the masters while one server was down. That server leads its shard again.
func TestScenarioAFlushCoversShardsThatHaveMoved(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 3, Factor: 3}, func(t *testing.T, w *World) {
		founder := w.leaderOf(0)
		w.spreadShards()
		founder.crash(false)
		w.pass(time.Second)
		founder.start()
		w.spreadShards()
		flushKnown := func(commands, reply string) {
			w.fillShards()
			for _, s := range w.others(founder) {
				assert.Equal(t, reply, w.talk(s).sayAll(commands), commands)
			}
			assert.Empty(t, w.filledShards(), commands)
		}
		flushKnown("FLUSHALL", "+OK")
		flushKnown("MULTI;FLUSHDB;EXEC", "[+OK]")
		flushKnown("ACL SETUSER app on nopass +flushdb +client;AUTH app x;CLIENT TRACKING ON;FLUSHDB", "+OK")
		for _, s := range w.servers {
			s.crash(false)
			s.start()
		}
		w.spreadShards()
		flushKnown("FLUSHALL", "+OK")
	})
}

func TestScenarioAFlushInACalmClusterCoversOneMaster(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, Plan{Servers: 3, Shards: 3, Factor: 3}, func(t *testing.T, w *World) {
		w.spreadShards()
		w.pass(time.Minute)
		for shard, left := range [][]int{{1, 2}, {0, 2}, {0, 1}} {
			w.fillShards()
			require.Equal(t, "+OK", w.talk(w.leaderOf(shard)).say("FLUSHALL"))
			assert.Equal(t, left, w.filledShards())
		}
	})
}

func TestScenarioAFlushWithoutAMajorityFails(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 3, Factor: 3}, func(t *testing.T, w *World) {
		w.spreadShards()
		w.fillShards()
		cut := w.anyServer()
		w.isolate(cut)
		w.pass(time.Second)
		assert.Regexp(t, "^-CLUSTERDOWN", w.talk(cut).say("FLUSHALL"))
		assert.Regexp(t, "^-CLUSTERDOWN", w.talk(cut).sayAll("SELECT 1;FLUSHDB"))
		w.net.heal()
		w.spreadShards()
		assert.Len(t, w.filledShards(), 3)
	})
}

func TestScenarioAFlushAtARemovedServerFails(t *testing.T) {
	runQuiet(t, Plan{Servers: 2, Shards: 1, Factor: 1}, func(t *testing.T, w *World) {
		c := w.talk(w.others(w.leaderOf(0))[0])
		require.Equal(t, "+OK", c.say("CLUSTER FORGET myself"))
		w.pass(2 * time.Second)
		assert.Regexp(t, "^-CLUSTERDOWN", c.say("FLUSHALL"))
	})
}

func TestScenarioAWriteThatFailsOnALaterShardIsUnknown(t *testing.T) {
	runForwarding(t, Plan{Servers: 3, Shards: 3, Factor: 1}, func(t *testing.T, w *World, _ []string) {
		w.spreadShards()
		w.fillShards()
		c, live, dead := w.talk(w.leaderOf(0)), w.keyIn(0), w.keyIn(2)
		w.leaderOf(2).crash(false)
		w.pass(time.Second)
		assert.Regexp(t, "^-CLUSTERDOWN", c.do("FLUSHALL"))
		assert.Regexp(t, "^-CLUSTERDOWN", c.do("DEL", dead, live))
		assert.Regexp(t, "^-CLUSTERDOWN", c.do("MGET", live, dead))
		assert.Equal(t, `"v"`, c.do("GET", live))
		assert.Regexp(t, "^-UNKNOWN", c.do("MSET", live, "new", dead, "new"))
	})
}

func TestScenarioAFlushThatMissesAShardIsUnknown(t *testing.T) {
	for _, flush := range []string{"FLUSHDB", "MULTI;FLUSHDB;EXEC"} {
		runQuiet(t, Plan{Servers: 3, Shards: 3, Factor: 1}, func(t *testing.T, w *World) {
			founder := w.leaderOf(0)
			w.spreadShards()
			w.net.cuts[wire{founder.number, w.others(founder)[0].number}] = true
			assert.Regexp(t, "^-UNKNOWN", w.talk(founder).sayAll("SELECT 1;"+flush))
		})
	}
}

func TestScenarioABackupCoversMovedShardsAndAvoidsDeposedLeaders(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 3, Factor: 3, Reads: "local"}, func(t *testing.T, w *World) {
		founder := w.leaderOf(0)
		w.spreadShards()
		for shard := range 3 {
			at, want := w.leaderOf(shard), []int{shard}
			if at == founder {
				want = []int{0, 1, 2}
			}
			shards, err := at.member.Node.SyncedShards()
			require.NoError(t, err)
			assert.Equal(t, want, shards)
		}
		cut := w.leaderOf(0)
		w.isolate(cut)
		var last node.CutPart
		require.True(t, cut.member.Node.BackupConfirmed(0, node.RedisItems, func(p node.CutPart, _ func()) { last = p }))
		w.Await("the end of the backup", restWithin, func() bool { return last.Last })
		assert.Error(t, last.Err)
	})
}

func TestScenarioAFlushEndsTheWaitOfAConsumer(t *testing.T) {
	for _, p := range []Plan{{Servers: 1, Shards: 2, Factor: 1}, {Servers: 3, Shards: 1, Factor: 3, Replicated: true}} {
		runQuiet(t, p, func(t *testing.T, w *World) {
			flushes := []string{"FLUSHALL", "FLUSHDB", "MULTI;FLUSHALL;EXEC", "MULTI;GET feed;FLUSHDB;EXEC"}
			if !p.Replicated {
				flushes = append(flushes, "CLUSTER FLUSHSLOT "+strconv.Itoa(cache.Slot([]byte("feed"))))
			}
			for _, flush := range flushes {
				c, reader := w.talk(w.anyServer()), w.talk(w.anyServer())
				require.Equal(t, "+OK", c.say("XGROUP CREATE feed g $ MKSTREAM"))
				reader.send(strings.Fields("XREADGROUP GROUP g w BLOCK 0 STREAMS feed >")...)
				w.pass(100 * time.Millisecond)
				c.sayAll(flush)
				require.Regexp(t, "^-(NOGROUP|UNBLOCKED)", reader.reply(0), flush)
			}
		})
	}
}
