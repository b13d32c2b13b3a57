package node_test

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
)

// timed has the growth of the metrics of requests.
type timed struct {
	count   int
	seconds float64
	causes  map[string]float64 // in seconds
}

// timeRequests returns the growth of the metrics during f.
func timeRequests(t *testing.T, n *node.Node, f func()) timed {
	before, _ := n.Metrics()
	f()
	after, _ := n.Metrics()
	growth := func(name string) float64 {
		value := func(page string) float64 {
			_, rest, _ := strings.Cut(page, "\nduva_request_"+name+" ")
			text, _, _ := strings.Cut(rest, "\n")
			number, err := strconv.ParseFloat(text, 64)
			require.NoError(t, err, name)
			return number
		}
		return value(after) - value(before)
	}
	got := timed{int(growth("duration_seconds_count")), growth("duration_seconds_sum"), map[string]float64{}}
	sum := 0.0
	for _, cause := range []string{"disk", "majority", "leader", "origin", "other"} {
		got.causes[cause] = growth(`seconds_total{cause="` + cause + `"}`)
		sum += got.causes[cause]
	}
	assert.InDelta(t, got.seconds, sum, 1e-6, "the causes add up")
	assert.EqualValues(t, got.count, growth(`duration_seconds_bucket{le="+Inf"}`))
	return got
}

// timePipeline is timeRequests for commands that are separated by semicolons.
func timePipeline(t *testing.T, w *nodetest.World, line string) timed {
	var all [][]string
	for command := range strings.SplitSeq(line, ";") {
		all = append(all, words(command))
	}
	return timeRequests(t, w.Node, func() { w.Pipeline(all...).Wait() })
}

func TestEachRequestCountsOnceWithoutTheWaitsThatItAsksFor(t *testing.T) {
	inEachMode(t, followsLog("lag 0"), func(t *testing.T, w *nodetest.World, _ func(string) string) {
		w.Origin.Stalled = true
		for _, line := range []string{
			"PING",
			"SET a 1;GET b;NOSUCHCOMMAND;KEYS none",
			"MULTI;INCR {k}n;INCR {k}n;EXEC;MULTI;INCR {k}n;EXEC",
			"GET a;BLPOP none 5;GET a",
			"XREAD BLOCK 5000 STREAMS none $;GET a",
			"SET a 1;WAIT 9 5000;GET a",
			"GET a;ORIGIN SYNC 5000;GET a",
		} {
			got := timePipeline(t, w, line)
			assert.Equal(t, 1+strings.Count(line, ";"), got.count, line)
			assert.Less(t, got.seconds, 1.0, line)
		}
	})
}

func TestTheWaitForAnOriginIsPartOfARequest(t *testing.T) {
	inEachMode(t, withOrigin("ttl 1h timeout 10s"), func(t *testing.T, w *nodetest.World, _ func(string) string) {
		w.Origin.Change("row:a")
		w.Origin.Fault = func(string) (time.Duration, error) { return 2 * time.Second, nil }
		got := timePipeline(t, w, "GET row:a")
		assert.InDelta(t, 2, got.causes["origin"], 0.1)
		assert.InDelta(t, 2, got.seconds, 0.1)
		assert.Zero(t, timePipeline(t, w, "GET row:a").causes["origin"], "the key is in the cache")

		w.Origin.Fault = func(string) (time.Duration, error) { return time.Second, errors.New("down") }
		assert.GreaterOrEqual(t, timePipeline(t, w, "GET row:b").causes["origin"], 0.9)
	})
}

func TestAWriteThroughWaitsForItsOrigin(t *testing.T) {
	inEachMode(t, withWrites("timeout 10s"), func(t *testing.T, w *nodetest.World, _ func(string) string) {
		w.Origin.Slow = time.Second
		got := timeRequests(t, w.Node, func() { w.PingPong(slices.Repeat([][]string{words("SET row:a 1")}, 10)...).Wait() })
		assert.Equal(t, 10, got.count)
		assert.Greater(t, got.causes["origin"], 0.9*got.seconds)
	})
}

func TestWritesOfAStandaloneServerWaitForItsDisk(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Seeds: 3, Node: startLogged}, func(t *testing.T, w *nodetest.World) {
		waitForLog(w)
		for _, line := range []string{"SET a 1", "MULTI;SET a 1;EXEC"} {
			got := timePipeline(t, w, line)
			assert.Greater(t, got.causes["disk"], 0.9*got.seconds, line)
		}
		assert.Zero(t, timePipeline(t, w, "GET a").causes["disk"])
	})
}

// syncingCluster has a disk that works for a quarter of the time, and a leader that answers after a second.
type syncingCluster struct{ *fakeCluster }

func (c syncingCluster) SyncTime() time.Duration { return c.sys.Elapsed() / 4 }

func (c syncingCluster) Line(int) node.Line { return slowLine{fakeLine(c)} }

type slowLine struct{ fakeLine }

func (l slowLine) Send(_ int8, _ []byte, _ int, received func([]byte, bool, error)) {
	actor.After(l.sys, time.Second, l.self, func() { received([]byte("+OK\r\n"), true, nil) })
}

func TestRequestsInAClusterWaitForTheDiskTheMajorityOrTheLeader(t *testing.T) {
	o := nodetest.Options{Settings: append([]string{"--redirect", "forward", "--fsync", "always"}, twelve...), Seeds: 1}
	o.Node = func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		return newFakeCluster(sys, cfg, ports, func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
			ports.Cluster = syncingCluster{ports.Cluster.(*fakeCluster)}
			return node.New(sys, cfg, ports)
		}).node
	}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		w.Node.SetRoutes(routes(here))
		waitForLog(w)
		got := timePipeline(t, w, "SET a 1")
		assert.InEpsilon(t, got.seconds/4, got.causes["disk"], 0.1)
		assert.InEpsilon(t, got.seconds*3/4, got.causes["majority"], 0.1)
		got = timePipeline(t, w, "GET a")
		assert.Greater(t, got.causes["majority"], 0.9*got.seconds, "a read waits for no disk")

		w.Node.SetRoutes(routes(unknown))
		w.After(500*time.Millisecond, func() { w.Node.SetRoutes(routes(here)) })
		assert.InDelta(t, 0.5, timePipeline(t, w, "GET a").causes["majority"], 0.05, "an election")

		w.Node.SetRoutes(routes(there))
		got = timePipeline(t, w, "SET a 1")
		assert.Equal(t, 1, got.count)
		assert.InDelta(t, 1, got.causes["leader"], 0.05)
	})
}

func TestARepeatedRequestCountsOnce(t *testing.T) {
	forwarding(t, func(t *testing.T, w *nodetest.World, c *fakeCluster) {
		for command, first := range map[string]string{"SET b 1": broken, "BLPOP b 0": moved} {
			c.answers = []string{first, moved, "+OK\r\n"}
			assert.Equal(t, 1, timePipeline(t, w, command).count, command)
		}
	})
}

func TestAPauseIsPartOfARequest(t *testing.T) {
	withClient(t, func(t *testing.T, w *nodetest.World, d *nodetest.Direct) {
		d.Do("CLIENT", "PAUSE", "3000", "WRITE")
		got := timePipeline(t, w, "GET a;SET a 1;GET a")
		assert.Equal(t, 3, got.count)
		assert.InDelta(t, 6, got.causes["other"], 0.2, "the first reply leaves before the pause")

		w.RunFor(1100 * time.Millisecond)
		samples := d.Do("HEALTH", "SAMPLES").List
		highest := map[string]int64{}
		for _, row := range samples[7].List {
			for i, name := range samples[5].List {
				highest[string(name.Text)] = max(highest[string(name.Text)], row.List[i].Int)
			}
		}
		assert.InEpsilon(t, 3e6, highest["request_p99_usec"], 0.15)
		assert.InEpsilon(t, 6e6, highest["request_other_usec"], 0.05)
		assert.Less(t, highest["p99_usec"], int64(1e6), "the older figure is the time of the command")
	})
}

func TestOnlyTheRequestsOfClientsCount(t *testing.T) {
	d := newSharer(t)
	all := []*node.Client{d.connect(), d.connect(), d.node.Connect("peer", ""), d.node.Connect("console", "")}
	all[2].Relay()
	all[3].Forward()
	assert.Equal(t, 2, timeRequests(t, d.node, func() {
		for _, c := range all {
			d.do(c, request("PING"))
		}
	}).count)
	assert.Equal(t, 2, timeRequests(t, d.node, func() {
		for i, c := range all {
			require.True(t, d.add(c, i, request("GET", "k")))
		}
		d.replies(all...)
	}).count, "in a shared round")

	d.do(all[0], request("SET", "long", strings.Repeat("v", 2<<20)))
	d.do(all[0], request("PING"))
	assert.Equal(t, 2, timeRequests(t, d.node, func() {
		for i, c := range all[:2] {
			require.True(t, d.add(c, i, request("GET", "long")))
		}
		d.replies(all...)
	}).count, "also if a client continues alone")
}

func TestTheSurveyCountsTheElementsThatClientsSee(t *testing.T) {
	withClient(t, func(t *testing.T, w *nodetest.World, d *nodetest.Direct) {
		for i := range 300 {
			d.Do("XADD", "events", strconv.Itoa(i+1), "n", "v")
		}
		d.Do("XDEL", "events", "7")
		d.Do("XGROUP", "CREATE", "events", "group", "0")
		d.Do("XREADGROUP", "GROUP", "group", "consumer", "COUNT", "5", "STREAMS", "events", ">")
		d.Do("HSETEX", "hash", "EX", "1000", "FIELDS", "2", "a", "1", "b", "2")
		d.Do("ZADD", "zset", "1", "a", "2", "b", "3", "c")
		survey := d.Do("MEMORY", "SURVEY").List
		assert.Regexp(t, `^\[\["key" "events" [^]]* :299\] \["key" "zset" [^]]* :3\] \["key" "hash" [^]]* :2\]\]$`,
			survey[len(survey)-1].String())
	})
}
