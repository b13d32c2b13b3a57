package node_test

import (
	"bytes"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/actor/sim/simtest"
	"duva/cluster/node"
	"duva/config"
	"duva/resp"
)

// guest is a client on real goroutines, which may wait for values.
type guest struct {
	*node.Client
	woken chan struct{}
	out   resp.Reply
}

func startAlone(t *testing.T, args ...string) (connect func() *guest) {
	cfg, err := config.Load(append([]string{"--shards", "8"}, args...), nil, nil)
	require.NoError(t, err)
	sys := actor.New(actor.Options{})
	t.Cleanup(sys.Stop)
	n := node.New(sys, cfg, node.Ports{Logger: slog.New(slog.DiscardHandler), Cores: 2})
	return func() *guest {
		g := &guest{Client: n.Connect("10.0.0.1:1", "10.0.0.2:7000"), woken: make(chan struct{}, 1)}
		g.Open()
		g.OnWake(func() {
			select {
			case g.woken <- struct{}{}:
			default:
			}
		})
		return g
	}
}

// send starts a command. It returns false if the client has to wait for the reply.
func (g *guest) send(line string) bool {
	g.Filled(copy(g.Buffer(), line+"\r\n"))
	return len(g.step()) > 0
}

// step runs the commands of the client until one has to wait, and returns the output that was not read yet.
func (g *guest) step() []byte {
	for g.Start() == node.Running {
		for g.Wait() && !g.Finished() {
		}
		for g.Emit(&g.out) {
			g.Wait()
		}
	}
	g.EmitPushed(&g.out)
	return g.out.Buf
}

// reply returns the next output, for which it waits.
func (g *guest) reply() string {
	for len(g.step()) == 0 {
		<-g.woken
	}
	text := string(g.out.Buf)
	g.out.Reset()
	return text
}

// Two clients push to lists of different shard actors at the same instant. The client that waits for both lists takes one element.
func TestTwoPushesAtOnceServeAWaitingClientOnce(t *testing.T) { // conv:B3
	const times = 1000
	connect := startAlone(t)
	waiter, pushers := connect(), []*guest{connect(), connect()}
	for i := range times {
		require.False(t, waiter.send("BLPOP a b 0"))
		var both sync.WaitGroup
		for j, p := range pushers {
			both.Go(func() {
				p.send("RPUSH " + string("ab"[j]) + " " + strconv.Itoa(i))
				p.reply()
			})
		}
		got := waiter.reply()
		both.Wait()
		taken := strings.Fields(got)[2]
		other := map[string]string{"a": "b", "b": "a"}[taken]
		require.Contains(t, got, "\r\n"+strconv.Itoa(i)+"\r\n")
		waiter.send("LLEN " + taken)
		require.Equal(t, ":0\r\n", waiter.reply())
		waiter.send("LPOP " + other + " 9")
		rest := "*1\r\n$" + strconv.Itoa(len(strconv.Itoa(i))) + "\r\n" + strconv.Itoa(i) + "\r\n"
		require.Equal(t, rest, waiter.reply())
	}
}

// One subscriber in ten reads nothing. It is disconnected, and the others receive each message.
func TestSubscribersThatDoNotReadAreDisconnected(t *testing.T) { // conv:P2
	const (
		messages = 8
		length   = 1000
	)
	subscribers := simtest.Rounds(10_000)
	connect := startAlone(t, "--client-output-buffer-limit", "pubsub 4kb 0 0")
	publisher, all := connect(), make([]*guest, subscribers)
	for i := range all {
		all[i] = connect()
		require.True(t, all[i].send("SUBSCRIBE news"))
		all[i].out.Reset()
	}
	received := make([]int, subscribers)
	text := strings.Repeat("x", length)
	for range messages {
		publisher.send("PUBLISH news " + text)
		publisher.reply()
		for i, s := range all {
			if i%10 > 0 {
				s.EmitPushed(&s.out)
				received[i] += bytes.Count(s.out.Buf, []byte(text))
				s.out.Reset()
			}
		}
	}
	for i, s := range all {
		if i%10 > 0 {
			require.Equal(t, messages, received[i], "subscriber %d", i)
		}
		require.Equal(t, i%10 == 0, s.DisconnectReason() != "", "subscriber %d: %s", i, s.DisconnectReason())
	}
}
