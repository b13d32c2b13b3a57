package clustertest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

// cachingClient models a client-side cache. It keeps reading new keys, and sends depth commands at a time, so its
// pipelines end at arbitrary points of a transaction.
type cachingClient struct {
	w      *World
	line   *nodetest.Line
	name   string
	optOut bool
	depth  int
	paused bool

	reads   int
	unsent  []cachingStep
	pending []cachingStep
	cached  map[string]bool
}

type cachingStep struct {
	command string
	caches  string // the key that the client caches if the command succeeds
}

func (w *World) newCachingClient(at *server, mode string, depth int) *cachingClient {
	c := &cachingClient{w: w, name: fmt.Sprint(at.number, mode, depth), optOut: mode == "OPTOUT", depth: depth}
	c.cached = map[string]bool{}
	c.unsent = []cachingStep{{command: "HELLO 3"}, {command: "CLIENT TRACKING ON " + mode}}
	c.line = w.connect(at, c.receive, func() {})
	return c
}

// planRead appends a read, with or without CLIENT CACHING and MULTI.
func (c *cachingClient) planRead() {
	c.reads++
	key, asks := fmt.Sprint(c.name, ":", c.reads), c.w.Rand.IntN(4) > 0
	commands := []string{"GET " + key}
	if c.w.Rand.IntN(4) > 0 {
		commands = []string{"MULTI", "PTTL " + key, "GET " + key, "EXEC"}
	}
	switch {
	case asks && c.optOut:
		commands = slices.Insert(commands, 0, "CLIENT CACHING NO")
	case asks:
		commands = slices.Insert(commands, 0, "CLIENT CACHING YES")
	}
	for _, command := range commands {
		c.unsent = append(c.unsent, cachingStep{command: command})
	}
	if asks != c.optOut {
		c.unsent[len(c.unsent)-1].caches = key
	}
}

func (c *cachingClient) send() {
	if c.paused {
		return
	}
	for len(c.unsent) < c.depth {
		c.planRead()
	}
	c.pending, c.unsent = c.unsent[:c.depth], c.unsent[c.depth:]
	var pipeline []byte
	for _, step := range c.pending {
		pipeline = resp.AppendCommandString(pipeline, strings.Fields(step.command)...)
	}
	c.line.Send(pipeline)
}

func (c *cachingClient) receive(r nodetest.Reply) {
	if strings.HasPrefix(r.Value.String(), ">") {
		if r.List[1].Null {
			clear(c.cached)
		}
		for _, key := range r.List[1].List {
			delete(c.cached, string(key.Text))
		}
		return
	}
	if key := c.pending[0].caches; key != "" && r.Err() == "" {
		c.cached[key] = true
	}
	if c.pending = c.pending[1:]; len(c.pending) == 0 {
		c.w.After(c.w.upTo(2*time.Millisecond), c.send)
	}
}

// checkInvalidation lets the clients read during an event, and then overwrites every key that they have cached.
func (w *World) checkInvalidation(t *testing.T, clients []*cachingClient, event func()) {
	for _, c := range clients {
		c.paused = false
		c.send()
	}
	w.pass(30 * time.Millisecond)
	event()
	w.pass(30 * time.Millisecond)
	for _, c := range clients {
		c.paused = true
	}
	w.pass(10 * time.Millisecond)
	w.await(t, "the last replies", func() bool {
		return !slices.ContainsFunc(clients, func(c *cachingClient) bool { return len(c.pending) > 0 })
	})
	write := []string{"MSET"}
	for _, c := range clients {
		for _, key := range slices.Sorted(maps.Keys(c.cached)) {
			write = append(write, key, "new")
		}
	}
	require.Greater(t, len(write), 1, "nothing was cached")
	writer := w.talk(w.servers[0])
	writer.say("CONFIG SET redirect forward")
	require.Equal(t, "+OK", writer.do(write...))
	w.pass(time.Second)
	for _, c := range clients {
		assert.Empty(t, c.cached, "stale keys of client %s", c.name)
	}
}

func TestClientCachesAreInvalidatedThroughAFailoverAndASplit(t *testing.T) {
	for name, replicated := range map[string]bool{"replicated": true, "sharded": false} {
		t.Run(name, func(t *testing.T) {
			plan := Plan{Servers: 3, Shards: 1, Factor: 3, Replicated: replicated, Distance: 3 * time.Millisecond}
			runQuiet(t, plan, func(t *testing.T, w *World) {
				var clients []*cachingClient
				for _, s := range w.servers {
					for _, depth := range []int{1, 7, 23} {
						clients = append(clients, w.newCachingClient(s, "OPTIN", depth))
						clients = append(clients, w.newCachingClient(s, "OPTOUT", depth))
					}
				}
				w.checkInvalidation(t, clients, func() {
					old := w.leaderOf(0)
					w.order(w.others(old)[0], func(string) {}, "FAILOVER")
					w.await(t, "a new leader", func() bool { return w.leaderOf(0) != old && w.leaderOf(0) != nil })
				})
				w.checkInvalidation(t, clients, func() { w.splitBeside(t, 0, func() {}) })
			})
		})
	}
}
