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
