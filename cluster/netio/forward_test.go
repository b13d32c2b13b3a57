package netio

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/peer"
	"duva/resp"
)

// A forwarded command needs no password, because the other node has proved that it belongs to the cluster.
func TestForwardedCommands(t *testing.T) {
	a, b := newTestPeer(t, 1), newTestPeer(t, 2)
	forward := func(proto int8, args ...string) (text string, sent bool) {
		done := make(chan struct{})
		a.Forward(b.address, proto, resp.AppendCommandString(nil, args...), false, func(answer []byte, was bool, err error) {
			if text, sent = string(answer), was; err != nil {
				text = err.Error()
			}
			close(done)
		})
		<-done
		return text, sent
	}
	text, sent := forward(2, "PING")
	assert.Contains(t, text, "too many connections")
	assert.False(t, sent, "no server runs there yet")

	n := startNode(t, "tcp", "--requirepass", "secret")
	b.SetServer(n.server)
	long := strings.Repeat("x", 100_000)
	for _, tt := range []struct {
		proto int8
		args  []string
		want  string
	}{
		{2, []string{"SET", "k", long}, "+OK\r\n"},
		{3, []string{"GET", "none"}, "_\r\n"},
		{2, []string{"GET", "none"}, "$-1\r\n"},
		{2, []string{"GET", "k"}, "$100000\r\n" + long + "\r\n"},
	} {
		text, sent = forward(tt.proto, tt.args...)
		assert.Equal(t, tt.want, text)
		assert.True(t, sent)
	}

	// Commands that wait for a value end by a push, by their timeout, by CLIENT UNBLOCK, or with their client.
	replies := make(chan string, 1)
	wait := func(args ...string) (end func(how string)) {
		return a.Forward(b.address, 2, resp.AppendCommandString(nil, args...), true, func(answer []byte, _ bool, err error) {
			if err != nil {
				answer = []byte("gone")
			}
			replies <- string(answer)
		})
	}
	wait("BLPOP", "q", "0")
	forward(2, "RPUSH", "q", "x")
	assert.Equal(t, "*2\r\n$1\r\nq\r\n$1\r\nx\r\n", <-replies)
	wait("BLPOP", "q", "0.01")
	assert.Equal(t, "*-1\r\n", <-replies)
	wait("BLPOP", "q", "0")("TIMEOUT")
	assert.Equal(t, "*-1\r\n", <-replies)
	wait("BLPOP", "q", "0")("ERROR")
	assert.Equal(t, "-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n", <-replies)
	wait("BLPOP", "q", "0")("")
	assert.Equal(t, "gone", <-replies)
	for text = ""; !strings.Contains(text, "blocked_clients:0"); {
		text, _ = forward(2, "INFO", "clients")
	}
	forward(2, "RPUSH", "q", "y")
	text, _ = forward(2, "LPOP", "q")
	assert.Equal(t, "$1\r\ny\r\n", text, "nobody waits any more")

	n.server.Shutdown(0)
	text, _ = forward(2, "GET", "k")
	assert.NotContains(t, text, "xxx")
}

// A transaction takes the connection on which the other node watches its keys.
func TestForwardedTransactions(t *testing.T) {
	a, b := newTestPeer(t, 1), newTestPeer(t, 2)
	n := startNode(t, "tcp")
	b.SetServer(n.server)
	send := func(l peer.Line, proto int8, commands ...string) (text string) {
		var all []byte
		for _, command := range commands {
			all = resp.AppendCommandString(all, strings.Fields(command)...)
		}
		done := make(chan struct{})
		l.Forward(proto, all, len(commands), func(answer []byte, _ bool, err error) {
			if text = string(answer); err != nil {
				text = err.Error()
			}
			close(done)
		})
		<-done
		return text
	}
	one, two := a.Line(b.address), a.Line(b.address)
	for _, l := range []peer.Line{one, two} {
		assert.Equal(t, "+OK\r\n", send(l, 2, "WATCH k"))
	}
	assert.Equal(t, "+OK\r\n+QUEUED\r\n*1\r\n:1\r\n", send(one, 2, "MULTI", "INCR k", "EXEC"))
	assert.Equal(t, "+OK\r\n+QUEUED\r\n_\r\n", send(two, 3, "MULTI", "INCR k", "EXEC"))
	assert.Equal(t, "+OK\r\n", send(one, 2, "WATCH k"))
	one.Close()
	two.Close()

	one = a.Line(b.address)
	assert.Equal(t, "+OK\r\n", send(one, 2, "WATCH k"))
	n.server.Shutdown(0)
	assert.NotContains(t, send(one, 2, "MULTI", "EXEC"), "*")
	assert.Contains(t, send(one, 2, "MULTI", "EXEC"), "closed")
}

func TestAbandonEndsTheCommandsForASilentNode(t *testing.T) {
	a, silent := newTestPeer(t, 1), listenAnywhere(t)
	ended := make(chan error, 1) // so that a late callback cannot block the cleanup
	a.Forward(silent.Addr().String(), 2, resp.AppendCommandString(nil, "PING"), false, func(_ []byte, _ bool, err error) { ended <- err })
	conn, err := silent.Accept()
	require.NoError(t, err)
	defer conn.Close()
	a.Abandon(silent.Addr().String())
	select {
	case err := <-ended:
		assert.Error(t, err)
	case <-time.After(patience / 2):
		t.Error("the command still waits")
	}
}
