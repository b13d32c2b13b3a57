package node_test

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/resp"
)

// watcher is a client that receives pushed messages. Its driver is the test itself.
type watcher struct {
	t      *testing.T
	w      *nodetest.World
	client *node.Client
}

func connect(t *testing.T, w *nodetest.World) *watcher {
	m := &watcher{t, w, w.Node.Connect("10.0.0.9:1", "10.0.0.2:7000")}
	m.client.Open()
	w.Run()
	return m
}

// watch returns a client that has sent MONITOR.
func watch(t *testing.T, w *nodetest.World) *watcher {
	m := connect(t, w)
	assert.Equal(t, "+OK\r\n", m.do("MONITOR\r\n"))
	return m
}

// do sends commands and returns all bytes that the client receives: replies and lines of MONITOR.
func (m *watcher) do(input string) string {
	m.client.Filled(copy(m.client.Buffer(), input))
	var out resp.Reply
	var got []byte
	for m.client.Start() == node.Running {
		require.True(m.t, m.client.Wait() && m.client.Finished())
		for m.client.Emit(&out) {
			got = out.AppendTo(got)
			out.Reset()
			require.True(m.t, m.client.Wait())
		}
	}
	return string(out.AppendTo(got))
}

// lines returns the messages that were pushed since the last reply.
func (m *watcher) lines() string {
	var out resp.Reply
	m.client.EmitPushed(&out)
	return string(out.AppendTo(nil))
}

func TestMonitorSeesTheCommandsOfAClientInOrder(t *testing.T) { // seed:C10
	o := nodetest.Options{Node: lateOwners, Seeds: 30}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		const n = 50
		m, other := watch(t, w), watch(t, w)
		var want [3][]string
		var clients []*nodetest.Pipeline
		for i := range want {
			var commands [][]string
			for j := range n {
				commands = append(commands, words([]string{"SET c%d %d", "GET k%d%d", "MSET a %d b %d", "PING %d.%d", "KEYS x%d%d"}[w.Rand.IntN(5)]))
				for k := range commands[j] {
					commands[j][k] = strings.Replace(commands[j][k], "%d", fmt.Sprint(i), 1)
					commands[j][k] = strings.Replace(commands[j][k], "%d", fmt.Sprint(j), 1)
				}
				want[i] = append(want[i], `"`+strings.Join(commands[j], `" "`)+`"`)
			}
			clients = append(clients, w.Pipeline(commands...))
		}
		for _, p := range clients {
			p.Wait()
		}
		got, byClient := m.lines(), map[string][]string{}
		assert.Equal(t, got, other.lines())
		for _, line := range regexp.MustCompile(`\+\d+\.\d{6} \[0 (\S+)\] (.*)\r\n`).FindAllStringSubmatch(got, -1) {
			byClient[line[1]] = append(byClient[line[1]], line[2])
		}
		assert.ElementsMatch(t, want[:], slices.Collect(maps.Values(byClient)))
	})
}

func TestMonitorReceivesNoLineAfterReset(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Seeds: 5}, func(t *testing.T, w *nodetest.World) {
		m := watch(t, w)
		w.Pipeline(words("SET k v")).Wait()
		got := m.do("PING\r\nRESET\r\nPING\r\n")
		assert.Regexp(t, `^\+PONG\r\n(\+.* "SET" "k" "v"\r\n)?\+.* "PING"\r\n\+RESET\r\n\+PONG\r\n$|^\+PONG\r\n\+.* "SET" "k" "v"\r\n\+.* "PING"\r\n\+RESET\r\n\+PONG\r\n$`, got)
		w.Pipeline(words("SET k v")).Wait()
		assert.Empty(t, m.lines())
	})
}

func TestMonitorThatDoesNotReadIsDisconnected(t *testing.T) { // seed:Q7
	o := nodetest.Options{Settings: []string{"--client-output-buffer-limit", "normal 1mb 0 0", "--timeout", "1"}, Seeds: 2}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		m := watch(t, w)
		w.RunFor(5 * time.Second)
		assert.Empty(t, m.client.DisconnectReason(), "monitors have no timeout")
		value := strings.Repeat("x", 200_000)
		for range 5 {
			w.Pipeline([]string{"SET", "k", value}).Wait()
		}
		assert.Empty(t, m.client.DisconnectReason())
		w.Pipeline([]string{"SET", "k", value}).Wait()
		assert.Contains(t, m.client.DisconnectReason(), "does not read")
		m.client.Close()
		assert.Equal(t, words("+OK"), w.Pipeline(words("SET k v")).Wait())
	})
}

// The server keeps messages for a client that does not read them. An operator learns which client that is before it is disconnected.
func TestAClientThatDoesNotReadIsAFinding(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Seeds: 1}, func(t *testing.T, w *nodetest.World) {
		m, d := watch(t, w), w.Direct()
		for range 10 {
			d.Do("SET", "k", strings.Repeat("x", 200_000))
		}
		w.RunFor(15 * time.Second)
		assert.NotContains(t, d.Text("MEMORY", "DOCTOR"), "is not reading")
		w.RunFor(15 * time.Second)
		assert.Contains(t, d.Text("MEMORY", "DOCTOR"), fmt.Sprintf("Client %d at ", m.client.ID()))
		assert.Contains(t, d.Text("MEMORY", "DOCTOR"), "is not reading its replies: 2 MB have been waiting for 2")
		m.lines()
		w.RunFor(time.Minute)
		assert.NotContains(t, d.Text("MEMORY", "DOCTOR"), "is not reading")
		d.Close()
	})
}
