package node_test

import (
	"maps"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/resp"
)

func TestSubscriptionsAreConfirmedWithoutReplies(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Seeds: 1}, func(t *testing.T, w *nodetest.World) {
		confirmed := func(kind, channel string, n int) string {
			return "*3\r\n" + string(resp.AppendBulk(resp.AppendBulk(nil, []byte(kind)), []byte(channel))) + ":" + strconv.Itoa(n) + "\r\n"
		}
		for _, tt := range []struct{ in, want string }{
			{"CLIENT REPLY OFF\nSUBSCRIBE a\nPING\nSUBSCRIBE\nUNSUBSCRIBE\n",
				confirmed("subscribe", "a", 1) + confirmed("unsubscribe", "a", 0)},
			{"CLIENT REPLY SKIP\nPSUBSCRIBE p*\n", confirmed("psubscribe", "p*", 1)},
			{"CLIENT REPLY OFF\nMULTI\nPING\nSUBSCRIBE a\nEXEC\n", confirmed("subscribe", "a", 1)},
		} {
			d := w.Direct()
			assert.Equal(t, tt.want, string(d.Send([]byte(tt.in))), tt.in)
			d.Close()
		}
	})
}

func TestInvalidationsPrecedeTheValueForAWaitingClient(t *testing.T) {
	kinds := maps.Clone(steadyLogs)
	kinds["alone"] = node.New
	for name, start := range kinds {
		for wait, push := range map[string]string{"BLPOP {k}queue 0": "LPUSH {k}queue job", "XREAD BLOCK 0 STREAMS {k}queue $": "XADD {k}queue * a job"} {
			t.Run(name+"/"+wait[:5], func(t *testing.T) {
				nodetest.Run(t, nodetest.Options{Node: start, Seeds: 2}, func(t *testing.T, w *nodetest.World) {
					waitForLog(w)
					var received []string
					worker := w.Line(w.World.Node("node"), w.Node, func() time.Duration { return 0 }, func(r nodetest.Reply) { received = append(received, r.Value.String()) }, func() {})
					worker.Send([]byte("HELLO 3\nCLIENT TRACKING ON\nGET {k}\n" + wait + "\n"))
					w.RunFor(time.Second)
					w.Pipeline(words("SET {k} new"), words(push)).Wait()
					w.RunFor(time.Second)
					require.GreaterOrEqual(t, len(received), 5)
					assert.Contains(t, received[3], "invalidate")
					assert.Contains(t, strings.Join(received[4:], ""), "job")
				})
			})
		}
	}
}

func TestSlowlogHasTheSlowCommandsOfATransaction(t *testing.T) {
	o := nodetest.Options{Settings: []string{"--enable-debug-command", "yes", "--slowlog-log-slower-than", "150000"}, Seeds: 1}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		w.Pipeline(words("MULTI"), words("SET a 1"), words("DEBUG SLEEP 0.2"), words("INCR a"), words("EXEC")).Wait()
		entries := w.Direct().Do("SLOWLOG", "GET").List
		require.Len(t, entries, 1)
		assert.Equal(t, `["DEBUG" "SLEEP" "0.2"]`, entries[0].List[3].String())
	})
}

func TestSlowlogHasTheWritesOfANodeWithALog(t *testing.T) {
	o := nodetest.Options{Settings: []string{"--slowlog-log-slower-than", "0"}, Node: steadyLogs["with a log"], Seeds: 1}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		waitForLog(w)
		assert.Contains(t, w.PingPong(words("SET slow 1"), words("SLOWLOG GET 1")).Wait()[1], `["SET" "slow" "1"]`)
	})
}

// A subscriber that catches up may exceed the soft limit again, for the whole time.
func TestTheTimeAboveTheSoftLimitBeginsAnew(t *testing.T) {
	o := nodetest.Options{Settings: []string{"--client-output-buffer-limit", "normal", "0", "64kb", "5"}, Seeds: 1}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		c := w.Node.Connect("10.0.0.9:1", "10.0.0.2:7000")
		c.Open()
		for range 3 {
			require.True(t, c.Push(make([]byte, 100<<10)))
			w.RunFor(3 * time.Second)
			var out resp.Reply
			require.Empty(t, c.EmitPushed(&out))
			c.Written(out.Len())
			w.RunFor(3 * time.Second)
		}
		c.Close()
	})
}

func TestAHardLimitOfZeroMeansNoneForSubscribers(t *testing.T) {
	o := nodetest.Options{Settings: []string{"--client-output-buffer-limit", "pubsub 0 0 0"}, Seeds: 1}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		w.Direct().Do("SUBSCRIBE", "frames")
		publisher, frame := w.Direct(), string(make([]byte, 1<<20))
		for range 65 {
			publisher.Do("PUBLISH", "frames", frame)
		}
		assert.Contains(t, publisher.Text("INFO", "stats"), "client_output_buffer_limit_disconnections:0\r\n")

		other := w.Node.Connect("10.0.0.9:1", "10.0.0.2:7000")
		other.Open()
		assert.False(t, other.Push(make([]byte, 65<<20)), "other clients have a limit by default")
		other.Close()
	})
}
