package cluster_test

import (
	"fmt"
	"strconv"
	"strings"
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

// withLaterLog starts a server as the program does without --appendonly: with the log in its directory, or else without one.
func withLaterLog(t *testing.T) func(*actor.System, *config.Config, node.Ports) *node.Node {
	return func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		if cluster.HasJournal(ports.Disk) {
			return withLog(t, 1<<30)(sys, cfg, ports)
		}
		return cluster.StartAlone(sys, cfg, cluster.JournalPorts{Node: ports, Disk: ports.Disk, Log: smallSegments, Stop: func(err error) { t.Error(err) }}, nil).Node
	}
}

var beginLog = []string{"CONFIG", "SET", "appendonly", "yes"}

func TestSimulatedServerKeepsItsPromisesWhileItsLogBegins(t *testing.T) {
	nodetest.Run(t, nodetest.Options{SettingsOf: nodetest.Settings, Part: 25, Node: withLaterLog(t)}, func(t *testing.T, w *nodetest.World) {
		plan := nodetest.DrawPlan(w)
		plan.SweepDelay = time.Second // deletions wait for the log
		load := w.Start(plan)
		w.RunFor(w.UpTo(100 * time.Millisecond))
		require.Equal(t, []string{"+OK"}, w.Pipeline(beginLog).Wait())
		load.Finish()
	})
}

// Clients that wait when the log begins are served by writes that come through it.
func TestALogThatBeginsLaterHasTheKeysAndServesWaitingClients(t *testing.T) {
	o := nodetest.Options{Settings: []string{"--fsync", "always", "--save", ""}, Seeds: 4, Node: withLaterLog(t)}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		d.Do("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() return redis.call('GET', 'k') end)")
		d.Do("SET", "k", "kept")
		waiting := w.Pipeline([]string{"BLMOVE", "queue", "done", "LEFT", "LEFT", "5"})
		reading := w.Pipeline([]string{"XREAD", "BLOCK", "5000", "STREAMS", "events", "$"})
		w.RunFor(time.Second)
		require.Equal(t, []string{"+OK"}, w.Pipeline(beginLog).Wait())
		d.Do("RPUSH", "queue", "job")
		d.Do("XADD", "events", "1-1", "a", "b")
		assert.Contains(t, waiting.Wait()[0], "job")
		assert.Contains(t, reading.Wait()[0], "1-1")
		assert.Contains(t, d.Text("INFO", "persistence"), "aof_enabled:1")
		w.PowerCut()
		w.Restart()
		require.NoError(t, w.LoadError)
		assert.Equal(t, "job", w.Direct().Text("LPOP", "done"))
		assert.Equal(t, "kept", w.Direct().Text("FCALL", "f", "0"))
	})
}

// A pause stops rounds of all kinds until the log is complete, also in the middle of a long command. Their writes must pass the log all the
// same, and give the same keys after a power cut.
func TestWritesThatWerePlannedBeforeTheLogAreInIt(t *testing.T) {
	o := nodetest.Options{Settings: []string{"--fsync", "always", "--save", "", "--enable-debug-command", "yes"}, Part: 2, Node: withLaterLog(t)}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		members := []string{"SADD", "{s}large"}
		for i := range 20_000 {
			members = append(members, strconv.Itoa(i))
		}
		w.Direct().Do(members...)
		writers := []*nodetest.Pipeline{w.Pipeline([]string{"SUNIONSTORE", "{s}copy", "{s}large"}, []string{"SPOP", "{s}copy", "5"})}
		for c := range 9 {
			var list [][]string
			for i := range 10 {
				key := fmt.Sprint(c, ":", i)
				list = append(list, [][][]string{
					{{"INCR", key}},
					{{"MSET", key, "1", "other" + key, "2"}},
					{{"MULTI"}, {"INCR", key}, {"PFADD", "sketch", key}, {"EXEC"}},
				}[c%3]...)
			}
			writers = append(writers, w.PingPong(list...))
		}
		replies := w.Pipeline([]string{"CLIENT", "PAUSE", "100000", "WRITE"}, beginLog, []string{"CLIENT", "UNPAUSE"}).Wait()
		require.Equal(t, []string{"+OK", "+OK", "+OK"}, replies)
		for _, p := range writers {
			p.Wait()
		}
		digest := w.Direct().Text("DEBUG", "DIGEST")
		w.PowerCut()
		w.Restart()
		assert.Equal(t, digest, w.Direct().Text("DEBUG", "DIGEST"))
	})
}

// A log without its first snapshot lacks the keys before its entries, so the next start must not run them on the dump.
func TestACrashBeforeTheFirstSnapshotLeavesTheDump(t *testing.T) {
	o := nodetest.Options{Settings: []string{"--fsync", "always", "--save", ""}, Node: withLaterLog(t)}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		d.Do("SET", "k", "dump")
		d.Do("SAVE")
		d.Do("SET", "k", "memory")
		w.Delay("dump saver", "shard")
		w.Delay("journal", "shard")
		began := w.Pipeline(beginLog)
		w.RunFor(time.Second)
		d.Do("APPEND", "k", " and log")
		require.Empty(t, began.Replies)
		for range 2 {
			w.PowerCut()
			w.Restart()
			require.NoError(t, w.LoadError)
			assert.Equal(t, "dump", w.Direct().Text("GET", "k"))
		}
	})
}

// The first round begins the log of a running server, and the second one has it from the start.
func TestScansOfAScriptHaveTheSameEffectAfterARestart(t *testing.T) {
	const step = `redis.call('ZREM', 'z', unpack(redis.call('ZSCAN', 'z', 0, 'NOSCORES')[2]))
		return redis.call('DEL', unpack(redis.call('SCAN', 0, 'MATCH', '[0-9]*')[2]))`
	o := nodetest.Options{Settings: []string{"--fsync", "always", "--enable-debug-command", "yes"}, Seeds: 1}
	o.Node = withLaterLog(t)
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		w.Direct().Do("EVAL", "for i = 1, 500 do redis.call('SET', i, i) redis.call('ZADD', 'z', i, i) end", "0")
		require.Equal(t, []string{"+OK"}, w.Pipeline(beginLog).Wait())
		for range 2 {
			w.RunFor(time.Second)
			require.Positive(t, w.Direct().Int("EVAL", step, "0"))
			digest := w.Direct().Text("DEBUG", "DIGEST")
			w.PowerCut()
			w.Restart()
			assert.Equal(t, digest, w.Direct().Text("DEBUG", "DIGEST"))
		}
	})
}

var endLog = []string{"CONFIG", "SET", "appendonly", "no"}

// endingOptions are those of a server that starts as the program does: it first deletes a void log.
func endingOptions(t *testing.T, seeds int) nodetest.Options {
	start := func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		require.NoError(t, cluster.HandOver(nil, cfg, cluster.JournalPorts{Disk: ports.Disk}))
		return withLog(t, 1<<12)(sys, cfg, ports)
	}
	settings := []string{"--appendonly", "yes", "--fsync", "always", "--save", "", "--enable-debug-command", "yes"}
	return nodetest.Options{Settings: settings, Seeds: seeds, Node: start}
}

func TestSimulatedServerKeepsItsPromisesWhileItsLogEnds(t *testing.T) {
	o := nodetest.Options{SettingsOf: nodetest.Settings, Part: 25, Node: withLaterLog(t)}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		plan := nodetest.DrawPlan(w)
		plan.SweepDelay = time.Second // deletions wait for the log
		load := w.Start(plan)
		for _, command := range [][]string{beginLog, endLog, beginLog, endLog} {
			w.RunFor(w.UpTo(20 * time.Millisecond))
			require.Equal(t, []string{"+OK"}, w.Pipeline(command).Wait())
		}
		load.Finish()
	})
}

func TestALogEndsAndBeginsAgainBesideWritersAndWaitingClients(t *testing.T) {
	nodetest.Run(t, endingOptions(t, 10), func(t *testing.T, w *nodetest.World) {
		waiting := w.Pipeline([]string{"BLPOP", "queue", "0"})
		w.RunFor(time.Second)
		var writers []*nodetest.Pipeline
		for _, step := range []string{"INCR n", "MULTI;INCR n;INCR m;EXEC", "EVAL redis.call('INCR','n') 0"} {
			var list [][]string
			for command := range strings.SplitSeq(strings.Repeat(step+";", 100)+"PING", ";") {
				list = append(list, strings.Fields(command))
			}
			writers = append(writers, w.PingPong(list...))
		}
		require.Equal(t, "+OK", w.Pipeline([]string{"BGREWRITEAOF"}, endLog).Wait()[1])
		d := w.Direct()
		assert.Contains(t, d.Text("INFO", "persistence"), "aof_enabled:0")
		d.Do("RPUSH", "queue", "job")
		assert.Contains(t, waiting.Wait()[0], "job")
		require.Equal(t, []string{"+OK"}, w.Pipeline(beginLog).Wait())
		for _, p := range writers {
			p.Wait()
		}
		d.Do("INCR", "n")
		w.PowerCut()
		w.Restart()
		assert.Equal(t, "301", w.Direct().Text("GET", "n"))
	})
}

// The seeds cut the power after some of the command's operations on the disk, or after the reply.
func TestAPowerCutWhileTheLogEndsLosesNoEarlierWrite(t *testing.T) {
	nodetest.Run(t, endingOptions(t, 40), func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		d.Do("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() return 'kept' end)")
		d.Do("SET", "k", "kept")
		left := int(w.UpTo(40))
		w.Disk.Watch = func(int, string, string) { left-- }
		ending := w.Pipeline(endLog)
		w.Await("the cut", time.Minute, func() bool { return left <= 0 || len(ending.Replies) > 0 })
		w.PowerCut()
		w.Restart()
		require.NoError(t, w.LoadError)
		assert.Equal(t, "kept", w.Direct().Text("GET", "k"))
		assert.Equal(t, "kept", w.Direct().Text("FCALL", "f", "0"))
	})
}

func TestALogContinuesIfTheDumpFails(t *testing.T) {
	nodetest.Run(t, endingOptions(t, 1), func(t *testing.T, w *nodetest.World) {
		w.Direct().Do("SET", "k", "kept")
		w.Disk.Faults.Capacity = w.Disk.Used()
		assert.Contains(t, w.Pipeline(endLog).Wait()[0], "so it continues")
		assert.Contains(t, w.Pipeline([]string{"CONFIG", "GET", "appendonly"}).Wait()[0], "yes")
		assert.True(t, cluster.HasJournal(w.Disk))
		w.Disk.Faults.Capacity = 0
		assert.Equal(t, []string{"+OK"}, w.Pipeline(endLog).Wait())
		assert.False(t, cluster.HasJournal(w.Disk))
	})
}
