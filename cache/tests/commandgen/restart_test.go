package commandgen

import (
	"maps"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/actor/sim/simtest"
	"duva/cluster"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
)

// logged returns the options for a simulated server with a log, which takes a snapshot only when it is asked.
func logged(t *testing.T, seeds int) nodetest.Options {
	start := func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		j, err := cluster.StartJournal(sys, cfg, cluster.JournalPorts{
			Node: ports, Disk: ports.Disk, Growth: 1 << 30, Stop: func(err error) { t.Error(err) },
		})
		require.NoError(t, err)
		return j.Node
	}
	settings := []string{"--appendonly", "yes", "--fsync", "always", "--save", ""}
	return nodetest.Options{Settings: settings, Usual: seeds, Node: start}
}

// A whole server takes a snapshot at a random point. After a restart it has loaded that file and has replayed the rest
// of its log. Its keys must be the same, and with them the replies that scripts have stored.
func TestExactAfterARestart(t *testing.T) {
	simtest.Slow(t)
	const restarts, steps = 5, 40
	nodetest.Run(t, logged(t, 20), func(t *testing.T, w *nodetest.World) {
		g := New(w.Seed())
		for range restarts {
			snapshotAt := w.Rand.IntN(steps)
			for i := range steps {
				if i == snapshotAt {
					require.Empty(t, w.Direct().Do("BGREWRITEAOF").Err())
					w.RunFor(time.Second)
					describe(t, w, "after the snapshot")
				}
				send(w, g.Next(w.Millis()))
				w.RunFor(time.Duration(g.Delay()) * time.Millisecond)
			}
			requireSameAfterRestart(t, w)
		}
	})
}

func TestASnapshotKeepsWhenAConsumerWasActive(t *testing.T) {
	nodetest.Run(t, logged(t, 1), func(t *testing.T, w *nodetest.World) {
		client := w.Direct()
		client.Do("XGROUP", "CREATE", "jobs", "workers", "0", "MKSTREAM")
		client.Do("XADD", "jobs", "*", "job", "1")
		for range 2 { // the second attempt gets no entry
			client.Do("XREADGROUP", "GROUP", "workers", "ann", "STREAMS", "jobs", ">")
			w.RunFor(3 * time.Second)
		}
		require.Empty(t, client.Do("BGREWRITEAOF").Err())
		w.RunFor(3 * time.Second)
		requireSameAfterRestart(t, w)
	})
}

func send(w *nodetest.World, s Step) {
	commands := s.Commands
	if s.Transaction {
		commands = slices.Concat([]Command{{"MULTI"}}, commands, []Command{{"EXEC"}})
	}
	list := [][]string{{"SELECT", strconv.Itoa(s.DB)}}
	for _, c := range commands {
		list = append(list, c)
	}
	w.Pipeline(list...).Wait()
}

// describer stores a description of each key in a hash. The log repeats it at its own time, so no key expires between
// the two descriptions.
const describer = `for _, key in ipairs(redis.call('KEYS', '*')) do
	local parts = {redis.call('PEXPIRETIME', key), redis.sha1hex(redis.call('DUMP', key))}
	if key == KEYS[1] then
		parts = {}
	elseif key == 'replies' then
		parts = redis.call('LRANGE', key, 0, -1)
	elseif redis.call('TYPE', key).ok == 'stream' then
		parts[3] = redis.sha1hex(cmsgpack.pack(redis.call('XINFO', 'STREAM', key, 'FULL', 'COUNT', 0)))
	end
	for i, part in ipairs(parts) do
		redis.call('HSET', KEYS[1], string.format('%s, key %s, part %4d', ARGV[1], key, i), part)
	end
end`

func describe(t *testing.T, w *nodetest.World, when string) {
	client := w.Direct()
	for db := range Databases {
		client.Do("SELECT", strconv.Itoa(db))
		require.Empty(t, client.Do("EVAL", describer, "1", "description", when).Err())
	}
}

func requireSameAfterRestart(t *testing.T, w *nodetest.World) {
	describe(t, w, "at the end")
	before := description(w)
	w.PowerCut()
	w.Restart()
	require.NoError(t, w.LoadError)
	after := description(w)
	for _, name := range slices.Sorted(maps.Keys(before)) {
		require.Equal(t, before[name], after[name], name)
	}
	require.Len(t, after, len(before))
}

// description returns the results of describer.
func description(w *nodetest.World) map[string]string {
	client, all := w.Direct(), map[string]string{}
	for db := range Databases {
		client.Do("SELECT", strconv.Itoa(db))
		for pair := range slices.Chunk(client.Do("HGETALL", "description").List, 2) {
			all["database "+strconv.Itoa(db)+", "+string(pair[0].Text)] = string(pair[1].Text)
		}
	}
	return all
}
