package netio

import (
	"bufio"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestDoRunsACommandWithTheServersPassword(t *testing.T) {
	n := startNode(t, "tcp", "--requirepass", "p")
	do := func(settings ...string) (string, error) {
		var out strings.Builder
		err := Do(healthSettings(t, n.addr, settings...), &out)
		return out.String(), err
	}
	for _, tt := range []struct{ command, want string }{
		{"SET k a\nb", "OK\n"},
		{"GET k", "a\nb\n"},
		{"STRLEN k", "3\n"},
		{"GET none", "\n"},
		{"KEYS none", ""},
		{"CONFIG GET requirepass", "requirepass\np\n"},
		{"COMMAND GETKEYS SET --port x", "--port\n"},
	} {
		out, err := do(append([]string{"--requirepass", "p", "--do"}, strings.Split(tt.command, " ")...)...)
		require.NoError(t, err, tt.command)
		assert.Equal(t, tt.want, out, tt.command)
	}
	_, err := do("--requirepass", "p", "--do", "NONE")
	assert.ErrorContains(t, err, "ERR unknown command")
	_, err = do("--requirepass", "q", "--do", "PING")
	assert.EqualError(t, err, "the server rejected the password; "+
		"put its configuration file or the right --requirepass before --do")
	_, err = do("--do", "GET", "k")
	assert.ErrorContains(t, err, "NOAUTH")
	_, err = do("--requirepass", "p", "--do", "SHUTDOWN", "NOSAVE")
	assert.NoError(t, err)
	<-n.shutdown
}

func TestDoFollowsAKeyToTheNodeThatLeadsIt(t *testing.T) {
	leader := startNode(t, "tcp", "--requirepass", "p")
	other := listenAnywhere(t)
	go func() {
		nc, err := other.Accept()
		if err != nil {
			return
		}
		defer nc.Close()
		in := bufio.NewReader(nc)
		for _, reply := range []string{"+OK\r\n", "-MOVED 7 " + leader.addr.String() + "\r\n"} {
			for range 5 { // the lines of a command with one argument
				_, _ = in.ReadString('\n')
			}
			_, _ = io.WriteString(nc, reply)
		}
	}()
	var out strings.Builder
	require.NoError(t, Do(healthSettings(t, other.Addr(), "--requirepass", "p", "--do", "ECHO", "here"), &out))
	assert.Equal(t, "here\n", out.String())
}
