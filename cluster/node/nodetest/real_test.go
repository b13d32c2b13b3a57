package nodetest

import (
	"fmt"
	"log/slog"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/actor/sim/simtest"
	"duva/cluster/node"
	"duva/config"
	"duva/persist/vfs"
	"duva/resp"
)

// The simulator runs one step at a time, so it cannot find data races. This test runs the clients of Shared on real
// goroutines, best under the race detector. No key has a deadline, because the test does not know when the node runs a
// command.
func TestSharedKeysOnGoroutines(t *testing.T) { // seed:A2, seed:P5
	const clients, batches, depth = 6, 150, 8
	cfg, err := config.Load([]string{"--shards", "8"}, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	sys := actor.New(actor.Options{})
	defer sys.Stop()
	n := node.New(sys, cfg, node.Ports{Logger: slog.New(slog.DiscardHandler), Cores: 4})

	w := newWorld(1, Options{}) // provides random numbers and collects failures; its own node is idle
	w.known = map[string]bool{}
	shared := NewShared(w, clients)
	shared.noDeadlines = true
	var mu sync.Mutex // scripts are not safe for concurrent use
	run := func(c *node.Client, script Script, batches, depth int) {
		c.Open()
		defer c.Close()
		script.Connected(c.ID())
		for range batches {
			var commands []Command
			var in []byte
			mu.Lock()
			for range depth {
				commands = append(commands, script.Next())
				if sent := commands[len(commands)-1].Sent; sent != nil {
					sent()
				}
				args := commands[len(commands)-1].Args
				if w.oneIn(3) {
					args, commands[len(commands)-1] = w.scripted(commands[len(commands)-1])
				}
				in = resp.AppendCommandString(in, args...)
			}
			mu.Unlock()
			out, _ := exchange(c, in)
			mu.Lock()
			for _, cmd := range commands {
				v, n, err := resp.Decode(out)
				if err == nil {
					err = cmd.Judge(Reply{Value: v, Raw: out[:n]})
				}
				out = out[n:]
				if err != nil {
					w.Failf("%v: %v, answered %.100v", cmd, err, v)
				}
			}
			failed := w.Failed()
			mu.Unlock()
			if failed {
				return
			}
		}
	}

	d := &Direct{w, n.Connect("10.0.0.3:1", "10.0.0.2:7000")}
	d.client.Open()
	shared.Prepare(d)
	var all sync.WaitGroup
	for i := range clients {
		all.Go(func() {
			run(n.Connect(fmt.Sprintf("10.0.0.1:%d", i), "10.0.0.2:7000"), shared.Sharer(i), simtest.Rounds(batches), depth)
		})
	}
	all.Wait()
	if !w.Failed() {
		shared.Finish(d)
	}
	assert.Empty(t, w.Fault())
}

// Another actor completes CONFIG REWRITE, on another goroutine. It may finish before the node's actor has ended the
// turn that started it.
func TestLateRepliesOnGoroutines(t *testing.T) {
	const clients, rounds = 4, 30
	cfg, err := config.Load([]string{"--shards", "2", "--enable-debug-command", "yes"}, nil, nil)
	require.NoError(t, err)
	cfg.File = "/etc/duva.conf"
	sys := actor.New(actor.Options{})
	defer sys.Stop()
	settings := vfs.NewSim(nil, vfs.Faults{}, vfs.Mildest)
	n := node.New(sys, cfg, node.Ports{
		Logger: slog.New(slog.DiscardHandler),
		Disk:   vfs.NewSim(nil, vfs.Faults{}, vfs.Mildest),
		Files:  func(string) (vfs.Disk, string, error) { return settings, "duva.conf", nil },
	})
	var all sync.WaitGroup
	for i := range clients {
		all.Go(func() {
			c := n.Connect(fmt.Sprintf("10.0.0.1:%d", i), "10.0.0.2:7000")
			c.Open()
			defer c.Close()
			for range simtest.Rounds(rounds) {
				out, _ := exchange(c, resp.AppendCommandString(nil, "CONFIG", "REWRITE"))
				assert.Regexp(t, `^(\+OK|-ERR Rewriting config file: too many rewrites are under way)\r\n$`, string(out))
				out, _ = exchange(c, resp.AppendCommandString(nil, "INFO", "everything"))
				assert.NotEmpty(t, out)
			}
		})
	}
	all.Wait()
}

// realNode returns a node with one shard actor on the real runtime.
func realNode(t *testing.T) *node.Node {
	cfg, err := config.Load([]string{"--shards", "1"}, nil, nil)
	require.NoError(t, err)
	sys := actor.New(actor.Options{})
	t.Cleanup(sys.Stop)
	return node.New(sys, cfg, node.Ports{Logger: slog.New(slog.DiscardHandler), Cores: 1})
}

// busy starts clients that repeat a command until stop is called. They keep the shard actor busy, so that it also runs
// the commands of other clients on their goroutines. The clients wait during a pause.
func busy(n *node.Node, clients int, args ...string) (stop func()) {
	var all sync.WaitGroup
	var over atomic.Bool
	for range clients {
		all.Go(func() {
			c, woken := n.Connect("10.0.0.1:1", "10.0.0.2:7000"), make(chan struct{}, 1)
			c.Open()
			defer c.Close()
			c.OnWake(func() {
				select {
				case woken <- struct{}{}:
				default:
				}
			})
			for !over.Load() {
				for _, ok := exchange(c, resp.AppendCommandString(nil, args...)); ok && c.Postponed(); {
					<-woken
					_, ok = rounds(c, nil)
				}
			}
		})
	}
	return func() {
		over.Store(true)
		all.Wait()
	}
}

// ask sends a command and returns the reply.
func ask(t *testing.T, c *node.Client, args ...string) string {
	out, ok := exchange(c, resp.AppendCommandString(nil, args...))
	require.True(t, ok)
	return string(out)
}

// Copies checks the same in the simulation. There are many readers here, so that sending all invalidations takes longer
// than waking the writer.
func TestInvalidationsPrecedeTheWritersReplyOnGoroutines(t *testing.T) {
	n := realNode(t)
	defer busy(n, 3, "INCR", "n")()
	var readers []*node.Client
	for range 50 {
		c := n.Connect("10.0.0.3:1", "10.0.0.2:7000")
		c.Open()
		ask(t, c, "HELLO", "3")
		require.Equal(t, "+OK\r\n", ask(t, c, "CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", "k"))
		readers = append(readers, c)
	}
	writer := n.Connect("10.0.0.3:2", "10.0.0.2:7000")
	writer.Open()
	for write := range simtest.Rounds(1000) {
		require.Equal(t, "+OK\r\n", ask(t, writer, "SET", "k", "v"))
		for i, c := range readers {
			require.True(t, c.Called(), "reader %d after write %d", i, write)
			var pushed resp.Reply
			c.EmitPushed(&pushed)
		}
	}
}

func TestNoKeyChangesDuringAPauseOnGoroutines(t *testing.T) {
	n := realNode(t)
	defer busy(n, 3, "INCR", "n")()
	c := n.Connect("10.0.0.3:1", "10.0.0.2:7000")
	c.Open()
	for pause := 0; pause < 200 && !t.Failed(); pause++ {
		assert.Equal(t, "+OK\r\n", ask(t, c, "CLIENT", "PAUSE", "1000000", "WRITE"))
		before := ask(t, c, "GET", "n")
		for range 5 {
			runtime.Gosched()
			assert.Equal(t, before, ask(t, c, "GET", "n"), "pause %d", pause)
		}
		assert.Equal(t, "+OK\r\n", ask(t, c, "CLIENT", "UNPAUSE")) // after a failure too, or busy would not end
	}
}
