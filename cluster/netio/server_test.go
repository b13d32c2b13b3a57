package netio

import (
	"bytes"
	"context"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

func TestClientsBeyondTheLimitAreRefused(t *testing.T) {
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network, "--maxclients", "3")
		n.ask("PING")
		a, b := n.dial(), n.dial()
		assert.Equal(t, "+PONG\r\n", a.do("PING"))
		assert.Equal(t, "+PONG\r\n", b.do("PING"))
		for range 2 {
			if network == "tls" {
				_, err := tryDial(t, n.network, n.addr.String())
				assert.Error(t, err, "the connection must close without a reply, since accept does not wait for a handshake")
				continue
			}
			assert.Equal(t, "-ERR max number of clients reached\r\n", n.dial().rest())
		}
		assert.Contains(t, n.ask("INFO", "stats"), "rejected_connections:2\r\n")

		_ = b.Close()
		n.until("forget the one that has gone", func() bool { return n.server.count.Load() == 2 })
		assert.Equal(t, "+PONG\r\n", n.dial().do("PING"), "a client has left, so there is room")

		assert.Equal(t, "+OK\r\n", n.ask("CONFIG", "SET", "maxclients", "100"))
		assert.Equal(t, "+PONG\r\n", n.dial().do("PING"), "the new limit must apply")
	})
}

func TestIdleClientsAreCutOff(t *testing.T) {
	simtest.Slow(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, network string) {
		t.Parallel()
		n := startNode(t, network)
		idle, half := n.dial(), n.dial()
		assert.Equal(t, "+PONG\r\n", idle.do("PING"))
		half.send("*1\r\n$4\r\n")
		n.ask("CONFIG", "SET", "timeout", "1")
		assert.Empty(t, idle.rest())
		assert.Empty(t, half.rest())
		n.control = nil
		n.log.wait(t, "client disconnected", "idle for longer than the timeout")
	})
}

func TestCutEndsAnIdleClientAndABusyOne(t *testing.T) {
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network)
		idle, busy := n.dial(), n.dial()
		c := n.client(idle.id())
		c.Disconnect("the test wants it")
		assert.Empty(t, idle.rest())
		n.log.wait(t, "client disconnected", "client="+decimal(c.ID()), "the test wants it")
		assert.False(t, n.push(c, "+late\r\n"))

		b := n.client(busy.id())
		go func() { // never waits for a reply, so the node never waits for input
			for pipeline := []byte(strings.Repeat(request("PING"), 5000)); ; {
				if _, err := busy.Write(pipeline); err != nil {
					return
				}
			}
		}()
		assert.Equal(t, "+PONG\r\n", busy.read())
		b.Disconnect("the test cuts it off, too")
		busy.ended()
		n.log.wait(t, "client disconnected", "client="+decimal(b.ID()), "the test cuts it off, too")
	})
}

// TestCutEndsAClientThatDoesNotRead cuts off a client while the server waits for it to read. The connection
// must end at once, not after the write timeout.
func TestCutEndsAClientThatDoesNotRead(t *testing.T) {
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network, "--client-write-timeout", "1h")
		n.ask("SET", "large", strings.Repeat("v", 1<<20))
		for _, in := range []string{request("GET", "large"), request("ECHO", strings.Repeat("v", 5000))} {
			p := n.dial()
			c := n.client(p.id())
			go func() {
				for pipeline := []byte(strings.Repeat(in, 1000)); ; {
					if _, err := p.Write(pipeline); err != nil {
						return
					}
				}
			}()
			p.begins()
			c.Disconnect("the test wants it")
			n.log.wait(t, "client disconnected", "client="+decimal(c.ID()), "the test wants it")
			n.until("forget it", func() bool { return n.line(c.ID()) == "" })
		}
		n.log.wait(t, "client disconnected")
	})
}

func TestPushesThatPileUpEndTheClient(t *testing.T) { // seed:Q7
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network, "--client-output-buffer-limit", "normal", "1mb", "0", "0")
		n.ask("SET", "k", strings.Repeat("v", 1<<20))
		p := n.dial()
		id := p.id()
		c := n.client(id)
		p.send(strings.Repeat(request("GET", "k"), 100)) // never reads the replies
		p.begins()
		message := bytes.Repeat([]byte("+"+strings.Repeat("m", 1021)+"\r\n"), 16)
		pushed := 0
		for c.Push(message) {
			pushed++
		}
		assert.LessOrEqual(t, pushed, 100<<20/len(message))
		p.ended()
		n.log.wait(t, "client disconnected", "client="+decimal(id), "it does not read its messages")
	})
}

func TestShutdownEndsIdleClientsAndFinishesRounds(t *testing.T) {
	simtest.Slow(t)
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network)
		value := strings.Repeat("v", 1<<20)
		n.ask("SET", "k", value)
		idle, half, busy, waiting := n.dial(), n.dial(), n.dial(), n.dial()
		halfID, waitingID := half.id(), waiting.id()
		waiting.send(request("WAIT", "1", "0"))
		n.received(waitingID, len(request("CLIENT", "ID")+request("WAIT", "1", "0")))
		half.send("*1\r\n$4\r\nPI")
		n.received(halfID, len(request("CLIENT", "ID"))+10) // closing with unread bytes would cause a reset
		busy.send(strings.Repeat(request("GET", "k"), 20))  // one round, with more replies than the sockets hold
		busy.begins()

		var wg sync.WaitGroup
		wg.Go(func() { n.server.Shutdown(patience) })
		assert.Empty(t, idle.rest())
		assert.Empty(t, half.rest())
		assert.Empty(t, waiting.rest())
		for range 20 {
			assert.True(t, bulk(value) == busy.read())
		}
		assert.Empty(t, busy.rest())
		wg.Wait()
		assert.Zero(t, n.server.count.Load())
		n.control = nil
	})
}

// TestShutdownEndsBusyClients checks that a client that never stops sending does not delay the shutdown.
func TestShutdownEndsBusyClients(t *testing.T) {
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network)
		p := n.dial()
		go func() {
			for pipeline := []byte(strings.Repeat(request("PING"), 5000)); ; {
				if _, err := p.Write(pipeline); err != nil {
					return
				}
			}
		}()
		assert.Equal(t, "+PONG\r\n", p.read())
		var wg sync.WaitGroup
		wg.Go(func() { n.server.Shutdown(patience) })
		p.ended()
		wg.Wait()
	})
}

func TestShutdownClosesConnectionsAfterTheGracePeriod(t *testing.T) {
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network)
		n.ask("SET", "k", strings.Repeat("v", 1<<20))
		p := n.dial()
		p.send(strings.Repeat(request("GET", "k"), 50)) // never reads
		p.begins()
		n.server.Shutdown(time.Millisecond)
		assert.Zero(t, n.server.count.Load())
		p.ended()
	})
}

// TestShutdownForgetsNoNewcomer connects clients while the server stops. Each must be served or closed.
func TestShutdownForgetsNoNewcomer(t *testing.T) {
	onBothPaths(t, func(t *testing.T, network string) {
		for range 20 {
			n := startNode(t, network)
			var wg sync.WaitGroup
			for range 4 {
				wg.Go(func() {
					for range 20 {
						p, err := tryDial(t, n.network, n.addr.String())
						if err != nil {
							return
						}
						defer p.ended()
					}
				})
			}
			n.server.Shutdown(patience)
			assert.Zero(t, n.server.count.Load())
			wg.Wait()
		}
	})
}

func TestShutdownCommandStopsTheServer(t *testing.T) {
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network)
		p := n.dial()
		assert.Equal(t, "-ERR syntax error\r\n", p.do("SHUTDOWN", "foo"))
		p.send(request("ECHO", "before") + request("SHUTDOWN", "NOSAVE") + request("ECHO", "behind"))
		assert.Equal(t, bulk("before"), p.rest(), "the connection must end without a reply")
		<-n.shutdown
	})
}

// faultyLog panics when a client exceeds the query buffer. This simulates a fault in the goroutine of a
// connection.
type faultyLog struct{ slog.Handler }

func (h faultyLog) Handle(ctx context.Context, r slog.Record) error {
	if strings.Contains(r.Message, "client-query-buffer-limit") {
		panic("out of order")
	}
	return h.Handler.Handle(ctx, r)
}

func TestPanicInASessionEndsThatConnectionAlone(t *testing.T) { // seed:A6
	onBothPaths(t, func(t *testing.T, network string) {
		log := newLogBook()
		n := startNodeWith(t, network, slog.New(faultyLog{slog.NewTextHandler(log, nil)}), "--client-query-buffer-limit", "1mb")
		other := n.dial()
		assert.Equal(t, "+OK\r\n", other.do("SET", "k", "v"))
		for range 3 {
			p := n.dial()
			id := p.id()
			p.send(request("ECHO", "before") + "*2\r\n$4\r\nECHO\r\n$1100000\r\n" + strings.Repeat("x", 1<<20)) // the last bytes exceed the limit
			assert.Equal(t, bulk("before"), p.read())
			assert.Equal(t, "-ERR internal error; the connection is closed\r\n", p.read())
			p.ended()
			line := log.wait(t, "panic in a session", "client="+decimal(id), "out of order")
			assert.Contains(t, line, "level=ERROR")
			assert.Contains(t, line, "stack=")
		}
		assert.Equal(t, bulk("v"), other.do("GET", "k"), "other clients must be served")
		_ = other.Close()
		n.alone()
	})
}

// A connection that was closed to make room may need some time to end. Meanwhile the next client must not be refused.
func TestAClosedStrangerTakesNoRoom(t *testing.T) {
	n := startNode(t, "tcp", "--requirepass", "secret")
	for range 100 {
		n.dial()
		n.until("have a stranger", func() bool { return n.server.count.Load() == 1 })
		require.True(t, n.server.makeRoom(1))
		require.Zero(t, n.server.count.Load())
	}
}

// TestStrangersMakeRoom checks that clients that have not authenticated, or not finished the TLS handshake,
// give way to others.
func TestStrangersMakeRoom(t *testing.T) {
	onBothPaths(t, func(t *testing.T, network string) {
		for _, password := range []string{"", "secret"} {
			if network != "tls" && password == "" {
				continue // without password and TLS there are no strangers
			}
			n := startNode(t, network, "--maxclients", "10", "--requirepass", password)
			plain := network
			if plain == "tls" {
				plain = "tcp"
			}
			enter := func() *testClient {
				p := n.dial()
				if password != "" {
					assert.Equal(t, "+OK\r\n", p.do("AUTH", password))
				}
				assert.Equal(t, "+PONG\r\n", p.do("PING"))
				return p
			}
			var inside []*testClient
			for range 10 {
				for range 5 {
					dial(t, plain, n.addr.String()).send("*3\r\n$4\r\nAUTH\r\n")
				}
				inside = append(inside, enter())
			}
			for _, p := range inside {
				assert.Equal(t, "+PONG\r\n", p.do("PING"), "authenticated clients must stay")
			}
			if refused, err := tryDial(t, network, n.addr.String()); err == nil {
				refused.ended()
			}
		}
	})
}
