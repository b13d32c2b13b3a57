package node_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/actor"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
)

// forwarding runs a node that forwards commands to the leader of all shards.
func forwarding(t *testing.T, f func(t *testing.T, w *nodetest.World, c *fakeCluster)) {
	var c *fakeCluster
	o := nodetest.Options{Settings: append([]string{"--redirect", "forward"}, twelve...), Seeds: 1}
	o.Node = func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		c = newFakeCluster(sys, cfg, ports, node.New)
		return c.node
	}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		w.Node.SetRoutes(routes(there))
		f(t, w, c)
	})
}

const (
	moved  = "-MOVED 3300 10.0.0.3:7000\r\n"
	broken = "-MOVED the pipeline must continue at the next leader\r\n" // replaces moved in a pipeline
	queued = "+OK\r\n+QUEUED\r\n"
	refuse = "+OK\r\n" + moved + "-EXECABORT Transaction discarded because of previous errors.\r\n"
)

// A node that has ceased to lead the shard does not run forwarded commands. They are sent again, to the next leader.
func TestForwardedCommandsAreRepeated(t *testing.T) {
	forwarding(t, func(t *testing.T, w *nodetest.World, c *fakeCluster) {
		for _, tt := range []struct {
			commands string
			answers  []string
			want     string
		}{
			{"SET b 1", []string{broken, moved, "+OK\r\n"}, "+OK"},
			{"BLPOP b 0", []string{moved, moved, "*2\r\n$1\r\nb\r\n$1\r\nx\r\n"}, `["b" "x"]`},
			{"MULTI;INCR b;EXEC", []string{refuse, refuse, queued + "*1\r\n:1\r\n"}, "+OK +QUEUED [:1]"},
			{"WATCH b;UNWATCH", []string{moved, "+OK\r\n"}, "+OK +OK"},
			{"WATCH b;MULTI;INCR b;EXEC", []string{"+OK\r\n", refuse}, "+OK +OK +QUEUED nil"},
			{"WATCH b;WATCH b;MULTI;INCR b;EXEC", []string{"+OK\r\n", moved}, "+OK +OK +OK +QUEUED nil"},
			{"WATCH b;MULTI;INCR b;EXEC", []string{"+OK\r\n", queued + "*-1\r\n"}, "+OK +OK +QUEUED nil"},
			{"MULTI;INCR b;EXEC", []string{"+OK\r\n-OOM no\r\n-EXECABORT x\r\n"}, "+OK +QUEUED -EXECABORT Transaction discarded because of: OOM no"},
		} {
			c.answers = tt.answers
			var all [][]string
			for _, command := range strings.Split(tt.commands, ";") {
				all = append(all, words(command))
			}
			assert.Equal(t, tt.want, strings.Join(w.Pipeline(all...).Wait(), " "), tt.commands)
			assert.Empty(t, c.answers, tt.commands)
		}
	})
}

// If the connection to the leader ends, its client is disconnected, too.
func TestTheOutcomeOfAForwardedTransactionMayBeUnknown(t *testing.T) {
	forwarding(t, func(t *testing.T, w *nodetest.World, _ *fakeCluster) {
		c := connect(t, w)
		assert.Equal(t, "+OK\r\n+QUEUED\r\n", c.do("MULTI\r\nINCR b\r\nEXEC\r\n"))
		assert.Contains(t, c.client.DisconnectReason(), "UNKNOWN the outcome")
	})
}

// If no node runs a command, its client gets an error after a while.
func TestForwardedCommandsAreNotRepeatedForever(t *testing.T) {
	forwarding(t, func(t *testing.T, w *nodetest.World, c *fakeCluster) {
		for _, command := range []string{"SET b 1", "BLPOP b 0", "EXEC"} {
			all, answer := [][]string{words(command)}, moved
			if command == "EXEC" {
				all, answer = [][]string{words("MULTI"), words("INCR b"), words("EXEC")}, refuse
			}
			c.answers = strings.SplitAfter(strings.Repeat(answer+"|", 1000), "|")
			for i := range c.answers {
				c.answers[i] = strings.TrimSuffix(c.answers[i], "|")
			}
			if command == "SET b 1" {
				c.answers[0] = broken
			}
			began := w.Elapsed()
			assert.Contains(t, w.Pipeline(all...).Wait()[len(all)-1], "-CLUSTERDOWN ", command)
			assert.InDelta(t, time.Second, w.Elapsed()-began, float64(100*time.Millisecond), command)
			assert.Greater(t, len(c.answers), 800, "there is a pause between two attempts")
		}
	})
}

// The node ceases to lead the shard while it has commands that are not in the log.
func TestCommandsAreForwardedWhenTheirShardMoves(t *testing.T) {
	forwarding(t, func(t *testing.T, w *nodetest.World, c *fakeCluster) {
		for _, tt := range []struct {
			commands     [][]string
			answer, want string
		}{
			{[][]string{words("BLPOP b 0")}, "*2\r\n$1\r\nb\r\n$1\r\nx\r\n", `["b" "x"]`},
			{[][]string{words("MULTI"), words("LLEN b"), words("EXEC")}, queued + "*1\r\n:1\r\n", "[:1]"},
			{[][]string{words("SET b 1")}, "+OK\r\n", "+OK"},
		} {
			c.elsewhere = 0
			w.Node.SetRoutes(routes(here))
			c.lead(w.Node.ShardOf("b"), true)
			w.Run()
			w.Pipeline(words("DEL b"), words("RPUSH b x")).Wait()
			c.lead(w.Node.ShardOf("b"), false)
			c.elsewhere = 1 // no read is confirmed either
			p := w.Pipeline(tt.commands...)
			w.RunFor(5 * time.Millisecond)
			assert.Less(t, len(p.Replies), len(tt.commands))
			c.answers = []string{tt.answer}
			w.Node.SetRoutes(routes(there))
			assert.Equal(t, tt.want, p.Wait()[len(tt.commands)-1], "%v", tt.commands)
		}
	})
}
