package clustertest

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/cluster/node/nodetest"
	"duva/persist/rdb"
	"duva/persist/vfs"
	"duva/raft"
	"duva/resp"
)

// tenant is the client of a cluster with small disks. It knows the value of each key.
type tenant struct {
	t      *testing.T
	w      *World
	talks  map[*server]*talk
	values map[string]string
	writes int
}

// do repeats a command, which must not mind that, until the leader of its key gives a definite reply.
func (c *tenant) do(args ...string) (reply string) {
	w := c.w
	to := w.servers[0]
	for end := w.Elapsed() + restWithin; w.Elapsed() < end && !w.Failed(); {
		if c.talks[to] == nil {
			c.talks[to] = w.talk(to)
		}
		reply = c.talks[to].do(args...)
		switch word := strings.Fields(reply + " ?"); word[0] {
		case "-MOVED":
			to = w.servers[slices.IndexFunc(w.servers, func(s *server) bool { return s.client == word[2] })]
		case "-CLUSTERDOWN", "-LOADING", "-UNKNOWN":
			w.pass(20 * time.Millisecond)
		default:
			return reply
		}
	}
	require.FailNow(c.t, "no definite reply", "%.40q: %s", args, reply)
	return ""
}

// set writes a new value, and reports whether the cluster had room for it.
func (c *tenant) set(key int) bool {
	c.writes++
	name, value := "k"+strconv.Itoa(key), strconv.Itoa(c.writes)+strings.Repeat("v", 16_000)
	reply := c.do("SET", name, value)
	if reply != "+OK" {
		require.Contains(c.t, reply, "-MISCONF")
		delete(c.values, name) // an earlier attempt may have had an unknown outcome
		return false
	}
	c.values[name] = value
	return true
}

// fill adds keys until the disks stay full, and returns their number.
func (c *tenant) fill() (keys int) {
	for refusals := 0; refusals < 3; {
		require.Less(c.t, keys, 2000, "the disks never become full")
		if c.set(keys) {
			keys++
		} else {
			refusals++
			c.w.pass(time.Second)
		}
	}
	return keys
}

// recovers checks that all shards accept writes again by themselves.
func (c *tenant) recovers(after string) {
	c.w.soon(func() string {
		for key := range 8 {
			if !c.set(key) {
				return "writes are still refused after " + after
			}
		}
		return ""
	})
}

// restart ends all servers at once, and checks all keys after their start.
func (c *tenant) restart() {
	for _, s := range c.w.servers {
		s.crash(c.w.OneIn(2))
	}
	clear(c.talks)
	for _, s := range c.w.servers {
		s.start()
	}
	for key := range 2000 {
		if name := "k" + strconv.Itoa(key); c.values[name] != "" {
			require.True(c.t, strconv.Quote(c.values[name]) == c.do("GET", name), name)
		}
	}
}

// squeeze lets another program take the free space of all disks.
func (w *World) squeeze() {
	for _, s := range w.servers {
		s.disk.Faults.Capacity = s.disk.Used()
	}
}

// Servers with small disks of unequal size overwrite their keys for ever. When the keys do not fit, or other programs take the space,
// they refuse writes, but they start, and accept deletions.
func TestSimulatedSmallDisks(t *testing.T) { // raft:D9
	simtest.Slow(t)
	nodetest.Run(t, nodetest.Options{Bare: true, Usual: 2, Seeds: 16}, func(t *testing.T, bare *nodetest.World) {
		one := func(of ...int) int { return of[bare.Rand.IntN(len(of))] }
		w := newWorld(bare, Plan{Servers: one(1, 3, 3), Shards: one(1, 2, 4), Factor: 3, SyncMax: time.Duration(one(100, 2000)) * time.Microsecond, Segment: 2 << 20, Snapshot: 16 << 20})
		for _, s := range w.servers {
			s.disk.Faults.Capacity = int64(one(14, 14, 18, 24)) << 20
			s.start()
		}
		w.until(restWithin, w.unrest)
		c := &tenant{t: t, w: w, talks: map[*server]*talk{}, values: map[string]string{}}
		for i := range 2000 {
			require.True(t, c.set(i%50), "write %d", i)
		}

		keys := c.fill()
		c.restart()
		for key := 8; key <= keys; key++ {
			name := "k" + strconv.Itoa(key)
			require.Regexp(t, "^:[01]$", c.do("DEL", name))
			delete(c.values, name)
		}
		c.recovers("DEL")

		w.squeeze()
		c.fill()
		for range 1000 { // these use up their room, unless snapshots make more
			if c.do("DEL", "none") != ":0" {
				break
			}
		}
		w.squeeze()
		c.restart()
		w.until(restWithin, w.unled)
		for _, s := range w.servers {
			require.Regexp(t, `^(\+OK|-READONLY)`, w.ask(s, "FLUSHALL"))
		}
		for _, name := range slices.Sorted(maps.Keys(c.values)) {
			require.Equal(t, ":0", c.do("EXISTS", name))
		}
		for _, s := range w.servers { // the least that a log needs
			s.disk.Faults.Capacity = max(s.disk.Faults.Capacity, 12<<20)
		}
		c.recovers("FLUSHALL")
	})
}

// unled returns a reason if a shard has no leader, or "".
func (w *World) unled() string {
	for shard := range w.Plan.Shards {
		if w.leader(raft.Group(shard+1)) == nil {
			return fmt.Sprint("shard ", shard, " has no leader")
		}
	}
	return ""
}

// A DEL that shares its entry with the SET of another client must not fail with it.
func TestDeletionsPassWritesThatAFullDiskRefuses(t *testing.T) {
	runQuiet(t, Plan{Servers: 1, Shards: 1, Factor: 1}, func(t *testing.T, w *World) {
		c := w.talk(w.servers[0])
		c.do("MSET", "{k}a", "1", "{k}b", "2")
		require.Equal(t, "+OK", c.do("CONFIG", "SET", "maxdisk", "100kb"))
		w.pass(2 * time.Second)
		var pipeline []byte
		for _, args := range [][]string{{"SET", "{k}a", "3"}, {"DEL", "{k}b"}, {"EVAL", "return redis.call('SET', KEYS[1], 4)", "1", "{k}a"}, {"GET", "{k}a"}} {
			pipeline = resp.AppendCommandString(pipeline, args...)
		}
		c.replies = nil
		c.line.Send(pipeline)
		c.reply(3)
		refused := "-" + cache.DiskFull.Fault(nil)
		assert.Equal(t, []string{refused, ":1", refused, `"1"`}, c.replies)
		c.do("CONFIG", "SET", "maxdisk", "0")
		w.pass(2 * time.Second)
		assert.Equal(t, "+OK", c.do("SET", "{k}a", "5"))
	})
}

func TestFilesShrinkWithTheData(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, Plan{Servers: 1, Shards: 2, Factor: 1, Snapshot: 1 << 20}, func(t *testing.T, w *World) {
		s := w.servers[0]
		c, value := w.talk(s), strings.Repeat("v", 1<<20)
		snapshots := func() (bytes int64) {
			for _, dir := range []string{"snap/1", "snap/2"} {
				files, _ := s.disk.List(dir)
				for _, f := range files {
					bytes += f.Size
				}
			}
			return bytes
		}
		for i := 0; snapshots() < 16<<20; i++ {
			require.Equal(t, "+OK", c.do("SET", strconv.Itoa(i%20), value))
		}
		w.pass(2 * time.Second)
		c.do("FLUSHALL")
		w.pass(14 * time.Minute)
		assert.GreaterOrEqual(t, snapshots(), int64(16<<20), "the flush can still be undone")
		w.pass(time.Minute + 3*time.Second)
		assert.Less(t, snapshots(), int64(1<<10))
	})
}

// The header of an entry must not make the longest command fail in another way, or wait for ever.
func TestCommandsNearTheLimitOfAnEntry(t *testing.T) {
	simtest.Slow(t)
	value := strings.Repeat("v", cache.MaxReplicated)
	overhead := len(resp.AppendCommandString(nil, "SET", "k", value[:cache.MaxReplicated-100])) - (cache.MaxReplicated - 100)
	nodetest.Run(t, nodetest.Options{Bare: true, Seeds: 1}, func(t *testing.T, bare *nodetest.World) {
		w := newWorld(bare, Plan{Servers: 1, Shards: 1, Factor: 1, Segment: 1 << 20, Snapshot: 1 << 30})
		w.servers[0].start()
		w.until(restWithin, w.unrest)
		for beyond, want := range []string{"+OK", "-ERR command of"} {
			reply := w.talk(w.servers[0]).do("SET", "k", value[:cache.MaxReplicated-overhead+beyond])
			assert.Contains(t, reply, want, "%d bytes beyond the limit", beyond)
		}
	})
}

func TestAValueLongerThanAnEntryIsTakenOver(t *testing.T) {
	simtest.Slow(t)
	var dump bytes.Buffer
	out, e := rdb.NewWriter(&dump, true), rdb.Encoder{}
	_, _ = out.Write(rdb.AppendSelect(rdb.AppendHeader(nil, rdb.Header{}), 0))
	_, _ = out.Write(e.AppendString(nil, []byte("long"), append(make([]byte, cache.MaxReplicated), "end"...), 4e12))
	require.NoError(t, out.Finish())
	nodetest.Run(t, nodetest.Options{Bare: true, Seeds: 1}, func(t *testing.T, bare *nodetest.World) {
		w := newWorld(bare, Plan{Servers: 1, Shards: 2, Factor: 1, Segment: 8 << 20, Snapshot: 1 << 30})
		s := w.servers[0]
		require.NoError(t, vfs.WriteFile(s.disk, "dump.rdb", dump.Bytes()))
		s.start()
		w.until(restWithin, w.unrest)
		c := w.talk(s)
		assert.Equal(t, `"end"`, c.do("GETRANGE", "long", strconv.Itoa(cache.MaxReplicated), "-1"))
		assert.Equal(t, ":4000000000000", c.do("PEXPIRETIME", "long"))
		assert.Equal(t, ":1", c.do("DBSIZE"))
	})
}
