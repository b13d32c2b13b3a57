package node_test

import (
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/actor"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
)

// Each element of a list goes to one client, whichever shard actors own the lists. The logs refuse entries, lose them, or
// commit them after the node has given them up.
func TestEachElementIsPoppedOnce(t *testing.T) { // conv:B2, conv:B6
	for name, start := range faultyLogs(lateOwners) {
		t.Run(name, func(t *testing.T) {
			nodetest.Run(t, nodetest.Options{Part: 5, Node: start}, func(t *testing.T, w *nodetest.World) {
				keys := []string{"a", "b", "c", "d", "e"}
				if name == "in a cluster" {
					keys = []string{"{k}a", "{k}b", "{k}c"}
				}
				popOnce(w, keys[:1+w.Rand.IntN(len(keys))])
			})
		})
	}
}

func popOnce(w *nodetest.World, keys []string) {
	j := nodetest.NewJobs(w, keys...)
	w.RunFor(100 * time.Millisecond) // the leaders are known
	var all []*nodetest.Peer
	for i := range 6 {
		all = append(all, j.AddWorker("worker "+strconv.Itoa(i), 60))
	}
	for i := range 2 {
		all = append(all, j.AddProducer("producer "+strconv.Itoa(i), 100))
	}
	w.Await("all clients are done", time.Hour, func() bool {
		for _, p := range all {
			if !p.Done() {
				return false
			}
		}
		return true
	})
	j.Check(func(key string) []string {
		text := "-"
		for text[0] == '-' { // no leader is known
			text = w.Pipeline([]string{"LRANGE", key, "0", "-1"}).Wait()[0]
		}
		return strings.Fields(strings.NewReplacer("[", "", "]", "", `"`, "").Replace(text))
	})
}

// steadyLogs starts nodes whose logs accept every entry.
var steadyLogs = map[string]func(*actor.System, *config.Config, node.Ports) *node.Node{
	"alone": lateOwners,
	"with a log": func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		return startSlowLog(sys, cfg, ports).node
	},
	"in a cluster": func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		c := newFakeCluster(sys, cfg, ports, node.New)
		c.late = 40 * time.Millisecond
		return c.node
	},
}

// Clients are served in the order in which they came, before the next command of the client that has pushed.
func TestWaitingClientsAreServedInOrder(t *testing.T) {
	for name, start := range steadyLogs {
		t.Run(name, func(t *testing.T) {
			nodetest.Run(t, nodetest.Options{Part: 5, Node: start}, serveInOrder)
		})
	}
}

func serveInOrder(t *testing.T, w *nodetest.World) {
	all := waitForValues(w)
	values := make([]string, len(all)+1)
	for i := range values {
		values[i] = strconv.Itoa(i)
	}
	commands, replies := pushSomehow(w, values)
	last := `"` + strconv.Itoa(len(all)) + `"`
	assert.Equal(t, append(replies, last, "nil"), w.Pipeline(append(commands, words("LPOP {k}b"), words("LPOP {k}b"))...).Wait())
	for i, p := range all {
		assert.Equal(t, []string{`["{k}b" "` + strconv.Itoa(i) + `"]`, "+PONG"}, p.Wait())
	}
}

func waitForLog(w *nodetest.World) {
	for w.Pipeline(words("SET {k} 1")).Wait()[0] != "+OK" {
		w.RunFor(10 * time.Millisecond)
	}
}

// waitForValues returns clients that wait for a value of {k}a or {k}b.
func waitForValues(w *nodetest.World) (all []*nodetest.Pipeline) {
	waitForLog(w)
	for range 1 + w.Rand.IntN(5) {
		all = append(all, w.Pipeline(words("BLPOP {k}a {k}b 0"), words("PING")))
		w.RunFor(100 * time.Millisecond)
	}
	return all
}

// pushSomehow returns commands that give {k}b at least one value at once, and their replies.
func pushSomehow(w *nodetest.World, values []string) (commands [][]string, replies []string) {
	length := ":" + strconv.Itoa(len(values))
	push := func(key string, values []string) []string { return append([]string{"RPUSH", key}, values...) }
	hidden := push("{k}hidden", values)
	switch w.Rand.IntN(5) {
	case 0:
		return [][]string{words("MULTI"), push("{k}b", values[:1]), push("{k}b", values), words("LTRIM {k}b 1 -1"), words("EXEC")}, []string{"+OK", "+QUEUED", "+QUEUED", "+QUEUED", "[:1 :" + strconv.Itoa(len(values)+1) + " +OK]"}
	case 1:
		return [][]string{hidden, words("RENAME {k}hidden {k}b")}, []string{length, "+OK"}
	case 2:
		return [][]string{hidden, words("COPY {k}hidden {k}b")}, []string{length, ":1"}
	case 3:
		return [][]string{hidden, words("MULTI"), words("RENAME {k}hidden {k}b"), words("EXEC")}, []string{length, "+OK", "+QUEUED", "[+OK]"}
	}
	return [][]string{push("{k}b", values)}, []string{length}
}

// A new entry of a stream reaches all clients that wait in XREAD, and one consumer of each group.
func TestNewEntriesReachWaitingReaders(t *testing.T) {
	for name, start := range steadyLogs {
		t.Run(name, func(t *testing.T) {
			nodetest.Run(t, nodetest.Options{Part: 5, Node: start}, readEntries)
		})
	}
}

func readEntries(t *testing.T, w *nodetest.World) {
	waitForLog(w)
	w.Pipeline(words("XGROUP CREATE {s} g $ MKSTREAM"), words("XGROUP CREATE {s} h $")).Wait()
	var readers, consumers []*nodetest.Pipeline
	wait := func(command string) *nodetest.Pipeline {
		p := w.Pipeline(words(command))
		w.RunFor(100 * time.Millisecond)
		return p
	}
	for i := range 1 + w.Rand.IntN(4) {
		readers = append(readers, wait("XREAD BLOCK 0 STREAMS {s} $"))
		consumers = append(consumers, wait("XREADGROUP GROUP g c"+strconv.Itoa(i)+" BLOCK 0 STREAMS {s} >"))
	}
	other := wait("XREADGROUP GROUP h c COUNT 1 BLOCK 0 STREAMS {s} >")
	entry := func(i int) []string { return []string{`[["{s}" [["` + strconv.Itoa(i+1) + `-0" ["n" "1"]]]]]`} }
	for i, p := range consumers {
		assert.Equal(t, []string{`"` + strconv.Itoa(i+1) + `-0"`}, w.Pipeline(words("XADD {s} "+strconv.Itoa(i+1)+" n 1")).Wait())
		assert.Equal(t, entry(i), p.Wait())
	}
	assert.Equal(t, entry(0), other.Wait())
	for _, p := range readers {
		assert.Equal(t, entry(0), p.Wait())
	}

	const noGroup, wrongType = "-NOGROUP No such key '{s}' or consumer group 'g' in XREADGROUP with GROUP option", "-WRONGTYPE Operation against a key holding the wrong kind of value"
	for _, tt := range []struct{ command, want string }{
		{"XGROUP DESTROY {s} g", noGroup}, {"DEL {s}", noGroup}, {"PEXPIRE {s} 50", noGroup}, {"SET {s} text", wrongType},
	} {
		w.Pipeline(words("XGROUP CREATE {s} g $ MKSTREAM")).Wait()
		late := wait("XREADGROUP GROUP g c BLOCK 5000 STREAMS {s} >")
		w.Pipeline(words(tt.command)).Wait()
		assert.Equal(t, []string{tt.want}, late.Wait(), tt.command)
	}
	late := wait("XREAD BLOCK 5000 STREAMS {s}1 {s}2 $ $")
	w.PingPong(words("SET {s}1 text"), words("XADD {s}2 1 n 1")).Wait()
	assert.Equal(t, []string{wrongType}, late.Wait())
}

func TestAnEvictedStreamEndsTheWaitOfItsConsumers(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Seeds: 4}, func(t *testing.T, w *nodetest.World) {
		w.Pipeline(words("XGROUP CREATE s g $ MKSTREAM")).Wait()
		consumer := w.Pipeline(words("XREADGROUP GROUP g c BLOCK 5000 STREAMS s >"))
		w.RunFor(100 * time.Millisecond)
		w.Pipeline(words("CONFIG SET maxmemory-policy allkeys-lru maxmemory 1")).Wait()
		assert.Contains(t, consumer.Wait()[0], "NOGROUP")
	})
}

// No other client takes an element between the command that creates it and the pop of a client that has been waiting.
func TestNobodyOvertakesAWaitingClient(t *testing.T) {
	for name, start := range steadyLogs {
		t.Run(name, func(t *testing.T) {
			nodetest.Run(t, nodetest.Options{Part: 5, Node: start}, func(t *testing.T, w *nodetest.World) {
				all := waitForValues(w)
				values := strings.Split("abcde"[:len(all)], "")
				var others []*nodetest.Pipeline
				for range 4 {
					others = append(others, w.PingPong(slices.Repeat([][]string{words("LPOP {k}b")}, 20)...))
				}
				w.RunFor(time.Duration(w.Rand.IntN(int(20 * time.Millisecond))))
				commands, replies := pushSomehow(w, values)
				assert.Equal(t, replies, w.Pipeline(commands...).Wait())
				for i, p := range all {
					assert.Equal(t, []string{`["{k}b" "` + values[i] + `"]`, "+PONG"}, p.Wait())
				}
				for _, p := range others {
					assert.Equal(t, slices.Repeat([]string{"nil"}, 20), p.Wait())
				}
			})
		})
	}
}

// The entry with a push and the pop of a waiting client may take effect although the log has given it up. So the client must
// not continue to wait: it would get another element, and this one would be lost.
func TestAWaitingClientLearnsThatItsPopIsUncertain(t *testing.T) { // conv:B6
	var clusters sync.Map // *node.Node -> *fakeCluster
	start := func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		c := newFakeCluster(sys, cfg, ports, node.New)
		c.late = time.Millisecond
		clusters.Store(c.node, c)
		return c.node
	}
	nodetest.Run(t, nodetest.Options{Node: start, Seeds: 4}, func(t *testing.T, w *nodetest.World) {
		value, _ := clusters.LoadAndDelete(w.Node)
		for w.Pipeline(words("SET {k} 1")).Wait()[0] != "+OK" { // no leader is known yet
			w.RunFor(10 * time.Millisecond)
		}
		waiting := w.Pipeline(words("BLPOP {k}a 0"))
		w.RunFor(100 * time.Millisecond)
		value.(*fakeCluster).unclear = 1
		const unknown = "-UNKNOWN the outcome of this write is not known"
		assert.Equal(t, []string{unknown}, w.Pipeline(words("RPUSH {k}a x")).Wait())
		assert.Equal(t, []string{unknown}, waiting.Wait())
	})
}

// An element passes through a ring of lists whose clients wait in BLMOVE, before the next command of the client that has pushed it.
func TestAnElementPassesThroughARingOfWaitingClients(t *testing.T) { // conv:B5
	nodetest.Run(t, nodetest.Options{Node: lateOwners, Seeds: 4}, func(t *testing.T, w *nodetest.World) {
		var all []*nodetest.Pipeline
		ring := 2 + w.Rand.IntN(6)
		list := func(i int) string { return "list:" + strconv.Itoa(i%ring) }
		for i := range ring {
			all = append(all, w.Pipeline([]string{"BLMOVE", list(i), list(i + 1), "LEFT", "RIGHT", "0"}))
		}
		w.RunFor(100 * time.Millisecond)
		from := w.Rand.IntN(ring)
		push := w.Pipeline([]string{"RPUSH", list(from), "x"}, []string{"LRANGE", list(from), "0", "-1"}, []string{"EXISTS", list(from + 1)})
		assert.Equal(t, []string{":1", `["x"]`, ":0"}, push.Wait())
		for _, p := range all {
			assert.Equal(t, []string{`"x"`}, p.Wait())
		}
	})
}

// A transaction fills two lists. The first one is empty again when a BLMOVE from the second one refills it.
func TestAMoveServesAListThatWasServedBefore(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Node: lateOwners, Seeds: 2}, func(t *testing.T, w *nodetest.World) {
		var all []*nodetest.Pipeline
		for _, command := range []string{"BLPOP a 5", "BLPOP a 5", "BLMOVE b a LEFT LEFT 5"} {
			all = append(all, w.Pipeline(words(command)))
			w.RunFor(100 * time.Millisecond)
		}
		w.Pipeline(words("MULTI"), words("RPUSH a x"), words("RPUSH b y"), words("EXEC")).Wait()
		for i, want := range []string{`["a" "x"]`, `["a" "y"]`, `"y"`} {
			assert.Equal(t, []string{want}, all[i].Wait())
		}
	})
}

// BLMOVE needs memory, so without memory it fails at once, even if there is nothing to move. BLPOP waits.
func TestBlockingMovesFailWithoutMemory(t *testing.T) {
	for name, start := range steadyLogs {
		t.Run(name, func(t *testing.T) {
			nodetest.Run(t, nodetest.Options{Settings: []string{"--maxmemory", "2mb"}, Node: start, Seeds: 1}, func(t *testing.T, w *nodetest.World) {
				waitForLog(w)
				value := strings.Repeat("v", 30_000)
				for i, last := 0, ""; !strings.HasPrefix(last, "-OOM"); i++ {
					last = w.Pipeline([]string{"SET", "{k}" + strconv.Itoa(i), value}).Wait()[0]
				}
				const fault = "-OOM command not allowed when used memory > 'maxmemory'."
				assert.Equal(t, []string{fault, fault, "nil"}, w.Pipeline(words("BLMOVE {k}a {k}b LEFT RIGHT 0"), words("BRPOPLPUSH {k}a {k}b 0"), words("BLPOP {k}a 0.1")).Wait())
			})
		})
	}
}
