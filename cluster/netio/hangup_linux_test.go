package netio

import (
	"crypto/tls"
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Only on Linux does the server notice the end of a connection behind input that it leaves unread.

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

func TestADelayedRequestRunsWhenItsClientLeaves(t *testing.T) {
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network, "--maxmemory", "100mb")
		value := strings.Repeat("v", 15_000)
		n.until("run the requests while earlier ones wait", func() bool { // those stop waiting as time passes
			leaver := n.dial()
			n.stallUploads()
			leaver.send(request("SET", "k", value) + request("APPEND", "k", value))
			leaver.closeWrite()
			if sealed, ok := leaver.Conn.(*tls.Conn); ok {
				require.NoError(t, sealed.NetConn().(*net.TCPConn).CloseWrite())
			}
			require.Equal(t, "+OK\r\n:30000\r\n", leaver.rest())
			return n.infoNumber("backpressure_waiting_clients") > 0
		})
	})
}
