package node_test

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
)

const outOfMemory = "-OOM command not allowed when used memory > 'maxmemory'."

// withLimit runs a test with 4 MB of memory: without a log, with one, and in a cluster.
func withLimit(t *testing.T, policy string, test func(t *testing.T, w *nodetest.World)) {
	kinds := maps.Clone(steadyLogs)
	kinds["alone"] = node.New
	for name, start := range kinds {
		t.Run(name, func(t *testing.T) {
			o := nodetest.Options{Settings: []string{"--maxmemory", "4mb", "--maxmemory-policy", policy, "--shards", "4"}, Cores: 2, Node: start, Seeds: 1}
			nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
				waitForLog(w)
				test(t, w)
			})
		})
	}
}

// numbered returns n commands, in whose words # stands for the number of the command.
func numbered(n int, words ...string) (commands [][]string) {
	for i := range n {
		args := slices.Clone(words)
		for j, word := range args {
			if len(word) < 100 {
				args[j] = strings.ReplaceAll(word, "#", strconv.Itoa(i))
			}
		}
		commands = append(commands, args)
	}
	return commands
}

func countOf(replies []string, want string) (n int) {
	return len(slices.DeleteFunc(slices.Clone(replies), func(reply string) bool { return reply != want }))
}

func TestTheLimitHoldsForEachCommandOfAPipeline(t *testing.T) {
	withLimit(t, "noeviction", func(t *testing.T, w *nodetest.World) {
		members := []string{"SADD", "{a}set"}
		for i := range 500 {
			members = append(members, strings.Repeat("m", 1000)+strconv.Itoa(i))
		}
		require.Equal(t, []string{"+OK", ":500"}, w.Pipeline([]string{"SET", "{a}", strings.Repeat("v", 500_000)}, members).Wait())
		for _, command := range [][]string{
			words("SETRANGE {a}# 500000 x"), words("SETBIT {a}# 4000000 1"), words("BITFIELD {a}# SET u8 4000000 1"), words("COPY {a} {a}#"),
			words("BITOP NOT {a}# {a}"), words("SUNIONSTORE {a}# {a}set"), {"EVAL", "return redis.call('SETRANGE', KEYS[1], 5e5, 'x')", "1", "{a}#"},
		} {
			replies := w.Pipeline(numbered(40, command...)...).Wait()
			ran := slices.IndexFunc(replies, func(reply string) bool { return strings.Contains(reply, "OOM") })
			assert.InDelta(t, 5, ran, 2, "%s: %.80q", command[0], replies)
			assert.Equal(t, ran, countOf(w.Pipeline(numbered(40, "DEL", "{a}#")...).Wait(), ":1"), command[0])
			w.RunFor(time.Second)
		}
	})
}

func TestAnOversizedWriteDoesNotFailItsNeighbours(t *testing.T) {
	withLimit(t, "noeviction", func(t *testing.T, w *nodetest.World) {
		replies := w.Pipeline(words("SET {a}1 v"), words("SETRANGE {a}2 5000000 x"), words("SET {a}3 v")).Wait()
		assert.Equal(t, []string{"+OK", outOfMemory, "+OK"}, replies)
	})
}

func TestAValueThatFitsOnlyWithoutTheServerIsRefused(t *testing.T) {
	withLimit(t, "allkeys-lru", func(t *testing.T, w *nodetest.World) {
		w.Pipeline(numbered(100, "SET", "key#", "v")...).Wait() // each shard gets its tables
		replies := w.Pipeline(words("SET {a}1 v"), words("SETRANGE {a}2 4100000 x"), words("SETBIT {a}3 32800000 1")).Wait()
		assert.Equal(t, []string{"+OK", outOfMemory, outOfMemory}, replies)
		w.RunFor(time.Second)
		assert.Equal(t, []string{":1"}, w.Pipeline(words("EXISTS {a}1")).Wait())
	})
}

func TestADeletionMakesRoomForTheNextCommand(t *testing.T) {
	withLimit(t, "noeviction", func(t *testing.T, w *nodetest.World) {
		replies := w.Pipeline(words("SETRANGE {a}1 3000000 x"), words("SETRANGE {a}2 3000000 x"), words("SET {a}3 v"), words("DEL {a}1"), words("SET {a}3 v")).Wait()
		assert.Equal(t, []string{":3000001", ":3000001", outOfMemory, ":1", "+OK"}, replies)
	})
}

func TestAValueOfMoreThanHalfTheLimitIsStored(t *testing.T) {
	simtest.Slow(t)
	withLimit(t, "allkeys-lru", func(t *testing.T, w *nodetest.World) {
		w.Pipeline(numbered(400, "SET", "cold#", strings.Repeat("v", 10_000))...).Wait()
		w.RunFor(time.Second)
		require.Equal(t, []string{"+OK"}, w.Pipeline([]string{"SET", "large", strings.Repeat("v", 2_600_000)}).Wait())
		w.RunFor(time.Second)
		assert.Equal(t, []string{":2600000"}, w.Pipeline(words("STRLEN large")).Wait())
	})
}

func TestHotKeysWithOneTagOutliveColdKeys(t *testing.T) {
	simtest.Slow(t)
	withLimit(t, "allkeys-lru", func(t *testing.T, w *nodetest.World) {
		value := strings.Repeat("v", 4000)
		require.Equal(t, 800, countOf(w.Pipeline(numbered(800, "SET", "cold#", value)...).Wait(), "+OK"))
		w.RunFor(time.Minute)
		require.Equal(t, 600, countOf(w.Pipeline(numbered(600, "SET", "{hot}#", value)...).Wait(), "+OK"))
		assert.Equal(t, 600, countOf(w.Pipeline(numbered(600, "EXISTS", "{hot}#")...).Wait(), ":1"))
		// Without any overhead, 448 cold keys would fit.
		assert.InDelta(t, 350, countOf(w.Pipeline(numbered(800, "EXISTS", "cold#")...).Wait(), ":1"), 98)
	})
}

func TestAllActorsEvictDuringABurstBetweenTwoSweeps(t *testing.T) {
	simtest.Slow(t)
	for _, log := range []string{"no", "yes"} {
		o := withLog(log, "--maxmemory", "4mb", "--maxmemory-policy", "allkeys-lhd", "--shards", "2")
		o.Cores = 2
		nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
			const keys = 1200 // of each actor; together they take more than twice the memory
			waitForLog(w)
			w.RunFor(time.Second)
			value := strings.Repeat("v", 4000)
			var burst [][]string
			for i := range keys {
				burst = append(burst, []string{"SET", "{a}" + strconv.Itoa(i), value})
				burst = append(burst, []string{"SET", "{b}" + strconv.Itoa(i), value})
			}
			w.Pipeline(burst...).Wait()
			left := func(name string) int { return countOf(w.Pipeline(numbered(keys, "EXISTS", name)...).Wait(), ":1") }
			assert.InEpsilon(t, left("{a}#"), left("{b}#"), 0.3, "appendonly %s", log)
		})
	}
}
