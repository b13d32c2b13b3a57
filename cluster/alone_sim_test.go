package cluster_test

import (
	"fmt"
	"strconv"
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

// Rounds of all kinds are under way when the log begins. After a power cut the log must give the same keys.
func TestALogThatBeginsLaterHasEveryWrite(t *testing.T) {
	o := nodetest.Options{Settings: []string{"--fsync", "always", "--save", "", "--enable-debug-command", "yes"}, Node: withLaterLog(t)}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		d.Do("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() return 'kept' end)")
		members := []string{"SADD", "large"}
		for i := range 20_000 {
			members = append(members, strconv.Itoa(i))
		}
		d.Do(members...)
		waiting := w.Pipeline([]string{"BLMOVE", "queue", "done", "LEFT", "LEFT", "0"})
		reading := w.Pipeline([]string{"XREAD", "BLOCK", "0", "STREAMS", "events", "$"})
		w.RunFor(time.Second)
		var writers []*nodetest.Pipeline
		for c := range 6 {
			var list [][]string
			for i := range 40 {
				key := fmt.Sprint(c, ":", i)
				list = append(list, [][][]string{
					{{"INCR", key}},
					{{"MSET", key, "1", "other" + key, "2"}},
					{{"MULTI"}, {"INCR", key}, {"PFADD", "sketch", key}, {"EXEC"}},
				}[c%3]...)
			}
			writers = append(writers, w.PingPong(list...))
		}
		writers = append(writers, w.Pipeline([]string{"SUNIONSTORE", "copy", "large"}, []string{"SPOP", "copy", "5"}))
		w.RunFor(w.UpTo(5 * time.Millisecond))
		require.Equal(t, []string{"+OK"}, w.Pipeline(beginLog).Wait())
		d.Do("RPUSH", "queue", "job")
		d.Do("XADD", "events", "1-1", "a", "b")
		assert.Contains(t, waiting.Wait()[0], "job")
		assert.Contains(t, reading.Wait()[0], "1-1")
		for _, p := range writers {
			p.Wait()
		}
		assert.Contains(t, d.Text("INFO", "persistence"), "aof_enabled:1")
		digest := d.Text("DEBUG", "DIGEST")
		w.PowerCut()
		w.Restart()
		require.NoError(t, w.LoadError)
		assert.Equal(t, digest, w.Direct().Text("DEBUG", "DIGEST"))
		assert.Equal(t, "kept", w.Direct().Text("FCALL", "f", "0"))
	})
}

// A pause keeps a write in its round until the log is complete. The write must pass the log all the same.
func TestAWriteThatWasPlannedBeforeTheLogIsInIt(t *testing.T) {
	o := nodetest.Options{Settings: []string{"--fsync", "always", "--save", ""}, Node: withLaterLog(t)}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		var writers []*nodetest.Pipeline
		for c := range 8 {
			var list [][]string
			for range 30 {
				list = append(list, []string{"INCR", "single"}, []string{"MSET", fmt.Sprint("a", c), "1", fmt.Sprint("b", c), "1"}, []string{"MULTI"}, []string{"INCR", "whole"}, []string{"EXEC"})
			}
			writers = append(writers, w.PingPong(list...))
		}
		w.RunFor(w.UpTo(5 * time.Millisecond))
		require.Equal(t, []string{"+OK", "+OK", "+OK"}, w.Pipeline([]string{"CLIENT", "PAUSE", "100000", "WRITE"}, beginLog, []string{"CLIENT", "UNPAUSE"}).Wait())
		for _, p := range writers {
			p.Wait()
		}
		w.PowerCut()
		w.Restart()
		assert.Equal(t, "240", w.Direct().Text("GET", "single"))
		assert.Equal(t, "240", w.Direct().Text("GET", "whole"))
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
