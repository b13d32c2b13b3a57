package cluster_test

import (
	"bytes"
	"log/slog"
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

var behind = []string{"--appendonly", "yes", "--fsync", "always", "--save", "", "--origin *row:* postgres://simulated/db table rows write behind timeout 100ms"}

// The server dies again and again while clients write and the origin fails. At rest the origin has each acknowledged write, once and
// in order.
func TestEachWriteBehindArrivesOnceAndInOrder(t *testing.T) { // origin:O6, origin:O7
	nodetest.Run(t, nodetest.Options{Settings: behind, Part: 25, Node: withLog(t, 1<<13)}, func(t *testing.T, w *nodetest.World) {
		const clients = 3
		sent, known := make([]int, clients), make([][]int, clients)
		for range 4 {
			w.Origin.Slow = w.UpTo(50 * time.Millisecond)
			w.Origin.Fails = []int{0, 2, 5, 1}[w.Rand.IntN(4)]
			var all []*nodetest.Pipeline
			for c := range clients {
				list := make([][]string, 300)
				for i := range list {
					list[i] = []string{"SET", "row:" + strconv.Itoa(c), strconv.Itoa(sent[c] + i + 1)}
				}
				all = append(all, w.PingPong(list...))
			}
			w.RunFor(w.UpTo(time.Second))
			w.PowerCut()
			for c, p := range all {
				for i, reply := range p.Replies {
					require.Equal(t, "+OK", reply)
					known[c] = append(known[c], sent[c]+i+1)
				}
				sent[c] += 300
			}
			w.Restart()
			require.NoError(t, w.LoadError)
		}
		w.Origin.Fails = 0
		w.RunFor(5 * time.Second)
		d := w.Direct()
		for c := range clients {
			key := "row:" + strconv.Itoa(c)
			last, places := 0, map[int]bool{}
			for _, line := range w.Origin.History {
				if value, ok := strings.CutPrefix(line, key+" "); ok {
					n, _ := strconv.Atoi(value)
					require.Greater(t, n, last, "%s was stored twice or too late", line)
					last, places[n] = n, true
				}
			}
			for _, n := range known[c] {
				require.True(t, places[n], "%s %d is lost", key, n)
			}
			assert.Equal(t, w.Origin.Values[key], d.Text("GET", key))
		}
	})
}

// The unsent writes wait until the line is there again. A refused write must not join them, because ORIGIN WAIT would wait for it, too.
func TestTheWritesOfARemovedLineWait(t *testing.T) {
	var said bytes.Buffer
	pattern := "*row:*"
	first := withLog(t, 1<<13)
	start := func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		next := *cfg
		next.Origins = slices.Clone(cfg.Origins)
		next.Origins[0].Pattern = pattern
		ports.Logger = slog.New(slog.NewTextHandler(&said, nil))
		return first(sys, &next, ports)
	}
	nodetest.Run(t, nodetest.Options{Settings: behind, Seeds: 1, Node: start}, func(t *testing.T, w *nodetest.World) {
		w.Origin.Refuses = func(value string) bool { return value == "bad" }
		assert.Equal(t, "+OK", w.Direct().Do("SET", "row:b", "bad").String())
		assert.Equal(t, ":1", w.Direct().Do("ORIGIN", "WAIT", "60000").String())
		w.Origin.Fails = 1
		assert.Equal(t, "+OK", w.Direct().Do("SET", "row:a", "1").String())
		said.Reset()
		pattern = "*raw:*"
		w.Restart()
		pattern = "*row:*"
		w.Direct().Do("GET", "other")
		assert.Equal(t, 1, strings.Count(said.String(), `once you restore its origin setting" pattern=*row:* writes=1`), said.String())
		id, _, _ := strings.Cut(string(w.Direct().Do("ORIGIN", "REFUSED").List[0].Text), " ")
		assert.Equal(t, "-ORIGIN the settings of this node have no line *row:* with write behind, so the write stays refused", w.Direct().Do("ORIGIN", "RETRY", id).String())
		assert.Len(t, w.Direct().Do("ORIGIN", "REFUSED").List, 1)
	})
}
