package netio

import (
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// unanswered has inputs after which the client gets no further reply.
var unanswered = map[string]string{
	"nothing":                   "",
	"an empty line":             "\r\n",
	"no arguments":              "*0\r\n",
	"a header":                  "*2\r\n",
	"half a command":            "*2\r\n$3\r\nGET\r\n$5\r\nab",
	"half a line":               strings.Repeat("x", 60_000),
	"half a large argument":     "*2\r\n$4\r\nECHO\r\n$100000\r\n" + strings.Repeat("x", 50_000),
	"a command without a reply": request("CLIENT", "REPLY", "OFF"),
	"a command":                 request("GET", "k"),
}

// TestAResetIsNoticedWhateverCameBefore checks resets because the kernel does not report them as input: it
// says that nothing is left to read.
func TestAResetIsNoticedWhateverCameBefore(t *testing.T) {
	simtest.Slow(t)
	for name, in := range unanswered {
		t.Run(name, func(t *testing.T) {
			n := startNode(t, "tcp")
			n.ask("PING")

			// Everything has arrived before the server reads.
			l, err := net.Listen("tcp", "127.0.0.1:0")
			require.NoError(t, err)
			const early = 20
			for range early {
				p := dial(t, "tcp", l.Addr().String())
				p.send(in)
				p.reset()
			}
			late := NewServer(n.node, Listeners{l}, n.server.log)
			served := make(chan struct{})
			go func() {
				late.Serve()
				close(served)
			}()
			n.until("accept them", func() bool { return n.figure("stats", "total_connections_received") > early })
			n.alone()
			late.Shutdown(0)
			<-served

			// The server already waits for input, and finds the bytes and the reset together.
			var busy []*testClient
			for range 20 {
				p := n.dial()
				p.do("PING")
				busy = append(busy, p)
			}
			for _, p := range busy {
				p.send(in)
				p.reset()
			}
			n.alone()
		})
	}
}

// reset ends the connection like a client that is killed, or that has not read all replies.
func (p *testClient) reset() {
	p.t.Helper()
	require.NoError(p.t, p.Conn.(*net.TCPConn).SetLinger(0))
	require.NoError(p.t, p.Close())
}

// TestAPausedCommandIsNotRunIfItsClientLeaves checks that the server forgets a client that leaves while its
// command waits, and never runs the command.
func TestAPausedCommandIsNotRunIfItsClientLeaves(t *testing.T) {
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network)
		for _, in := range []string{
			request("INCR", "n"),
			request("PING") + request("INCR", "n") + strings.Repeat(request("INCR", "n"), 1000),
			request("INCR", "n") + "*2\r\n$4\r\nINCR\r\n$1",
		} {
			for name, leave := range map[string]func(p *testClient){
				"closes": func(p *testClient) { _ = p.Close() },
				"ends its side": func(p *testClient) {
					if network != "tls" { // with TLS the end is a record that the server would have to read
						p.closeWrite()
						p.ended()
					}
					_ = p.Close()
				},
				"resets": func(p *testClient) {
					if network == "tcp" || network == "loop" {
						p.reset()
					}
					_ = p.Close()
				},
			} {
				require.Equal(t, "+OK\r\n", n.ask("CLIENT", "PAUSE", "1000000", "WRITE"))
				early, late := n.dial(), n.dial()
				early.send(in)
				leave(early)
				late.send(in)
				n.until("have the command wait", func() bool { return n.figure("clients", "blocked_clients") == 1 })
				leave(late)
				n.alone()
				require.Equal(t, "+OK\r\n", n.ask("CLIENT", "UNPAUSE"))
				require.Equal(t, "$-1\r\n", n.ask("GET", "n"), "a client that %s", name)
			}
		}
	})
}

func TestResetsDoNotFillTheLog(t *testing.T) {
	n := startNode(t, "tcp")
	const clients = 200
	for range clients {
		p := n.dial()
		p.do("PING")
		p.reset()
	}
	n.alone()
	lines := strings.Count(n.log.String(), "connection reset by peer")
	require.Positive(t, lines)
	require.Less(t, lines, clients/2)
}
