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

// A server has no memory for the writes of its clients. As a follower it executes all writes that the leader has accepted while it was away.
// Then the leader refuses further ones.
func TestScenarioAFollowerWithoutMemoryAppliesAllWrites(t *testing.T) { // cluster:I14
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		full, value := w.leaderOf(0), strings.Repeat("v", 10_000)
		c := w.talk(full)
		require.Equal(t, "+OK", c.do("SET", "k", value))
		require.Equal(t, "+OK", c.do("CONFIG", "SET", "maxmemory-policy", "noeviction", "maxmemory", "1kb"))
		require.Contains(t, c.do("SET", "k2", value), "-OOM")
		w.isolate(full)
		next := w.successor(0, full)
		w.pass(2 * time.Second)
		c = w.talk(next)
		for i := range 50 {
			require.Equal(t, "+OK", c.do("SET", "{k}"+strconv.Itoa(i), value))
			require.Equal(t, ":1", c.do("COPY", "{k}"+strconv.Itoa(i), "{k}copy"+strconv.Itoa(i)))
			require.Equal(t, "+OK", c.do("RENAME", "{k}"+strconv.Itoa(i), "{k}new"+strconv.Itoa(i)))
		}
		w.net.heal()
		w.pass(calmTime)
		require.Contains(t, w.talk(w.leaderOf(0)).do("SET", "k2", "v"), "-OOM")
		w.compare()
	})
}

// The replies to a pipeline are longer than the buffer for a client. Its writes are executed together all the same.
func TestScenarioLongRepliesStopNoEntry(t *testing.T) { // cluster:I14
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3, Segment: 1 << 20}, func(t *testing.T, w *World) {
		one, other := w.talk(w.leaderOf(0)), w.talk(w.leaderOf(0))
		require.Equal(t, "+OK", one.do("SET", "long", strings.Repeat("v", 20_000)))
		from := len(one.replies)
		for range 30 {
			one.send("GET", "long")
			one.send("INCR", "n")
			other.send("INCR", "n")
		}
		one.reply(from + 59)
		other.reply(29)
		require.Equal(t, ":61", one.do("INCR", "n"))
		w.compare()
	})
}

// A server that has lost contact with the leader of a shard sends no clients there.
func TestScenarioNobodyIsSentToAnEarlierLeader(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		leader, left := w.leaderOf(0), []*server(nil)
		for _, s := range w.servers {
			if s != leader {
				left = append(left, s)
			}
		}
		c := w.talk(left[0])
		require.Contains(t, c.do("GET", "k"), "-MOVED")
		leader.crash(true)
		left[1].crash(true)
		w.pass(2 * time.Second)
		assert.Equal(t, "-CLUSTERDOWN Hash slot not served", c.do("GET", "k"))
	})
}

// Values change while a server receives a snapshot that is larger than a slice of the cut.
func TestScenarioValuesChangeDuringASnapshot(t *testing.T) { // cluster:R10
	simtest.Slow(t)
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 5, Segment: 64 << 10, Snapshot: 16 << 10}, func(t *testing.T, w *World) {
		c := w.talk(w.leaderOf(0))
		from := len(c.replies)
		for i := range 6000 {
			c.send("SET", strconv.Itoa(i), "0")
		}
		c.reply(from + 5999)
		added := w.newServer()
		added.start()
		for range 40 {
			from = len(c.replies)
			for range 100 {
				c.send("INCR", strconv.Itoa(w.Rand.IntN(6000)))
			}
			c.reply(from + 99)
			w.pass(10 * time.Millisecond)
		}
		w.until(restWithin, w.unrest)
		w.compare()
		assert.NotZero(t, added.member.Audit().Groups[1].View.Floor, "the new server has received no snapshot")
	})
}
