package node_test

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/actor"
	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
)

// withWrites are settings for a world with a simulated database that accepts writes of the keys row:*.
func withWrites(options string) []string {
	return []string{"--origin *row:* postgres://simulated/db table rows write through " + options}
}

// throughLogs start nodes without a log, and with logs that accept every entry.
var throughLogs = map[string]func(*actor.System, *config.Config, node.Ports) *node.Node{
	"without a log": node.New,
	"with a log":    startLogged,
	"in a cluster":  steadyLogs["in a cluster"],
}

func TestEachWriteIsInTheOriginOnceAndInOrder(t *testing.T) { // origin:O5
	nodetest.Run(t, nodetest.Options{SettingsOf: drawWritesThrough}, appendThrough)
}

// The node often ceases to lead its log, and begins again. Transactions of earlier leads arrive late.
func TestNoWriteIsLostWithTheLead(t *testing.T) { // origin:O5, origin:O8
	for name, start := range map[string]func(*actor.System, *config.Config, node.Ports) *node.Node{
		"alone": withSlowLog,
		"in a cluster": func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
			c := newFakeCluster(sys, cfg, ports, node.New)
			c.busy, c.elsewhere, c.lost, c.reinstalls, c.late = 20, 20, 30, 20, 40*time.Millisecond
			return c.node
		},
	} {
		t.Run(name, func(t *testing.T) {
			nodetest.Run(t, nodetest.Options{Node: start, Part: 4, SettingsOf: drawWritesThrough}, appendThrough)
		})
	}
}

func drawWritesThrough(seed uint64) []string {
	all := withWrites(fmt.Sprintf("ttl %dms absent %dms timeout %dms", 1+seed*7%500, 1+seed%30, 20+seed*13%300))
	if seed%2 == 0 {
		all[0] += " follow yes" // the notices of its own writes come back, too
	}
	if seed%3 == 0 {
		all = append(all, "--maxmemory", "200kb", "--maxmemory-policy", "allkeys-lru")
	}
	return all
}

func appendThrough(t *testing.T, w *nodetest.World) {
	waitForLog(w)
	w.Origin.Slow = w.UpTo(20 * time.Millisecond)
	w.Origin.Fails = []int{0, 0, 10, 3}[w.Rand.IntN(4)]
	journals := nodetest.NewJournals(w)
	keys := []string{"row:a", "row:b", "row:c"}[:1+w.Rand.IntN(3)]
	var all []*nodetest.Peer
	for i := range 6 {
		all = append(all, journals.Writer(strconv.Itoa(i), 60, keys))
	}
	w.Await("all clients are done", time.Minute, func() bool {
		for _, p := range all {
			if !p.Done() {
				return false
			}
		}
		return true
	})
	if w.Failed() {
		return
	}
	w.Origin.Fails = 0
	w.RunFor(10 * time.Second)
	journals.Check(func(key string) string {
		for range 100 { // a value without room in the memory may be gone before the client reads it
			if value, err := strconv.Unquote(w.Pipeline(words("GET " + key)).Wait()[0]); err == nil {
				return value
			}
		}
		return ""
	})
}

func TestNoWriteWaitsForAnOriginThatIsDown(t *testing.T) { // origin:O12
	for name, start := range throughLogs {
		t.Run(name, func(t *testing.T) {
			nodetest.Run(t, nodetest.Options{Node: start, Seeds: 10, Settings: withWrites("timeout 1s")}, func(t *testing.T, w *nodetest.World) {
				waitForLog(w)
				w.Origin.Slow, w.Origin.Fails = time.Second, 1
				c := w.Direct()
				for i := range 5 {
					c.Do("GET", fmt.Sprint("row:", i))
				}
				for range 10 {
					w.RunFor(300 * time.Millisecond)
					began := w.Elapsed()
					assert.Contains(t, c.Do("SET", "row:a", "x").String(), "-ORIGIN *row:* is down: connection refused")
					assert.Equal(t, began, w.Elapsed(), "the error must come at once")
				}
				w.Origin.Fails = 0
				w.RunFor(2 * time.Second)
				assert.Equal(t, "+OK", c.Do("SET", "row:a", "x").String())
			})
		})
	}
}

const crossSlot = "-CROSSSLOT Keys in request don't hash to the same slot" // only in a cluster

func TestCommandsWriteThrough(t *testing.T) { // origin:O5, origin:O15
	for name, start := range throughLogs {
		t.Run(name, func(t *testing.T) {
			nodetest.Run(t, nodetest.Options{Node: start, Seeds: 10, Settings: withWrites("ttl 1h")}, func(t *testing.T, w *nodetest.World) {
				waitForLog(w)
				w.Origin.Refuses = func(value string) bool { return value == "bad" }
				w.Origin.Values["row:old"] = "5"
				w.Origin.Values["row:gone"] = "x"
				c, other := w.Direct(), false // other: the next commands are for another database, which a cluster does not have
				for _, tt := range []struct {
					command []string
					want    string
				}{
					{[]string{"SET", "row:a", "x"}, "+OK"},
					{[]string{"SET", "row:a", "bad"}, "-ORIGIN refused: the value breaks a constraint"},
					{[]string{"GET", "row:a"}, `"x"`},
					{[]string{"INCR", "row:old"}, ":6"},
					{[]string{"SETNX", "row:old", "7"}, ":0"},
					{[]string{"APPEND", "row:old", "0"}, ":2"},
					{[]string{"SET", "row:old", "1", "GET"}, `"60"`},
					{[]string{"DEL", "row:gone"}, ":1"},
					{[]string{"DEL", "row:gone"}, ":0"},
					{[]string{"GET", "row:gone"}, "nil"},
					{[]string{"MSET", "{row:m}1", "a", "{row:m}2", "b"}, "+OK"},
					{[]string{"MSET", "row:1", "a", "row:2", "b"}, "+OK"},
					{[]string{"DEL", "row:1", "row:2"}, ":2"},
					{[]string{"MSET", "row:1", "a", "{row:1}", "b", "{row:1}c", "bad"}, "-ORIGIN refused: the value breaks a constraint"},
					{[]string{"RENAME", "{row:m}1", "{row:m}3"}, "+OK"},
					{[]string{"RENAME", "{row:m}2", "{m}"}, "-ORIGIN refused: a command or transaction that writes to *row:* cannot use other keys"},
					{[]string{"LPUSH", "row:list", "a"}, "-ORIGIN refused: *row:* can have strings and hashes only"},
					{[]string{"MOVE", "row:a", "1"}, "-ORIGIN refused: the keys of *row:* are in database 0"},
					{[]string{"SELECT", "1"}, "+OK"},
					{[]string{"SET", "row:a", "1"}, "+OK"},
					{[]string{"MOVE", "row:a", "0"}, "-ORIGIN refused: a command or transaction that writes to *row:* cannot use other databases"},
					{[]string{"COPY", "row:a", "row:b", "DB", "0"}, "-ORIGIN refused: a command or transaction that writes to *row:* cannot use other databases"},
					{[]string{"COPY", "row:a", "other", "DB", "0"}, ":1"},
					{[]string{"SWAPDB", "1", "0"}, "-ORIGIN refused: an origin receives the values of database 0, so SWAPDB cannot replace them"},
					{[]string{"SELECT", "0"}, "+OK"},
					{[]string{"INCR", "row:a"}, "-ERR value is not an integer or out of range"},
					{[]string{"SET", "other", "bad"}, "+OK"},
					{[]string{"FLUSHALL"}, "+OK"},
					{[]string{"GET", "row:a"}, `"x"`},
				} {
					if other = tt.command[0] == "SELECT" && tt.command[1] == "1" || other && tt.command[0] != "SELECT"; name == "in a cluster" && (other || tt.command[0] == "SELECT") {
						continue
					}
					if got := c.Do(tt.command...).String(); name != "in a cluster" || got != crossSlot && !strings.HasPrefix(got, "-ERR MOVE is not allowed in cluster mode") {
						assert.Equal(t, tt.want, got, "%q", tt.command)
					}
				}
				assert.Equal(t, map[string]string{"row:a": "x", "row:old": "1", "{row:m}2": "b", "{row:m}3": "a"}, w.Origin.Values)
			})
		})
	}
}

func TestTransactionsWriteThrough(t *testing.T) { // origin:O15
	for name, start := range throughLogs {
		t.Run(name, func(t *testing.T) {
			nodetest.Run(t, nodetest.Options{Node: start, Settings: withWrites("ttl 1h")}, func(t *testing.T, w *nodetest.World) {
				waitForLog(w)
				keys := []string{"row:a", "row:b"}
				n := nodetest.NewIncrements(w, keys...)
				var all []*nodetest.Peer
				for i := range 4 {
					all = append(all, n.Add("client "+strconv.Itoa(i), 100))
				}
				w.Await("all clients are done", time.Minute, func() bool {
					for _, p := range all {
						if !p.Done() {
							return false
						}
					}
					return true
				})
				if w.Failed() {
					return
				}
				c := w.Direct()
				n.Check(func(key string) string { return c.Text("GET", key) })
				for _, key := range keys {
					assert.Equal(t, c.Text("GET", key), w.Origin.Values[key])
				}
			})
		})
	}
}

func TestTransactionsWithCommandsWithoutKeysWriteThrough(t *testing.T) { // origin:O5, origin:O15
	for name, start := range throughLogs {
		t.Run(name, func(t *testing.T) {
			nodetest.Run(t, nodetest.Options{Node: start, Seeds: 10, Settings: withWrites("ttl 1h")}, func(t *testing.T, w *nodetest.World) {
				waitForLog(w)
				w.Pipeline(words("DEL {k}")).Wait()
				w.Origin.Refuses = func(value string) bool { return value == "bad" }
				flushed := "[+OK +OK +OK]"
				if name != "without a log" {
					flushed = "-ORIGIN refused: a transaction that writes through cannot empty databases"
				}
				for _, tt := range []struct {
					commands []string
					want     string
				}{
					{[]string{"SET row:a 1", "DBSIZE", "PING", "KEYS *", "PUBLISH a b"}, `[+OK :1 +PONG ["row:a"] :0]`},
					{[]string{"DBSIZE", "SET row:a 2", "GET row:a"}, `[:1 +OK "2"]`},
					{[]string{"SET row:a 3", "FLUSHALL", "SET row:a 4"}, flushed},
					{[]string{"SET row:a 4"}, "[+OK]"},
					{[]string{"SET row:a 5", "DBSIZE", "SET row:a bad"}, "-ORIGIN refused: the value breaks a constraint"},
					{[]string{"GET row:a"}, `["4"]`},
				} {
					all := [][]string{{"MULTI"}}
					for _, command := range tt.commands {
						all = append(all, strings.Fields(command))
					}
					replies := w.Pipeline(append(all, []string{"EXEC"}, []string{"ECHO", "next"})...).Wait()
					assert.Equal(t, []string{tt.want, `"next"`}, replies[len(all):], tt.commands)
				}
				assert.Equal(t, map[string]string{"row:a": "4"}, w.Origin.Values)
			})
		})
	}
}

// A client that waits for a value gets one that was written through, and pops it in the old server, too.
func TestWaitingClientsPopThrough(t *testing.T) { // conv:B1, origin:O18
	for name, start := range throughLogs {
		t.Run(name, func(t *testing.T) {
			nodetest.Run(t, nodetest.Options{Seeds: 20, Node: start, Settings: []string{"--origin q:* redis://simulated write through"}}, func(t *testing.T, w *nodetest.World) {
				waitForLog(w)
				var all []*nodetest.Pipeline
				for range 3 {
					all = append(all, w.Pipeline(words("BLPOP q:a 0")))
				}
				w.RunFor(2 * time.Second)
				assert.Equal(t, []string{":2"}, w.Pipeline(words("RPUSH q:a 1 2")).Wait())
				w.RunFor(2 * time.Second)
				assert.Equal(t, []string{":1"}, w.Pipeline(words("RPUSH q:a 3")).Wait())
				var got []string
				for _, p := range all {
					got = append(got, p.Wait()...)
				}
				assert.ElementsMatch(t, []string{`["q:a" "1"]`, `["q:a" "2"]`, `["q:a" "3"]`}, got)
				w.RunFor(2 * time.Second)
				assert.Empty(t, w.Origin.Values)
			})
		})
	}
}

// BLMOVE cannot move a value from a key without an origin to one that is written through, like LMOVE.
func TestWaitingClientsMoveNothingPastTheOrigin(t *testing.T) { // origin:O5
	for name, start := range throughLogs {
		t.Run(name, func(t *testing.T) {
			nodetest.Run(t, nodetest.Options{Seeds: 4, Node: start, Settings: []string{"--origin q:* redis://simulated write through"}}, func(t *testing.T, w *nodetest.World) {
				waitForLog(w)
				refused := "-ORIGIN refused: a command or transaction that writes to q:* cannot use other keys"
				waits := w.Pipeline(words("BLMOVE {a}jobs q:{a} LEFT RIGHT 1"))
				w.RunFor(100 * time.Millisecond)
				assert.Equal(t, []string{":1"}, w.Pipeline(words("RPUSH {a}jobs 1")).Wait())
				assert.Equal(t, []string{refused}, waits.Wait())
				assert.Equal(t, []string{refused, refused}, w.Pipeline(words("LMOVE {a}jobs q:{a} LEFT RIGHT"), words("BLMOVE {a}jobs q:{a} LEFT RIGHT 1")).Wait())
			})
		})
	}
}

// Clients write all the time while a line is removed. None of them notices it, and the origin has all writes up to then.
func TestALineIsRemovedUnderWrites(t *testing.T) { // origin:O18
	for name, start := range throughLogs {
		t.Run(name, func(t *testing.T) {
			nodetest.Run(t, nodetest.Options{Seeds: 20, Node: start, Settings: []string{"--origin row:* redis://simulated write through"}}, func(t *testing.T, w *nodetest.World) {
				waitForLog(w)
				w.Origin.Slow = w.UpTo(10 * time.Millisecond)
				const clients, each = 4, 60
				var all []*nodetest.Pipeline
				for i := range clients {
					all = append(all, w.PingPong(slices.Repeat([][]string{{"INCR", "row:" + strconv.Itoa(i%2)}}, each)...))
				}
				w.RunFor(w.UpTo(300 * time.Millisecond))
				assert.Equal(t, []string{"+OK"}, w.Pipeline(words("ORIGIN REMOVE row:*")).Wait())
				before := maps.Clone(w.Origin.Values)
				assert.Equal(t, []string{"+OK"}, w.Pipeline(words("SET row:2 x")).Wait())
				for _, p := range all {
					for _, reply := range p.Wait() {
						assert.Equal(t, ":", reply[:1], reply)
					}
				}
				assert.Equal(t, before, w.Origin.Values)
				assert.Equal(t, slices.Repeat([]string{strconv.Quote(strconv.Itoa(clients / 2 * each))}, 2), w.Pipeline(words("GET row:0"), words("GET row:1")).Wait())
			})
		})
	}
}

// Many keys become stale copies, in several steps, while others are loaded.
func TestManyKeysBecomeStaleWhileOthersAreLoaded(t *testing.T) { // origin:O15
	settings := append(withOrigin("ttl 1h"), "--shards", "1")
	nodetest.Run(t, nodetest.Options{Seeds: 5, Node: withSlowLog, Settings: settings}, func(t *testing.T, w *nodetest.World) {
		waitForLog(w)
		const rows = 3000
		mget := []string{"MGET"}
		for i := range rows {
			key := fmt.Sprint("row:", i)
			w.Origin.Change(key)
			mget = append(mget, key)
		}
		first := w.Pipeline(mget).Wait()
		for i := range 100 {
			w.Origin.Change(fmt.Sprint("row:new", i))
		}
		stale, loads := w.Pipeline(words("ORIGIN STALE *")), []*nodetest.Pipeline{}
		for i := range 100 {
			w.RunFor(w.UpTo(100 * time.Microsecond))
			loads = append(loads, w.Pipeline(words(fmt.Sprint("GET row:new", i))))
		}
		for _, p := range loads {
			assert.Equal(t, []string{`"v1"`}, p.Wait())
		}
		assert.Equal(t, []string{fmt.Sprint(":", rows)}, stale.Wait())
		assert.Equal(t, first, w.Pipeline(mget).Wait())
	})
}

// After ORIGIN REMOVE, no client sees the stale copies of the line, and no key is loaded again.
func TestALineWithStaleCopiesIsNotRemoved(t *testing.T) { // origin:O18
	for name, start := range throughLogs {
		t.Run(name, func(t *testing.T) {
			nodetest.Run(t, nodetest.Options{Seeds: 2, Node: start, Settings: []string{"--origin row:* redis://simulated write through"}}, func(t *testing.T, w *nodetest.World) {
				waitForLog(w)
				const each, n = 900, 1800 // the log makes so many stale copies in several steps
				for from := 0; from < n; from += each {
					set := []string{"MSET"}
					for i := range each {
						set = append(set, "row:{a}"+strconv.Itoa(from+i), "x")
					}
					assert.Equal(t, []string{"+OK"}, w.Pipeline(set).Wait())
				}
				w.Origin.Change("row:{a}0") // it lists these two
				w.Origin.Change("row:{a}1799")
				w.Pipeline(words("ORIGIN STALE *"))
				w.RunFor(w.UpTo(5 * time.Millisecond))
				refused := "-ORIGIN the cache has to load keys of row:* again: use ORIGIN FILL row:* first"
				assert.Equal(t, []string{refused}, w.Pipeline(words("ORIGIN REMOVE row:*")).Wait())
				assert.Equal(t, []string{":2", "+OK"}, w.PingPong(words("ORIGIN FILL row:*"), words("ORIGIN REMOVE row:*")).Wait())
				w.RunFor(time.Second)
				assert.Equal(t, []string{`"x"`, `"x"`}, w.Pipeline(words("GET row:{a}0"), words("GET row:{a}1799")).Wait())
			})
		})
	}
}

// The origin can have values that are too long for an entry of the log. The line works after such a write, too.
func TestValuesThatAreTooLongForTheLogAreWrittenThrough(t *testing.T) { // origin:O5
	simtest.Slow(t)
	for name, start := range throughLogs {
		t.Run(name, func(t *testing.T) {
			nodetest.Run(t, nodetest.Options{Node: start, Seeds: 1, Settings: withWrites("ttl 1h")}, func(t *testing.T, w *nodetest.World) {
				waitForLog(w)
				c := w.Direct()
				assert.Equal(t, "+OK", c.Do("SET", "row:a", "x").String())
				assert.Equal(t, ":"+strconv.Itoa(cache.MaxReplicated+1), c.Do("SETRANGE", "row:a", strconv.Itoa(cache.MaxReplicated), "x").String())
				assert.Len(t, w.Origin.Values["row:a"], cache.MaxReplicated+1)
				assert.Equal(t, "+OK", c.Do("SET", "row:a", "y").String())
				assert.Contains(t, c.Do("SET", "{row:a}"+strings.Repeat("a", cache.MaxReplicated), "x").String(), "-ORIGIN refused: the keys of a command")
				assert.Equal(t, "+OK", c.Do("SET", "row:a", "z").String())
				assert.Equal(t, "z", c.Text("GET", "row:a"))
			})
		})
	}
}

// While the disk is full, the origin gets no further writes, because the node would have to remember them all.
func TestTheOriginGetsFewWritesWhileTheDiskIsFull(t *testing.T) { // origin:O5
	simtest.Slow(t)
	var logs sync.Map // *node.Node -> *fakeCluster
	o := nodetest.Options{Seeds: 2, Settings: withWrites("ttl 1h timeout 100ms"), Node: func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		c := startSlowLog(sys, cfg, ports)
		c.busy, c.elsewhere, c.lost = 0, 0, 0
		logs.Store(c.node, c)
		return c.node
	}}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		value, _ := logs.LoadAndDelete(w.Node)
		log := value.(*fakeCluster)
		waitForLog(w)
		w.Pipeline(words("SET {row:}old x")).Wait()
		log.full = true
		var last string
		for i := range 100 {
			last = w.Pipeline([]string{"SET", "{row:}" + strconv.Itoa(i), "x"}).Wait()[0]
		}
		assert.Equal(t, "-UNKNOWN the outcome of this write is not known", last)
		assert.LessOrEqual(t, w.Origin.Stores, 3)
		for range 3 {
			replies := w.Pipeline(slices.Repeat([][]string{{"SETNX", "{row:}old", "y"}}, 5000)...).Wait()
			last = replies[len(replies)-1]
		}
		assert.Equal(t, "-ORIGIN *row:* is busy", last)
		log.full = false
		w.RunFor(time.Second)
		assert.Equal(t, []string{"+OK", `"x"`, `"x"`}, w.Pipeline(words("SET {row:}a x"), words("GET {row:}a"), words("GET {row:}0")).Wait())
		assert.Len(t, w.Origin.Values, 102)
	})
}

func TestADumpDoesNotHideLaterWrites(t *testing.T) { // origin:O5
	nodetest.Run(t, nodetest.Options{Seeds: 10, Settings: withWrites("ttl 1h stale 1h")}, func(t *testing.T, w *nodetest.World) {
		c := w.Direct()
		for _, command := range [][]string{{"SET", "row:a", "1"}, {"SET", "row:b", "1"}, {"SET", "other", "1"}, {"SAVE"}} {
			c.Do(command...)
		}
		if w.OneIn(2) {
			saveInBlocks(t, w, c)
		}
		c.Do("INCR", "row:a")
		c.Do("INCR", "other")
		w.Restart()
		c = w.Direct()
		assert.Equal(t, "2", c.Text("GET", "row:a"))
		assert.Equal(t, "1", c.Text("GET", "other"))
		w.Origin.Fails = 1
		assert.Equal(t, "1", c.Text("GET", "row:b"), "the origin is down")
	})
}

func TestAPipelineOfWritesSharesTransactions(t *testing.T) {
	for name, start := range throughLogs {
		t.Run(name, func(t *testing.T) {
			nodetest.Run(t, nodetest.Options{Node: start, Seeds: 10, Settings: withWrites("ttl 1h")}, func(t *testing.T, w *nodetest.World) {
				waitForLog(w)
				w.Origin.Slow = 10 * time.Millisecond
				var all [][]string
				for i := range 100 {
					all = append(all, []string{"SET", "row:a" + strconv.Itoa(i), "x"})
				}
				for _, reply := range w.Pipeline(all...).Wait() {
					assert.Equal(t, "+OK", reply)
				}
				assert.Len(t, w.Origin.Values, 100)
				assert.LessOrEqual(t, w.Origin.Stores, 24)
			})
		})
	}
}
