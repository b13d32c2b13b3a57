package node_test

import (
	"bytes"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
	"duva/resp"
)

// writesBehind are settings for a world with a simulated database that receives writes later.
func writesBehind(options string) []string {
	return []string{"--appendonly", "yes", "--origin *row:* postgres://simulated/db table rows write behind " + options}
}

// The leader of a shard changes again and again, and its replicas begin with snapshots. The origin has each write once and in order.
func TestANewLeaderContinuesWithTheUnsentWrites(t *testing.T) { // origin:O6, origin:O8
	o := nodetest.Options{Settings: append(writesBehind("timeout 50ms"), "--shards", "1"), Part: 10, Node: func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		c := newFakeCluster(sys, cfg, ports, node.NewSingle)
		c.busy, c.lost, c.reinstalls = 20, 10, 20
		return c.node
	}}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		const clients, writes = 3, 300
		w.Origin.Slow, w.Origin.Fails = w.UpTo(50*time.Millisecond), []int{0, 2, 5, 1}[w.Rand.IntN(4)]
		var all []*nodetest.Pipeline
		for c := range clients {
			list := make([][]string, writes)
			for i := range list {
				list[i] = []string{"SET", "row:" + strconv.Itoa(c), strconv.Itoa(i)}
			}
			all = append(all, w.PingPong(list...))
		}
		for _, p := range all {
			for _, reply := range p.Wait() {
				require.Equal(t, "+OK", reply)
			}
		}
		w.Origin.Fails = 0
		d := w.Direct()
		assert.EqualValues(t, 0, d.Do("ORIGIN", "WAIT", "60000").Int)
		for c := range clients {
			key, n := "row:"+strconv.Itoa(c), 0
			for _, line := range w.Origin.History {
				if value, ok := strings.CutPrefix(line, key+" "); ok {
					require.Equal(t, strconv.Itoa(n), value)
					n++
				}
			}
			assert.Equal(t, writes, n)
		}
	})
}

// The leader runs such a transaction in another way than its replicas.
func TestTransactionsOnAllShardsReachTheirOrigin(t *testing.T) { // origin:O6
	nodetest.Run(t, nodetest.Options{Settings: writesBehind("ttl 1h"), Seeds: 4, Node: steadyLogs["in a cluster"]}, func(t *testing.T, w *nodetest.World) {
		waitForLog(w)
		replies := w.Pipeline(words("MULTI"), words("SET {k}row:a 1"), words("DBSIZE"), words("EXEC"), words("ORIGIN WAIT 60000")).Wait()
		assert.Equal(t, []string{"+OK", "+QUEUED", "+QUEUED", "[+OK :2]", ":0"}, replies)
		assert.Equal(t, map[string]string{"{k}row:a": "1"}, w.Origin.Values)
	})
}

func TestRefusedWritesAreSetAside(t *testing.T) { // origin:O9
	nodetest.Run(t, nodetest.Options{Settings: writesBehind("ttl 1h"), Seeds: 10, Node: withSlowLog}, func(t *testing.T, w *nodetest.World) {
		w.Origin.Refuses = func(value string) bool { return value == "bad" }
		d := w.Direct()
		for _, value := range []string{"1", "bad", "2"} {
			for _, key := range []string{"row:a", "row:" + value} {
				require.Equal(t, "OK", d.Text("SET", key, value))
			}
		}
		assert.EqualValues(t, 2, d.Do("ORIGIN", "WAIT", "60000").Int, "the origin lacks the refused writes")
		assert.Equal(t, map[string]string{"row:a": "2", "row:1": "1", "row:2": "2"}, w.Origin.Values)
		list := d.Do("ORIGIN", "REFUSED").List
		require.Len(t, list, 2)
		id, _, _ := strings.Cut(string(list[0].Text), " ")
		assert.Contains(t, string(list[0].Text), "  the value breaks a constraint")
		assert.Equal(t, "OK", d.Text("ORIGIN", "DROP", id))
		assert.Contains(t, d.Do("ORIGIN", "DROP", id).String(), "no such refused write")
		w.Origin.Refuses = nil
		id, _, _ = strings.Cut(string(d.Do("ORIGIN", "REFUSED").List[0].Text), " ")
		assert.Equal(t, "OK", d.Text("ORIGIN", "RETRY", id))
		assert.EqualValues(t, 0, d.Do("ORIGIN", "WAIT", "60000").Int)
		assert.Empty(t, d.Do("ORIGIN", "REFUSED").List)
		assert.Contains(t, w.Origin.Values, "row:bad")
	})
}

// The refused write of a transaction must not take the write of another client with it, which is before it in the same backlog.
// Nobody else says that such writes are not in the database, because their clients have had their replies.
func TestTheLogNamesRefusedWritesOnceAMinute(t *testing.T) { // origin:O9
	var log bytes.Buffer
	o := nodetest.Options{Settings: writesBehind("ttl 1h"), Seeds: 1, Node: func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		log.Reset()
		ports.Logger = slog.New(slog.NewTextHandler(&log, nil))
		return withSlowLog(sys, cfg, ports)
	}}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		w.Origin.Refuses = func(string) bool { return true }
		d := w.Direct()
		for minute := range 2 {
			for i := range 9 {
				require.Equal(t, "OK", d.Text("SET", fmt.Sprint("row:", i), "x"))
				assert.EqualValues(t, 9*minute+i+1, d.Do("ORIGIN", "WAIT", "60000").Int)
			}
			assert.Equal(t, minute+1, strings.Count(log.String(), "ORIGIN REFUSED lists them"))
			w.RunFor(time.Minute)
		}
	})
}

func TestARefusedTransactionLeavesOtherWritesAlone(t *testing.T) { // origin:O9
	nodetest.Run(t, nodetest.Options{Settings: writesBehind("ttl 1h"), Seeds: 20, Node: withSlowLog}, func(t *testing.T, w *nodetest.World) {
		waitForLog(w)
		w.Origin.Refuses = func(value string) bool { return value == "bad" }
		w.Origin.Fails = 1
		d := w.Direct()
		assert.Equal(t, "OK", d.Text("SET", "{k}row:good", "1"))
		replies := w.Pipeline(words("MULTI"), words("SET {k}other 1"), words("SET {k}row:bad bad"), words("EXEC")).Wait()
		assert.Equal(t, "[+OK +OK]", replies[3])
		w.Origin.Fails = 0
		assert.EqualValues(t, 1, d.Do("ORIGIN", "WAIT", "60000").Int)
		assert.Equal(t, map[string]string{"{k}row:good": "1"}, w.Origin.Values)
	})
}

// The database still has a row whose key a client has deleted. ORIGIN FILL must not load it.
func TestOriginFillLoadsNoDeletedRow(t *testing.T) { // origin:O10
	nodetest.Run(t, nodetest.Options{Settings: writesBehind("ttl 1h"), Seeds: 20, Node: startLogged}, func(t *testing.T, w *nodetest.World) {
		waitForLog(w)
		w.Origin.Change("row:a")
		w.Origin.Values["row:a"] = "old"
		w.Origin.Fails = 1
		d := w.Direct()
		assert.Equal(t, ":0", d.Do("DEL", "row:a").String())
		w.RunFor(10 * time.Millisecond)
		w.Origin.Fails = 0
		d.Do("ORIGIN", "FILL", "*")
		assert.Equal(t, "nil", d.Do("GET", "row:a").String())
	})
}

// Clients read a value while the origin refuses it. It must not return to the cache after that.
func TestARefusedValueDoesNotReturn(t *testing.T) { // origin:O9
	nodetest.Run(t, nodetest.Options{Settings: writesBehind("ttl 1h"), Seeds: 30, Node: startLogged}, func(t *testing.T, w *nodetest.World) {
		waitForLog(w)
		w.Origin.Refuses = func(value string) bool { return value == "bad" }
		w.Origin.Slow = w.UpTo(20 * time.Millisecond)
		d := w.Direct()
		assert.Equal(t, "OK", d.Text("SET", "row:a", "bad"))
		w.RunFor(w.UpTo(w.Origin.Slow))
		reader := w.PingPong(words("FLUSHALL"), words("GET row:a"))
		assert.EqualValues(t, 1, d.Do("ORIGIN", "WAIT", "60000").Int)
		reader.Wait()
		assert.Equal(t, "nil", d.Do("GET", "row:a").String())
	})
}

// repeatAtLevel4 appends a shard's last entry again, as an entry of level 4 with another command.
func (c *fakeCluster) repeatAtLevel4(shard int, command, instead string) {
	encode := func(text string) string { return string(resp.AppendCommandString(nil, words(text)...)) }
	log := c.shards[shard].entries
	entry := []byte(strings.NewReplacer(encode(fmt.Sprint("level ", node.Level)), encode("level 4"),
		encode(command), encode(instead)).Replace(string(log[len(log)-1].Data)))
	entry[8]++ // its id
	c.self.Tell(func() { c.propose(shard, 1, entry) })
}

// A database has no lists. It must not receive an empty value instead. A RENAME in an entry of level 4 is not refused.
func TestAValueThatTheOriginCannotHaveIsSetAside(t *testing.T) { // origin:O9
	var members sync.Map // *node.Node -> *fakeCluster
	start := func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		c := newFakeCluster(sys, cfg, ports, node.New)
		c.late = 40 * time.Millisecond
		members.Store(c.node, c)
		return c.node
	}
	o := nodetest.Options{Settings: writesBehind("ttl 1h"), Seeds: 10, Node: start}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		value, _ := members.LoadAndDelete(w.Node)
		c := value.(*fakeCluster)
		waitForLog(w)
		d := w.Direct()
		assert.Contains(t, d.Do("RPUSH", "{a}row:list", "x").String(), "-ORIGIN refused")
		d.Do("RPUSH", "{a}", "x")
		c.repeatAtLevel4(int(c.node.Layout().Key([]byte("{a}")).Shard), "RPUSH {a} x", "RENAME {a} {a}row:list")
		w.RunFor(time.Second)
		assert.Equal(t, "OK", d.Text("SET", "row:a", "1"))
		assert.EqualValues(t, 1, d.Do("ORIGIN", "WAIT", "60000").Int)
		assert.Equal(t, map[string]string{"row:a": "1"}, w.Origin.Values)
		list := d.Do("ORIGIN", "REFUSED").List
		require.Len(t, list, 1)
		assert.Contains(t, string(list[0].Text), "  {a}row:list  *row:* can have strings and hashes only")
	})
}

// While the origin does not work, clients can write until the backlog is full. Then they wait, and get an error in the end.
func TestClientsWaitForAFullBacklog(t *testing.T) { // origin:O9
	nodetest.Run(t, nodetest.Options{Settings: writesBehind("backlog 1mb timeout 1s expires ends"), Seeds: 10, Node: withSlowLog}, func(t *testing.T, w *nodetest.World) {
		const full = "-ORIGIN too many writes wait for the origin, which is slow or down: see ORIGIN LIST"
		w.Origin.Fails = 1
		var list [][]string
		for i := range 14 {
			list = append(list, []string{"SET", "row:" + strconv.Itoa(i%5), strings.Repeat("x", 100_000)})
		}
		replies := w.PingPong(list...).Wait()
		assert.Equal(t, "+OK", replies[9])
		assert.Equal(t, full, replies[13])
		assert.Equal(t, full, inOnePipeline(w, "EXPIRE row:1 100"))
		assert.Equal(t, []string{"+OK", full, "+OK"}, w.PingPong([]string{"SET", "other", "1"}, []string{"SET", "row:1", "1"}, []string{"SET", "other", "1"}).Wait())
		assert.Equal(t, []string{"+OK", "+QUEUED", full}, w.Pipeline(words("MULTI"), words("SET row:1 1"), words("EXEC")).Wait())
		waiting := w.Pipeline([]string{"SET", "row:1", "new"})
		w.Origin.Fails = 0
		assert.Equal(t, []string{"+OK"}, waiting.Wait())
		d := w.Direct()
		assert.EqualValues(t, 0, d.Do("ORIGIN", "WAIT", "60000").Int)
		assert.Equal(t, "new", w.Origin.Values["row:1"])
	})
}

// An origin that does not work must not hold back the writes to another one.
func TestEachLineHasABacklogOfItsOwn(t *testing.T) { // origin:O9
	settings := append(writesBehind("backlog 1mb timeout 1s"), "--origin", "other:*", "postgres://simulated/other", "table", "others", "write", "behind", "backlog", "1mb", "timeout", "1s")
	nodetest.Run(t, nodetest.Options{Settings: settings, Seeds: 10, Node: withSlowLog}, func(t *testing.T, w *nodetest.World) {
		w.Origin.Fails = 1
		large := strings.Repeat("x", 100_000)
		replies := w.PingPong(slices.Repeat([][]string{{"SET", "row:1", large}}, 12)...).Wait()
		assert.Contains(t, replies[11], "too many writes wait for the origin")
		assert.Equal(t, slices.Repeat([]string{"+OK"}, 9), w.PingPong(slices.Repeat([][]string{{"SET", "other:1", large}}, 9)...).Wait())
	})
}

// The backlog of a shard that has left the node needs no memory there, so it does not hold back the clients of other shards.
func TestAShardLeavesWithItsBacklog(t *testing.T) { // origin:O9
	var members sync.Map // *node.Node -> *fakeCluster
	o := nodetest.Options{Settings: append(writesBehind("backlog 1mb timeout 1s"), "--shards", "12"), Seeds: 4, Node: func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		c := newFakeCluster(sys, cfg, ports, node.New)
		c.late = 40 * time.Millisecond
		members.Store(c.node, c)
		return c.node
	}}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		value, _ := members.LoadAndDelete(w.Node)
		c := value.(*fakeCluster)
		w.RunFor(100 * time.Millisecond) // the leaders are known
		w.Origin.Fails = 1
		large := []string{"SET", "{a}row:1", strings.Repeat("x", 100_000)}
		assert.Equal(t, slices.Repeat([]string{"+OK"}, 11), w.PingPong(slices.Repeat([][]string{large}, 11)...).Wait())
		shard, other := w.Node.ShardOf("{a}"), "b"
		for w.Node.ShardOf(other) == shard {
			other += "b"
		}
		c.self.Tell(func() {
			c.lead(shard, false)
			c.node.ResetShard(shard)
		})
		w.RunFor(100 * time.Millisecond)
		assert.Equal(t, []string{"+OK"}, w.Pipeline([]string{"SET", "{" + other + "}row:1", "1"}).Wait())
	})
}

// A value from another database reaches the origin, too, and does not replace a row that the cache lacks.
func TestAValueFromAnotherDatabaseReachesItsOrigin(t *testing.T) { // origin:O6, origin:O15
	nodetest.Run(t, nodetest.Options{Settings: writesBehind("ttl 1h"), Seeds: 10, Node: startLogged}, func(t *testing.T, w *nodetest.World) {
		waitForLog(w)
		w.Origin.Values["row:old"] = "old"
		d := w.Direct()
		for _, tt := range []struct{ command, want string }{
			{"SELECT 1", "+OK"},
			{"MSET row:a 1 row:b 2 row:old 3", "+OK"},
			{"MOVE row:old 0", ":0"},
			{"COPY row:b row:old DB 0", ":0"},
			{"MOVE row:a 0", ":1"},
			{"COPY row:b row:c DB 0", ":1"},
			{"DEL row:old", ":1"},
			{"SWAPDB 0 1", "-ORIGIN refused: an origin receives the values of database 0, so SWAPDB cannot replace them"},
			{"SWAPDB 1 2", "+OK"},
			{"ORIGIN WAIT 60000", ":0"},
		} {
			assert.Equal(t, tt.want, d.Do(strings.Fields(tt.command)...).String(), tt.command)
		}
		assert.Equal(t, map[string]string{"row:a": "1", "row:c": "2", "row:old": "old"}, w.Origin.Values)
	})
}

// Another application changes a row just after the database has stored the write of a client, and before the log knows that. Clients
// must not read their own value until it expires.
func TestAChangeJustAfterAWriteIsSeen(t *testing.T) { // origin:O17
	nodetest.Run(t, nodetest.Options{Settings: writesBehind("ttl 1h follow yes"), Seeds: 20, Node: steadyLogs["in a cluster"]}, func(t *testing.T, w *nodetest.World) {
		waitForLog(w)
		w.RunFor(time.Second) // the notices have begun
		d := w.Direct()
		for i := range 10 {
			key := fmt.Sprint("row:", i)
			assert.Equal(t, "OK", d.Text("SET", key, "own"))
			w.Await("the database has the write", time.Minute, func() bool { return w.Origin.Values[key] == "own" })
			w.Origin.Values[key] = "other"
			w.Origin.Change(key)
			w.PingPong(slices.Repeat([][]string{{"GET", key}}, 100)...).Wait()
		}
		w.RunFor(time.Second)
		for i := range 10 {
			assert.Equal(t, "other", d.Text("GET", fmt.Sprint("row:", i)))
		}
	})
}

// The cache may lose a key before its origin has the newest value. Clients read this value all the same.
func TestAMissingKeyHasItsUnsentValue(t *testing.T) { // origin:O10, origin:O11
	nodetest.Run(t, nodetest.Options{Settings: writesBehind("ttl 1h timeout 1s"), Seeds: 20, Node: withSlowLog}, func(t *testing.T, w *nodetest.World) {
		w.Origin.Values["row:b"] = "old"
		d := w.Direct()
		d.Do("HSET", "row:h", "f", "0")
		w.Origin.Fails = 1
		for _, tt := range []struct {
			command []string
			want    string
		}{
			{[]string{"SET", "row:a", "1"}, "+OK"},
			{[]string{"SET", "row:b", "1", "PX", "50"}, "+OK"},
			{[]string{"HSET", "row:h", "f", "1"}, ":0"},
			{[]string{"FLUSHALL"}, "+OK"},
			{[]string{"GET", "row:a"}, `"1"`},
			{[]string{"HINCRBY", "row:h", "f", "1"}, ":2"},
			{[]string{"PEXPIRE", "row:a", "-1"}, ":1"},
			{[]string{"INCR", "row:a"}, ":2"},
			{[]string{"DEL", "row:a"}, ":1"},
			{[]string{"GET", "row:a"}, "nil"},
		} {
			assert.Equal(t, tt.want, d.Do(tt.command...).String(), "%q", tt.command)
		}
		w.RunFor(100 * time.Millisecond)
		assert.Equal(t, "nil", d.Do("GET", "row:b").String())
		w.Origin.Fails = 0
		assert.EqualValues(t, 0, d.Do("ORIGIN", "WAIT", "60000").Int)
		assert.NotContains(t, w.Origin.Values, "row:a")
	})
}
